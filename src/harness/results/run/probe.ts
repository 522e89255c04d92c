import { z } from 'zod';
import { LatencySchema } from './latency.ts';
import { SizingSchema } from './sizing.ts';
import { storedObject } from './stored-object.ts';
import { RecommendationSchema } from './advice.ts';
import { type Check, CheckSchema, VerdictSchema } from './check.ts';
import { StatedClusterSchema } from './cluster.ts';

const quantity = z.number().nonnegative();

/** The machine that measured. */
export const EnvironmentSchema = storedObject({
  /** The version of this program. */
  etcdmark: z.string(),
  node: z.string(),
  /** Such as `Linux 6.1.0-18-amd64`. */
  kernel: z.string(),
  cpu: z.string(),
  cpuCount: z.int().positive().optional(),
  memoryBytes: quantity,
  os: z.string().optional(),
  arch: z.string().optional(),
  virtualization: z.string().nullable().optional(),
  hostName: z.string().optional(),
  /** Such as `m6i.large`; absent if the machine does not tell. */
  instanceType: z.string().optional(),
  /** From --label, such as `rack: '3'`. */
  labels: z.record(z.string(), z.string()).optional(),
  /** cgroup limits below what the machine has. */
  cpuLimit: z.number().positive().nullable().optional(),
  memoryLimitBytes: z.number().positive().nullable().optional(),
});
export type Environment = z.infer<typeof EnvironmentSchema>;

/** The limit for the p99, and who sets it. */
const BudgetSchema = storedObject({ name: z.string(), p99Ms: z.number().positive(), source: z.string() });

/** An I/O limit of a cgroup on the probed disk. */
const IoLimitSchema = storedObject({
  cgroup: z.string(),
  device: z.string(),
  writeBytesPerS: quantity.optional(),
  writesPerS: quantity.optional(),
});

/** What the disk did during the probe, from the kernel's counters. */
const DeviceUseSchema = storedObject({
  writesPerSync: quantity,
  writtenBytesPerSync: quantity,
  /** Null if the kernel does not count flushes. */
  flushesPerSync: quantity.nullable(),
  reads: quantity,
  /** Before the probe: the share of time that the disk was busy, and its writes per second. */
  busyShareBefore: quantity.nullable(),
  writesPerSBefore: quantity.nullable(),
  /** Other processes that wrote during the probe, to any disk, the largest first. */
  otherWriters: z.array(storedObject({ command: z.string(), pid: z.int(), writtenBytes: quantity })),
});

const HostSettingsSchema = storedObject({
  swapBytes: quantity,
  swappiness: z.number().nullable(),
  transparentHugePages: z.string().nullable(),
  cpuGovernor: z.string().nullable(),
});

/** The WAL's latency while other programs used the volume. */
const ProbePhaseSchema = storedObject({
  name: z.string(),
  /** The other loads on the volume. */
  beside: z.array(z.string()),
  walFsyncMs: LatencySchema,
  backendCommitMs: LatencySchema.optional(),
  p99IntervalMs: z.tuple([quantity, quantity]).nullable(),
  verdict: VerdictSchema,
});

/** An etcd that already ran on the probed disk. */
const LiveEtcdSchema = storedObject({
  /** What shows that it uses the disk. */
  evidence: z.string(),
  pid: z.int().optional(),
  /** The probe was limited to this rate, so that it did not slow the etcd down. */
  pacedToPerS: z.number().positive().optional(),
  /** Its own syncs since its start, from its metrics. */
  walFsyncMs: LatencySchema.optional(),
  backendCommitMs: LatencySchema.optional(),
  /** What its own syncs say about the budget. */
  verdict: VerdictSchema.optional(),
  /** Why its metrics could not be read. */
  unreadable: z.string().optional(),
});

/** One rate of the ladder. */
const RungSchema = storedObject({
  ratePerS: z.number().positive(),
  achievedPerS: quantity,
  /** From the scheduled time of the sync to its end. The budget applies to this time. */
  responseMs: LatencySchema,
  /** The fdatasync alone, without waiting for the one before it. */
  serviceMs: LatencySchema.optional(),
  /** The measured p99 was below the budget and the rate was reached. */
  withinBudget: z.boolean(),
  /** The verdict from the interval of the p99. */
  verdict: VerdictSchema.optional(),
});

/** The volume over a long time. */
const SustainedSchema = storedObject({
  /** Lasting changes of the rate or the latency. */
  changes: z.array(
    storedObject({ atS: quantity, kind: z.enum(['rate', 'latency']), before: quantity, after: quantity }),
  ),
  /** Syncs per second before and after the burst credits ran out. */
  burst: storedObject({
    endedAtS: quantity,
    ratePerS: quantity,
    baselineRatePerS: quantity,
    /** Only the syncs before the credits ran out. */
    walFsyncMs: LatencySchema.optional(),
  }).nullable(),
  /** When the credits would run out at a given rate; `afterS` is null if never. */
  exhaustion: storedObject({ ratePerS: quantity, afterS: quantity.nullable() }).nullable(),
});

/** The round trip to another member, measured from this machine. */
const ProbedPeerSchema = storedObject({
  address: z.string(),
  connectMs: LatencySchema,
  /** A small request on an open connection; empty if the peer answered none. */
  requestMs: LatencySchema,
});

/** How many times as long etcdmark's syncs took as those of fio. If `low` to `high` contains 1, the difference may be chance. */
const FioRatioSchema = storedObject({ ratio: quantity, low: quantity, high: quantity });

/** fio's results for the same recipe in the same directory: the medians of `pairs` runs that alternated with etcdmark's. */
const FioFiguresSchema = storedObject({
  version: z.string(),
  samples: z.int().nonnegative(),
  p50Ms: quantity,
  p99Ms: quantity,
  p999Ms: quantity,
  pairs: z.int().positive().optional(),
  p50Ratio: FioRatioSchema.optional(),
  p99Ratio: FioRatioSchema.optional(),
});

/** The synced writes that took a heartbeat interval, 100 ms, or longer. */
const StallsSchema = storedObject({
  count: z.int().nonnegative(),
  totalMs: quantity,
  /** The mean time from one to the next; null if there were fewer than two. */
  everyS: quantity.nullable(),
  /** At most 50, in order of time. */
  longest: z.array(storedObject({ atS: quantity, durationMs: quantity })),
});

/** The writes that were due, on average. */
const ProbeLoadSchema = storedObject({
  /** The profile; absent for an even rate. */
  name: z.string().optional(),
  writesPerS: quantity,
  bytesPerS: quantity,
  /** Of a cluster's load, which has a burst in each minute. */
  burstWritesPerS: quantity.optional(),
  /** Nobody chose this load. */
  isDefault: z.literal(true).optional(),
  /** How many writes a client sends in a row, each after the answer to the last. */
  writesPerChain: quantity,
});

/** The disk without the load. */
const TraitsSchema = storedObject({
  /** Small syncs, back to back. */
  busySyncMs: LatencySchema,
  /** The same, each after a pause of `idleMs`. */
  idleSyncMs: LatencySchema,
  idleMs: quantity,
  /** From the time that a large synced write takes longer than a small one. */
  bytesPerS: quantity,
  /** Scattered writes of one page. */
  iops: quantity.optional(),
  /** Reads past the cache: in large pieces, as when etcd starts, and page by page, as after its database fell out of memory. */
  coldRead: storedObject({ bytesPerS: z.number().positive(), pagewiseBytesPerS: z.number().positive() }).optional(),
});

/** The compactions alone. In the latencies of the probe, they count by `share`. */
const CompactionSchema = storedObject({
  /** Fractional if the last one was cut short. */
  count: quantity,
  /** Of a whole one. */
  durationS: quantity,
  /** Of five minutes. */
  share: quantity,
  walFsyncMs: LatencySchema,
  backendCommitMs: LatencySchema,
});

export const ResourcesSchema = storedObject({ sizeBytes: quantity, iops: quantity, mibPerS: quantity });
export type Resources = z.infer<typeof ResourcesSchema>;

/** What a plan asks of a volume at the end of its horizon. */
const PlannedNeedsSchema = storedObject({
  writesPerS: quantity,
  walBytesPerS: quantity,
  burstWritesPerS: quantity,
  burstWalBytesPerS: quantity,
  databaseBytes: quantity,
  minimum: ResourcesSchema,
});
export type PlannedNeeds = z.infer<typeof PlannedNeedsSchema>;

/** The size that was given or planned, or else the one that the load leaves. */
const ProbedDatabaseSchema = storedObject({
  sizeBytes: quantity,
  isGiven: z.boolean(),
  /** What etcd can have of the volume. */
  roomBytes: quantity.optional(),
  /** The smallest quota for this size. A volume that cannot hold it fails, if the size was given. */
  quotaBytes: quantity.optional(),
  /** The quota of the probe's `sizing`. */
  advisedQuotaBytes: quantity.optional(),
});

/** What every result has beside its verdict, unless an early release stored it. */
export const ANSWER = {
  text: z.string().describe('The headline of the result.').optional(),
  reason: z.string().describe('ok, or a code for the reason behind the verdict.').optional(),
};

export const PROBE_SCHEMA_VERSION = 1;

const BANDS = ['healthy', 'degraded', 'critical', 'emergency'] as const;
const BandSchema = z.enum(BANDS);
export type Band = z.infer<typeof BandSchema>;

/** The storage under a path. Null means that the host does not report it. */
export const VolumeSchema = storedObject({
  /** Such as `nvme0n1`, or the server of a network mount. */
  device: z.string().nullable(),
  model: z.string().nullable(),
  filesystem: z.string().nullable(),
  mountPoint: z.string().nullable().optional(),
  mountOptions: z.string().nullable(),
  rotational: z.boolean().nullable(),
  /** Such as `aws-ebs`, `nvme`, `tmpfs`; null if unknown. */
  class: z.string().nullable(),
  sizeBytes: quantity.nullable().optional(),
  freeBytes: quantity.nullable().optional(),
  scheduler: z.string().nullable().optional(),
  writeCache: z.string().nullable().optional(),
  /** Force Unit Access, as the kernel uses it. */
  fua: z.boolean().nullable().optional(),
  /** `local`, `network`, `virtual`, `memory`, `layered` or `unknown`. */
  storage: z.string().optional(),
  /** What remains unknown although the class is known. */
  classNote: z.string().optional(),
  ioLimits: z.array(IoLimitSchema).optional(),
  /** All layers from the mounted device down to the disks. */
  stack: z.array(z.string()).optional(),
});
export type Volume = z.infer<typeof VolumeSchema>;

export const WarningSchema = storedObject({
  code: z.string(),
  text: z.string(),
  /** The parts of `text`: what was found, and what to do. */
  title: z.string().optional(),
  next: z.string().optional(),
  /** Syncs are known not to make data durable, which fails the disk. */
  isUnsafe: z.literal(true).optional(),
  /** The verdict is inconclusive because of this warning. */
  rulesOutVerdict: z.literal(true).optional(),
});
export type Warning = z.infer<typeof WarningSchema>;

/** The result of probing one volume. */
export const ProbeSchema = storedObject({
  schemaVersion: z.literal(PROBE_SCHEMA_VERSION),
  kind: z.literal('probe'),
  path: z.string(),
  startedAt: z.iso.datetime().optional(),
  durationS: quantity.optional(),
  partial: z.boolean().optional(),
  command: z.string().optional(),
  environment: EnvironmentSchema.optional(),
  /** The name of the recipe, such as `wal`; `fio` for results imported from fio. */
  recipe: z.string().optional(),
  verdict: VerdictSchema,
  ...ANSWER,
  band: BandSchema,
  /** The time in fdatasync alone, as in etcd's metric. */
  walFsyncMs: LatencySchema,
  /** The interval that contains the true p99 with this `confidence`; null if there are too few samples. */
  p99IntervalMs: z.tuple([quantity, quantity]).nullable(),
  confidence: z.number().min(0).max(1),
  /** The p99 must be below this. */
  budgetMs: z.number().positive().optional(),
  budget: BudgetSchema.optional(),
  /** Commits fail from the limit at which they otherwise warn. */
  isStrict: z.literal(true).optional(),
  /** The samples behind `p99IntervalMs`. */
  effectiveSamples: quantity.optional(),
  /** How long a probe must take to reach a verdict; null if the p99 is too close to the budget for any probe. */
  secondsToDecide: quantity.nullable().optional(),
  /** Switches to the next WAL segment. The samples include them. */
  segmentSwitchMs: LatencySchema.optional(),
  /** How many of the judged samples reached the budget, and how sure that makes that the p99 is below it. */
  overBudget: storedObject({ samples: z.int().nonnegative(), passConfidence: z.number().min(0).max(1) }).optional(),
  liveEtcd: LiveEtcdSchema.optional(),
  deviceUse: DeviceUseSchema.optional(),
  host: HostSettingsSchema.optional(),
  phases: z.array(ProbePhaseSchema).optional(),
  ladder: z.array(RungSchema).optional(),
  sustained: SustainedSchema.optional(),
  peers: z.array(ProbedPeerSchema).optional(),
  /** The advice that follows from `peers`. Early releases did not store it. */
  timeouts: z.array(RecommendationSchema).optional(),
  fio: FioFiguresSchema.optional(),
  cluster: StatedClusterSchema.optional(),
  plan: PlannedNeedsSchema.optional(),
  load: ProbeLoadSchema.optional(),
  stalls: StallsSchema.optional(),
  /** The longest synced write of all steps of the recipe. `stalls` has only those of the judged step. */
  longestSync: storedObject({ durationMs: quantity, step: z.string() }).optional(),
  /** The part of a long probe with the slowest syncs. */
  slowestPeriod: storedObject({ fromS: quantity, toS: quantity, latencyMs: LatencySchema }).optional(),
  traits: TraitsSchema.optional(),
  compaction: CompactionSchema.optional(),
  /** The commits that took a heartbeat interval or longer, and those that reached their limit. */
  hiccups: storedObject({ count: z.int().nonnegative(), slowedCommits: z.int().nonnegative() }).optional(),
  database: ProbedDatabaseSchema.optional(),
  /** What the free space is checked against. Releases up to 1.2.0 did not store it. */
  sizing: SizingSchema.optional(),
  /** What a member writes under this load. Filesystem and drive add to it. */
  wear: storedObject({ bytesPerYear: quantity, enduranceBytes: quantity.optional() }).optional(),
  /** It was near a limit after its planned time, and went on. */
  isProlonged: z.boolean().optional(),
  /** How long a write that comes at a random moment waits until it is durable. */
  writeWaitMs: LatencySchema.optional(),
  /** What was judged, the worst first. */
  checks: z.array(CheckSchema).optional(),
  /** Added when a probe of a release before 1.0 is read: its checks in today's shape. */
  upgradedChecks: z.array(CheckSchema).optional(),
  /** The id of the check that decided against a pass. If it is absent, the p99 decided. */
  decidedBy: z.string().optional(),
  /** What to do now. */
  next: z.string().optional(),
  /** Why the disk missed a limit: a clause, and a code. */
  cause: z.string().optional(),
  causeCode: z.string().optional(),
  /** The time of the write before each sync. */
  writeMs: LatencySchema.optional(),
  backendCommitMs: LatencySchema.optional(),
  maxRateWithinBudgetPerS: quantity.nullable().optional(),
  /** What was written. */
  method: storedObject({
    writeBytes: z.int().positive(),
    fileBytes: z.int().nonnegative().optional(),
    preallocation: z.enum(['fallocate', 'zero-fill', 'none']).optional(),
    samples: z.int().nonnegative().optional(),
    /** The other loads on the volume. */
    neighbours: z.string().optional(),
    /** The one of them beside which `walFsyncMs` was measured. */
    judgedBeside: z.string().optional(),
  }).optional(),
  /** One entry per second. In a long probe, per `spanS` seconds, with the p99 of the worst of them. */
  series: z
    .array(
      storedObject({
        t: quantity,
        spanS: z.number().positive().optional(),
        count: z.int().nonnegative(),
        p50: quantity,
        p99: quantity,
        max: quantity,
        /** Switches to the next WAL segment in this second. */
        switches: z.int().positive().optional(),
      }),
    )
    .optional(),
  volume: VolumeSchema,
  warnings: z.array(WarningSchema),
});
export type Probe = z.infer<typeof ProbeSchema>;

/** The deciding check comes first. One of them is that of the p99. */
export function checksOf({ checks, upgradedChecks = checks }: Probe): [Check, ...Check[]] {
  return upgradedChecks as [Check, ...Check[]];
}
