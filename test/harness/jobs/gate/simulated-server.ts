/** A stand-in for one side of a gate. It reports raw counters and latencies, which the real gate turns into metrics. */
import { seededRandom } from '../../../../src/common/base/random.ts';
import type { Reading } from '../../../../src/harness/measure/cluster/metrics/readings.ts';
import { DUTY_CYCLE } from '../../../../src/harness/jobs/gate/measure/turns.ts';
import type { Observer, SecondRecord, Slice } from '../../../../src/harness/measure/runner/index.ts';
import { measuredMs, type Profile } from '../../../../src/harness/workload/index.ts';
import { bucketsOf } from './rules/runs.ts';

/** Beyond the margin of every metric. */
const WORSE_FACTOR = 4;
const REQUESTS = 1_000;
const ENTRIES_PER_S = 1_000;
const EXPIRY_AT_S = 10;
const STALL_AT_S = 20;

/** The metrics that each raw value of a scenario determines. A request class stands for its median service time. */
type Causes = Readonly<Record<string, string>>;
const perRequest = (request: string): Causes => ({
  cpuMs: `cpuMsPer${request}`,
  allocations: `allocationsPer${request}`,
  allocatedBytes: `allocatedBytesPer${request}`,
});

/** By profile name, or by source name for the profiles that run one source at a time. */
const SCENARIOS: Readonly<Record<string, { classes: Causes; values?: Causes }>> = {
  'paged-lists': { classes: { 'list-page pods': 'listP50Ms' }, values: { ...perRequest('Page'), rss: 'memoryBytes' } },
  'keys-only-lists': { classes: { 'list-keys pods': 'keysOnlyP50Ms' } },
  'count-only-lists': { classes: { 'count pods': 'countP50Ms' } },
  reads: { classes: { 'get pods': 'readP50Ms' }, values: { tail: 'slowReadShare' } },
  'serializable-reads': { classes: { 'serializable get pods': 'serializableReadP50Ms' } },
  'streamed-lists': { classes: { 'list pods': 'streamedListP50Ms' } },
  watches: {
    classes: {
      'update pods': 'updateP50Ms',
      'delete jobs': 'deleteP50Ms',
      'create events': 'leasedWriteP50Ms',
      'grant lease': 'leaseGrantP50Ms',
      'keep lease': 'leaseRenewalP50Ms',
    },
    values: { ...perRequest('Change'), delivery: 'watchP50Ms', tail: 'slowWatchShare' },
  },
  compaction: {
    classes: { 'update leases': '' },
    values: { mean: 'compactionMeanMs', p99: 'compactionP99Ms', compaction: 'compactionMs' },
  },
  'one-writer': {
    classes: { 'update pods': '' },
    values: {
      syncs: 'syncsPerWrite',
      commits: 'commitsPerS',
      written: 'diskBytesPerWrite',
      writeCalls: 'writeCallsPerWrite',
      peerBytes: 'peerBytesPerWrite',
      p50: 'writeP50Ms',
      p99: 'writeP99Ms',
      tail: 'slowWriteShare',
    },
  },
  'many-writers': { classes: { 'update pods': '' }, values: { ...perRequest('Write'), rate: 'maxRatePerS' } },
  'many-readers': { classes: { range: 'crowdedReadP50Ms' }, values: perRequest('Read') },
  'lagging-watches': {
    classes: { 'update pods': '' },
    values: { peakRss: 'peakMemoryBytes', mean: 'laggingWriteMeanMs' },
  },
  'leader-writes': { classes: { 'update pods': 'leaderWriteP50Ms' } },
  'follower-writes': { classes: { 'update nodes': 'followerWriteP50Ms' } },
  'follower-reads': { classes: { 'get pods': 'followerReadP50Ms' } },
  'concurrent-clients': { classes: { put: 'concurrentWriteP50Ms', range: 'concurrentReadP50Ms' } },
  replication: {
    classes: { 'update pods': '' },
    values: { peerBytes: 'clusterPeerBytesPerWrite', rate: 'clusterRatePerS' },
  },
  cluster: {
    classes: {
      'update deployments': 'replicatedWriteP50Ms',
      'watch deployments': 'watchOpenP50Ms',
      'update customresources': 'largeWriteP50Ms',
    },
    values: { delivery: 'replicatedWatchP50Ms', deliveryP99: 'replicatedWatchP99Ms', serviceP99: 'clusterP99Ms' },
  },
  'event-flood': {
    classes: { 'create events': 'event-flood.create events.p50Ms' },
    values: {
      cpuMs: 'event-flood.cpuMsPerRequest',
      allocations: 'event-flood.allocationsPerRequest',
      allocatedBytes: 'event-flood.allocatedBytesPerRequest',
      rss: 'event-flood.memoryBytes',
      delivery: 'event-flood.watchP50Ms',
      p99: 'event-flood.p99Ms',
    },
  },
};

/** The metrics of the custom profile that the server can simulate. */
export const CUSTOM_METRICS = Object.values({
  ...SCENARIOS['event-flood']!.classes,
  ...SCENARIOS['event-flood']!.values,
});

export class SimulatedServer {
  readonly target = { members: [{ clientUrl: this }], connection: {} };
  heapBytes = 1e8;
  private readonly random = seededRandom(1);
  private readonly worseMetric: string | undefined;
  private readonly time: { nowMs: number };
  private readonly values: Readonly<Record<string, number>>;
  private onReading: ((reading: Reading) => void) | undefined;

  /** The server is healthy, except in `worseMetric` and `values`. Each slice advances `time`. */
  constructor(worseMetric: string | undefined, time: { nowMs: number }, values = {}) {
    this.values = values;
    this.worseMetric = worseMetric;
    this.time = time;
  }

  clear(): void {}
  interrupt(): void {}
  close(): void {}
  supportsRangeStream = (): boolean => true;
  renew = (): number => this.cost('startMs', 1_000);
  timeWatchProgress = (): number => this.cost('watchProgressMs', 10);
  timeDefragmentation = () => ({
    defragMs: this.cost('defragMs', 400),
    defragStallMs: this.cost('defragStallMs', 400),
  });
  failOver = (): number => this.cost('failoverMs', 1_000);
  compactedSizes = () => ({ dbInUseBytes: this.cost('dbInUseBytes', 1e7), dbSizeBytes: this.cost('dbSizeBytes', 1e8) });

  sample(_clock: unknown, onReading: (reading: Reading) => void) {
    this.onReading = onReading;
    return { abort: () => Promise.resolve() };
  }

  prepare(loads: { onSecond?: (record: SecondRecord) => void }, profile: Profile) {
    return async (startMs: number, observer?: Observer): Promise<Slice> => {
      this.time.nowMs += 100;
      if (loads.onSecond) this.runRound(profile, startMs, loads.onSecond);
      await observer?.();
      return this.sliceOf(profile);
    };
  }

  private factor(metric: string | undefined): number {
    return metric !== undefined && metric === this.worseMetric ? WORSE_FACTOR : 1;
  }

  private cost(metric: string | undefined, healthy: number): number {
    return (this.values[metric!] ?? healthy) * this.factor(metric) * (1 + 0.002 * this.random.float());
  }

  private runRound(profile: Profile, startMs: number, onSecond: (record: SecondRecord) => void): void {
    for (let second = 0; second < (profile.warmup + measuredMs(profile)) / 1_000; second++) {
      const longestMs = second === EXPIRY_AT_S ? this.cost('expiryWaitMs', 22) : 1;
      const stalled = second === STALL_AT_S && this.factor('stalledMsPerMin') > 1 ? [500_000, 20] : [];
      const service = Uint32Array.of(1_000 * longestMs, 1, ...stalled);
      onSecond({ second, completed: {}, errors: 0, skipped: 0, response: service, service });
      for (const [member, lagMs] of [['m1', 0] as const, ['m2', this.cost('followerLagMs', 60)] as const]) {
        const proposalsApplied = ENTRIES_PER_S * (second + 1 - lagMs / 1_000);
        const values = { proposalsApplied, keys: second < EXPIRY_AT_S ? 2_000 : 1_000 };
        this.onReading?.({ member, atMs: startMs + 1_000 * (second + 1), values });
      }
    }
    this.heapBytes += 2 * REQUESTS * this.cost('keptBytesPerWrite', 2_000);
  }

  private sliceOf(profile: Profile): Slice {
    const { classes, values = {} } =
      SCENARIOS[['reads', 'production'].includes(profile.name) ? profile.sources[0]!.name : profile.name]!;
    const value = (name: string, healthy: number): number => this.cost(values[name], healthy);
    const durationMs = measuredMs(profile);
    const count = values['rate'] ? (DUTY_CYCLE * 10 * durationMs) / value('rate', 1) : REQUESTS;
    const slow = this.factor(values['tail']) > 1 ? 50 : 0;
    const sorted = Float64Array.from({ length: REQUESTS }, (_, i) => (i < REQUESTS - slow ? 1 : 50));
    const requestsOf = (metric?: string) => ({
      scheduled: count,
      completed: count,
      errorCodes: [],
      responseMs: { p50: value('p50', 1), mean: value('mean', 2), p99: value('p99', 3) },
      serviceMs: { p50: this.cost(metric, 1), p99: value('serviceP99', 15), sorted },
    });
    const member = {
      name: 'm1',
      seconds: 1,
      isRestarted: false,
      values: {},
      walFsync: bucketsOf(6 * this.factor('walFsyncP99Ms'), 500),
      backendCommit: bucketsOf(12 * this.factor('backendCommitP99Ms'), 10),
    };
    return {
      operations: Object.fromEntries(Object.entries(classes).map(([name, metric]) => [name, requestsOf(metric)])),
      total: requestsOf(),
      deliveryMs: { p50: value('delivery', 2), p99: value('deliveryP99', 15), sorted },
      use: {
        members: [member],
        cpuMs: count * value('cpuMs', 0.1),
        allocations: count * value('allocations', 140),
        allocatedBytes: count * value('allocatedBytes', 9_000),
        walSyncs: 4 * count * value('syncs', 1),
        backendCommits: value('commits', 10),
        writtenBytes: count * value('written', 4_096),
        writeCalls: count * value('writeCalls', 2),
        peerBytes: count * value('peerBytes', 3_000),
        rssBytes: value('rss', 1e8),
        peakRssBytes: value('peakRss', 2e8),
      },
      compactionMs: value('compaction', 300),
      violations: [],
      generatorCpuShare: 0.1,
      durationMs,
      tookMs: 1_000,
    };
  }
}
