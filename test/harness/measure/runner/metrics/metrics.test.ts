import { describe, expect, it } from 'vitest';
import {
  bucketsBetween,
  extractBuckets,
  parseMetrics,
  sumMetric,
} from '../../../../../src/harness/measure/cluster/metrics/text.ts';
import { latencyFromBuckets, quantileMs } from '../../../../../src/harness/results/run/buckets.ts';
import { parseReading, type Reading } from '../../../../../src/harness/measure/cluster/metrics/readings.ts';
import { LatencySchema } from '../../../../../src/harness/results/run/latency.ts';
import {
  eventsBetween,
  sampleBetween,
  serverStats,
} from '../../../../../src/harness/measure/runner/metrics/changes.ts';

/** /metrics as etcd writes it. */
function metrics(change: { fsyncs?: number[]; leaderChanges?: number; cpu?: number; db?: number } = {}): string {
  const { fsyncs = [0, 0, 0, 0], leaderChanges = 1, cpu = 10, db = 1000 } = change;
  let below = 0;
  const buckets = ['0.001', '0.002', '0.004', '+Inf'].map((le, i) => {
    below += fsyncs[i]!;
    return `etcd_disk_wal_fsync_duration_seconds_bucket{le="${le}"} ${below}`;
  });
  return `# HELP etcd_disk_wal_fsync_duration_seconds The latency distributions of fsync called by WAL.
# TYPE etcd_disk_wal_fsync_duration_seconds histogram
${buckets.join('\n')}
etcd_disk_wal_fsync_duration_seconds_sum ${below * 0.0015}
etcd_disk_wal_fsync_duration_seconds_count ${below}
etcd_network_peer_sent_bytes_total{To="8e9e05c52164694d"} 100
etcd_network_peer_sent_bytes_total{To="91bc3c398fb3c146"} 1.5e+02
etcd_server_leader_changes_seen_total ${leaderChanges}
etcd_server_has_leader 1
etcd_mvcc_db_total_size_in_bytes ${db}
process_cpu_seconds_total ${cpu}
go_info{version="go1.19.8 \\"x\\" \\\\y\\n"} 1
not a metric
broken{ 5
`;
}

describe('parseMetrics', () => {
  it('reads names, labels, escapes and exponents, and ignores other lines', () => {
    const parsed = parseMetrics(metrics());
    expect(sumMetric(parsed, 'etcd_network_peer_sent_bytes_total')).toBe(250);
    expect(parsed.get('go_info')?.[0]?.labels).toEqual({ version: 'go1.19.8 "x" \\y\n' });
    expect(sumMetric(parsed, 'etcd_no_such_metric')).toBeUndefined();
    expect(parsed.has('not')).toBe(false);
  });

  it('reads histograms with their bounds in order', () => {
    const buckets = extractBuckets(
      parseMetrics(metrics({ fsyncs: [5, 3, 1, 1] })),
      'etcd_disk_wal_fsync_duration_seconds',
    );
    expect(buckets?.bounds.map(({ leS, count }) => [leS, count])).toEqual([
      [0.001, 5],
      [0.002, 8],
      [0.004, 9],
      [Infinity, 10],
    ]);
    expect(buckets?.count).toBe(10);
  });
});

describe('histogram buckets', () => {
  const reading = (fsyncs: number[]) => parseReading('m', 0, metrics({ fsyncs })).walFsync!;

  it('are computed as the difference between two scrapes', () => {
    const between = bucketsBetween(reading([10, 0, 0, 0]), reading([15, 5, 0, 0]));
    expect(between.count).toBe(10);
    expect(quantileMs(between, 0.5)).toBeCloseTo(1, 9);
    expect(quantileMs(between, 0.75)).toBeCloseTo(1.5, 9);
    expect(quantileMs(between, 1)).toBeCloseTo(2, 9);
  });

  it('count from zero after a restart', () => {
    expect(bucketsBetween(reading([50, 0, 0, 0]), reading([3, 0, 0, 0])).count).toBe(3);
  });

  it('report the last bound for values above it', () => {
    expect(quantileMs(bucketsBetween(undefined, reading([1, 0, 0, 9])), 0.99)).toBe(4);
  });

  it('convert to a latency summary that matches the result schema', () => {
    const latency = latencyFromBuckets(bucketsBetween(undefined, reading([0, 3, 6, 1])));
    expect(LatencySchema.parse(latency)).toMatchObject({ count: 10, min: 1, hdr: null });
    expect(LatencySchema.parse(latencyFromBuckets(bucketsBetween(undefined, reading([0, 0, 0, 0])))).count).toBe(0);
  });
});

describe('consecutive metrics scrapes', () => {
  const before = parseReading('m', 1_000, metrics({ fsyncs: [10, 0, 0, 0], cpu: 10 }));
  const after = parseReading('m', 3_000, metrics({ fsyncs: [10, 20, 0, 0], cpu: 11, leaderChanges: 2 }));

  it('give rates and quantiles for the time between them', () => {
    expect(sampleBetween(before, after, 3, 2).metrics).toMatchObject({
      hasLeader: 1,
      dbSizeBytes: 1000,
      cpuPercent: 25,
      walFsyncsPerS: 10,
      walFsyncMeanMs: 1.5,
    });
  });

  it('cap time percentages at 100%, even if summed threads or a long stall exceed the interval', () => {
    const kernel = { isStopped: false, stoppedS: 0, stolenS: 0, otherProgramsS: 0, waitedS: 0 };
    const idle = { ...parseReading('m', 0, metrics()), kernel };
    const busy = parseReading('m', 1_000, metrics({ fsyncs: [0, 2_000, 0, 0], cpu: 11.4 }));
    const sample = sampleBetween(idle, { ...busy, kernel: { ...kernel, stoppedS: 0.5, waitedS: 2 } }, 1, 1);
    expect(sample.metrics).toMatchObject({ cpuPercent: 100, cpuDeniedPercent: 100, walFsyncBusyPercent: 100 });
  });

  it('report no CPU share if the number of CPUs is unknown', () => {
    expect(sampleBetween(before, after, 3, undefined).metrics).not.toHaveProperty('cpuPercent');
  });

  it('produce a leader-change event only if the leader changed between them', () => {
    expect(eventsBetween(before, after, 3)).toEqual([
      { t: 3, kind: 'leader-change', member: 'm', text: 'leader changed' },
    ]);
    expect(eventsBetween(after, after, 4)).toEqual([]);
  });

  it('add up the counts from before and after a restart, even if the new counter exceeds the old', () => {
    const at = (startedAtS: number, fsyncs: number, cpu: number): Reading => {
      const reading = parseReading('m', startedAtS * 1_000, metrics({ fsyncs: [fsyncs, 0, 0, 0], cpu }));
      return { ...reading, values: { ...reading.values, startedAtS } };
    };
    const stats = serverStats([[at(100, 10, 5), at(100, 12, 6), at(200, 30, 1), at(200, 31, 8)]], 1_000);
    expect(stats.walFsyncs).toBe(2 + 30 + 1);
    expect(stats.cpuUsPerOp).toBeCloseTo(((1 + 1 + 7) * 1e6) / 1_000, 6);
  });

  it.each([
    [
      'a follower restarts',
      0,
      [
        [1, 1, 1],
        [1, -1, 1],
      ],
    ],
    [
      'a follower restarts and finds the leader later',
      0,
      [
        [1, 1, 1],
        [1, -0, 1],
      ],
    ],
    [
      'each leader restarts in turn',
      2,
      [
        [1, null, -1, 2, 2],
        [1, 2, 2, null, -1],
      ],
    ],
  ])('count only real elections as leader changes if %s', (_, elections, counters) => {
    // A negative counter is the first of a new process, and null a member that is down.
    const members = counters.map((counts: (number | null)[]) => {
      let startedAtS = -100;
      return counts.flatMap((count, s): Reading[] => {
        if (count === null) return [];
        if (count < 0 || Object.is(count, -0)) startedAtS = s;
        const values = { leaderChanges: Math.abs(count), startedAtS, cpuSeconds: s - startedAtS };
        return [{ member: 'm', atMs: s * 1_000, values }];
      });
    });
    expect(serverStats(members, 1).leaderChanges).toBe(elections);
  });

  it('estimate the duration of a slow fsync from the histogram’s sum', () => {
    const bounds = [
      { leS: 2.048, count: 0 },
      { leS: 4.096, count: 1 },
    ];
    const stalled = { ...before, atMs: 4_000, walFsync: { bounds, count: 1, sumS: 2.5 } };
    expect(eventsBetween({ ...before, walFsync: undefined }, stalled, 4)).toMatchObject([{ durationMs: 2_500 }]);
  });

  it('add up to the server statistics of the run', () => {
    const stats = serverStats(
      [
        [before, after],
        [before, before],
      ],
      1_000,
    );
    expect(stats).toMatchObject({
      leaderChanges: 1,
      walFsyncs: 20,
      dbSizeBytes: 1000,
      cpuUsPerOp: 1_000,
      proposalsFailed: null,
    });
  });
});
