/** `a, b and c` */
export function listText(items: Iterable<string>): string {
  return new Intl.ListFormat('en-GB').format(items);
}
