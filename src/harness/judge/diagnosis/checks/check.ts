/** The shape of a check. */
import type { Rule } from '../../rule.ts';
import { type Case, isWatched } from '../case.ts';
import { namesText } from '../causes/phrases.ts';
import type { ClusterFacts, EndpointFacts } from '../../../results/diagnosis/facts.ts';
import type { MemberSample } from '../../../results/diagnosis/timeline.ts';
import type { Check } from '../../../results/diagnosis/schema.ts';

interface Subject extends Case {
  readonly facts: ClusterFacts;
  /** The last answer of every member that answered. */
  readonly last: readonly MemberSample[];
}

type Outcome = Pick<Check, 'verdict' | 'text' | 'isLimited'>;

/** Its id is the name of the check. */
export type CheckRule = Rule<Subject, Outcome>;

export function outcome(isGood: boolean | undefined, text: string): Outcome {
  return { verdict: isGood === undefined ? 'inconclusive' : isGood ? 'pass' : 'fail', text };
}

/** For a check of all members. One member shows a fault, but a pass needs the `subject` of each. */
export function unlessUnread(found: Outcome, subject: string, unread: readonly string[]): Outcome {
  if (found.verdict !== 'pass' || unread.length === 0) return found;
  return outcome(undefined, `Not known: no ${subject} of ${namesText(unread)} was read`);
}

export function lacking(endpoints: readonly EndpointFacts[], fact: keyof EndpointFacts): string[] {
  return endpoints.filter((endpoint) => endpoint[fact] === undefined).map(({ member }) => member);
}

export function unanswered({ timeline, last }: Subject): string[] {
  const watched = timeline.members.filter(isWatched).map(({ name }) => name);
  return watched.filter((name) => !last.some(({ member }) => member === name));
}
