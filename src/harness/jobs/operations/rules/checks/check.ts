/** Types and helpers shared by the health checks. */
import type { Thresholds } from '../../../../rules/thresholds.ts';
import { type DiagnosisContext, isWatched } from '../../../../rules/diagnosis/context.ts';
import type { ClusterFacts, EndpointFacts } from '../../../../results/diagnosis/facts.ts';
import type { MemberSample } from '../../../../results/diagnosis/timeline.ts';
import type { Verdict } from '../../../../results/run/index.ts';

export interface CheckContext extends DiagnosisContext {
  readonly facts: ClusterFacts;
  /** The last sample of every member that responded. */
  readonly last: readonly MemberSample[];
}

export interface Outcome {
  readonly verdict: Verdict;
  readonly needed?: number;
  /** The check passes with a caveat, so its text must be shown. */
  readonly isLimited?: boolean;
  /** The check would pass, but these members could not be read. */
  readonly unread?: readonly string[];
}

/** `id` is the check's stored name. A rule either has a limit, whose value `check` receives, or names its own source. */
export type CheckRule<Id extends string, Figures = unknown> = {
  readonly id: Id;
  check(subject: CheckContext, limit: number): (Outcome & Figures) | false | undefined;
} & ({ readonly limit: keyof Thresholds; readonly source?: string } | { limit?: undefined; readonly source: string });

/** Pass `unread` for a check that covers all members. One member is enough to fail, but a pass requires all of them. */
export function passesIf(isGood: boolean, unread: readonly string[] = []): Outcome {
  return isGood && unread.length > 0 ? { verdict: 'inconclusive', unread } : { verdict: isGood ? 'pass' : 'fail' };
}

export function membersLacking(endpoints: readonly EndpointFacts[], fact: keyof EndpointFacts): string[] {
  return endpoints.filter((endpoint) => endpoint[fact] === undefined).map(({ member }) => member);
}

export function unresponsiveMembers({ timeline, last }: CheckContext): string[] {
  const watched = timeline.members.filter(isWatched).map(({ name }) => name);
  return watched.filter((name) => !last.some(({ member }) => member === name));
}
