/** The schema of a stored diagnosis. */
import * as z from 'zod';
import {
  documentSchema,
  fields,
  flag,
  instant,
  listOf,
  MEASUREMENT,
  number,
  object,
  text,
  texts,
  verdict,
} from '../run/fields.ts';

const cause = z.enum([
  'disk',
  'disk-neighbour',
  'cpu',
  'memory',
  'network',
  'pause',
  'timeouts',
  'quota',
  'clients',
  'corrupt',
  'none',
  'unknown',
]);
export type Cause = z.infer<typeof cause>;

/** `text` states the cause and its measurements in a few sentences. */
const CAUSE = { cause, member: text.optional(), text };

const AnswerSchema = object({
  ...CAUSE,
  /** The first sentence of `text`, and the rest. */
  headline: text,
  detail: text,
  evidence: texts,
  /** Next steps, in order. */
  steps: texts,
  /** All causes found, primary cause first. */
  causes: listOf(object(CAUSE)),
});
export type Answer = z.infer<typeof AnswerSchema>;

/** `isLimited` marks a check that passes with a caveat. */
const CheckSchema = object({ name: text, verdict, text, source: text, isLimited: flag.optional() });
export type Check = z.infer<typeof CheckSchema>;

const MemberInfoSchema = object({
  /** The member's name in the cluster, or its endpoint if the name is unknown. */
  name: text,
  /** Empty if the member was not watched live. */
  endpoint: text,
  /** `id` is in hexadecimal, as etcd prints it. */
  ...fields(text.optional(), 'id', 'version'),
  isLearner: flag.optional(),
  /** The member logs in the capnslog format, which only etcd 3.4 and older write. */
  hasOldLog: flag.optional(),
  /** The timeouts, as read from the member's log. */
  ...fields(number.optional(), 'heartbeatMs', 'electionMs'),
  ...fields(text.optional(), 'distribution', 'dataDirectory', 'walDirectory'),
  /** The start of the member's log, in seconds from the start of the timeline. */
  loggedFromT: number.optional(),
  /** Set only for a member on this host. `disks` are the devices under the data and WAL directories. */
  local: object({
    pid: number,
    ...fields(text.optional(), 'dataDirectory', 'walDirectory'),
    disks: texts,
    ...fields(number.optional(), 'heartbeatMs', 'electionMs'),
  }).optional(),
});
export type MemberInfo = z.infer<typeof MemberInfoSchema>;

/** One member's statistics. Values that the member did not report are absent. */
const MemberFiguresSchema = object({
  name: text,
  role: z.enum(['leader', 'follower', 'no answer', 'unknown']),
  version: text.optional(),
  ...fields(number.optional(), 'slowestAnswerMs', 'syncs', 'databaseBytes', 'quotaShare'),
  /** etcd's histogram gives only bounds. `longestSyncOverMs` is 0 if all fsyncs are in the first bucket. */
  ...fields(number.optional(), 'syncP99UnderMs', 'longestSyncOverMs'),
});
export type MemberFigures = z.infer<typeof MemberFiguresSchema>;

/** `t` is in seconds from the start, and negative before a live watch began. */
const SeriesSchema = object({
  /** Each member's slowest WAL fsync per sample. */
  longestSyncs: listOf(object({ t: number, member: text, ms: number })),
  leaderChanges: listOf(object({ t: number })),
});
export type DiagnosisSeries = z.infer<typeof SeriesSchema>;

export const MARK_KINDS = ['still', 'disk', 'heartbeat', 'peer', 'request', 'error'] as const;
export type MarkKind = (typeof MARK_KINDS)[number];

/** `longestMs` is 0 if unknown. */
const MarkSchema = object({ member: text, kind: z.enum(MARK_KINDS), ...fields(number, 't', 'endT', 'longestMs') });
export type Mark = z.infer<typeof MarkSchema>;

/** Times are in seconds from `startedAt`, which is the start of the earliest source. */
const IncidentSchema = object({
  startedAt: instant,
  durationS: number,
  marks: listOf(MarkSchema),
  elections: listOf(object({ t: number, isPlanned: flag })),
});
export type Incident = z.infer<typeof IncidentSchema>;

/** A file or file section with `lines` from etcd or `reports` about it from other programs. `repeated` counts skipped duplicates. */
const UsedLogSchema = object({
  file: text,
  section: text.optional(),
  ...fields(number, 'lines', 'repeated', 'reports'),
});
export type UsedLog = z.infer<typeof UsedLogSchema>;

const slow = object({ count: number, longestMs: number });
const LogSummarySchema = object({
  ...fields(number, 'lines', 'lateHeartbeats', 'elections', 'clockDrifts'),
  /** The first and last timestamps. Absent if no line has one. */
  ...fields(text.optional(), 'from', 'to'),
  used: listOf(UsedLogSchema).optional(),
  slowSyncs: slow,
  slowRequests: slow.extend({ longest: text.optional() }),
});
export type LogSummary = z.infer<typeof LogSummarySchema>;

const timeouts = object(fields(number, 'heartbeatMs', 'electionMs'));
const origin = z.enum(['observed', 'given', 'assumed']);
const TimeoutsSchema = object({
  /** What the recommendation starts from. If it is absent, only `current` is known. */
  state: object({
    ...fields(object({ value: number, origin }), 'heartbeatMs', 'electionMs'),
    distribution: object({ value: text, origin }),
  }).optional(),
  /** Absent if the election timeout is only assumed. */
  current: timeouts.optional(),
  recommended: timeouts,
  /** Why the election timeout must be raised. Absent if it can stay. */
  because: text.optional(),
  /** Set only if the network is slow. */
  peerRttMs: number.optional(),
  /** 0 unless a disk is too slow. An fsync over 10 s counts only if no shorter one could cause an election. */
  longestFsyncMs: number,
  /** For each election that the leader survived, how long it was silent; 0 if that was not seen. */
  silencesMs: listOf(number),
  /** For each of these elections, the election timeout at that time. */
  timeoutsInForceMs: listOf(number).optional(),
});

export const DiagnosisSchema = documentSchema('diagnosis', {
  verdict,
  ...AnswerSchema.shape,
  checks: listOf(CheckSchema),
  members: listOf(MemberInfoSchema),
  /** `timeouts`, `memberFigures` and `series` are absent if they were not recorded. */
  timeouts: TimeoutsSchema.optional(),
  memberFigures: listOf(MemberFiguresSchema).optional(),
  series: SeriesSchema.optional(),
  /** Absent if no source has timestamps. */
  incident: IncidentSchema.optional(),
  /** Descriptions of the sources other than the live cluster. */
  sources: texts.optional(),
  log: LogSummarySchema.optional(),
  /** The start and duration are those of the live watch, or of all sources if there was none. */
  ...MEASUREMENT,
});
export type Diagnosis = z.infer<typeof DiagnosisSchema>;

/** `--watch` prints one such result whenever the cause changes. */
export const CauseChangeSchema = documentSchema('diagnosis', { at: instant, verdict, ...AnswerSchema.shape });
