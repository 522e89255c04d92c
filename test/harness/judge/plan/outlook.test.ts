/** Whether a database fits its quota, on both sides of each limit. */
import { expect, it } from 'vitest';
import { decideOutlook, type OutlookInput } from '../../../../src/harness/judge/plan/outlook.ts';

const FITTING: OutlookInput = {
  quotaBytes: 100,
  isQuotaKnown: true,
  todayBytes: 10,
  planned: { low: 10, value: 20, high: 99 },
  dueDay: undefined,
  onlyNeedsQuota: false,
  restsOnSizes: false,
  isMeasured: false,
  assumption: 'pod size',
};
const DUE = { dueDay: '2030-01-01', onlyNeedsQuota: true };
const WIDE = { planned: { low: 99, value: 99, high: 100 } };

it.each<[Partial<OutlookInput>, string, string, string?]>([
  [{}, 'fits', 'pass'],
  [{ todayBytes: 79 }, 'fits', 'pass'],
  [{ todayBytes: 80 }, 'full', 'fail'],
  [{ todayBytes: 80, isQuotaKnown: false }, 'fits', 'pass'],
  [{ planned: { low: 100, value: 100, high: 100 }, isQuotaKnown: false }, 'full', 'fail'],
  [WIDE, 'uncertain', 'inconclusive', 'pod size'],
  [{ restsOnSizes: true }, 'uncertain', 'inconclusive', 'pod size'],
  [DUE, 'outgrows', 'pass'],
  [{ ...DUE, onlyNeedsQuota: false }, 'outgrows', 'inconclusive'],
  [{ ...DUE, ...WIDE }, 'outgrows', 'inconclusive', 'pod size'],
  [{ ...DUE, ...WIDE, isMeasured: true }, 'outgrows', 'inconclusive'],
  [{ ...DUE, restsOnSizes: true, isMeasured: true }, 'outgrows', 'inconclusive', 'pod size'],
])('decides %j: %s, %s', (changes, state, verdict, assumption) => {
  const outlook = decideOutlook({ ...FITTING, ...changes });
  expect([outlook.state, outlook.verdict, outlook.assumption]).toEqual([state, verdict, assumption]);
});
