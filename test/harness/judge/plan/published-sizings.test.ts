import { expect, it } from 'vitest';
import { publishedSizings } from '../../../../src/harness/judge/plan/published-sizings.ts';

it.each([
  ['k3s', 350, 2, 4, false],
  ['k3s', 351, 4, 8, false],
  ['rke2', 451, 8, 16, false],
  ['rke2', 5001, 16, 32, true],
  ['openshift', 501, 16, 96, false],
  ['openshift', 502, 16, 96, true],
])('sizes %s for %i nodes', (distribution, nodes, cpus, gib, isBeyondTable) => {
  expect(publishedSizings(nodes, distribution)).toMatchObject([{ cpus, memoryBytes: gib * 2 ** 30, isBeyondTable }]);
});

it.each([undefined, 'kubeadm'])('returns every sizing for distribution %s, smallest first', (distribution) => {
  expect(publishedSizings(3000, distribution).map(({ memoryBytes }) => memoryBytes / 2 ** 30)).toEqual([
    32, 32, 96, 120,
  ]);
});
