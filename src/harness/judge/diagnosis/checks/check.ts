/** The shape of a check. */
import type { Thresholds } from '../../thresholds.ts';
import { type Case, isWatched } from '../case.ts';
import type { ClusterFacts, EndpointFacts } from '../../../results/diagnosis/facts.ts';
import type { MemberSample } from '../../../results/diagnosis/timeline.ts';
import type { Verdict } from '../../../results/run/index.ts';

export interface Subject extends Case {
  readonly facts: ClusterFacts;
  /** The last answer of every member that answered. */
  readonly last: readonly MemberSample[];
}

export interface Outcome {
  readonly verdict: Verdict;
  readonly needed?: number;
  /** It passes, but its name alone would promise too much. */
  readonly isLimited?: boolean;
  /** It would pass, but these members were not read. */
  readonly unread?: readonly string[];
}

/** Its id is the name of the check. It has a limit, whose value `check` receives, or names its source itself. */
export type CheckRule<Id extends string, Figures = unknown> = {
  readonly id: Id;
  check(subject: Subject, limit: number): (Outcome & Figures) | false | undefined;
} & ({ readonly limit: keyof Thresholds; readonly source?: string } | { limit?: undefined; readonly source: string });

/** `unread` is for a check of all members. One member shows a fault, but a pass needs each. */
export function passesIf(isGood: boolean, unread: readonly string[] = []): Outcome {
  return isGood && unread.length > 0 ? { verdict: 'inconclusive', unread } : { verdict: isGood ? 'pass' : 'fail' };
}

export function lacking(endpoints: readonly EndpointFacts[], fact: keyof EndpointFacts): string[] {
  return endpoints.filter((endpoint) => endpoint[fact] === undefined).map(({ member }) => member);
}

export function unanswered({ timeline, last }: Subject): string[] {
  const watched = timeline.members.filter(isWatched).map(({ name }) => name);
  return watched.filter((name) => !last.some(({ member }) => member === name));
}
