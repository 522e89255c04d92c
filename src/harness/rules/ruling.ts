/** The record that every rule returns. A ruling has codes and numbers only; a .messages.ts file turns it into text. */
import type { Check, Verdict } from '../results/run/index.ts';

/**
 * `Id` is the ruling's code, and `Figures` holds the other values that its message needs. A `doubt` (why the result is uncertain) or
 * `remedy` is a union of codes that such a file looks up in a table, so a code without a message does not compile.
 */
export type Ruling<Id extends string = string, Figures = unknown> = Figures & {
  readonly id: Id;
  readonly verdict?: Verdict;
  /** The member and the period (seconds from the start) that the ruling covers. No period means the whole run. */
  readonly member?: string | undefined;
  readonly fromS?: number | undefined;
  readonly toS?: number | undefined;
  /** The measured value and its limit, in `unit`. */
  readonly measured?: number | undefined;
  readonly needed?: number | undefined;
  readonly unit?: Check['unit'];
};
