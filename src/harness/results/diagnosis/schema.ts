/** The result of a diagnosis as it is stored. */
import { z } from 'zod';
import {
  documentOf,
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

/** `text` is the answer in one or two sentences, with its figures. */
const CAUSE = { cause, member: text.optional(), text };

const AnswerSchema = object({
  ...CAUSE,
  evidence: texts,
  /** What to do, the first step first. */
  steps: texts,
  /** Every cause that was found, the answer first. Early releases did not store it. */
  causes: listOf(object(CAUSE)).optional(),
});
export type Answer = z.infer<typeof AnswerSchema>;

/** `isLimited`: it passes, but its name alone would promise too much. */
const CheckSchema = object({ name: text, verdict, text, source: text, isLimited: flag.optional() });
export type Check = z.infer<typeof CheckSchema>;

const MemberInfoSchema = object({
  /** The name that the member has in the cluster; its endpoint if that is unknown. */
  name: text,
  /** Empty if it was not watched live. */
  endpoint: text,
  /** `id` is in hexadecimal, as etcd prints it. */
  ...fields(text.optional(), 'id', 'version'),
  isLearner: flag.optional(),
  /** As its log tells. */
  ...fields(number.optional(), 'heartbeatMs', 'electionMs'),
  ...fields(text.optional(), 'distribution', 'dataDirectory', 'walDirectory'),
  /** When its log begins, in seconds from the start. */
  loggedFromT: number.optional(),
  /** Only for a member on this machine. `disks` are those under both directories. */
  local: object({
    pid: number,
    ...fields(text.optional(), 'dataDirectory', 'walDirectory'),
    disks: texts,
    ...fields(number.optional(), 'heartbeatMs', 'electionMs'),
  }).optional(),
});
export type MemberInfo = z.infer<typeof MemberInfoSchema>;

/** What one member showed during the watch. What it did not report is absent. */
const MemberFiguresSchema = object({
  name: text,
  role: z.enum(['leader', 'follower', 'no answer', 'unknown']),
  version: text.optional(),
  ...fields(number.optional(), 'slowestAnswerMs', 'syncs', 'databaseBytes', 'quotaShare'),
  /** etcd's histogram only tells bounds. The longest is over 0 if all syncs are in the first bucket. */
  ...fields(number.optional(), 'syncP99UnderMs', 'longestSyncOverMs'),
});
export type MemberFigures = z.infer<typeof MemberFiguresSchema>;

/** `t`: seconds from the start; negative for the time before a live watch. */
const SeriesSchema = object({
  /** The longest WAL sync of each member in each sample with a sync. */
  longestSyncs: listOf(object({ t: number, member: text, ms: number })),
  leaderChanges: listOf(object({ t: number })),
});
export type DiagnosisSeries = z.infer<typeof SeriesSchema>;

export const MARK_KINDS = ['still', 'disk', 'heartbeat', 'peer', 'request', 'error'] as const;
export type MarkKind = (typeof MARK_KINDS)[number];

/** `longestMs` is 0 if unknown. */
const MarkSchema = object({ member: text, kind: z.enum(MARK_KINDS), ...fields(number, 't', 'endT', 'longestMs') });
export type Mark = z.infer<typeof MarkSchema>;

/** Its times are seconds from its own start, which is that of the earliest source. */
const IncidentSchema = object({
  startedAt: instant,
  durationS: number,
  marks: listOf(MarkSchema),
  elections: listOf(object({ t: number, isPlanned: flag })),
});
export type Incident = z.infer<typeof IncidentSchema>;

/** A file, or a section of one, with `lines` of etcd or `reports` of other programs about it. `repeated` lines did not count. */
const UsedLogSchema = object({
  file: text,
  section: text.optional(),
  ...fields(number, 'lines', 'repeated', 'reports'),
});
export type UsedLog = z.infer<typeof UsedLogSchema>;

const slow = object({ count: number, longestMs: number });
const LogSummarySchema = object({
  ...fields(number, 'lines', 'lateHeartbeats', 'elections', 'clockDrifts'),
  /** The first and the last time stamp; absent if no line has one. */
  ...fields(text.optional(), 'from', 'to'),
  used: listOf(UsedLogSchema).optional(),
  slowSyncs: slow,
  slowRequests: slow.extend({ longest: text.optional() }),
});
export type LogSummary = z.infer<typeof LogSummarySchema>;

export const DiagnosisSchema = documentOf('diagnosis', {
  verdict,
  ...AnswerSchema.shape,
  checks: listOf(CheckSchema),
  members: listOf(MemberInfoSchema),
  /** Both are absent in documents of older releases. */
  memberFigures: listOf(MemberFiguresSchema).optional(),
  series: SeriesSchema.optional(),
  /** Absent if no source has clock times. */
  incident: IncidentSchema.optional(),
  /** What was read besides a live cluster, in words. */
  sources: texts.optional(),
  log: LogSummarySchema.optional(),
  /** Of the live watch; without one, of all sources. */
  ...MEASUREMENT,
});
export type Diagnosis = z.infer<typeof DiagnosisSchema>;

/** A watch without end prints one of these whenever the cause changes. */
export const CauseChangeSchema = documentOf('diagnosis', { at: instant, verdict, ...AnswerSchema.shape });
