/** Works out which value etcd uses for each setting of a configuration. */
import { parseFlags } from './command.ts';
import type { Detail, Entry, EtcdConfig } from './config.ts';
import { isSetting, isTuning, stableName, variableSetting } from './setting-names.ts';

/** The settings that have a value, by flag name and without the defaults. The last value wins. */
export function explicitSettings(config: EtcdConfig): Map<string, string> {
  return new Map([...new Map(listSettings(config))].filter(([, value]) => value !== ''));
}

/** Lists every value, and what the addresses say about the cluster. */
export function settingDetails(
  config: EtcdConfig,
  applied: ReadonlyMap<string, string> = new Map(),
  isDefault?: (entry: Entry) => boolean,
): Detail[] {
  const all = listSettings(config);
  const settings = explicitSettings(config);
  const last = new Map(all.map((entry) => [stableName(entry[0]), entry]));
  const flags = new Map(parseFlags(config.args ?? []));
  const details = all.map((entry): Detail => {
    const [name, value] = entry;
    const isUsed = last.get(stableName(name)) === entry;
    return {
      name: isUsed ? stableName(name) : `${stableName(name)} (overridden)`,
      // etcd ignores an empty variable or key, but not an empty flag.
      value: value === '' && flags.has(name) ? '""' : value,
      isPublic: (isTuning(name) && !/\s/.test(value)) || value === 'true' || value === 'false',
      isApplied: isUsed && applied.get(name) === value,
      isDefault: isUsed && isDefault?.(entry) === true,
    };
  });
  return [...details, ...topologyDetails(settings)];
}

/** etcd merges repeated --feature-gates, in which the order of different gates has no meaning. */
export function mergeFlags(args: readonly string[]): Entry[] {
  const flags = parseFlags(args);
  const isGates = ([name]: Entry): boolean => name === 'feature-gates';
  const gates = flags.filter(isGates).flatMap(([, value]) => value.split(','));
  if (gates.length === 0) return flags;
  gates.sort((a, b) => a.split('=')[0]!.localeCompare(b.split('=')[0]!));
  return [...flags.filter((flag) => !isGates(flag)), ['feature-gates', gates.join()]];
}

function listSettings({ variables = [], keys = [], args = [] }: EtcdConfig): Entry[] {
  const fromVariables = variables.map(([name, value]): Entry => [variableSetting(name), value]);
  return [...fromVariables.filter(([name]) => isSetting(name)), ...keys, ...mergeFlags(args)];
}

/** An address does not affect performance, but the number of peers and the use of TLS do. */
function topologyDetails(settings: ReadonlyMap<string, string>): Detail[] {
  const urls = (name: string): string[] => settings.get(name)?.split(',') ?? [];
  const tls = (...names: string[]): string => {
    const all = names.flatMap(urls);
    const count = all.filter((url) => url.includes('https:')).length;
    return count === 0 ? '' : count === all.length ? 'on' : 'mixed';
  };
  const values = {
    'member count': String(new Set(urls('initial-cluster').map((peer) => peer.split('=')[0]!.trim())).size || 1),
    'client TLS': tls('listen-client-urls', 'listen-client-http-urls', 'advertise-client-urls'),
    'peer TLS': tls('listen-peer-urls', 'initial-advertise-peer-urls', 'initial-cluster'),
    'metrics TLS': tls('listen-metrics-urls'),
  };
  return Object.entries(values).map(([name, value]) => ({ name, value, isPublic: true }));
}
