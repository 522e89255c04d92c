/** Rewrites a file's settings for a trial start. They keep their form and types, but lead only to the trial's own ports and directory. */
import { parseGoDurationMs } from '../../../common/base/duration.ts';
import { joinFlags, parseFlags } from '../host/config/command.ts';
import { asMapping, type Entry, type EtcdConfig, isComputed, type Mapping } from '../host/config/config.ts';
import { flagName, SECTIONS } from '../host/config/etcd-yaml.ts';
import {
  isDuration,
  isLocation,
  isRuntimeVariable,
  isSetting,
  stableName,
  variableSetting,
} from '../host/config/setting-names.ts';
import type { Launch } from './spawned.ts';

/** The identity, addresses and data directory of the trial's member, by flag name. */
type Identity = ReadonlyMap<string, string>;

/** Either flags and variables, or the text of a file for --config-file. */
export interface TrialSettings extends Launch {
  readonly yaml?: string;
}

const ENABLED = /^(1|t|true|y|yes|on)$/i;
/** The values that need other hosts or files, and what replaces them. */
const STAND_INS = new Map<string, readonly [RegExp, string]>([
  ['initial-cluster-state', [/^existing$/, 'new']],
  ['log-outputs', [/^/, 'stderr']],
  ['log-output', [/^/, 'stderr']],
  ['enable-log-rotation', [ENABLED, 'false']],
  ['enable-distributed-tracing', [ENABLED, 'false']],
  ['auth-token', [/^jwt|,/, 'simple']],
  ['host-whitelist', [/^/, '*']],
]);

/** `defaults` apply unless the file has a setting of the same name. */
export function trialSettings(config: EtcdConfig, defaults: readonly Entry[], identity: Identity): TrialSettings {
  const { args = [], variables = [], uncertain = [], literals } = config;
  const env = [...new Map(variables)]
    .filter(([name]) => (isRuntimeVariable(name) || isSetting(variableSetting(name))) && !uncertain.includes(name))
    // Even an empty variable conflicts with its flag.
    .map(([name, value]): Entry => [
      name,
      replace(variableSetting(name), value, identity) ?? (isComputed(value) ? '' : value),
    ]);
  if (literals !== undefined) {
    const added = Object.fromEntries([...identity, ...defaults].map((entry) => [entry[0], toLiteral(entry)]));
    return {
      flags: [],
      env: Object.fromEntries(env),
      yaml: formatYaml({ ...added, ...replaceKeys(literals, '', identity) }),
    };
  }
  const fromVariables = env.map(([name]) => variableSetting(name));
  const given = new Map(parseFlags(args));
  // The identity comes first, because a flag without a value would take the next argument.
  const added = [
    ...[...identity].filter(([name]) => !fromVariables.includes(name)),
    ...defaults.filter(([name]) => !given.has(name)),
  ];
  const flags = [...added.map(([name, value]) => `--${name}=${value}`), ...replaceArguments(args, identity)];
  return { flags, env: Object.fromEntries(env) };
}

/** Returns undefined if the value can stay. */
function replace(name: string, value: string, identity: Identity): string | undefined {
  const [pattern, standIn] = STAND_INS.get(stableName(name)) ?? [];
  if (pattern?.test(value)) return standIn;
  return isLocation(name) ? (identity.get(name) ?? '') : undefined;
}

function replaceArguments(args: readonly string[], identity: Identity): string[] {
  return args.flatMap((word, i) => {
    const pair = args.slice(i, i + 2);
    const words = joinFlags(pair).length === 1 ? pair : [word];
    return parseFlags(words).flatMap(([name, value]) => {
      const replaced = replace(name, value, identity);
      if (replaced === undefined) return isComputed(value) ? [] : words;
      // etcd does not take the value of a boolean flag from the next argument, and must see that mistake.
      return words.length === 2 && replaced === 'false' ? [word, replaced] : `--${name}=${replaced}`;
    });
  });
}

function replaceKeys(literals: Mapping, prefix: string, identity: Identity): Mapping {
  const replaceValue = (key: string, value: unknown): unknown => {
    const name = flagName(prefix + key);
    if (Array.isArray(value))
      return (isLocation(name) ? value.slice(0, 1) : value).map((item) => replaceValue(key, item));
    if (value === null || value === '~') return identity.has(name) ? toLiteral([name, identity.get(name)!]) : '~';
    if (typeof value !== 'string')
      return SECTIONS.has(key) ? replaceKeys(asMapping(value), SECTIONS.get(key)!, identity) : {};
    // etcd refuses a number here, and neither setting leads anywhere.
    if (/^(name|initial-cluster-token)$/.test(name) && Number.isFinite(Number(value))) return '1';
    const isQuoted = value.startsWith('"');
    const replaced = replace(name, isQuoted ? value.slice(1, -1) : value, identity);
    if (replaced === undefined) return isComputed(value) ? replaceValue(key, null) : value;
    return isQuoted ? JSON.stringify(replaced) : toLiteral([name, replaced]);
  };
  return Object.fromEntries(Object.entries(literals).map(([key, value]) => [key, replaceValue(key, value)]));
}

function toLiteral([name, value]: Entry): string {
  if (isDuration(name)) return String(1e6 * parseGoDurationMs(value)!);
  return /^(\d+|true|false)$/.test(value) ? value : JSON.stringify(value);
}

function formatYaml(value: unknown): string {
  if (typeof value === 'string') return value;
  if (Array.isArray(value)) return `[${value.map(formatYaml).join(', ')}]`;
  const fields = Object.entries(asMapping(value)).map(([key, inner]) => `${JSON.stringify(key)}: ${formatYaml(inner)}`);
  return `{${fields.sort().join(', ')}}`;
}
