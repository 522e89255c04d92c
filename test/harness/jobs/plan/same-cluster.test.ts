import { expect, it } from 'vitest';
import { isOtherCluster } from '../../../../src/harness/jobs/plan/rules/same-cluster.ts';

it.each([
  ['all members replaced', { clusterId: 'c', memberIds: ['b'] }, false],
  ['another cluster ID', { clusterId: 'd', memberIds: ['a'] }, true],
  ['metrics of one of its members', { memberIds: ['a', 'b'] }, false],
  ['metrics of other members', { memberIds: ['b'] }, true],
  ['a source without IDs', undefined, false],
])('tells another cluster from the saved one with %s', (_, now, expected) => {
  expect(isOtherCluster({ clusterId: 'c', memberIds: ['a'] }, now)).toBe(expected);
});
