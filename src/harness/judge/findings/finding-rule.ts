import type { Finding, RunCause } from '../../results/run/index.ts';
import type { Case } from '../evidence.ts';
import type { Rule } from '../rule.ts';

/** The evidence, and whatever differs from the declaration of the rule. */
export type Found = Pick<Finding, 'because'> &
  Partial<Pick<FindingRule, 'id' | 'severity' | 'title' | 'text' | 'next'>>;

export type Explained = Case & { readonly cause: RunCause | undefined };

/** Its id is the code of the finding. */
export interface FindingRule extends Rule<Explained, Found>, Pick<Finding, 'severity' | 'title'> {
  /** What it means, if the title and the next step do not say that. */
  readonly text?: string;
}

export const MEASUREMENT_RULES = 'etcdmark, measurement rules';
