/** A plan before its rulings are turned into messages. */
import type { ClusterNeeds, DiskOption, Outlook, Plan } from '../../results/plan.ts';
import type { DecidedAnswer } from './answer.ts';
import type { FitRuling } from './fit.ts';
import type { Remedy } from './remedies.ts';

export type JudgedDiskOption = Omit<DiskOption, 'text' | 'reason'> & { readonly ruling: FitRuling };
export type ComputedNeeds = Omit<ClusterNeeds, 'disks'> & { readonly disks: readonly JudgedDiskOption[] };
export type ComputedPlan = Omit<Plan, 'answer' | 'disks' | 'target' | 'outlook'> &
  ComputedNeeds & {
    readonly answer: DecidedAnswer;
    readonly target?: ComputedNeeds;
    readonly outlook: Omit<Outlook, 'steps'> & { readonly steps: readonly Remedy[] };
  };
