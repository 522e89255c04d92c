import { expect, it } from 'vitest';
import { publishedSizing } from '../../../../../src/harness/jobs/plan/rules/published-sizings.ts';

it.each([
  ['k3s', 350, 2, 4, false],
  ['k3s', 351, 2, 5, false],
  ['k3s', 900, 4, 8, false],
  ['rke2', 451, 4, 9, false],
  ['rke2', 875, 4, 12, false],
  ['rke2', 1300, 8, 16, false],
  ['rke2', 5001, 16, 32, true],
  ['openshift', 24, 4, 16, false],
  ['openshift', 252, 24, 128, false],
  ['openshift', 253, 24, 128, true],
])('sizes %s for %i nodes', (distribution, nodes, cpus, gib, isBeyondTable) => {
  expect(publishedSizing(nodes, distribution)).toMatchObject({ cpus, memoryBytes: gib * 2 ** 30, isBeyondTable });
});

it.each([undefined, 'kubeadm', 'constructor'])('uses the vCPUs of RKE2 for the distribution %s', (distribution) => {
  expect(publishedSizing(300, distribution)).toMatchObject({ name: 'RKE2', cpus: 2 });
});
