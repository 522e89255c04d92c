/** The stored results of the releases, and the fields of a JSON document. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export const RELEASES = join(import.meta.dirname, '../golden/released');

export const readJson = (path: string): unknown => JSON.parse(readFileSync(path, 'utf8'));

export function filesIn(folder: string, ending: string): string[] {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  return names.filter((name) => name.endsWith(ending)).map((name) => join(folder, name));
}

/** The field that identifies an entry, by the name of its list. Only lists whose entries differ in their optional fields need one. */
const ENTRY_KEYS: Readonly<Record<string, string>> = {
  checks: 'id',
  disks: 'name',
  findings: 'code',
  recommendations: 'setting',
  settings: 'setting',
  timeouts: 'setting',
};

/** Such as `setting=election-timeout`. Empty if the entry has no key. */
function entryKey(listPath: string, entry: unknown): string {
  const key = ENTRY_KEYS[listPath.slice(listPath.lastIndexOf('.') + 1)];
  const value: unknown = key === undefined ? undefined : Reflect.get(Object(entry) as object, key);
  return typeof value === 'string' ? `${key}=${value}` : '';
}

/** The fields whose values programs match. */
const CODE_FIELD = /\.(id|code|causeCode|kind|setting|state|answer|limit|origin|confidence|verdict|reason|cause)$/;
/** Some of those fields hold a sentence or a random member ID in other places. */
const CODE = /^(?![\da-f]{12,16}$)[a-z][\w-]*$/;

export const isCode = (field: string): boolean => field.includes(' = ');

function listFields(
  value: unknown,
  path: string,
  subscripts: (listPath: string, entry: unknown) => string[],
): string[] {
  if (value === null || value === undefined) return [];
  if (typeof value === 'string' && CODE_FIELD.test(path) && CODE.test(value))
    return [`${path} string`, `${path} = ${value}`];
  if (typeof value !== 'object') return [`${path} ${typeof value}`];
  return Object.entries(value).flatMap(([key, one]) => {
    const steps = Array.isArray(value) ? subscripts(path, one).map((subscript) => `[${subscript}]`) : [`.${key}`];
    return steps.flatMap((step) => listFields(one, path + step, subscripts));
  });
}

/** Such as `.disks[].name string`. All entries of a list share their paths. */
export function fieldsOf(value: unknown): string[] {
  return listFields(value, '', () => ['']).filter((field) => !isCode(field));
}

/** Such as `.disks[name=gp3].verdict string`, and codes such as `.remedies[].id = compact`. A key reveals a field that vanishes from only one entry. */
export function keyedFieldsOf(value: unknown): string[] {
  return listFields(value, '', (listPath, entry) => [entryKey(listPath, entry)]);
}

/** The expected fields that `value` lacks. A path with `[]` matches any entry, and a keyed path matches only that entry. */
export function missingFields(expected: readonly string[], value: unknown): string[] {
  const present = new Set(listFields(value, '', (listPath, entry) => [...new Set(['', entryKey(listPath, entry)])]));
  return expected.filter((field) => !present.has(field));
}

/** Removes the given paths and everything below them. In `paths`, `[]` also matches keyed entries. */
export function without(paths: readonly string[], fields: readonly string[]): string[] {
  const isExcluded = (field: string): boolean =>
    paths.some((path) => ['.', '[', ' '].some((next) => `${field} `.startsWith(`.${path}${next}`)));
  return fields.filter((field) => !isExcluded(field) && !isExcluded(field.replaceAll(/\[[^\]]+\]/g, '[]')));
}

/** The fields that one of `before` has, and none of `now`. */
export function lostFields(before: readonly unknown[], now: readonly unknown[]): string[] {
  const kept = new Set(now.flatMap((one) => fieldsOf(one)));
  return [...new Set(before.flatMap((one) => fieldsOf(one)))].filter((field) => !kept.has(field)).sort();
}

/** The paths of the stored values that did not come back. New fields may be added, and lists may grow at their end. */
export function lostValues(stored: unknown, read: unknown, path = ''): string[] {
  if (typeof stored !== 'object' || stored === null) return stored === read ? [] : [path];
  if (typeof read !== 'object' || read === null || Array.isArray(read) !== Array.isArray(stored)) return [path];
  return Object.entries(stored).flatMap(([key, one]) => lostValues(one, Reflect.get(read, key), `${path}.${key}`));
}
