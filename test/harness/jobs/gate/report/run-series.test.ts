/** Which runs of a history share a series. */
import { expect, it } from 'vitest';
import { buildHistory } from '../../../../../src/harness/jobs/gate/report/history-series.ts';
import { compareStored } from '../../../../../src/harness/jobs/gate/rules/compare.ts';
import { buildRun } from '../../../../support/run-builder.ts';

const BASE = buildRun({ name: 'puts', kind: 'etcd', durationS: 2, events: [] });

const target = (changes) => ({ target: { ...BASE.target, ...changes } });
const environment = (changes) => ({ environment: { ...BASE.environment, ...changes } });
const lasting = (plannedS) => ({ schedule: { plannedS, plannedPerS: 100, tookS: plannedS } });
const backup = (hash) => target({ snapshot: { sizeBytes: 2 ** 20, revision: 5, hash } });
const daily = (...changes) => changes.map((own, i) => ({ ...BASE, startedAt: `2026-03-0${i + 1}T00:00:00Z`, ...own }));
const seriesOf = (runs) => buildHistory(runs).series.map(({ name, entries }) => [name, entries.length]);

it.each([
  ['1 member', '3 members', target({ members: 1 }), target({ members: 3 })],
  ['TLS: off', 'TLS: on', target({ tls: false }), target({ tls: true })],
  ['peer RTT: none', 'peer RTT: 20 ms', {}, target({ links: { rttMs: 20 } })],
  ['duration: 10 s', 'duration: 30 s', lasting(10), lasting(30)],
  ['number of CPUs: 2', 'number of CPUs: 8', environment({ cpuCount: 2 }), environment({ cpuCount: 8 })],
  ['backup: 1 MiB at revision 5 (hash 1)', 'backup: 1 MiB at revision 5 (hash 2)', backup(1), backup(2)],
])('separates "%s" from "%s", as compare does', (first, second, a, b) => {
  const runs = daily(a, b, a);
  expect(compareStored(runs.slice(0, 2)).reasons[0].id).toBe('differs');
  expect(seriesOf(runs)).toEqual([
    [`puts (${first})`, 2],
    [`puts (${second})`, 1],
  ]);
});

it('continues a series with a new version, and with a duration that compare accepts', () => {
  expect(seriesOf(daily(lasting(10), { ...lasting(10.5), ...target({ version: '3.7.5' }) }))).toEqual([['puts', 2]]);
});

it('does not let an incomplete run join two durations', () => {
  expect(seriesOf(daily(lasting(10), lasting(30), { partial: true })).map(([, count]) => count)).toEqual([1, 2]);
});
