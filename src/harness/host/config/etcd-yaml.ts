/** Reads the file that etcd's --config-file takes. Source: etcd server/embed/config.go. */
import { nearest } from '../../../common/base/errors.ts';
import { asMapping, asText, type Entry, type EtcdConfig, type Mapping } from './config.ts';
import { isDuration, isSetting, SETTING_NAMES, stableName } from './setting-names.ts';

/** Each section, and the prefix of its flags. */
const SECTIONS = new Map([
  ['client-transport-security', ''],
  ['peer-transport-security', 'peer-'],
  ['socket-options', 'socket-'],
]);

const FLAG_NAMES = new Map([
  ['allowed-cn', 'client-cert-allowed-hostname'],
  ['allowed-hostname', 'client-cert-allowed-hostname'],
  ['peer-allowed-cn', 'peer-cert-allowed-cn'],
  ['peer-allowed-hostname', 'peer-cert-allowed-hostname'],
  ['experimental-snapshot-catch-up-entries', 'experimental-snapshot-catchup-entries'],
]);

export function readEtcdYaml(document: Mapping): EtcdConfig | undefined {
  const keys = Object.entries(document).flatMap(([key, value]) => {
    const prefix = SECTIONS.get(key);
    if (prefix === undefined) return [keyAsFlag([key, asText(value)])];
    return Object.entries(asMapping(value)).map(([name, inner]) => keyAsFlag([prefix + name, asText(inner)]));
  });
  const names = keys.map(([name]) => stableName(name));
  // Many other files have one-word keys such as `name`.
  const isEtcd = names.every(isSetting) || names.some((name) => nearest(name, SETTING_NAMES)?.includes('-'));
  return isEtcd && keys.length > 0 && !('kind' in document) ? { keys } : undefined;
}

/** etcd reads YAML 1.1, in which `yes` is a boolean, and takes durations in nanoseconds. */
export function keyAsFlag([key, written]: Entry): Entry {
  const name = FLAG_NAMES.get(key) ?? key;
  if (/^(yes|on|no|off)$/i.test(written)) return [name, String(/^(yes|on)$/i.test(written))];
  const value = /^\d+((_\d+)+|(\.\d+)?e\+?\d+)$/i.test(written) ? String(Number(written.replaceAll('_', ''))) : written;
  return [name, isDuration(name) && /^\d+$/.test(value) ? `${value}ns` : value];
}
