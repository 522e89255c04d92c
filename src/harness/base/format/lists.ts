/** Joins with commas, and the last item with `lastSeparator`. Creating an `Intl.ListFormat` loads locale data, which would slow every command. */
export function joinList(items: Iterable<string>, lastSeparator: string): string {
  const all = [...items];
  return all.length < 2 ? all.join('') : `${all.slice(0, -1).join(', ')}${lastSeparator}${all.at(-1)}`;
}

/** `a, b and c` */
export function listText(items: Iterable<string>): string {
  return joinList(items, ' and ');
}
