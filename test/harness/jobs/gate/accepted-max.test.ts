/** A regression that a row shows in absolute terms is accepted in the same unit. */
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { acceptRegressions } from '../../../../src/harness/jobs/gate/measure/rules-file.ts';
import { decide } from '../../../../src/harness/jobs/gate/rules/decide.ts';
import { defaultRules } from '../../../../src/harness/jobs/gate/rules/metrics.ts';
import { acceptedFile } from '../../../../src/harness/jobs/gate/report/cause.ts';

const TODAY = '2026-03-10';
const accept = (data: unknown) => acceptRegressions(defaultRules(), data, 'a.yaml', TODAY).rules;

it.each([
  ['slowWriteShare', 0.001, 0.03, { max: '4.5%' }],
  ['startMs', 100, 3_000, { max: '4.5s' }],
  ['walFsyncP99Ms', 2, 30, { max: '45ms' }],
  ['keptBytesPerWrite', 10, 2_048, { max: '3KiB' }],
  ['readP50Ms', 1, 2, { upTo: '200%' }],
])(
  'accepts a regression of %s from %d to %d with the suggested limit %j, but fails at twice the new value',
  (metric, before, after, limit) => {
    const gate = (value: number, rules = defaultRules()) =>
      decide({ pairs: new Array(10).fill({ baseline: { [metric]: before }, candidate: { [metric]: value } }) }, rules);
    const file = parse(acceptedFile({ ...gate(after), startedAt: TODAY, candidate: { target: 'etcd' } })!);
    expect(file.accepted).toMatchObject([{ metric, ...limit }]);
    expect([after, 2 * after].map((value) => gate(value, accept(file)).verdict)).toEqual(['pass', 'fail']);
  },
);

it.each([
  [{ metric: 'startMs' }, 'upTo'],
  [{ metric: 'startMs', max: '3s', upTo: '5%' }, 'upTo'],
  [{ metric: 'startMs', max: 3 }, 'max'],
  [{ metric: 'startMs', max: '3%' }, 'max'],
  [{ metric: 'maxRatePerS', max: '300/s' }, 'max'],
])('rejects the invalid accepted-regression entry %j', (entry, key) => {
  const accepted = [{ ...entry, reason: 'intended', until: TODAY }];
  expect(() => accept({ schemaVersion: 1, accepted })).toThrow(`accepted.0.${key}`);
});
