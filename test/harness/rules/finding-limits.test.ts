/** Findings, on both sides of each limit. */
import { expect, it } from 'vitest';
import { saturation } from '../../../src/harness/rules/saturation.ts';
import type { Run, Verdict } from '../../../src/harness/results/run/index.ts';
import { buildProbe } from '../../support/run-builder.ts';
import { advise } from './advised.ts';
import { bucketed, type Changes, crowded, exactly, loaded } from './loaded.ts';

const MIB = 2 ** 20;
const disk = buildProbe({ samples: 100 });
const slow = { walFsyncMs: bucketed({ 32: 1000 }) };
const remote = { kind: 'endpoints', colocated: false, members: 3 } as const;
const found = (run: Run, code: string) => advise(run).findings.find((one) => one.code === code);

const used = (inUse: number, size: number): Changes => ({
  server: { dbSizeBytes: size * MIB, dbInUseBytes: inUse * MIB },
});
const compacted: Changes = { ...used(1, 100), events: [{ t: 1, kind: 'compaction', text: 'Compacted' }] };
const full = (size: number, code?: string): Changes => ({
  ...used(size, size),
  target: { settings: { quotaBackendBytes: 100 * MIB } },
  total: code === undefined ? {} : { errors: 100, errorsByCode: { [code]: 100 } },
});
const generators = (...lagsMs: number[]): Changes => ({
  generator: {
    each: lagsMs.map((ms, i) => ({ host: `h${i}`, scheduleLagMs: exactly(ms), serviceMs: exactly(1) })),
  } as NonNullable<Changes['generator']>,
});
/** The mean sync takes 5 ms for 40 s, and then changes. */
const slowing = (meanMs: number, appliesPerS = 100, walFsyncP99Ms = 20): Changes => ({
  samples: Array.from({ length: 80 }, (_, t) => ({
    t,
    member: 'm1',
    metrics:
      t < 40
        ? { walFsyncMeanMs: 5, appliesPerS: 100, walFsyncP99Ms: 8 }
        : { walFsyncMeanMs: meanMs, appliesPerS, walFsyncP99Ms },
  })),
});
const failedCheck = (verdict: Verdict, id = 'write-wait'): Changes => ({
  disk: { ...disk, verdict, checks: [{ id, verdict, text: id, source: 'etcd' }] },
});

it.each<[string, Changes, Changes]>([
  ['fragmented', used(50, 100), used(49, 100)],
  ['fragmented', used(1, 99), used(1, 100)],
  ['fragmented', compacted, { ...compacted, target: remote }],
  ['quota-near', full(79), full(80)],
  ['quota-near', full(99, 'RESOURCE_EXHAUSTED'), full(99)],
  ['quota-reached', full(99, 'UNAVAILABLE'), full(99, 'RESOURCE_EXHAUSTED')],
  ['quota-reached', full(79, 'RESOURCE_EXHAUSTED'), full(80, 'RESOURCE_EXHAUSTED')],
  ['even-members', { target: remote }, { target: { ...remote, members: 4 } }],
  ['even-members', { target: { members: 2 } }, { target: { ...remote, members: 2 } }],
  ['unequal-quotas', full(1), { target: { ...full(1).target, largestQuotaBytes: 200 * MIB } }],
  ['leader-changes', {}, { server: { leaderChanges: 1 } }],
  ['slow-generator', generators(1, 6), generators(1, 6.1)],
  ['slow-generator', generators(10, 20), generators(10, 21)],
  ['slow-generator', generators(50), generators(1, 1, 50)],
  ['disk-became-slower', slowing(9.9), slowing(10)],
  ['disk-became-slower', slowing(10, 121), slowing(10, 120)],
  ['disk-became-slower', slowing(10, 100, 9.9), slowing(10, 100, 10)],
  ['disk-failed-check', failedCheck('inconclusive'), failedCheck('fail')],
  ['disk-neighbour-load', { server: slow }, { server: slow, target: { neighbour: 'image-pull' } }],
  [
    'slow-backend-commit',
    { server: { backendCommitMs: bucketed({ 24: 100 }) } },
    { server: { backendCommitMs: bucketed({ 25: 0, 32: 100 }) } },
  ],
  ['disk-unknown', {}, { server: { unseenMembers: ['m2'] } }],
  ['disk-healthy', { server: { unseenMembers: ['m2'] } }, {}],
  ['disk-healthy', failedCheck('fail'), { disk }],
  ['disk-healthy', failedCheck('inconclusive'), { disk }],
  ['disk-healthy', failedCheck('fail', 'wal-fsync'), { disk }],
  ['disk-healthy', { disk, server: { backendCommitMs: bucketed({ 256: 100 }) } }, { disk }],
  ['disk-healthy', { disk, ...slowing(10) }, { disk }],
  ['disk-degraded', { disk, server: { walFsyncMs: bucketed({ 16: 1000 }) } }, { disk, server: slow }],
  ['bottleneck-unknown', { total: { scheduled: 0 } }, { total: { completed: 500 } }],
])('reports the finding %s only if its condition is met (%#)', (code, ...sides) => {
  expect(sides.map((changes) => found(loaded(changes), code) !== undefined)).toEqual([false, true]);
});

it('reports an uncertain disk if the p99 and the limit share a bucket, unless the CPU was contended', () => {
  const near = { server: { walFsyncMs: bucketed({ 16: 1000 }) } };
  expect(found(loaded(near), 'disk-degraded')?.severity).toBe('unknown');
  expect(found(crowded(near), 'disk-degraded')).toBeUndefined();
});

it.each([
  [5, 5, 0.9, 20, []],
  [5.1, 0, 0, 20, [5.1]],
  [0, 5.1, 0, 20, [5.1]],
  [10, 10, 0, 100, []],
  [10.1, 0, 0, 100, [10.1]],
  [0, 0, 0.91, 20, [91]],
])(
  'lists any signs of generator saturation at %d ms lag, %d ms event loop delay, %d CPU and a %d ms p99: %j',
  (lag, delay, cpu, p99, values) => {
    expect(saturation(exactly(lag), exactly(delay), cpu, exactly(p99)).map(({ measured }) => measured)).toEqual(values);
  },
);

it.each([
  ['disk-degraded', 'warning', { walFsyncMs: bucketed({ 10: 0, 16: 1000 }) }],
  ['disk-failed-check', 'critical', { backendCommitMs: bucketed({ 256: 1000 }) }],
])('gives the finding %s the severity %s', (code, severity, server) => {
  expect(found(loaded({ server }), code)?.severity).toBe(severity);
});
