/** Whether a database fits its quota, on both sides of each limit. */
import { expect, it } from 'vitest';
import { decideOutlook, type OutlookInput } from '../../../../src/harness/judge/plan/outlook.ts';
import type { Remedy } from '../../../../src/harness/judge/plan/remedies.ts';

const FITTING: OutlookInput = {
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
  assumption: 'pod size',
};
const due = (id: Remedy['id'], day = '2030-01-01'): Partial<OutlookInput> => ({
  recovery: { day, steps: [{ id, savesBytes: 0 }], beforeBytes: 80, afterBytes: 80, lastsUntil: null },
});
const DUE = due('raise-quota');
const NOW = due('raise-quota', FITTING.today);
const WIDE = { planned: { low: 99, value: 99, high: 100 } };

it.each<[Partial<OutlookInput>, string, string, string?]>([
  [{}, 'fits', 'pass'],
  [{ ...NOW, todayBytes: 79 }, 'outgrows', 'inconclusive'],
  [{ ...NOW, todayBytes: 80 }, 'full', 'fail'],
  [{ ...NOW, todayBytes: 80, isQuotaKnown: false }, 'outgrows', 'inconclusive'],
  [{ ...NOW, planned: { low: 100, value: 100, high: 100 }, isQuotaKnown: false }, 'full', 'fail'],
  [
    { ...NOW, planned: { low: 99, value: 150, high: 200 }, isQuotaKnown: false },
    'outgrows',
    'inconclusive',
    'pod size',
  ],
  [{ ...NOW, hasAlarm: true, isQuotaKnown: false }, 'full', 'fail'],
  [{ ...NOW, fillsInS: 86_399 }, 'full', 'fail'],
  [{ ...NOW, fillsInS: 86_400 }, 'outgrows', 'inconclusive'],
  [WIDE, 'uncertain', 'inconclusive', 'pod size'],
  [{ restsOnSizes: true }, 'uncertain', 'inconclusive', 'pod size'],
  [DUE, 'outgrows', 'pass'],
  [due('fewer-objects'), 'outgrows', 'inconclusive'],
  [{ ...DUE, ...WIDE }, 'outgrows', 'inconclusive', 'pod size'],
  [{ ...DUE, ...WIDE, isMeasured: true }, 'outgrows', 'inconclusive'],
  [{ ...DUE, restsOnSizes: true, isMeasured: true }, 'outgrows', 'inconclusive', 'pod size'],
])(
  'forecasts whether the database fits its quota: %j gives %s, with the verdict %s',
  (changes, state, verdict, assumption) => {
    const outlook = decideOutlook({ ...FITTING, ...changes });
    expect([outlook.state, outlook.verdict, outlook.assumption]).toEqual([state, verdict, assumption]);
  },
);
