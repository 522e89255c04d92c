/** A plan before its rulings are turned into messages. */
import type { ClusterNeeds, DiskOption, Outlook, Plan } from '../../results/plan.ts';
import type { FitRuling } from './fit.ts';
import type { DecidedOutlook } from './outlook.ts';
import type { Remedy } from './remedies.ts';

export type JudgedDiskOption = Omit<DiskOption, 'text' | 'reason'> & { readonly ruling: FitRuling };
export type ComputedNeeds = Omit<ClusterNeeds, 'disks'> & { readonly disks: readonly JudgedDiskOption[] };
export type ComputedPlan = Omit<Plan, 'disks' | 'target' | 'remedies' | 'outlook'> &
  ComputedNeeds & {
    readonly target?: ComputedNeeds;
    readonly remedies: readonly Remedy[];
    readonly outlook: DecidedOutlook & Pick<Outlook, 'forecast' | 'byMonth'>;
  };
