import { expect, it } from 'vitest';
import { parseReading, type Reading } from '../../../../src/harness/measure/cluster/metrics/readings.ts';
import { sampleBetween } from '../../../../src/harness/jobs/operations/diagnose/changes.ts';
import { buildDiagnosisContext } from '../../../../src/harness/rules/diagnosis/context.ts';
import { DEFAULT_THRESHOLDS } from '../../../../src/harness/rules/thresholds.ts';
import { addBuckets } from '../../../../src/harness/results/run/buckets.ts';
import { judgeP99 } from '../../../../src/harness/rules/disk/percentile.ts';
import { serverStats } from '../../../../src/harness/measure/runner/metrics/changes.ts';
import { checksOf, findCause, timeline } from './support.ts';

/** The slow syncs lie in the bucket that ends at `underMs`, all others in the first. */
function reading(count: number, slow: number, underMs: number): Reading {
  const name = 'etcd_disk_wal_fsync_duration_seconds';
  const buckets = [2, 4, 8, 16, 32, 64, 128].map(
    (ms) => `${name}_bucket{le="${ms / 1_000}"} ${ms < underMs ? count - slow : count}`,
  );
  return parseReading('etcd-1', 0, [...buckets, `${name}_count ${count}`].join('\n'));
}

it.each([
  [10_000, 100, 64, 'pass', 'none'],
  [10_000, 110, 16, 'inconclusive', 'unknown'],
  [10_000, 200, 32, 'fail', 'disk'],
  [10_000, 110, 128, 'inconclusive', 'unknown'],
  [10_000, 200, 128, 'fail', 'disk'],
  [3, 3, 128, 'fail', 'disk'],
  [100, 3, 128, 'inconclusive', 'unknown'],
  [200, 2, 64, 'pass', 'none'],
  [199, 2, 64, 'inconclusive', 'unknown'],
])(
  'with %i fsyncs, %i of them near %i ms, both a run and a diagnosis give %s',
  (count, slow, underMs, verdict, cause) => {
    const [before, after] = [reading(0, 0, 0), reading(count, slow, underMs)];
    const watched = timeline({
      sample: (_, t) => (t === 1 ? sampleBetween(before, after) : { syncs: addBuckets([]) }),
    });
    expect(judgeP99(serverStats([[before, after]], 1).walFsyncMs, 10).verdict).toBe(verdict);
    expect(checksOf(watched, { atMs: 0, endpoints: [] }).find(({ id }) => id === 'quick disk')?.verdict).toBe(verdict);
    expect(findCause(watched).cause).toBe(cause);
  },
);

it('does not count the first leader that a restarted member sees as a leader change', () => {
  const watched = timeline({
    sample: (member, t) => (member === 'etcd-3' && t === 9 ? { isRestarted: true, leaderChanges: 1 } : {}),
  });
  expect(findCause(watched)).toMatchObject({ id: 'restarted-member', member: 'etcd-3', count: 1 });
  expect(buildDiagnosisContext(watched, DEFAULT_THRESHOLDS).changes).toEqual([]);
  expect(checksOf(watched, { atMs: 0, endpoints: [] })).toContainEqual(
    expect.objectContaining({ id: 'stable leader', verdict: 'pass', count: 0, upS: 86_400 }),
  );
});
