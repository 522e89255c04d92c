/** What a trial of the headroom search says about the limit that it hit. */
import { expect, it } from 'vitest';
import { certainMiss, findBottleneck, whyMissed } from '../../../src/harness/rules/headroom-trial.ts';
import { requestUnit } from '../../../src/harness/rules/run/request-mix.ts';
import { type Changes, loaded } from './loaded.ts';

const MISSED = { metric: 'total.responseMs.p99', verdict: 'fail' };
const REMOTE = { kind: 'endpoints', members: 3, colocated: false };
const SHARING = { kind: 'etcd', members: 3, colocated: true };

const trial = (cause: string | undefined, target: Changes['target'], reason: object = MISSED) =>
  whyMissed(loaded({ reasons: [reason], cause: cause && { cause }, target }));

it.each([
  ['disk', REMOTE, 'disk', false],
  ['disk-neighbour', REMOTE, 'disk', false],
  ['cpu', REMOTE, 'cpu', false],
  ['network', SHARING, 'network', false],
  [undefined, REMOTE, 'unknown', false],
  ['generator', REMOTE, 'generator', true],
  ['cpu', SHARING, 'machine', true],
  ['disk', SHARING, 'disk', true],
])(
  'maps a failed max-throughput trial with the cause %s on the target %j to the bottleneck %s',
  (cause, target, limit, isLowerBound) => {
    expect(trial(cause, target)).toMatchObject({ limit, isLowerBound });
  },
);

it.each([
  [{ isBaselineShort: true }, 'disk'],
  [{ isEstimated: true }, 'disk'],
  [{}, undefined],
])('counts a fault of a disk model only if it depends on the load (%j)', (fault, limit) => {
  const target = { ...SHARING, diskModelFault: { text: 'too slow', ...fault } };
  expect(trial(undefined, target, { metric: 'target.diskModelFault', verdict: 'fail' })?.limit).toBe(limit);
});

it.each([
  ['generator', 'generator'],
  ['cpu', 'machine'],
  ['few-samples', 'inconclusive'],
])('gives only a lower bound on the rate if a trial is inconclusive because of %s', (doubt, limit) => {
  const reason = { ...MISSED, verdict: 'inconclusive', doubt };
  expect(trial(undefined, REMOTE, reason)).toMatchObject({ limit, isLowerBound: true });
});

it('names a CPU limit, and not the host, for members on this host', () => {
  const run = loaded({ reasons: [MISSED], cause: { cause: 'cpu', code: 'cpu-limit' }, target: SHARING });
  expect(findBottleneck({ miss: whyMissed(run) }, [])).toBe('cpu-limit');
});

it('counts a failed disk check as a miss only with disk checks', () => {
  const run = loaded({
    reasons: [{ metric: 'server.walFsyncMs.p99', verdict: 'fail' }],
    cause: { cause: 'disk' },
    target: REMOTE,
  });
  expect([whyMissed(run, true)?.limit, whyMissed(run, false)]).toEqual(['disk', undefined]);
});

it('counts a missed SLO beside a failed disk check, also without disk checks', () => {
  const reasons = [MISSED, { metric: 'server.walFsyncMs.p99', verdict: 'fail' }];
  expect(whyMissed(loaded({ reasons, cause: { cause: 'disk' }, target: REMOTE }), false)?.reason).toEqual(MISSED);
});

it.each([
  [{ 'put mixed': 5, 'get mixed': 0 }, 'writes'],
  [{ 'get mixed': 5 }, 'reads'],
  [{ 'put mixed': 5, 'get mixed': 5 }, 'requests'],
])('calls a rate of %j %s', (counts, unit) => {
  const operations = Object.fromEntries(Object.entries(counts).map(([name, scheduled]) => [name, { scheduled }]));
  expect(requestUnit(loaded({ operations }))).toBe(unit);
});

it.each([
  [{ mean: 1, p50: 1 }, 'disk-throughput'],
  [{ mean: 18, p50: 15 }, 'disk-latency'],
])('compares 20 ms fsyncs with %j at a lower rate', (lower, bottleneck) => {
  const missed = { miss: { limit: 'disk', code: 'slow-disk', reason: MISSED }, walFsyncMs: { mean: 20, p50: 19 } };
  expect(findBottleneck(missed, [{ walFsyncMs: lower }, missed])).toBe(bottleneck);
});

it('ends a trial only when more requests were slow than the whole trial may have', () => {
  const isCertain = certainMiss({ quantile: 'p99', limitMs: 20 }, 10_000);
  const seconds = [
    [19_000, 900, 21_000, 100],
    [20_000, 1_000],
    [500_000, 20],
  ];
  expect(seconds.map(isCertain)).toEqual([false, false, true]);
});
