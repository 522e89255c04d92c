/** The shape of a check. */
import type { Rule } from '../../rule.ts';
import type { Case } from '../case.ts';
import type { ClusterFacts } from '../facts.ts';
import type { MemberSample } from '../timeline.ts';
import type { Check } from '../schema.ts';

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
