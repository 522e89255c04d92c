/** A verdict, and the one shape in which it travels with its figure, its doubt and its next step. */
import { z } from 'zod';
import { formatBytes, formatCount, formatQuantity } from './figures.ts';
import { storedObject } from './stored-object.ts';

const quantity = z.number().nonnegative();

/** The answer to every question that has a limit. */
export const VerdictSchema = z.enum(['pass', 'fail', 'inconclusive']);
export type Verdict = z.infer<typeof VerdictSchema>;

/** The worst first. */
export const VERDICTS: readonly Verdict[] = ['fail', 'inconclusive', 'pass'];

/** Without any verdict, nothing has passed. */
export function worstVerdict(verdicts: readonly Verdict[]): Verdict {
  return VERDICTS.find((verdict) => verdicts.includes(verdict)) ?? 'inconclusive';
}

/** Equal verdicts keep their order. */
export function worstFirst<Judged extends { readonly verdict: Verdict }>(all: readonly Judged[]): Judged[] {
  return all.toSorted((a, b) => VERDICTS.indexOf(a.verdict) - VERDICTS.indexOf(b.verdict));
}

/** Early releases stored only the first two. */
const JUDGED = {
  verdict: VerdictSchema,
  text: z.string(),
  /** In `unit`. A time must stay below `needed`, and a size or a speed must reach it. */
  measured: quantity.optional(),
  needed: quantity.optional(),
  unit: z.enum(['ms', 'bytes', 'IOPS', 'MiB/s']).optional(),
  /** Where it was worst. Absent for a probe, and for the whole time. */
  member: z.string().optional(),
  fromS: quantity.optional(),
  toS: quantity.optional(),
  /** It passes, but is worth a look. */
  isWarning: z.literal(true).optional(),
  /** Why it is inconclusive: a code, and a clause. */
  doubt: z.string().optional(),
  because: z.string().optional(),
  /** Its figure beside its limit, in words. A check has it only if its figure is not `measured`. */
  row: storedObject({ name: z.string(), value: z.string(), limit: z.string() }).optional(),
  /** What helps: a code, and a sentence. */
  remedy: z.string().optional(),
  next: z.string().optional(),
};

/** One check of a disk. */
export const CheckSchema = storedObject({ id: z.string(), ...JUDGED, source: z.string() });
export type Check = z.infer<typeof CheckSchema>;

/** The same for one figure of a Run, by its path. */
export const ReasonSchema = storedObject({
  metric: z.string(),
  name: z.string().optional(),
  ...JUDGED,
  /** What its row cannot say. */
  note: z.string().optional(),
});
export type Reason = z.infer<typeof ReasonSchema>;

/** What decided an assessment: a reason of one of its loads, or else of its probe. */
export const DecisionSchema = ReasonSchema.extend({ load: z.string().optional() });
export type Decision = z.infer<typeof DecisionSchema>;

export function formatCheck(value: number, unit: Check['unit']): string {
  if (unit === 'MiB/s') return `${formatBytes(value * 2 ** 20)}/s`;
  return unit === 'IOPS' ? `${formatCount(value)} IOPS` : formatQuantity(value, unit);
}
