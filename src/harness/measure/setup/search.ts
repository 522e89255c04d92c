/** The trial loop of `probe --find-knee` and `run --find-knee`. */
import { nextTrial, type NextTrial, type Outcome, type SearchPlan } from '../../rules/knee-search.ts';

interface Search<Trial> {
  readonly plan: SearchPlan;
  /** Runs a trial. An error ends the search, and the caller keeps what `onTrial` last received. */
  readonly run: (next: NextTrial, history: readonly Trial[]) => Promise<Trial>;
  /** Whether another short trial leaves enough time for the full ones. */
  readonly hasSpareTime: (history: readonly Trial[]) => boolean;
  readonly hasTimeFor: (next: NextTrial, history: readonly Trial[]) => boolean;
  /** Called after each trial, including the first. */
  readonly onTrial: (state: SearchState<Trial>) => void;
}

export interface SearchState<Trial> {
  readonly history: readonly Trial[];
  /** Undefined after the last trial. */
  readonly next: NextTrial | undefined;
  /** The search needs no further trial. */
  readonly isFinished: boolean;
}

/** `first` is the trial with the given load. */
export async function runSearch<Trial extends Outcome>(
  first: Trial,
  { plan, run, hasSpareTime, hasTimeFor, onTrial }: Search<Trial>,
): Promise<SearchState<Trial>> {
  for (let history = [first]; ;) {
    const wanted = nextTrial(history, plan, hasSpareTime(history));
    const next = wanted && hasTimeFor(wanted, history) ? wanted : undefined;
    const state = { history, next, isFinished: wanted === undefined };
    onTrial(state);
    if (next === undefined) return state;
    history = [...history, await run(next, history)];
  }
}
