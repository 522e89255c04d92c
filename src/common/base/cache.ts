/** Remembers the results of slow, pure computations. */

/** Returns a function that computes a value once per key. A full cache starts over. */
export function newCache<Value, Key = string>({ maxEntries = Infinity } = {}): (
  key: Key,
  compute: () => Value,
) => Value {
  const known = new Map<Key, Value>();
  return (key, compute) => {
    if (known.has(key)) return known.get(key)!;
    const value = compute();
    if (known.size >= maxEntries) known.clear();
    known.set(key, value);
    return value;
  };
}
