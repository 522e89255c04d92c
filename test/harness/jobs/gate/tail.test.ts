import { expect, it } from 'vitest';
import { slowShare } from '../../../../src/harness/jobs/gate/measure/figures.ts';
import { ascending } from '../../../../src/harness/base/stats/index.ts';

/** 400 latencies, of which `slow` take `slowMs`. */
const latencies = (usualMs: number, slow = 0, slowMs = 0): Float64Array =>
  ascending(Array.from({ length: 400 }, (_, i) => (i < slow ? slowMs : usualMs)));

it.each([
  ['one in 40 is 15 ms slower', latencies(1, 10, 16), latencies(1), 9 / 400],
  ['a single very slow request', latencies(1, 1, 900), latencies(1), 0],
  ['delays of a scheduler time slice', latencies(1, 40, 4), latencies(1), 0],
  ['similar tail latency in both', latencies(1, 10, 16), latencies(1, 10, 14), 0],
  ['a slow disk under both', latencies(20, 10, 24), latencies(20), 0],
  ['only the other etcd has slow requests', latencies(1), latencies(1, 10, 16), 0],
  ['the other etcd has no requests', latencies(1), undefined, undefined],
])(
  'computes the share of requests that are slow relative to the other etcd in the comparison: %s',
  (_, own, other, share) => {
    expect(slowShare(own, other)).toBe(share);
  },
);
