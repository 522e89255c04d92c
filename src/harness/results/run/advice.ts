/** Findings and recommendations, as results store them. */
import { z } from 'zod';
import { storedObject } from './stored-object.ts';

/** One observed fact in words, with the figure it is about and the figure's path in the Run (`disk.walFsyncMs.p99`), if any. */
export const EvidenceSchema = storedObject({
  text: z.string(),
  metric: z.string().optional(),
  value: z.number().optional(),
  unit: z.string().optional(),
});
export type Evidence = z.infer<typeof EvidenceSchema>;

export const SEVERITIES = ['critical', 'warning', 'unknown', 'info', 'good'] as const;

/** What the figures mean. If the severity is `unknown`, `settle` says how to find out. */
export const FindingSchema = storedObject({
  code: z.string(),
  severity: z.enum(SEVERITIES),
  title: z.string(),
  text: z.string(),
  because: z.array(EvidenceSchema),
  settle: z.string().optional(),
  /** The document or rule behind this finding. */
  source: z.string(),
});
export type Finding = z.infer<typeof FindingSchema>;

const settingValue = z.union([z.number(), z.string()]);

/** What the measurements call for, whatever is set now. `because` is a clause. */
const NeedSchema = storedObject({ value: z.number(), because: z.string() });
export type Need = z.infer<typeof NeedSchema>;

/**
 * Advice on one etcd setting. `current` is that of the measured members, and null if it could not be read. `recommended` is null only if `answer` is 'cannot tell';
 * `settle` then says how to find out.
 */
export const RecommendationSchema = storedObject({
  setting: z.string(),
  flag: z.string(),
  answer: z.enum(['change', 'keep', 'set', 'cannot tell']),
  current: settingValue.nullable(),
  recommended: settingValue.nullable(),
  need: NeedSchema.optional(),
  unit: z.string(),
  because: z.array(EvidenceSchema),
  /** The disadvantage of the recommended value, such as a slower failover. */
  cost: z.string().optional(),
  settle: z.string().optional(),
  /** If the answer depends on something that was not measured: the value for each case. */
  cases: z.array(storedObject({ when: z.string(), recommended: settingValue, cost: z.string().optional() })).optional(),
  source: z.string(),
});
export type Recommendation = z.infer<typeof RecommendationSchema>;
