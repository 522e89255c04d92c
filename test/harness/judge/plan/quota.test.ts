/** Whether a database fits its quota, on both sides of each limit. */
import { expect, it } from 'vitest';
import {
  needsAtMostRaise,
  outlookState,
  type QuotaEvidence,
  quotaState,
  restsOnAssumption,
} from '../../../../src/harness/judge/plan/quota.ts';
import type { Remedy } from '../../../../src/harness/judge/plan/remedies.ts';

const FITTING: QuotaEvidence = {
  quotaBytes: 100,
  isQuotaKnown: true,
  todayBytes: 10,
  planned: { low: 10, value: 20, high: 99 },
  today: '2029-01-01',
  recovery: undefined,
  hasAlarm: false,
  fillsInS: undefined,
  restsOnSizes: false,
  isMeasured: false,
};
const due = (id: Remedy['id'], day = '2030-01-01'): Partial<QuotaEvidence> => ({
  recovery: { day, steps: [{ id, savesBytes: 0 }], beforeBytes: 80, afterBytes: 80, lastsUntil: null },
});
const DUE = due('raise-quota');
const NOW = due('raise-quota', FITTING.today);
const WIDE = { planned: { low: 99, value: 99, high: 100 } };

const ROOMY = { losesMargin: false, overflows: false, needsCompaction: false, mayHitUnreadQuota: false };

it.each<[Partial<QuotaEvidence>, string, string, ('passes' | 'assumes')?]>([
  [{}, 'fits', 'fits', 'passes'],
  [{ ...NOW, todayBytes: 79 }, 'outgrows', 'tight'],
  [{ ...NOW, todayBytes: 80 }, 'full', 'short'],
  [{ ...NOW, todayBytes: 80, isQuotaKnown: false }, 'outgrows', 'tight'],
  [{ ...NOW, planned: { low: 100, value: 100, high: 100 }, isQuotaKnown: false }, 'full', 'short', 'assumes'],
  [{ ...NOW, planned: { low: 99, value: 150, high: 200 }, isQuotaKnown: false }, 'outgrows', 'tight', 'assumes'],
  [{ ...NOW, hasAlarm: true, isQuotaKnown: false }, 'full', 'short'],
  [{ ...NOW, fillsInS: 86_399 }, 'full', 'short'],
  [{ ...NOW, fillsInS: 86_400 }, 'outgrows', 'tight'],
  [WIDE, 'uncertain', 'unknown', 'assumes'],
  [{ restsOnSizes: true }, 'uncertain', 'unknown', 'assumes'],
  [DUE, 'outgrows', 'tight', 'passes'],
  [due('fewer-objects'), 'outgrows', 'tight'],
  [{ ...DUE, ...WIDE }, 'outgrows', 'tight', 'assumes'],
  [{ ...DUE, ...WIDE, isMeasured: true }, 'outgrows', 'tight', 'assumes'],
  [{ ...NOW, ...WIDE, isMeasured: true }, 'outgrows', 'tight'],
  [{ ...DUE, restsOnSizes: true, isMeasured: true }, 'outgrows', 'tight', 'assumes'],
])(
  'forecasts whether the database fits its quota: %j gives %s, and the row is %s',
  (changes, outlook, state, trait) => {
    const evidence = { ...FITTING, ...changes };
    expect([outlookState(evidence), quotaState(evidence, ROOMY)]).toEqual([outlook, state]);
    expect([needsAtMostRaise(evidence), restsOnAssumption(evidence)]).toEqual([
      trait === 'passes',
      trait === 'assumes',
    ]);
  },
);

it.each([
  [{}, { losesMargin: true }, 'tight'],
  [WIDE, { losesMargin: true }, 'tight'],
  [{}, { needsCompaction: true }, 'tight'],
  [NOW, { losesMargin: true, overflows: true }, 'short'],
  [DUE, { mayHitUnreadQuota: true }, 'unknown'],
  [NOW, { mayHitUnreadQuota: true }, 'tight'],
])('compares the size with the quota that the user has: %j with %j is %s', (changes, forecast, state) => {
  expect(quotaState({ ...FITTING, ...changes }, { ...ROOMY, ...forecast })).toBe(state);
});
