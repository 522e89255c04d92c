/** What a configuration file says about etcd, whatever its format. */
import { nearest, UsageError } from '../../../common/base/errors.ts';

export type Entry = readonly [name: string, value: string];
export type Mapping = Readonly<Record<string, unknown>>;

/** A part of a file that is no etcd setting, such as a CPU limit. */
export interface Detail {
  readonly name: string;
  /** Can hold a secret, unless `isPublic` is set. */
  readonly value: string;
  readonly isPublic?: boolean;
  readonly affectsPerformance: boolean;
}

export interface EtcdConfig {
  /** etcd rejects a flag that it does not know. */
  readonly flags?: readonly Entry[];
  /** Settings from etcd's YAML, with the names and units of flags. etcd ignores a key or variable that it does not know. */
  readonly keys?: readonly Entry[];
  readonly variables?: readonly Entry[];
  /** The distribution's defaults. Each lists its spellings, starting with that of the newest etcd. */
  readonly defaults?: readonly (readonly Entry[])[];
  readonly image?: string | undefined;
  readonly details?: readonly Detail[];
}

export function asMapping(value: unknown): Mapping {
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as Mapping) : {};
}

export function asList(value: unknown): unknown[] {
  return [value ?? []].flat();
}

/** The result does not depend on the order of a mapping's keys. */
export function asText(value: unknown): string {
  if (typeof value === 'string') return value;
  if (Array.isArray(value)) return value.map(asText).join(',');
  const entries = Object.entries(asMapping(value)).map(([name, inner]) => `${name}=(${asText(inner)})`);
  return entries.sort().join(' ');
}

/** Reads a mapping, or a list of `name` and `value` as Kubernetes writes it. */
export function asEntries(value: unknown, field: string): Entry[] {
  const isMalformed = Array.isArray(value) ? value.some((item) => !asMapping(item)['name']) : typeof value === 'string';
  if (isMalformed) throw new UsageError(`${field} must be a mapping, or a list of entries with a name and a value`);
  if (!Array.isArray(value)) return Object.entries(asMapping(value)).map(([name, inner]) => [name, asText(inner)]);
  return value.map(asMapping).map((item) => [asText(item['name']), asText(item['value'])]);
}

/** Returns one detail for each field. `relevant` matches the `name=value` of those that can affect performance. */
export function listDetails(fields: Mapping, relevant: RegExp | undefined, prefix = ''): Detail[] {
  return Object.entries(fields).map(([name, field]) => {
    const value = asText(field);
    return { name: prefix + name, value, affectsPerformance: relevant?.test(`${name}=${value}`) === true };
  });
}

/** Throws UsageError if one of the names looks like a misspelling of a known one. */
export function assertSpelling(names: readonly string[], known: readonly string[]): void {
  for (const name of names.filter((each) => !known.includes(each))) {
    const meant = nearest(name, known);
    if (meant !== undefined) throw new UsageError(`unknown setting '${name}': did you mean ${meant}?`);
  }
}
