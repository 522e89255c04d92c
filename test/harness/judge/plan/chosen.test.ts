import { expect, it } from 'vitest';
import { downgradePass, planDiskVerdict } from '../../../../src/harness/judge/plan/chosen.ts';

it.each([
  [['fail', 'fail'], 'fail'],
  [['fail', 'inconclusive'], 'inconclusive'],
])('gives a capacity plan with no recommended disk and the disk verdicts %j the verdict %s', (verdicts, verdict) => {
  const disks = verdicts.map((own, i) => ({ name: `disk-${i}`, verdict: own }));
  expect(planDiskVerdict({ disks, order: {} })).toBe(verdict);
});

it.each([
  ['pass', 'inconclusive'],
  ['fail', 'fail'],
])('turns the disk verdict %s into %s if the plan exceeds the Kubernetes scalability limits', (verdict, expected) => {
  expect(downgradePass({ verdict }).verdict).toBe(expected);
});
