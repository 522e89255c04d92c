/** The stored results of the releases. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

export const RELEASES = join(import.meta.dirname, '../golden/released');

export const readJson = (path: string): unknown => JSON.parse(readFileSync(path, 'utf8'));

export function filesIn(folder: string, ending: string): string[] {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  return names.filter((name) => name.endsWith(ending)).map((name) => join(folder, name));
}

/** The paths of the stored values that did not come back. New fields may be added, and lists may grow at their end. */
export function lostValues(stored: unknown, read: unknown, path = ''): string[] {
  if (typeof stored !== 'object' || stored === null) return stored === read ? [] : [path];
  if (typeof read !== 'object' || read === null || Array.isArray(read) !== Array.isArray(stored)) return [path];
  // The checks of a probe from before 1.0 are rebuilt.
  const kept = { ...read, checks: Reflect.get(read, 'superseded')?.checks ?? Reflect.get(read, 'checks') };
  return Object.entries(stored).flatMap(([key, one]) => lostValues(one, Reflect.get(kept, key), `${path}.${key}`));
}
