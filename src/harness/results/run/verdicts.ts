/** Orders verdicts, and reads those of a probe. */
import type { Verdict } from './check.ts';
import type { Probe } from './probe.ts';

/** All verdicts, worst first. */
export const VERDICTS: readonly Verdict[] = ['fail', 'inconclusive', 'pass'];

/** The worst of the verdicts. An empty list is inconclusive. */
export function worstVerdict(verdicts: readonly Verdict[]): Verdict {
  return VERDICTS.find((verdict) => verdicts.includes(verdict)) ?? 'inconclusive';
}

/** Sorts by verdict, worst first. The sort is stable. */
export function worstFirst<Judged extends { readonly verdict: Verdict }>(all: readonly Judged[]): Judged[] {
  return all.toSorted((a, b) => VERDICTS.indexOf(a.verdict) - VERDICTS.indexOf(b.verdict));
}

/** Returns the verdict on the disk, whatever that on its host. */
export function diskVerdictOf({ verdict, diskVerdict = verdict }: Probe): Verdict {
  return diskVerdict;
}
