/** How far a plan's hardware lets the cluster grow. */
import * as z from 'zod';
import { fields, flag, listOf, number, object, text } from './run/fields.ts';
import { ResourcesSchema } from './run/probe.ts';

/**
 * A cluster size. `growthFactor` scales the whole cluster, as its growth does, and is null if there is no limit. `jobs` scales only the
 * jobs, and `nodes` only the nodes and their pods. A plan for other workloads has neither.
 */
const SIZE = { growthFactor: number.nullable(), ...fields(number.optional(), 'jobs', 'nodes') };

/** The largest cluster that leaves the recommended margin. Beyond a lower bound, the result is unknown. */
export const ReachSchema = object({
  ...SIZE,
  ...fields(flag, 'isLowerBound', 'isMeasured'),
  /** What a disk runs out of. */
  limitedBy: ResourcesSchema.keyof().optional(),
});
export type Reach = z.infer<typeof ReachSchema>;

/** Whether the evidence does not even cover today's cluster. Such a resource has no date. */
export function isUnknownToday({ isLowerBound, growthFactor }: Reach): boolean {
  return isLowerBound && (growthFactor ?? Infinity) < 1;
}

const NextStepSchema = object({
  id: z.enum(['upgrade-volume', 'replace-disk', 'measure', 'larger-instance', 'raise-quota', 'take-steps', 'shrink']),
  /** The volume in `--disk` syntax, and the instance type. */
  ...fields(text.optional(), 'volume', 'instance'),
  /** The new values. Only those that change are set. */
  ...fields(number.optional(), 'sizeBytes', 'iops', 'mibPerS', 'cpus', 'memoryBytes', 'quotaBytes'),
  /** For all members. Null if unknown. */
  addedPricePerMonth: number.nullable(),
});
export type NextStep = z.infer<typeof NextStepSchema>;

export const LimitSchema = ReachSchema.extend({
  resource: z.enum(['disk', 'quota', 'memory', 'cpu']),
  /** Whether the user has this hardware, or the plan recommends it. */
  hardware: z.enum(['current', 'recommended']),
  /** What the row is for. Each resource has one of these. */
  disk: text.optional(),
  ...fields(number.optional(), 'quotaBytes', 'memoryBytes', 'cpus'),
  /** When the cluster reaches the limit. Null without growth, or if unknown. */
  day: text.nullable(),
  /** The workload that reaches it first. Set only in a plan for several. */
  workload: text.optional(),
  /** The size beyond which etcd fails. Absent if unknown. */
  failsAbove: object(SIZE).optional(),
  /** Use as a share of the limit, from today until it exceeds 1 or the forecast ends. Empty if the resource carries nothing. */
  shareByMonth: listOf(number),
  next: NextStepSchema,
});
export type Limit = z.infer<typeof LimitSchema>;

/** A forecast beyond this many months after the horizon means little, so reports give it no date. */
export const MAX_MONTHS_PAST_HORIZON = 36;
