/** A paged list has its own latency, beside that of its pages. */
import { expect, it } from 'vitest';
import { compareStored } from '../../../../../src/harness/jobs/gate/rules/compare.ts';
import { renderPrometheusText } from '../../../../../src/harness/jobs/prometheus-text.ts';
import { render } from '../../../../../src/harness/jobs/reports.ts';
import { aggregateSliceRequests } from '../../../../../src/harness/measure/runner/slice-requests.ts';
import { rangesPerS } from '../../../../../src/harness/rules/run/request-mix.ts';
import { buildRun } from '../../../../support/run-builder.ts';
import { constant, PODS, profileOf } from '../../../workload/profiles.ts';
import { Store } from '../../../workload/store.ts';
import { drive, ManualTime, server } from './driven.ts';

const PAGED = { name: 'paged', model: 'list', object: 'pod', page: 2, arrivals: constant('1/s') };
const BASE = buildRun({ name: 'lists', kind: 'etcd', durationS: 10, events: [] });

/** Lists six keys for 10 s. Each request takes 100 ms. */
async function measure(sources, { fails, stopMs = 20_000, maxInFlight } = {}) {
  const profile = profileOf({ objects: { pod: PODS }, sources });
  const store = new Store();
  for (const name of 'abcdef')
    store.answer({ method: 'put', request: { key: `/p/pods/${name}`, value: Uint8Array.of(1) } });
  const time = new ManualTime();
  const client = server(time, { serviceMs: 100, fails }, store);
  const { driver, figures, recorder } = drive(profile, time, client, maxInFlight);
  await time.to(stopMs);
  driver.stop();
  await time.to(30_000);
  return { ...figures(), recorder, sent: client.sent.length };
}

it('times a list from its first page to its last, and counts only the pages as requests', async () => {
  const { operations, total, phases, sent } = await measure([PAGED]);
  expect([operations['list pods'].completed, operations['list-page pods'].completed]).toEqual([10, 30]);
  expect(operations['list pods'].responseMs.p50).toBeCloseTo(300, 0);
  expect(operations['list-page pods'].responseMs.p50).toBeCloseTo(100, 0);
  expect([total.completed, total.responseMs.count, sent]).toEqual([30, 30, 30]);
  expect(phases[0].operations).toEqual(operations);
});

it('keeps the paged and unpaged lists of one resource apart in every count', async () => {
  const { operations, total, sent } = await measure([PAGED, { ...PAGED, name: 'whole', page: 0 }]);
  const run = { ...BASE, operations, total };
  expect([operations['list pods'].completed, total.completed, sent, rangesPerS(run)]).toEqual([20, 40, 40, 4]);
  expect(renderPrometheusText(run)).toContain('etcdmark_requests_total{class="list pods",result="completed"} 10\n');
  expect(await render(run, 'markdown')).toMatch(
    /unpaged.*100\sms.*\n.*all pages.*300\sms.*\n.*list-page pods.*100\sms/,
  );
});

it('fails a list if one of its pages fails', async () => {
  const { operations, total } = await measure([PAGED], { fails: (_, nth) => nth === 2 });
  expect([operations['list pods'].completed, operations['list pods'].errors, total.errors]).toEqual([9, 1, 1]);
});

it('counts the time of a list that a stop cuts short, except in a gate', async () => {
  const { operations, recorder } = await measure([{ ...PAGED, arrivals: { kind: 'recorded', offsets: ['0ms'] } }], {
    stopMs: 150,
  });
  expect(operations['list pods']).toMatchObject({ completed: 0, skipped: 1 });
  expect(operations['list pods'].responseMs.max).toBeCloseTo(200, 0);
  const loads = [{ classes: recorder.classes(), lists: recorder.lists.classes() }];
  expect(Object.keys(aggregateSliceRequests({ loads }, false).operations)).toEqual(['list-page pods']);
});

it.each([
  ['an open loop', constant('10/s'), 1],
  ['a closed loop', { kind: 'closed', clients: 1, rate: '10/s' }, undefined],
])('counts the lists that %s never starts', async (_, arrivals, maxInFlight) => {
  const { operations } = await measure([{ ...PAGED, arrivals }], { maxInFlight });
  expect(operations['list pods'].scheduled).toBe(100);
  expect(operations['list pods'].completed).toBeLessThan(40);
});

it('does not take the pages that an earlier release stored for whole lists', async () => {
  const { operations, total } = await measure([{ ...PAGED, arrivals: constant('20/s') }]);
  const profile = { ...BASE.profile, values: { 'sources.paged.page': 2 } };
  const now = { ...BASE, profile, operations, total };
  const earlier = { ...now, operations: { 'list pods': operations['list-page pods'] } };
  const { reasons } = compareStored(Array.from({ length: 9 }, () => [earlier, now]).flat());
  expect(reasons.filter(({ verdict }) => verdict === 'fail')).toEqual([]);
  expect(await render(earlier, 'markdown')).toMatch(/list pods \\?\(per request/);
});
