/** The state of a quota, on both sides of each limit. */
import { expect, it } from 'vitest';
import { measurementFor, type Quota, stateOf } from '../../../../../src/harness/jobs/plan/rules/check.ts';
import { quotaRule } from '../../../../../src/harness/jobs/plan/rules/quota.ts';

const ALARM = { fault: { state: 'short' } } as const;
const UNREAD = { atMostBytes: 400, fault: { state: 'unknown', measure: 'quota' } } as const;

it.each<[bytes: number, highBytes: number | undefined, quota: Partial<Quota>, state: string, measure?: string]>([
  [79, undefined, {}, 'fits'],
  [80, undefined, {}, 'tight'],
  [100, undefined, {}, 'tight'],
  [101, undefined, {}, 'short'],
  [79, 100, {}, 'unknown', 'database'],
  [80, 200, {}, 'tight'],
  [10, undefined, ALARM, 'short'],
  [10, undefined, UNREAD, 'unknown', 'quota'],
  [400, undefined, UNREAD, 'unknown', 'quota'],
  [401, undefined, UNREAD, 'short'],
])('judges %i bytes, and at most %s, in a quota of 100 with %j as %s', (bytes, highBytes, quota, state, measure) => {
  const demand = { databaseBytes: () => bytes, highDatabaseBytes: () => highBytes };
  const check = quotaRule({ quota: { bytes: 100, basis: 'current', ...quota } }, demand);
  expect([stateOf(check), measurementFor(check), check.need()]).toEqual([state, measure, bytes / 0.8]);
});
