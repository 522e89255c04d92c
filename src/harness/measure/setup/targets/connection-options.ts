/** Turns the connection options and the ETCDCTL_* variables into settings. */
import { posix } from 'node:path';
import { UsageError } from '../../../../common/base/errors.ts';
import { splitAddresses } from '../../../../common/base/units.ts';
import { settingsFromEnvironment, type ConnectionSettings } from '../../cluster/control/index.ts';
import type { TaskContext } from '../context.ts';
import type { Values } from '../options/options.ts';
import { definedOf } from '../../../../common/base/defined.ts';
import type { CONNECTION_OPTIONS } from './options.ts';

/** Connection settings from the options, falling back to the ETCDCTL_* variables. */
export function connectionSettings(
  args: Values<typeof CONNECTION_OPTIONS>,
  env: TaskContext['env'],
): ConnectionSettings {
  const typed = definedOf({
    endpoints: args.endpoints === undefined ? undefined : splitAddresses(args.endpoints),
    caCert: args.cacert,
    cert: args.cert,
    key: args.key,
    insecureSkipTlsVerify: args.insecureSkipTlsVerify || undefined,
    user: args.user,
    metricsEndpoints:
      args.metricsEndpoints === undefined ? undefined : splitAddresses(args.metricsEndpoints).map(metricsUrl),
    keyPrefix: args.etcdPrefix === undefined ? undefined : posix.join('/', args.etcdPrefix, '/'),
  });
  return { ...settingsFromEnvironment(env), ...typed };
}

/** Defaults to plain HTTP, because metrics ports rarely use TLS even if the client port does. */
function metricsUrl(address: string): string {
  const url = (address.includes('://') ? address : `http://${address}`).replace(/(:\d+)(\/metrics)?\/?$/, '$1');
  if (/^https?:\/\/[^/@?#]+:\d+$/.test(url) && URL.canParse(url)) return url;
  throw new UsageError('--metrics-endpoints needs a host and a port for each member: write http://10.0.0.1:2381');
}
