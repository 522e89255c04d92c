/** Works out which value etcd uses for each setting of a configuration. */
import { parseFlags } from './command.ts';
import type { Detail, Entry, EtcdConfig } from './config.ts';
import { findPortConflicts } from './listeners.ts';
import { isSetting, isTuning, stableName, variableSetting } from './setting-names.ts';

/** The settings that have a value, by flag name and without the defaults. The last value wins. */
export function explicitSettings(config: EtcdConfig): Map<string, string> {
  return new Map([...new Map(listSettings(config))].filter(([, value]) => value !== ''));
}

/** Lists every value, and what the addresses say about the cluster. */
export function settingDetails(config: EtcdConfig, applied: ReadonlyMap<string, string> = new Map()): Detail[] {
  const [all, settings] = [listSettings(config), explicitSettings(config)];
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
    };
  });
  const shared = { name: 'shared port', value: findPortConflicts(config, settings).ports.join(), isPublic: true };
  return [...details, ...topologyDetails(settings), shared];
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

/** Source: etcd client/pkg/types/urls.go, and checkBindURLs in server/embed/config.go. A host can be a variable. */
const ADVERTISED_URL = /^([^=]+=)?https?:\/\/[^/]+:([1-6]?\d{1,4}|\$.+)$/;
const LISTEN_URL = /^https?:\/\/([\d.]+|\[.+\]|localhost|[$%].+):([1-6]?\d{1,4}|\$.+)$/;

/** An address does not affect performance, but the number of peers and the use of TLS do, and etcd can refuse an unusual URL. */
function topologyDetails(settings: ReadonlyMap<string, string>): Detail[] {
  const urls = (name: string): string[] =>
    settings
      .get(name)
      ?.split(',')
      .map((url) => url.trim()) ?? [];
  const tls = (...names: string[]): string => {
    const all = names.flatMap(urls);
    const count = all.filter((url) => url.includes('https:')).length;
    return count === 0 ? '' : count === all.length ? 'on' : 'mixed';
  };
  const [peers, ownName = '', [ownUrl = '']] = [
    urls('initial-cluster'),
    settings.get('name'),
    urls('initial-advertise-peer-urls'),
  ];
  const isListed = peers.some((peer) => peer.endsWith(ownUrl) && (ownName === '' || peer.startsWith(`${ownName}=`)));
  const listeners = [...settings.keys()].filter((name) => name.startsWith('listen-')).flatMap(urls);
  const values = {
    'own entry in initial-cluster': isListed || (peers.length === 0 && ownUrl === '') ? '' : 'missing',
    'listen address': new Set(listeners).size < listeners.length ? 'used twice' : '',
    'member count': String(new Set(urls('initial-cluster').map((peer) => peer.split('=')[0])).size || 1),
    'client TLS': tls('listen-client-urls', 'listen-client-http-urls', 'advertise-client-urls'),
    'peer TLS': tls('listen-peer-urls', 'initial-advertise-peer-urls', 'initial-cluster'),
    'metrics TLS': tls('listen-metrics-urls'),
    'required advertise-client-urls':
      settings.has('listen-client-urls') && !settings.has('advertise-client-urls') ? 'missing' : '',
  };
  const unusual = [...settings.keys()]
    .filter((name) => /-urls$|^initial-cluster$/.test(name))
    .map((name) => {
      const usual = name.startsWith('listen') ? LISTEN_URL : ADVERTISED_URL;
      return {
        name: `unusual URL in ${name}`,
        value: urls(name)
          .filter((url) => !usual.test(url))
          .join(),
      };
    });
  return [...Object.entries(values).map(([name, value]) => ({ name, value, isPublic: true })), ...unusual];
}
