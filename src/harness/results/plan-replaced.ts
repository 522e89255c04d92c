/** The fields that only version 1 of a plan has. */
import * as z from 'zod';
import { LimitSchema, ReachSchema, RequirementSchema } from './plan-limits.ts';
import { dates, KindSchema, SIZES } from './plan-parts.ts';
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
  ...fields(replacedBy('answer.rows', number.optional()), 'addMemoryAtBytes', 'newerAddMemoryAtBytes'),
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
  remedies: replacedBy('answer.actions', listOf(object({ text, savesBytes: number, id: text.optional() }))),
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
