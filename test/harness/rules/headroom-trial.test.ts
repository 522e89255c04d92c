/** What a trial of the headroom search says about the limit that it hit. */
import { expect, it } from 'vitest';
import { whyMissed } from '../../../src/harness/rules/headroom-trial.ts';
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
  ['disk', SHARING, 'machine', true],
])(
  'maps a failed max-throughput trial with the cause %s on the target %j to the bottleneck %s',
  (cause, target, limit, isLowerBound) => {
    expect(trial(cause, target)).toMatchObject({ limit, isLowerBound });
  },
);

it.each([
  [true, 'disk'],
  [undefined, undefined],
])('counts a fault of a disk model only if the load uses up its burst credits (%s)', (isBaselineShort, limit) => {
  const target = { ...SHARING, diskModelFault: { text: 'too slow', isBaselineShort } };
  expect(trial(undefined, target, { metric: 'target.diskModelFault', verdict: 'fail' })?.limit).toBe(limit);
});

it.each([
  ['generator', 'generator'],
  ['cpu', 'machine'],
  ['few-samples', 'inconclusive'],
])('gives only a lower bound on the rate if a trial is inconclusive because of %s', (doubt, limit) => {
  const reason = { ...MISSED, verdict: 'inconclusive', doubt };
  expect(trial('disk', REMOTE, reason)).toMatchObject({ limit, isLowerBound: true });
});
