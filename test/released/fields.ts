/** The stored results of the releases, and the fields of a JSON document. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export const RELEASES = join(import.meta.dirname, '../golden/released');

export const readJson = (path: string): unknown => JSON.parse(readFileSync(path, 'utf8'));

export function filesIn(folder: string, ending: string): string[] {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  return names.filter((name) => name.endsWith(ending)).map((name) => join(folder, name));
}

/** Such as `.disks[].name string`. */
export function fieldsOf(value: unknown, path = ''): string[] {
  if (value === null || value === undefined) return [];
  if (typeof value !== 'object') return [`${path} ${typeof value}`];
  return Object.entries(value).flatMap(([key, one]) => fieldsOf(one, path + (Array.isArray(value) ? '[]' : `.${key}`)));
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
