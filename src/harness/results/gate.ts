/** The stored formats of `gate` and `compare` results, and of their histories. */
import { LatencySchema } from './run/latency.ts';
import * as z from 'zod';
import { StatedClusterSchema } from './run/cluster.ts';
import {
  documentSchema,
  fields,
  flag,
  listOf,
  MEASUREMENT,
  number,
  object,
  text,
  texts,
  verdict,
} from './run/fields.ts';
import { SnapshotSchema } from './run/run.ts';

export const SIDES = ['baseline', 'candidate'] as const;
export type Side = (typeof SIDES)[number];

const MetricResultSchema = object({
  /** The metric's key, or `candidate` for a fault that no metric shows. */
  metric: text,
  verdict,
  /** `warn`: the metric never affects the verdict. */
  action: z.enum(['fail', 'warn']),
  text,
  /** The number of pairs, or the number of rounds for a cluster metric. */
  pairs: number,
  ...fields(
    number
      .optional()
      .describe(
        'The geometric mean, or the median if either side is below the metric’s noise floor or the gate’s `statistic` is median.',
      ),
    ...SIDES,
  ),
  ratio: number
    .optional()
    .describe('The mean candidate / baseline ratio per pair. Values below the metric’s noise floor are raised to it.'),
  interval: z.tuple([number, number]).readonly().optional().describe('The 95% confidence interval of `ratio`.'),
  /** `smallestEffect` is the threshold for a fail. A pass rules out `margin`, or `smallestEffect` if there is no margin. */
  ...fields(number.optional(), 'smallestEffect', 'margin'),
  /** Set on a pass: the tighter of those two bounds that was ruled out. */
  ruledOut: number.optional(),
  /** The standard deviation of the ratio across pairs, where 0.03 is about 3%. */
  noise: number.optional(),
  /** The smallest regression that this gate would detect with 90% power, where 0.08 is 8%. Absent with too few pairs. */
  couldHaveSeen: number.optional(),
  worseIn: number
    .optional()
    .describe('The number of rounds over the threshold, or of pairs that were outliers. It can be set on a pass.'),
  worstRatio: number
    .optional()
    .describe('The largest ratio, set with `worseIn`. A baseline below the metric’s noise floor is raised to it.'),
  /** Set on a pass if the candidate was shown to be better by more than `smallestEffect`. */
  improved: flag.optional(),
  /** The expiry date of an accepted regression that raised the threshold. */
  acceptedUntil: text.optional(),
  acceptedMax: number
    .optional()
    .describe('The absolute value up to which a regression is accepted, if its entry has `max`.'),
  /** The `--profile` value that runs only this metric's scenario. */
  profile: text.optional(),
  /** The candidate's slowest member. Set only for disk metrics. */
  member: text.optional(),
  /** The reason why more pairs would not decide the metric. */
  obstacle: z.enum(['one-sided', 'generator']).optional(),
  /** Set if the result is about the configuration: a difference is not tested, etcd does not start with a file, or a setting can stop all writes. */
  configuration: z.enum(['untested', 'refused', 'stops-writes']).optional(),
}).refine(({ interval, ratio }) => interval === undefined || ratio !== undefined, 'a ratio is missing');
export type MetricResult = z.infer<typeof MetricResultSchema>;

/** One measurement of both sides. */
const PairSchema = object({
  /** Values by metric, plus `generatorCpuShare` at max throughput and `generatorCpuShare:NAME` for a custom workload. Metrics that were not measured are absent. */
  ...fields(z.record(text, number.optional()), ...SIDES),
  /** The latency of a small write plus fsync, sampled just before the pair. Absent without a shared local disk. */
  diskMs: number.optional(),
  /** The duration of the pair, including restarts. */
  durationS: number.optional(),
});
export type Pair = z.infer<typeof PairSchema>;

/** One entry per second of the workload, or null if unknown. `rssBytes` is for the largest member. */
const RoundSeriesSchema = object({
  ...fields(listOf(number.nullable()), 'longestMs', 'rssBytes'),
  /** The seconds in which a lease expired. */
  expiries: listOf(number),
});

/** One cluster round: three members per side, with the same workload at the same time. */
const RoundSchema = PairSchema.extend({ series: object(fields(RoundSeriesSchema, ...SIDES)) });
export type Round = z.infer<typeof RoundSchema>;

const SideSchema = object({
  /** The `--baseline` or `--candidate` value as typed. */
  target: text,
  /** The version that the members reported, if they started. */
  version: text.optional(),
  /** The remaining fields are only set for members that the gate started. */
  tls: flag.optional(),
  linkRttMs: number.optional(),
  diskModel: text.optional(),
  snapshot: SnapshotSchema.optional(),
});

/** The first three are in milliseconds per request, and the others in bytes. `blocked` is time in sleeps and syscalls. */
const CostKindSchema = z.enum(['cpu', 'blocked', 'locks', 'heap', 'allocations']);
export type CostKind = z.infer<typeof CostKindSchema>;

/** An etcd function with its cumulative cost. `callers` starts with the nearest caller. */
const SuspectSchema = object({ name: text, ...fields(number, ...SIDES), callers: texts });
export type Suspect = z.infer<typeof SuspectSchema>;

/**
 * A flame graph frame. `start` and `share` are fractions of the candidate's total cost. `change` (-1 to 1) is the difference
 * between the sides, divided by the larger one.
 */
const FrameSchema = object({ name: text, ...fields(number, 'depth', 'start', 'share', 'change') });
export type Frame = z.infer<typeof FrameSchema>;

/** The profile diff from rerunning a failed metric's scenario. */
const ExplanationSchema = object({
  metric: text,
  /** The reason why profiling was skipped. */
  skipped: text.optional(),
  cost: CostKindSchema.optional(),
  /** The functions that grew most. Empty if none stands out. */
  functions: listOf(SuspectSchema).optional(),
  frames: listOf(FrameSchema).optional(),
  /** The paths of the pprof files. */
  files: object(fields(text, ...SIDES)).optional(),
});
export type Explanation = z.infer<typeof ExplanationSchema>;

/** A setting that differs between the sides. A value is absent if it is not set, and both are if they could hold a secret. */
const DifferenceSchema = object({
  name: text,
  ...fields(text.optional(), ...SIDES),
  /** Set instead of the values if only one side has the setting. */
  onlyIn: z.enum(SIDES).optional(),
  /** False if the members did not get the setting, as with a CPU limit or an address. */
  isTested: flag,
  /** False if the difference cannot affect etcd's performance. The gate does not check it in any other way. */
  affectsPerformance: flag,
  /** Set if the setting belongs to another program, so that the gate does not judge it. */
  isOutOfScope: flag.optional(),
  /** The argument list, and the added or removed section, that an untested setting is in. Accepting either accepts the setting. */
  partOf: texts.optional(),
  /** The expiry date of the entry that accepts the difference without a test. */
  acceptedUntil: text.optional(),
  /** Set if the difference fails the gate until it is accepted. `warning` says why. */
  canStopWrites: flag.optional(),
  warning: text.optional(),
});
export type Difference = z.infer<typeof DifferenceSchema>;

/** The differences that make a gate inconclusive. */
export function untestedDifferences(differences: readonly Difference[] = []): Difference[] {
  return blockingDifferences(differences).filter(({ canStopWrites }) => !canStopWrites);
}

/** The differences that fail a gate. */
export function riskyDifferences(differences: readonly Difference[] = []): Difference[] {
  return blockingDifferences(differences).filter(({ canStopWrites }) => canStopWrites);
}

/** The differences that keep a gate from passing until they are accepted. */
export function blockingDifferences(differences: readonly Difference[] = []): Difference[] {
  return differences.filter(
    (each) => (each.canStopWrites || (!each.isTested && each.affectsPerformance)) && each.acceptedUntil === undefined,
  );
}

export const GateSchema = documentSchema('gate', {
  verdict,
  results: listOf(MetricResultSchema),
  /**
   * Disk stability. Inconclusive if disk noise can explain an inconclusive disk-bound metric. `moved` is 0.3 if slow fsyncs took
   * 30% longer than fast ones.
   */
  disk: object({ verdict, text, moved: number.optional() }),
  ...fields(SideSchema, ...SIDES),
  ...MEASUREMENT,
  /** The time budget, or the duration if the gate was skipped or its budget is unknown. */
  budgetS: number,
  /** Set if `baseline` and `candidate` are medians in all `results`. */
  statistic: z.literal('median').optional(),
  /** Set if the gate ran out of time: the `--profile` values that would fit its budget, and the profiles that they omit. */
  narrower: object({ profiles: texts, leftOut: texts }).optional(),
  /** Coverage, warnings and manual cleanup steps. */
  notes: texts,
  /** The index of the coverage note in `notes`. */
  coverageNoteIndex: z.int().nonnegative().optional(),
  cluster: StatedClusterSchema.optional(),
  /** The flags and settings that differ between the sides. Set only if both start the same program. */
  changes: texts.optional(),
  /** Set only if a side has a configuration file, or if the sides differ in an ignored flag. */
  differences: listOf(DifferenceSchema).optional(),
  /** Set if nothing was measured, because two configuration files left the sides identical or etcd refused one. */
  isSkipped: flag.optional(),
  /** The preset selected with `--rules`, such as `upgrade`. */
  preset: text.optional(),
  /** Set if `--rules` names a file. */
  hasRulesFile: flag.optional(),
  explanation: ExplanationSchema.optional(),
  /** The raw measurements, so that other tools can reanalyze them. */
  pairs: listOf(PairSchema).default([]),
  rounds: listOf(RoundSchema).optional(),
});
export type GateDocument = z.infer<typeof GateSchema>;

/** Serializes a gate as one line of a history file. */
export function historyLine({ pairs, rounds: _rounds, ...rest }: GateDocument): string {
  const explanation = rest.explanation && { ...rest.explanation, frames: undefined };
  return `${JSON.stringify({ ...rest, explanation, pairCount: pairs.length })}\n`;
}

export const SelfTestSchema = documentSchema('gate-self-test', {
  verdict,
  /** The total number of gates, and the number per verdict. */
  ...fields(number, 'gates', ...verdict.options),
  documents: listOf(GateSchema),
});

/** Several candidates, each gated against the same baseline. The verdict is the worst one. */
export const GatesSchema = documentSchema('gates', {
  verdict,
  /** One gate per candidate, in the order given. */
  documents: listOf(GateSchema, 1),
  /** For each metric in which one candidate is significantly better than all others, its index in `documents`. */
  best: z.record(text, z.int().nonnegative()),
  /** The candidates that an interruption left without a gate. */
  notMeasured: texts,
});

export const ComparisonSchema = documentSchema('comparison', {
  verdict,
  ...fields(text, ...SIDES),
  /** The median of each side. `ratio` is candidate / baseline, and is absent if the baseline is 0. */
  figures: listOf(
    object({ name: text, path: text, ...fields(number, ...SIDES), ...fields(number.optional(), 'ratio', 'limit') }),
  ),
  /** The combined latency distribution of all runs on each side. */
  responseMs: object({ baseline: LatencySchema, candidate: LatencySchema }).optional(),
  /** `change` is the metric that was tested, and its ratio. */
  reasons: listOf(object({ verdict, text, change: object({ name: text, ratio: number }).optional() })),
  notes: texts.optional(),
  /** The `notes` that report disturbed runs. */
  warnings: texts.optional(),
  /** The settings that differ, with each side's distinct values. Null stands for a setting that was not given or not recorded. */
  settings: listOf(object({ name: text, ...fields(listOf(text.nullable()), ...SIDES) })).optional(),
  /** The number of runs on each side. */
  runCounts: object(fields(number, ...SIDES)).optional(),
  /** Absent if the metrics were not tested. */
  errorRates: object({ falseAlarms: number, missed: number }).optional(),
});
export type Comparison = z.infer<typeof ComparisonSchema>;
export type Reason = Comparison['reasons'][number];

const TrendSchema = object({
  /** The path of a value in a run, or the key of a gate metric. */
  metric: text,
  /** One value per entry (the candidate's, for a gate). Null if the metric was not measured or the result is incomplete. */
  values: listOf(number.nullable()).refine((values) => values.some(Boolean), 'no value is known'),
  baselines: listOf(number.nullable()).optional(),
  /** The limit that applied to the latest run. */
  limit: number.optional(),
  changes: listOf(object({ index: z.int().positive(), before: number, after: number })),
});
export type Trend = z.infer<typeof TrendSchema>;

const EntrySchema = object({ ...MEASUREMENT, verdict, version: text }).omit({ durationS: true, command: true });
export type HistoryEntry = z.infer<typeof EntrySchema>;

/** The runs of one profile, or the gates of one candidate, oldest first. */
const SeriesSchema = object({ name: text, entries: listOf(EntrySchema, 1), trends: listOf(TrendSchema) }).refine(
  ({ entries, trends }) => trends.every(({ changes }) => changes.every(({ index }) => index < entries.length)),
  'a change has no entry',
);
export type Series = z.infer<typeof SeriesSchema>;

/** `warnings` lists the results that were skipped. */
export const HistorySchema = documentSchema('history', { series: listOf(SeriesSchema, 1), warnings: texts });
export type History = z.infer<typeof HistorySchema>;
