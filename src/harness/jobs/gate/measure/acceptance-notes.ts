/** The notes on what an accepted difference matches. */
import type { Difference } from '../../../results/gate.ts';

type Acceptance = Readonly<Record<'difference' | 'until' | 'reason', string>>;

export function acceptanceText(
  { difference, until, reason }: Acceptance,
  isValid: boolean,
  canStopWrites: boolean,
): string {
  if (!isValid) return `The accepted difference in ${difference} expired after ${until}: ${reason}`;
  return canStopWrites
    ? `The difference in ${difference} can stop all writes, and is accepted until ${until}: ${reason}`
    : `The difference in ${difference} is not tested, and accepted until ${until}: ${reason}`;
}

export function wholeListText({ difference }: Acceptance, names: readonly string[]): string {
  return `Warning: the entry for ${difference} accepts the whole list, including later changes. Accept only ${names.join(', ')} instead.`;
}

/** `named` is the difference with the entry's name, if only the entry's value does not match. */
export function unusedAcceptanceText({ difference }: Acceptance, named: Difference | undefined): string {
  if (named === undefined)
    return `The entry for ${difference} matches no untested difference. If its change is already merged, remove it. Otherwise, use the exact name.`;
  return named.candidate === undefined
    ? `The entry for ${difference} matches nothing, because the gate shows no value to compare with. Remove "to" from it.`
    : `The entry for ${difference} matches nothing, because the candidate's value is ${named.candidate}.`;
}
