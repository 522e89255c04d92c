/** The object without its undefined members, as exactOptionalPropertyTypes requires. */
export function definedOf<T extends object>(members: T): { [K in keyof T]?: Exclude<T[K], undefined> } {
  return Object.fromEntries(Object.entries(members).filter(([, value]) => value !== undefined)) as never;
}

/** Maps the values of a record, and omits the keys for which `map` returns undefined. */
export function mapDefined<Key extends string, From, To>(
  record: Readonly<Partial<Record<Key, From>>>,
  map: (value: From, key: Key) => To | undefined,
): string extends Key ? Record<Key, To> : Partial<Record<Key, To>> {
  const entries = Object.entries(record) as [Key, From][];
  return definedOf(Object.fromEntries(entries.map(([key, value]) => [key, map(value, key)]))) as never;
}

export function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
