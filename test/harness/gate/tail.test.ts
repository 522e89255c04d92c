import { expect, it } from 'vitest';
import { slowShare } from '../../../src/harness/gate/figures.ts';
import { ascending } from '../../../src/harness/results/stats/index.ts';

/** 400 latencies, of which `slow` take `slowMs`. */
const latencies = (usualMs: number, slow = 0, slowMs = 0): Float64Array =>
  ascending(Array.from({ length: 400 }, (_, i) => (i < slow ? slowMs : usualMs)));

it.each([
  ['one in 40 is 15 ms slower', latencies(1, 10, 16), latencies(1), 9 / 400],
  ['one long hiccup', latencies(1, 1, 900), latencies(1), 0],
  ['delays of a scheduler time slice', latencies(1, 40, 4), latencies(1), 0],
  ['a tail that both sides have', latencies(1, 10, 16), latencies(1, 10, 14), 0],
  ['a slow disk on both sides', latencies(20, 10, 24), latencies(20), 0],
  ['the faster side', latencies(1), latencies(1, 10, 16), 0],
  ['no requests on the other side', latencies(1), undefined, undefined],
])(
  'computes the share of requests that are slow relative to the other etcd in the comparison: %s',
  (_, own, other, share) => {
    expect(slowShare(own, other)).toBe(share);
  },
);
