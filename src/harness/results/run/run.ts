import { z } from 'zod';
import { ReasonSchema, VerdictSchema } from './check.ts';
import { StatedClusterSchema } from './cluster.ts';
import { LatencySchema } from './latency.ts';
import { formatCount } from './figures.ts';
import { PaceSchema, ThresholdSchema } from '../../workload/index.ts';
import { ANSWER, EnvironmentSchema, ProbeSchema, VolumeSchema, WarningSchema } from './probe.ts';
import { SizingSchema } from './sizing.ts';
import { storedObject } from './stored-object.ts';
import { EvidenceSchema, FindingSchema, RecommendationSchema } from './advice.ts';

const count = z.int().nonnegative();

const BOTTLENECKS = ['disk', 'cpu', 'network', 'server queue', 'generator', 'none', 'cannot tell'] as const;

/** What limits the load, with the evidence. */
const BottleneckSchema = storedObject({
  answer: z.enum(BOTTLENECKS),
  because: z.array(EvidenceSchema),
});
export type Bottleneck = z.infer<typeof BottleneckSchema>;

/** Why a run missed a limit: a cause of a diagnosis, or the load generator. `because` is a clause. */
const RunCauseSchema = storedObject({
  cause: z.string(),
  /** Tells causes of one kind apart, such as `cpu-limit` and `steal-time`. */
  code: z.string().optional(),
  member: z.string().optional(),
  because: z.string(),
  evidence: z.array(z.string()),
  /** What to do, the first step first. */
  steps: z.array(z.string()),
});
export type RunCause = z.infer<typeof RunCauseSchema>;

const TARGET_KINDS = ['bundled', 'etcd', 'endpoints'] as const;

/** The target's settings that advice is about; absent if they could not be read. */
const SettingsSchema = storedObject({
  heartbeatIntervalMs: z.number().positive().optional(),
  electionTimeoutMs: z.number().positive().optional(),
  /** The quota in effect: 2 GiB if the flag is 0. */
  quotaBackendBytes: z.number().nonnegative().optional(),
  autoCompactionMode: z.enum(['periodic', 'revision']).optional(),
  /** In the flag's format: `1h`, `1000`, or `0` for off. */
  autoCompactionRetention: z.string().optional(),
  snapshotCount: z.int().positive().optional(),
});
export type Settings = z.infer<typeof SettingsSchema>;

const duration = z.number().nonnegative();

/** The backup that the members began with. `revision` and `hash` are those of `etcdutl snapshot status`. */
export const SnapshotSchema = storedObject({
  sizeBytes: z.number().positive(),
  revision: count,
  hash: z.string(),
  /** These follow each other on one member without load. */
  restoreS: duration,
  startS: duration,
  compactS: duration,
  defragmentS: duration,
  defragmentedBytes: z.number().nonnegative(),
  /** How many of its objects the lists of the load read. */
  listedObjects: count,
  /** It was disarmed in the copy. */
  hasNoSpaceAlarm: z.boolean().optional(),
});
export type Snapshot = z.infer<typeof SnapshotSchema>;

/** The cluster under load. */
const TargetSchema = storedObject({
  kind: z.enum(TARGET_KINDS),
  version: z.string(),
  members: z.int().positive(),
  /** The disk model that slowed the members down, if any. */
  diskModel: z.string().optional(),
  /** Where the latencies of that model come from. */
  diskModelConfidence: z.enum(['measured', 'high', 'medium', 'low']).optional(),
  /** Why the disk behind that model failed its probe, and under which profile. */
  diskModelFault: storedObject({ text: z.string(), profile: z.string().optional() }).optional(),
  /** Other work that shared the disk, or its model, with the members. */
  neighbour: z.string().optional(),
  /** The members run on one machine, so their round trip does not show a real network. */
  colocated: z.boolean().optional(),
  endpoints: z.array(z.string()).optional(),
  dataDirectory: z.string().optional(),
  /** The volume of members that were started for the run. */
  volume: VolumeSchema.optional(),
  /** The size to which their database was filled, and whether etcdmark raised their quota for that. */
  fill: storedObject({ sizeBytes: z.number().positive(), isQuotaRaised: z.boolean() }).optional(),
  /** etcdmark raised their quota, for a fill, a backup or the objects of the profile. */
  isQuotaRaised: z.boolean().optional(),
  /** All endpoints are etcd's grpc-proxy, so the members are unknown, and `members` counts the endpoints. */
  isBehindProxy: z.boolean().optional(),
  /** Started members that used TLS, for clients and peers. */
  tls: z.boolean().optional(),
  /** The round trip that was added between started members, and the median time of a write before the load. */
  links: storedObject({
    rttMs: z.number().positive(),
    leaderWriteMs: duration.optional(),
    followerWriteMs: duration.optional(),
  }).optional(),
  snapshot: SnapshotSchema.optional(),
  settings: SettingsSchema.optional(),
  /** The number of processors of all members together, if known. */
  cpuCount: z.number().positive().optional(),
});
export type Target = z.infer<typeof TargetSchema>;

/**
 * One class of requests. `responseMs` counts from the scheduled time of the request, `serviceMs` from the time it was sent.
 * `skipped` requests were scheduled but never sent; `scheduled` includes them.
 */
const OperationStatsSchema = storedObject({
  scheduled: count,
  completed: count,
  errors: count,
  skipped: count,
  ratePerS: z.number().nonnegative(),
  responseMs: LatencySchema,
  serviceMs: LatencySchema,
  /** Errors by gRPC code name (`UNAVAILABLE`) or `TIMEOUT`; the sum is `errors`. */
  errorsByCode: z.record(z.string(), count).optional(),
  /** Transactions whose compare failed because another client was faster. These are not errors. */
  conflicts: count.optional(),
});
export type OperationStats = z.infer<typeof OperationStatsSchema>;

const OperationsSchema = z.record(z.string(), OperationStatsSchema);
export type Operations = z.infer<typeof OperationsSchema>;

/** One second of the run, `t` seconds after its start. In a long run, `spanS` seconds. */
const SeriesPointSchema = storedObject({
  t: z.number().nonnegative(),
  spanS: z.number().positive().optional(),
  /** Requests completed in this time, by class. */
  completed: z.record(z.string(), count),
  errors: count,
  skipped: count.optional(),
  /** Requests that were due in this time, if every answer had come at once. */
  planned: count.optional(),
  responseMs: LatencySchema,
  serviceMs: LatencySchema.optional(),
  /** The totals do not include this second. */
  warmup: z.boolean().optional(),
});
export type SeriesPoint = z.infer<typeof SeriesPointSchema>;

/** The result of the final audit. Any violation fails the run. */
const AuditSchema = storedObject({
  acknowledgedWrites: count,
  lostWrites: count,
  doubledWrites: count,
  revisionRegressions: count,
  watchGaps: count,
  watchDisorders: count,
  /** The first few violations, one line each. */
  violations: z.array(z.string()),
});
export type Audit = z.infer<typeof AuditSchema>;

/** The violations in words, or the counts if there are no words. Empty if the audit found nothing wrong. */
export function wrongAnswers(audit: Audit): string[] {
  if (audit.violations.length > 0) return [...audit.violations];
  const counts: [number, string][] = [
    [audit.lostWrites, 'acknowledged writes lost'],
    [audit.doubledWrites, 'writes applied twice'],
    [audit.revisionRegressions, 'revisions that decreased'],
    [audit.watchGaps, 'gaps in watches'],
    [audit.watchDisorders, 'watch events out of order'],
  ];
  return counts.flatMap(([number, what]) => (number === 0 ? [] : `${formatCount(number)} ${what}`));
}

export const RUN_SCHEMA_VERSION = 1;

const seconds = z.number().nonnegative();

const ProfileInfoSchema = storedObject({
  name: z.string(),
  description: z.string().optional(),
  leavesOut: z.string().optional(),
  loop: z.enum(['open', 'closed']).optional(),
  /** Scheduled requests per second, if the profile has one rate. */
  ratePerS: z.number().nonnegative().optional(),
  clients: count.optional(),
  /** The scale factors in use: `nodes`, `pods`. */
  scale: z.record(z.string(), z.number()).optional(),
  /** The profile's limits; each one is judged. */
  thresholds: z.array(storedObject(ThresholdSchema.shape)).optional(),
});
export type Threshold = z.infer<typeof ThresholdSchema>;

/** A part of the run with its own load. */
const PhaseSchema = storedObject({
  name: z.string(),
  profile: z.string().optional(),
  startS: seconds,
  durationS: seconds,
  ratePerS: z.number().nonnegative().optional(),
  operations: OperationsSchema.optional(),
  total: OperationStatsSchema.optional(),
  bottleneck: BottleneckSchema.optional(),
});
export type Phase = z.infer<typeof PhaseSchema>;

const EVENT_KINDS = [
  'leader-change',
  'compaction',
  'defrag',
  'slow-fsync',
  'alarm',
  'member-down',
  'member-up',
  'fault',
  'note',
] as const;

const RunEventSchema = storedObject({
  t: seconds,
  kind: z.enum(EVENT_KINDS),
  member: z.string().optional(),
  durationMs: z.number().nonnegative().optional(),
  /** A `slow-fsync` is that of the WAL, unless this says otherwise. */
  call: z.literal('commit').optional(),
  text: z.string(),
});
export type RunEvent = z.infer<typeof RunEventSchema>;

/** The metrics of one member in one second. Their names have units: `walFsyncP99Ms`, `cpuPercent`, `rssBytes`. */
const MemberSampleSchema = storedObject({
  t: seconds,
  /** The seconds before `t` that it covers, if more than one. */
  spanS: z.number().positive().optional(),
  member: z.string(),
  metrics: z.record(z.string(), z.number()),
});
export type RunSample = z.infer<typeof MemberSampleSchema>;

const WatchStatsSchema = storedObject({
  events: count,
  gaps: count,
  /** From the scheduled time of the write until the watcher received the event. */
  deliveryMs: LatencySchema,
});

/** For how long a write would have waited 150 ms or more for the WAL, and of what time, if that is known. */
const HeldUpSchema = storedObject({ atLeastMs: duration, atMostMs: duration, spanS: seconds.optional() });
export type HeldUp = z.infer<typeof HeldUpSchema>;

const SYNCS = { walFsyncMs: LatencySchema, backendCommitMs: LatencySchema, heldUp: HeldUpSchema.optional() };

/** The members' own metrics over the run; null if they were not available. */
const ServerStatsSchema = storedObject({
  /** Each is of the member with the highest p99. In a run without `members`, they are of all members together. */
  walFsyncMs: LatencySchema,
  backendCommitMs: LatencySchema,
  /** The members whose metrics were read. */
  members: z
    .array(
      storedObject({
        name: z.string(),
        ...SYNCS,
        /** Of a longer run, the five minutes that are worst by some check. */
        windows: z.array(storedObject({ fromS: seconds, toS: seconds, ...SYNCS })).optional(),
      }),
    )
    .optional(),
  /** The members whose metrics could not be read, or not until the end. */
  unseenMembers: z.array(z.string()).optional(),
  leaderChanges: count.nullable(),
  proposalsFailed: count.nullable(),
  dbSizeBytes: z.number().nonnegative().nullable(),
  dbInUseBytes: z.number().nonnegative().nullable(),
  dbSizeStartBytes: z.number().nonnegative().nullable().optional(),
  /** The WAL directory of the largest member at the end. Only members that etcdmark starts have it. */
  walSizeBytes: z.number().nonnegative().nullable().optional(),
  /** The peer round trip from etcd's metric. */
  peerRttMs: LatencySchema.optional(),
  walFsyncs: count.nullable().optional(),
  writtenBytes: z.number().nonnegative().nullable().optional(),
  cpuUsPerOp: z.number().nonnegative().nullable().optional(),
  rssBytes: z.number().nonnegative().nullable().optional(),
});
export type ServerStats = z.infer<typeof ServerStatsSchema>;

const GeneratorStatsSchema = storedObject({
  /**
   * The rate that the generators could at least sustain, from their CPU time per request. Releases up to 1.2.0 measured it with puts to a
   * server that does nothing. Null if unknown.
   */
  ceilingPerS: z.number().nonnegative().nullable(),
  cpuUsPerOp: z.number().nonnegative().nullable(),
  eventLoopDelayP99Ms: z.number().nonnegative().nullable(),
  saturated: z.boolean(),
  /** The evidence that it is saturated. */
  because: z.array(EvidenceSchema).optional(),
  workers: count.optional(),
  connections: count.optional(),
  /** The gRPC methods that lists used: `RangeStream`, `Range` or both. Absent without lists. */
  listMethods: z.array(z.string()).optional(),
  /** Actual minus scheduled time of sending. */
  scheduleLagMs: LatencySchema.optional(),
  /** With generators on other machines: how far apart they can have started. */
  startSkewMs: z.number().nonnegative().optional(),
  each: z
    .array(storedObject({ host: z.string(), completed: count, serviceMs: LatencySchema, scheduleLagMs: LatencySchema }))
    .optional(),
});
export type GeneratorStats = z.infer<typeof GeneratorStatsSchema>;

/** The highest rate that met the service-level objective, and the Universal Scalability Law fitted to all rates tried. */
export const KneeSchema = storedObject({
  slo: z.string(),
  limitMs: duration.optional(),
  /** Releases up to 1.1.0 did not store it. */
  headroom: storedObject({
    /** The highest rate that held, as a multiple of the run's load. 0 if none did. */
    factor: z.number().nonnegative(),
    /** The lowest that did not. */
    missedFactor: z.number().positive().optional(),
    /** Why that missed: the `cause` of a run, `machine` for the machine of the test, or `inconclusive`. `none` if every rate held. */
    limit: z.string(),
    /** The generator or the machine of the test ended the search, so the target may carry more. */
    isLowerBound: z.boolean(),
  }).optional(),
  maxRatePerS: z.number().nonnegative().nullable(),
  intervalPerS: z.tuple([z.number().nonnegative(), z.number().nonnegative()]).nullable(),
  points: z.array(
    storedObject({
      ratePerS: z.number().nonnegative(),
      achievedPerS: z.number().nonnegative(),
      p50Ms: z.number().nonnegative(),
      p99Ms: z.number().nonnegative(),
      held: z.boolean(),
      /** Why the rate was not held. */
      miss: z.string().optional(),
    }),
  ),
  usl: storedObject({
    lambda: z.number(),
    sigma: z.number(),
    kappa: z.number(),
    sigmaInterval: z.tuple([z.number(), z.number()]).optional(),
    kappaInterval: z.tuple([z.number(), z.number()]).optional(),
  }).optional(),
});
export type Knee = z.infer<typeof KneeSchema>;
export type Headroom = NonNullable<Knee['headroom']>;

/** The measured peer round trip and its origin. Advice on timeouts needs it. */
const PeerRttSchema = storedObject({
  meanMs: z.number().nonnegative(),
  p99Ms: z.number().nonnegative().optional(),
  samples: count.optional(),
  source: z.enum(['flag', 'probe', 'metric']),
});
export type PeerRtt = z.infer<typeof PeerRttSchema>;

/** A parameter that was left at its default. The true count, or the true write rates, may be `low` to `high` times the stored ones. */
const AssumedInputSchema = storedObject({
  name: z.string(),
  low: z.number().positive(),
  high: z.number().positive(),
  scales: z.array(z.enum(['count', 'rates'])),
});

const LoadKindSchema = storedObject({
  name: z.string(),
  count,
  valueBytes: z.number().nonnegative(),
  sizeSigma: z.number().nonnegative(),
  updatesPerS: z.number().nonnegative(),
  createsPerS: z.number().nonnegative(),
  /** Nothing deletes what the load creates. */
  isKept: z.boolean(),
  /** Of the created ones, if it is neither all nor none. */
  keptShare: z.number().nonnegative().optional(),
  /** Only if the size is a guess: how many times larger it may be. */
  sizeSpread: z.number().positive().optional(),
  /** The mean size of a write, if it differs from that of a stored object. */
  writeBytes: z.number().nonnegative().optional(),
  assumedInputs: z.array(AssumedInputSchema).optional(),
});

/** What the load keeps in etcd if it goes on. */
const LoadObjectsSchema = storedObject({
  kinds: z.array(LoadKindSchema),
  /** Whether the workload stands for Kubernetes. Releases up to 1.2.0 stored neither this nor `compactEveryS`. */
  isKubernetes: z.boolean().optional(),
  /** The interval of the workload's own compactor, if it has one. */
  compactEveryS: z.number().positive().optional(),
  /** The TTL of the workload's events, if it writes any. */
  eventTtlS: z.number().nonnegative().optional(),
  /** For a learned profile: how long the cluster was watched, and its compaction interval if that was measured. */
  learned: storedObject({ durationS: seconds, compactEveryS: z.number().positive().optional() }).optional(),
  /** The size of the usual cluster beneath the load. Releases up to 1.1.0 stored neither this nor `parts`. */
  usualCluster: storedObject({ nodes: count, pods: count }).optional(),
  /** The objects besides those of the usual cluster. Without `growsWith`, they are a part of a cluster. `most` is as below. */
  parts: z
    .array(
      LoadKindSchema.extend({
        count: z.number().nonnegative(),
        growsWith: z.enum(['jobs', 'load']).optional(),
        isFinished: z.boolean().optional(),
        most: count.optional(),
      }),
    )
    .optional(),
  /** What CI jobs have of those. Of a finished part, there would be `count`, but no more than `most` stay for `keptS`. */
  jobs: storedObject({
    atOnce: count,
    durationS: z.number().nonnegative().optional(),
    keptS: z.number().nonnegative().optional(),
    parts: z.array(
      storedObject({
        count: z.number().nonnegative(),
        valueBytes: z.number().nonnegative(),
        updatesPerS: z.number().nonnegative(),
        createsPerS: z.number().nonnegative(),
        sizeSpread: z.number().positive().optional(),
        assumedInputs: z.array(AssumedInputSchema).optional(),
        isFinished: z.boolean().optional(),
        most: count.optional(),
      }),
    ),
  }).optional(),
  burstFactor: z.number().nonnegative(),
});
export type LoadObjects = z.infer<typeof LoadObjectsSchema>;

/** Facts from outside the run that advice used. They are stored so that the same advice can be given again. */
const FactsSchema = storedObject({
  peerRtt: PeerRttSchema.optional(),
  /** From --strict-commits. */
  isStrict: z.literal(true).optional(),
  /** What a plan orders for the user's cluster. Absent if nobody described that cluster. */
  plannedQuotaBytes: z.number().positive().optional(),
  expectedDbBytes: z.number().nonnegative().optional(),
  objects: LoadObjectsSchema.optional(),
  /** Absent from partial runs, and from releases up to 1.2.0. */
  sizing: SizingSchema.optional(),
  /** Whether the endpoints hold Kubernetes data. Absent for members that were started for the run. */
  hasKubernetesData: z.boolean().optional(),
  /** From --allow-compaction: a compaction during the run may be etcdmark's own. */
  mayCompact: z.literal(true).optional(),
  /** Only the profile's thresholds and the audit decide. */
  onlyThresholds: z.boolean().optional(),
  /** In an assessment: those of the earlier loads on this disk. */
  earlierCommitsMs: z.array(LatencySchema).optional(),
  /** The database that the quota must hold at the end of a plan. */
  horizon: storedObject({ months: count, growthPerMonth: z.number(), dbBytes: z.number().nonnegative() }).optional(),
});
export type Facts = z.infer<typeof FactsSchema>;

/** The times of the rounds of a fixed CPU suite. */
const SuiteTimesSchema = storedObject({ meanMs: duration, p50Ms: duration, stdDevMs: duration });
export type SuiteTimes = z.infer<typeof SuiteTimesSchema>;

export const RunSchema = storedObject({
  schemaVersion: z.literal(RUN_SCHEMA_VERSION),
  kind: z.literal('run'),
  id: z.string().min(1),
  startedAt: z.iso.datetime(),
  durationS: seconds,
  partial: z.boolean(),
  /** By Ctrl-C or a signal. */
  isInterrupted: z.boolean().optional(),
  verdict: VerdictSchema,
  ...ANSWER,
  /** The decisive ones first. Early releases did not store them. */
  reasons: z.array(ReasonSchema).optional(),
  /** Absent if the load met its limits. Early releases did not store it. */
  cause: RunCauseSchema.optional(),
  /** The command line, quoted for a POSIX shell. */
  command: z.string(),
  seed: z.int().nonnegative(),
  environment: EnvironmentSchema,
  target: TargetSchema,
  cluster: StatedClusterSchema.optional(),
  profile: ProfileInfoSchema,
  ...PaceSchema.shape,
  /** The measured phases if every answer had come at once, and how long they took. Absent if the load has no rate, or was cut short. */
  schedule: storedObject({ plannedS: seconds, plannedPerS: z.number().nonnegative(), tookS: seconds }).optional(),
  operations: OperationsSchema,
  total: OperationStatsSchema,
  watch: WatchStatsSchema,
  server: ServerStatsSchema,
  generator: GeneratorStatsSchema,
  /** The speed of the machine that ran etcdmark. `p50Ms` is the mean of both medians. */
  cpuSuite: storedObject({ p50Ms: duration, before: SuiteTimesSchema, after: SuiteTimesSchema }).optional(),
  disk: ProbeSchema.optional(),
  /** The load before the measurement; `operations` and `total` do not include it. */
  warmup: storedObject({ durationS: seconds, total: OperationStatsSchema }).optional(),
  steadyState: storedObject({
    reached: z.boolean().nullable(),
    fromS: seconds.nullable(),
    text: z.string(),
    /** The requests answered in the steady state, until the load changed. */
    total: storedObject({
      durationS: seconds,
      completed: count,
      errors: count,
      ratePerS: z.number().nonnegative(),
      responseMs: LatencySchema,
      serviceMs: LatencySchema,
    }).optional(),
  }).optional(),
  phases: z.array(PhaseSchema).optional(),
  bottleneck: BottleneckSchema.optional(),
  audit: AuditSchema.optional(),
  knee: KneeSchema.optional(),
  facts: FactsSchema.optional(),
  findings: z.array(FindingSchema),
  recommendations: z.array(RecommendationSchema),
  warnings: z.array(WarningSchema).optional(),
  events: z.array(RunEventSchema).optional(),
  /** The longest response times, each with the second of its answer. They stay when seconds are merged. */
  stalls: z
    .array(storedObject({ atS: seconds, at: z.iso.datetime(), durationMs: z.number().nonnegative() }))
    .optional(),
  samples: z.array(MemberSampleSchema).optional(),
  series: z.array(SeriesPointSchema),
});
export type Run = z.infer<typeof RunSchema>;

/** A Run before it is judged. */
export type MeasuredRun = Omit<Run, 'verdict' | 'reasons' | 'cause' | 'findings' | 'recommendations'>;

/** The code of the warning that the volume of the members ran full, so that the load says nothing about them. */
export const VOLUME_FULL = 'volume-full';

/** How the volume ran full; undefined if it did not. */
export function fullVolumeText({ warnings }: Pick<Run, 'warnings'>): string | undefined {
  return warnings?.find(({ code }) => code === VOLUME_FULL)?.text;
}
