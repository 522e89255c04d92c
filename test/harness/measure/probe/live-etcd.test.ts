import { describe, expect, it } from 'vitest';
import { latencyFromDurations } from '../../../../src/harness/results/histogram.ts';
import { liveEtcdTexts } from '../../../../src/harness/results/run/describe.ts';

describe('the text about a running etcd', () => {
  it.each([
    [1, 'etcd has made only 1 fsync since it started'],
    [99, 'etcd has made only 99 fsyncs since it started'],
    [100, "etcd's own WAL fsync p99 since it started is 4 ms (100 samples)"],
  ])('reports etcd’s own WAL fsync p99 only with enough samples: %d fsyncs', (count, text) => {
    const walFsyncMs = latencyFromDurations(Array.from({ length: count }, () => 4));
    expect(liveEtcdTexts({ liveEtcd: { pid: 9, evidence: 'etcd runs', walFsyncMs } })).toEqual([
      'an etcd process is running here (pid 9)',
      text,
    ]);
  });
});
