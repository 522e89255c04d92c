/** The short texts about disk models and trials. */
import { expect, it } from 'vitest';
import { findDiskModel } from '../../../../src/common/disk-models/index.ts';
import { judgeModel } from '../../../../src/harness/rules/disk-models.ts';
import { fitText } from '../../../../src/harness/rules/disk-models.messages.ts';
import { missText } from '../../../../src/harness/rules/load.messages.ts';

it.each([
  ['gp3', 'as modeled'],
  ['azure-premium-v2', 'fsync p99 is unknown'],
  ['azure-p30', 'probably too slow'],
  ['nvme-plp', 'varies by product'],
  ['nvme-consumer', 'lack power-loss protection'],
])('describes the disk model %s with "%s"', (name, text) => {
  expect(fitText(judgeModel(findDiskModel(name)))).toContain(text);
});

it('says why a request rate was not sustained', () => {
  const reason = { metric: 'audit', verdict: 'fail', text: '' } as const;
  expect(missText({ reason, limit: 'generator', isLowerBound: true })).toBe('the load generator was saturated');
  expect(missText({ reason, limit: 'etcd', isLowerBound: false })).toBe('the consistency check failed');
  const row = { name: 'Backend commit p99', value: '74 ms', limit: 'must be below 100 ms' };
  expect(missText({ reason: { ...reason, row }, limit: 'inconclusive', isLowerBound: true })).toMatch(/inconclusive$/);
});
