/** The fields of a plan that `answer` and others have replaced. Programs still read them, so the JSON keeps them. */
import * as z from 'zod';
import { LimitSchema, ReachSchema, RequirementSchema } from './plan-limits.ts';
import { dates, KindSchema, REMEDY_IDS, SIZES } from './plan-parts.ts';
import { fields, flag, listOf, number, object, text } from './run/fields.ts';
import { EstimateSchema as estimate } from './run/maintenance.ts';
import { ResourcesSchema } from './run/probe.ts';

function replacedBy<Schema extends z.ZodType>(successor: string, schema: Schema): Schema {
  return schema.meta({ deprecated: true, description: `Replaced by ${successor}.` });
}

export const REPLACED_IN_DISK = {
  growthFactor: replacedBy('answer.rows', number.nullable()),
  carries: replacedBy('answer.rows', ReachSchema.optional()),
};

export const REPLACED_IN_ORDER = {
  volumeLimit: replacedBy(
    'answer.rows',
    object({ resource: ResourcesSchema.keyof(), growthFactor: number }).optional(),
  ),
  ...fields(replacedBy('host.reserveBytes', number.optional()), 'memoryLimitBytes', 'newerMemoryLimitBytes'),
  ...fields(
    replacedBy('answer.memoryLimitDatabaseBytes', number.optional()),
    'addMemoryAtBytes',
    'newerAddMemoryAtBytes',
  ),
  quota: replacedBy(
    'order.sizing.quotaBytes',
    object({
      id: z.enum(['objects', 'operators', 'volume', 'maximum']),
      ...fields(number, 'neededBytes', 'recommendedBytes'),
      heldBytes: number.optional(),
    }).optional(),
  ),
};

export const REPLACED_IN_NEEDS = { quotaBytes: replacedBy('order.sizing.quotaBytes', estimate) };

/** The earliest plans have these too. */
export const REPLACED_IN_EVERY_PLAN = {
  quotaReached: replacedBy('outlook.forecast.full', dates),
  carries: replacedBy(
    'answer.rows',
    object({
      nodes: estimate,
      pods: estimate,
      limit: z.enum(['database', 'load', 'disk', 'kubernetes']),
      nodesInQuota: number.optional(),
    }),
  ),
  largest: replacedBy('kinds', KindSchema.extend({ share: number })),
  remedies: replacedBy(
    'answer.actions',
    listOf(object({ text, savesBytes: number, id: z.enum(REMEDY_IDS).optional() })),
  ),
  curve: replacedBy('byMonth', listOf(object({ nodes: number, pods: number, ...SIZES }), 1)),
};

export const REPLACED_IN_PLAN = {
  ...REPLACED_IN_EVERY_PLAN,
  limits: replacedBy('answer.rows', listOf(LimitSchema, 1).optional()),
  requirements: replacedBy('answer.rows', listOf(RequirementSchema, 1).optional()),
  presentQuotaLasts: replacedBy('outlook.forecast.alert', dates.optional()),
  alertReached: replacedBy('outlook.forecast.alert', dates),
  forecast: replacedBy('outlook.forecast', object({ alert: dates, full: dates }).optional()),
  enoughUntil: replacedBy('answer.actions', text.nullish()),
  jobsFit: replacedBy(
    'answer.jobLimit',
    object({
      ...fields(number.optional(), 'burstFactor', 'atOnce', 'durationS'),
      quotas: listOf(
        object({ ...fields(number, 'quotaBytes', 'jobs'), ...fields(number.optional(), 'leastJobs', 'prunedJobs') }),
        1,
      ),
      allowed: object({
        jobs: number,
        isUnverified: flag.optional(),
        limit: z.enum(['quota', 'memory', 'cpu', 'volume']),
      }).optional(),
      pruning: object(fields(number, 'keptS', 'prunedS', 'savesBytes')).optional(),
    }).optional(),
  ),
};

// The types are written out, because inferred ones cannot have documentation.
type InDisk = z.infer<z.ZodObject<typeof REPLACED_IN_DISK>>;
type InOrder = z.infer<z.ZodObject<typeof REPLACED_IN_ORDER>>;
type InPlan = z.infer<z.ZodObject<typeof REPLACED_IN_PLAN>>;

export interface ReplacedDiskFields {
  /** @deprecated Use `answer.rows`. How much the nodes can grow before the disk is too slow; null if it has no known limit. */
  growthFactor: InDisk['growthFactor'];
  /** @deprecated Use `answer.rows`. The largest cluster for which the disk has the recommended margin. */
  carries?: InDisk['carries'];
}

export interface ReplacedOrderFields {
  /** @deprecated Use `answer.rows`. For a plan with one disk: the resource that runs out first, and at which factor. */
  volumeLimit?: InOrder['volumeLimit'];
  /** @deprecated Use `host.reserveBytes`. A container limit that covers etcd's peak memory, but not a full quota. */
  memoryLimitBytes?: number | undefined;
  /** @deprecated Use `host.reserveBytes`. The same for etcd 3.6 or later, in a plan for an older or unknown version. */
  newerMemoryLimitBytes?: number | undefined;
  /** @deprecated Use `answer.memoryLimitDatabaseBytes`. The database size that `memoryLimitBytes` covers. */
  addMemoryAtBytes?: number | undefined;
  /** @deprecated Use `answer.memoryLimitDatabaseBytes`. The database size that `newerMemoryLimitBytes` covers. */
  newerAddMemoryAtBytes?: number | undefined;
  /** @deprecated Use `order.sizing.quotaBytes`. The minimum quota for the estimate, and the recommended one. */
  quota?: InOrder['quota'];
}

export interface ReplacedNeedsFields {
  /** @deprecated Use `order.sizing.quotaBytes`. This is the minimum quota for the estimate, not the recommended one. */
  quotaBytes: z.infer<typeof estimate>;
}

export interface ReplacedPlanFields {
  /** @deprecated Use `outlook.forecast.full`. When the database fills `quotaBytes`. */
  quotaReached: InPlan['quotaReached'];
  /** @deprecated Use `outlook.forecast.alert`. When the database triggers the alert of `quotaBytes`. */
  alertReached: InPlan['alertReached'];
  /** @deprecated Use `outlook.forecast.alert`. When the database triggers the alert of the current quota. */
  presentQuotaLasts?: InPlan['presentQuotaLasts'];
  /** @deprecated Use `outlook.forecast`. The same dates for the recommended quota. */
  forecast?: InPlan['forecast'];
  /** @deprecated Use `answer.rows`. The largest cluster of this shape that one etcd supports, and the limiting factor. */
  carries: InPlan['carries'];
  /** @deprecated Use `answer.rows`. Each resource extrapolated to its limit, earliest first. */
  limits?: InPlan['limits'];
  /** @deprecated Use `answer.rows`. These needs assume the worst case, and include the throughput to copy the database. */
  requirements?: InPlan['requirements'];
  /** @deprecated Use `answer.actions`. The last day on which the current volume, the quota and Kubernetes' limits suffice. */
  enoughUntil?: InPlan['enoughUntil'];
  /** @deprecated Use `answer.actions`. Ways to free space, even if none is needed. */
  remedies: InPlan['remedies'];
  /** @deprecated Use `answer.jobLimit`. How many jobs stay below the alert of each quota, and fit the recommended hardware. */
  jobsFit?: InPlan['jobsFit'];
  /** @deprecated Use `kinds`. The resource type that takes the most space. */
  largest: InPlan['largest'];
  /** @deprecated Use `byMonth`. The database size by node count. */
  curve: InPlan['curve'];
}
