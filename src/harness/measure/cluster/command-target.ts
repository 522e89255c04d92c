/** The target of the commands that a task suggests. */
import { resolve } from 'node:path';
import { definedOf } from '../../../common/base/defined.ts';
import { DEFAULT_ENDPOINT, type ConnectionSettings } from './control/settings.ts';
import type { CommandTarget } from '../../results/commands.ts';

interface Presets {
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The flags that a variable or the settings file supplied. */
  readonly presetFlags?: readonly string[] | undefined;
}

/** `settings` are those that the task connected with, from `connectionSettings` or `clusterSettings`. */
export function commandTarget(settings: ConnectionSettings, { env, presetFlags = [] }: Presets): CommandTarget {
  const { endpoints = [DEFAULT_ENDPOINT], caCert, cert, key, user, password } = settings;
  // A flag with only the name would override the variable or setting that also has the password.
  const isLoginPreset = password === undefined && (user === env['ETCDCTL_USER'] || presetFlags.includes('--user'));
  const variables = Object.keys(env).filter((name) => name.startsWith('ETCDCTL_') && env[name]);
  return {
    endpoints,
    ...definedOf({
      caCert: caCert && resolve(caCert),
      cert: cert && resolve(cert),
      key: key && resolve(key),
      insecureSkipTlsVerify: settings.insecureSkipTlsVerify,
      userName: isLoginPreset ? undefined : user?.split(':')[0],
      metricsEndpoints: settings.metricsEndpoints,
      keyPrefix: settings.keyPrefix,
      variables: variables.length > 0 ? variables : undefined,
    }),
  };
}
