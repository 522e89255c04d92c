/** A table that maps each ruling code to its message. Adding a code without a message is a compile error. */
import type { Ruling } from './ruling.ts';

export type Wording<Of extends Ruling, Words, Context = void> = {
  readonly [Id in Of['id']]: (ruling: Of & { readonly id: Id }, context: Context) => Words;
};

export function lookUpWording<Of extends Ruling, Words, Context>(
  table: Wording<Of, Words, Context>,
  ruling: Of,
  context: Context,
): Words {
  return table[ruling.id as Of['id']](ruling, context);
}

export { listText } from '../base/format/lists.ts';

/** `a, b or c` */
export function choicesText(items: Iterable<string>): string {
  return new Intl.ListFormat('en-GB', { type: 'disjunction' }).format(items);
}
