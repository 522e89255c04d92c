/** The one kind of record that the judge gives. It has codes and figures, but no sentence: wording/ words it. */
import type { Check, Verdict } from '../results/run/index.ts';

/**
 * `Id` is its code. `Figures` is what else its words need. That includes a `doubt` (why it is not certain) or a `remedy` (what helps),
 * each as a union of codes that the wording looks up in a table. A code without words then does not compile.
 */
export type Ruling<Id extends string = string, Figures = unknown> = Figures & {
  readonly id: Id;
  readonly verdict?: Verdict;
  /** Who, and when in seconds from the start. No period means the whole time. */
  readonly member?: string | undefined;
  readonly fromS?: number | undefined;
  readonly toS?: number | undefined;
  /** The figure and its limit, in `unit`. */
  readonly measured?: number | undefined;
  readonly needed?: number | undefined;
  readonly unit?: Check['unit'];
};
