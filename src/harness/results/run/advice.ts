/** Schemas of stored findings and recommendations. */
import * as z from 'zod';
import { storedObject } from './stored-object.ts';

/** One observation as text, optionally with its value and the metric's path in the Run (`disk.walFsyncMs.p99`). */
export const EvidenceSchema = storedObject({
  text: z.string(),
  metric: z.string().optional(),
  value: z.number().optional(),
  unit: z.string().optional(),
});
export type Evidence = z.infer<typeof EvidenceSchema>;

export const SEVERITIES = ['critical', 'warning', 'unknown', 'info', 'good'] as const;

/** An interpretation of the measurements. If the severity is `unknown`, `settle` says how to resolve it. */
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

/** The value that the measurements require, regardless of the current setting. `because` is a clause. */
const NeedSchema = storedObject({ value: z.number(), because: z.string() });
export type Need = z.infer<typeof NeedSchema>;

/**
 * A recommendation for one etcd setting. `current` is the measured members' value, or null if it could not be read.
 * `recommended` is null only if `answer` is 'cannot tell'; `settle` then says how to resolve that.
 */
export const RecommendationSchema = storedObject({
  setting: z.string(),
  flag: z.string(),
  answer: z
    .enum(['change', 'keep', 'set', 'cannot tell'])
    .describe('What to do with the setting. It is `set` if the current value is unknown.'),
  current: settingValue.nullable(),
  recommended: settingValue.nullable(),
  need: NeedSchema.optional(),
  unit: z.string(),
  because: z.array(EvidenceSchema),
  /** The disadvantage of the recommended value, such as a slower failover. */
  cost: z.string().optional(),
  settle: z.string().optional(),
  /** The recommended value for each case, if it depends on something that was not measured. */
  cases: z.array(storedObject({ when: z.string(), recommended: settingValue, cost: z.string().optional() })).optional(),
  source: z.string(),
});
export type Recommendation = z.infer<typeof RecommendationSchema>;
