import { describe, expect, it } from 'vitest';
import { latencyOf } from '../../../src/harness/results/histogram.ts';
import { liveEtcdTexts } from '../../../src/harness/results/run/describe.ts';

describe('the text about a running etcd', () => {
  it.each([
    [1, 'it has made only 1 sync since its start'],
    [99, 'it has made only 99 syncs since its start'],
    [100, 'its own fsync p99 since its start is 4 ms (100 samples)'],
  ])('after %d syncs', (count, text) => {
    const walFsyncMs = latencyOf(Array.from({ length: count }, () => 4));
    expect(liveEtcdTexts({ liveEtcd: { pid: 9, evidence: 'etcd runs', walFsyncMs } })).toEqual([
      'an etcd runs here (pid 9)',
      text,
    ]);
  });
});
