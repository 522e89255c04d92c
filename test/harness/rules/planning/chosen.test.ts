import { expect, it } from 'vitest';
import { downgradePass } from '../../../../src/harness/rules/planning/chosen.ts';

it.each([
  ['pass', 'inconclusive'],
  ['fail', 'fail'],
])('turns the disk verdict %s into %s if the plan exceeds the Kubernetes scalability limits', (verdict, expected) => {
  expect(downgradePass({ verdict }).verdict).toBe(expected);
});
