/** A plan before its rulings are turned into messages. */
import type { Outlook, Plan } from '../../../results/plan.ts';
import type { DecidedAnswer } from './answer.ts';
import type { ComputedNeeds } from '../../../rules/planning/chosen.ts';
import type { Remedy } from './remedies.ts';

export type ComputedPlan = Omit<Plan, 'answer' | 'disks' | 'target' | 'outlook'> &
  ComputedNeeds & {
    readonly answer: DecidedAnswer;
    readonly target?: ComputedNeeds;
    readonly outlook: Omit<Outlook, 'steps'> & { readonly steps: readonly Remedy[] };
  };
