/** `a, b and c`. Creating an `Intl.ListFormat` loads locale data, which would slow every command. */
export function listText(items: Iterable<string>): string {
  const all = [...items];
  return all.length < 2 ? all.join('') : `${all.slice(0, -1).join(', ')} and ${all.at(-1)}`;
}
