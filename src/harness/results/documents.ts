/** Schemas of results that contain other results, and of listings such as disks and profiles. */
import * as z from 'zod';
import { SizingSchema } from './run/sizing.ts';
import { FindingSchema, RecommendationSchema } from './run/advice.ts';
import { documentSchema, fields, flag, listOf, number, object, text, texts, verdict } from './run/fields.ts';
import { DecisionSchema, SupersededSchema } from './run/check.ts';
import { ProbeSchema } from './run/probe.ts';
import { RunSchema } from './run/run.ts';

const runs = listOf(RunSchema, 1);

/** One point of a sweep. `value` is as written, and `amount` is in bytes, milliseconds or 1/s if the value has a unit. */
const SweepPointSchema = object({
  value: text,
  ...fields(number, 'amount', 'ratePerS', 'errors'),
  ...fields(number.nullable(), 'p50Ms', 'p99Ms', 'walFsyncP99Ms'),
  /** False if the run stopped early, completed no request, or its volume failed. */
  isComplete: flag,
  /** Whether the point met the SLO. Absent without one. */
  slo: verdict.optional(),
  /** Whether the point met its thresholds, also without an SLO. */
  verdict: verdict.optional(),
  /** Absent if no watcher received an event. */
  watchP99Ms: number.optional(),
  limitedBy: z.enum(['cpu', 'generator']).optional(),
});
export type SweepPoint = z.infer<typeof SweepPointSchema>;

/** Only `run --sweep` sets the optional fields. `points` is in the order of `runs`, and `error` says why a point could not run. */
export const RunsSchema = documentSchema('runs', {
  verdict: verdict.optional(),
  parameter: text.optional(),
  points: listOf(SweepPointSchema).optional(),
  error: text.optional(),
  runs,
});
export const AssessmentSchema = documentSchema('assessment', {
  verdict,
  decision: DecisionSchema,
  disk: ProbeSchema.optional(),
  runs,
});

export const ProbesSchema = documentSchema('probes', {
  verdict: verdict.optional(),
  probes: listOf(ProbeSchema, 1),
  /** All stored probes of the same disks, including the new ones. */
  history: listOf(ProbeSchema).optional(),
  superseded: SupersededSchema.optional(),
});

/** One workload on one disk. `model` is the disk's name or path. `note` says that the real disk was slower than the simulated one. */
export const DiskResultSchema = object({ model: text, run: RunSchema, verdict, note: text.optional() });
export type DiskResult = z.infer<typeof DiskResultSchema>;

/** How reliable a disk model's latencies are. */
export const confidence = z.enum(['measured', 'high', 'medium', 'low']);

const KnownDiskSchema = object({
  ...fields(text, 'name', 'title', 'asOf'),
  confidence,
  sources: texts,
  ...fields(number, 'p50Ms', 'p99Ms'),
  /** Write rate limits; null if the disk has none. */
  ...fields(number.nullable(), 'writesPerS', 'burstWritesPerS'),
  /** The disk's verdict in a plan for the smallest cluster. */
  verdict,
  ...fields(text.optional(), 'text', 'note'),
  aliases: texts.optional(),
  /** The published figures behind the model. `typicalMs` holds a median or mean, or both ends of a range. */
  measurements: listOf(
    object({
      pattern: z.enum(['append', 'overwrite', 'unstated']),
      ...fields(text, 'method', 'source'),
      typicalMs: listOf(number).optional(),
      p99Ms: number.optional(),
    }),
  ).optional(),
});
export type KnownDisk = z.infer<typeof KnownDiskSchema>;
export const DisksSchema = documentSchema('disks', { disks: listOf(KnownDiskSchema) });

/**
 * The outcome of one timeout trial. `falseElections` counts elections without a member failure. `failoverMs` is the
 * median time from killing the leader to the next acknowledged write. `writes` were sent while no member had failed.
 */
const TriedSchema = object({
  ...fields(number, 'heartbeatMs', 'electionMs', 'falseElections', 'failoverMs'),
  ...fields(number.optional(), 'maxFailoverMs', 'writes', 'failedWrites'),
});
export type TriedTimeouts = z.infer<typeof TriedSchema>;

export const AdviceSchema = documentSchema('advice', {
  recommendations: listOf(RecommendationSchema),
  findings: listOf(FindingSchema).optional(),
  sizing: SizingSchema.optional(),
  /** For a disk comparison, the disks whose runs the advice is based on. */
  disks: texts.optional(),
  /** The current timeouts, followed by the recommended ones if they differ. Each pair was observed for `watchS`. */
  tried: listOf(TriedSchema).optional(),
  watchS: number.optional(),
  /** Other timeouts that were tried in the same way. */
  alternatives: listOf(TriedSchema).optional(),
  /** Each round pauses the leader for one of `silencesMs`, and then kills it. */
  replay: object({
    server: z.enum(['etcd', 'bundled']),
    rounds: number,
    silencesMs: listOf(number),
    ...fields(flag, 'isSilenceAssumed', 'isCurrentAssumed', 'hasDiskModel'),
    /** The leader was also silent for longer than any timeout should cover, which was not replayed. */
    hadOutage: flag.optional(),
    /** `shortestHeldMs` is absent if every timeout allowed an election. */
    ...fields(number.optional(), 'peerRttMs', 'shortestHeldMs'),
  }).optional(),
});

const AlertSchema = object({
  /** `title` is the dashboard panel's title. In `text`, `{{ $labels.instance }}` names the member. */
  ...fields(text, 'name', 'title', 'text', 'nextStep', 'source'),
  severity: z.enum(['critical', 'warning']),
  /**
   * A PromQL expression. The alert fires when it has crossed `limit` for `forMinutes`, while the `and` expression is
   * also true.
   */
  value: text,
  comparison: z.enum(['>', '<', '<=', '==']),
  ...fields(number, 'limit', 'forMinutes'),
  and: text.optional(),
  unit: z.enum(['s', 'bytes', 'Bps', 'percentunit', 'short']),
});
export type Alert = z.infer<typeof AlertSchema>;
export const AlertsSchema = documentSchema('alerts', { alerts: listOf(AlertSchema) });

export const ProfilesSchema = documentSchema('profiles', {
  profiles: listOf(object({ name: text, durationS: number, description: text })),
});

const checked = documentSchema('profile-check', { file: text.optional() });
export const ProfileCheckSchema = z.discriminatedUnion('valid', [
  checked.extend({ valid: z.literal(true), name: text, classes: texts.default([]), warnings: texts.optional() }),
  checked.extend({ valid: z.literal(false), mistakes: listOf(object({ line: number, text })) }),
]);

export const RunbooksSchema = documentSchema('runbooks', {
  runbooks: listOf(object({ name: text, summary: text, canRun: flag })),
});

export const ClusterSchema = documentSchema('cluster', {
  endpoints: texts,
  members: listOf(object({ name: text, clientUrl: text, pid: number.optional() })),
  /** Set if the data outlives the cluster. */
  dataDir: text.optional(),
  /** Set if the WAL outlives the cluster in a directory of its own. */
  walDir: text.optional(),
  /** The directory of which `dataDir` is a copy. */
  copyOf: text.optional(),
});

/**
 * Backup check fields. The numbers are absent if the file is damaged. `restoreS` is the time until a restored member
 * serves requests.
 */
const BACKUP = {
  verdict,
  text,
  ...fields(number.optional(), 'revision', 'keys', 'bytes', 'restoreS'),
  /** The hash in hexadecimal, as `snapshot status` prints it. */
  hash: text.optional(),
  kinds: listOf(object({ name: text, count: number })).optional(),
  /** False if the file has no checksum, which `--skip-hash-check` accepts. */
  isChecksumVerified: z.boolean().optional(),
  hasNoSpaceAlarm: z.boolean().optional(),
};

/** The top-level fields describe the last file, and `files` has the result for each file. */
export const BackupSchema = documentSchema('backup', { ...BACKUP, files: listOf(object({ file: text, ...BACKUP })) });
export type BackupDocument = z.infer<typeof BackupSchema>;
