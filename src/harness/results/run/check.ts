/** Verdicts, and the common schema that stores a verdict with its value, limit and next step. */
import * as z from 'zod';
import { storedObject } from './stored-object.ts';

const quantity = z.number().nonnegative();

/** The outcome of any check against a limit. */
export const VerdictSchema = z.enum(['pass', 'fail', 'inconclusive']);
export type Verdict = z.infer<typeof VerdictSchema>;

/** Fields common to checks and reasons. Only `verdict` and `text` apply to all of them. */
const VERDICT_FIELDS = {
  verdict: VerdictSchema,
  text: z.string(),
  /** The measured value and its limit, in `unit`. A time must stay below `needed`; a size or throughput must reach it. */
  measured: quantity.optional(),
  needed: quantity.optional(),
  unit: z.enum(['ms', 'bytes', 'IOPS', 'MiB/s']).optional(),
  /** The member and time window with the worst value. Absent for a probe, and if the value covers the whole run. */
  member: z.string().optional(),
  fromS: quantity.optional(),
  toS: quantity.optional(),
  /** The check passed with a warning. */
  isWarning: z.literal(true).optional(),
  /** Why the check is inconclusive, as a code and as a clause. */
  doubt: z.string().optional(),
  because: z.string().optional(),
  /** The formatted value and limit. A disk check has this only if the value to show is not `measured`. */
  row: storedObject({ name: z.string(), value: z.string(), limit: z.string() }).optional(),
  /** The remedy, as a code and as a sentence. */
  remedy: z.string().optional(),
  next: z.string().optional(),
};

/** One disk check. */
export const CheckSchema = storedObject({
  id: z.string(),
  ...VERDICT_FIELDS,
  source: z.string(),
  /** Why a probe's timing check missed its limit, as a clause and as a code. */
  cause: z.string().optional(),
  causeCode: z.string().optional(),
  /** What to provision, if a limit is the cause. */
  provision: storedObject({ iops: quantity.optional(), mibPerS: quantity.optional() }).optional(),
  /** Set if `measured` leaves out calls that the host delayed: the share of the remaining ones. */
  quietShare: quantity.optional(),
  /** Set if the check is that of a trial of --find-knee: its load, as a multiple of the given one. */
  trialFactor: quantity.optional(),
});
export type Check = z.infer<typeof CheckSchema>;

/** The stored values that the reader has replaced, because they were wrong or harmful, by field name. Absent if it replaced none. */
export const SupersededSchema = z.record(z.string(), z.unknown());

/** The verdict on one metric of a Run, identified by its path. */
export const ReasonSchema = storedObject({
  metric: z.string(),
  name: z.string().optional(),
  ...VERDICT_FIELDS,
  /** `doubt` had left the check open, and the run's `workloadProbe` has settled it. */
  isSettledByProbe: z.literal(true).optional(),
  /** An explanation that does not fit in `row`. */
  note: z.string().optional(),
});
export type Reason = z.infer<typeof ReasonSchema>;

/** The deciding reason of an assessment, from one of its workloads or else from its probe. */
export const DecisionSchema = ReasonSchema.extend({ load: z.string().optional() });
export type Decision = z.infer<typeof DecisionSchema>;
