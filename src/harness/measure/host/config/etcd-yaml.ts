/** Reads the file that etcd's --config-file takes. Source: etcd server/embed/config.go. */
import { nearest } from '../../../../common/base/errors.ts';
import { asMapping, asText, type Entry, type EtcdConfig, type Mapping } from './config.ts';
import { isDuration, isSetting, SETTING_NAMES, stableName } from './setting-names.ts';

/** Each section, and the prefix of its flags. */
export const SECTIONS = new Map([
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

/** The flags whose keys etcd reads only in a section. */
const IN_SECTION = /^(peer-|client-|socket-|auto-tls$|(cert|key|ca|trusted-ca)-file$)/;
const ONLY_FLAG = /^(experimental-snapshot-catchup-entries|raft-(read|write)-timeout)$/;

/** Many other files have one-word keys such as `name`, so those prove nothing beside an unknown key. */
export function isEtcdYaml(documents: readonly Mapping[]): boolean {
  const keys = documents.filter((document) => !('kind' in document)).flatMap(Object.keys);
  const names = [...new Set(keys)].slice(0, SETTING_NAMES.length).map((key) => stableName(flagName(key)));
  const isTypical = (name: string): boolean => SECTIONS.has(name) || /-/.test(nearest(name, SETTING_NAMES) ?? '');
  return names.length > 0 && (names.every(isSetting) || names.some(isTypical));
}

/** etcd reads only the first document, whose `literals` are given. */
export function readEtcdYaml([first = {}, ...later]: readonly Mapping[], literals: Mapping): EtcdConfig {
  const read = readKeys(first);
  return {
    literals,
    keys: read.keys,
    warnings: [...read.warnings, ...(later.length > 0 ? ['etcd ignores all YAML documents after the first'] : [])],
  };
}

export function readKeys(document: Mapping): Required<Pick<EtcdConfig, 'keys' | 'warnings'>> {
  const all = Object.entries(document).flatMap(([key, value]) => {
    const prefix = SECTIONS.get(key);
    const isMisplaced = IN_SECTION.test(key) || ONLY_FLAG.test(key);
    if (prefix === undefined) return [{ path: key, entry: keyAsFlag([key, asText(value)]), isMisplaced }];
    return Object.entries(asMapping(value)).map(([name, inner]) => {
      const entry = keyAsFlag([prefix + name, asText(inner)]);
      return { path: `${key}.${name}`, entry, isMisplaced: !IN_SECTION.test(entry[0]) };
    });
  });
  // An unknown key stays among the settings, where it is reported as a typo.
  const isIgnored = ({ isMisplaced, entry }: (typeof all)[number]): boolean => isMisplaced && isSetting(entry[0]);
  return {
    keys: all.filter((key) => !isIgnored(key)).map(({ entry }) => entry),
    warnings: all.filter(isIgnored).map(({ path }) => `etcd ignores the key ${path}`),
  };
}

/** `key` includes the prefix of its section. */
export function flagName(key: string): string {
  return FLAG_NAMES.get(key) ?? key;
}

/** etcd reads YAML 1.1, in which `yes` is a boolean, and takes durations in nanoseconds. */
function keyAsFlag([key, written]: Entry): Entry {
  const name = flagName(key);
  if (/^(yes|on|no|off)$/i.test(written)) return [name, String(/^(yes|on)$/i.test(written))];
  const value = /^\d+((_\d+)+|(\.\d+)?e\+?\d+)$/i.test(written) ? String(Number(written.replaceAll('_', ''))) : written;
  return [name, isDuration(name) && /^\d+$/.test(value) ? `${value}ns` : value];
}
