/** The verdict of a run, on both sides of each limit and of each excuse. */
import { describe, expect, it } from 'vitest';
import { DISK_METRICS, memberChecks } from '../../../src/harness/rules/run/disks.ts';
import { judgeRun } from '../../../src/harness/rules/run/reasons.ts';
import type { Run, RunEvent, RunSample, Threshold } from '../../../src/harness/results/run/index.ts';
import { buildProbe, CLEAN_AUDIT } from '../../support/run-builder.ts';
import { judged } from './disk/observations.ts';
import { bucketed, type Changes, cpuSamples, crowded, exactly, loaded, timed } from './loaded.ts';

const disk = buildProbe({ samples: 100 });
const none = bucketed({});
const slow = bucketed({ 64: 1000 });
const fault = (t: number, member = 'm1'): RunEvent => ({ t, kind: 'fault', member, text: 'Paused' });
const limit = (metric: string, comparison: Threshold['comparison'], value: number): Changes => ({
  profile: { thresholds: [{ metric, comparison, value }] },
});
const member = (name: string, walFsyncMs = bucketed({ 1: 1000 }), backendCommitMs = walFsyncMs) => ({
  name,
  walFsyncMs,
  backendCommitMs,
});
const throttled = (percent: number, t = 1): RunSample[] => [
  { t, member: 'm1', metrics: { cpuDeniedPercent: percent, cpuThrottledPercent: percent } },
];
const judge = (run: Run) => judgeRun(run)[0];
const verdictOf = (run: Run, metric: string) => judgeRun(run).find((one) => one.metric === metric)?.verdict;

it.each<[string, string, Changes]>([
  ['900 of 1,000 requests completed', 'pass', { total: { completed: 900 } }],
  ['899 of 1,000 requests completed', 'fail', { total: { completed: 899 } }],
  ['10 errors', 'pass', { total: { errors: 10 } }],
  ['11 errors', 'fail', { total: { errors: 11 } }],
  ['one election per injected fault', 'pass', { server: { leaderChanges: 1 }, events: [fault(1)] }],
  ['more elections than injected faults', 'fail', { server: { leaderChanges: 2 }, events: [fault(1)] }],
  [
    'an election within its threshold',
    'pass',
    { server: { leaderChanges: 1 }, ...limit('server.leaderChanges', '<=', 1) },
  ],
  [
    'an election and an unrelated threshold',
    'fail',
    { server: { leaderChanges: 1 }, ...limit('total.errors', '=', 0) },
  ],
  ['writes without disk metrics', 'inconclusive', { server: { walFsyncMs: none }, audit: CLEAN_AUDIT }],
  ['a member without syncs', 'inconclusive', { server: { members: [member('m1'), member('m2', none)] } }],
  [
    'a member with syncs, but no commits',
    'pass',
    { server: { backendCommitMs: none, members: [member('m1', undefined, none)] } },
  ],
  [
    'no commits in strict mode',
    'inconclusive',
    { facts: { isStrict: true }, server: { backendCommitMs: none, members: [member('m1', undefined, none)] } },
  ],
  ['no commits, stored by an early release', 'pass', { server: { backendCommitMs: none } }],
  [
    'slow syncs, but no load',
    'pass',
    { disk, total: { scheduled: 0 }, server: { walFsyncMs: slow, leaderChanges: 1 } },
  ],
])('gives a run with %s the verdict %s', (_, verdict, changes) => {
  expect(judge(loaded(changes)).verdict).toBe(verdict);
});

it.each([
  ['<', ['fail', 'fail', 'pass']],
  ['<=', ['fail', 'pass', 'pass']],
  ['=', ['fail', 'pass', 'fail']],
  ['>=', ['pass', 'pass', 'fail']],
  ['>', ['pass', 'fail', 'fail']],
] as const)(
  'gives a rate of 1,000 with the thresholds %s 999, 1,000 and 1,001 the verdicts %j',
  (comparison, verdicts) => {
    const runs = [999, 1000, 1001].map((value) => loaded(limit('total.ratePerS', comparison, value)));
    expect(runs.map((run) => judge(run).verdict)).toEqual(verdicts);
  },
);

describe('a missed threshold', () => {
  const answeredIn = (ms: number, name = 'responseMs'): Changes => ({
    total: { [name]: exactly(ms) },
    series: [{ t: 0, completed: {}, errors: 0, skipped: 0, responseMs: exactly(ms) }],
  });
  const late = { scheduleLagMs: exactly(50), eventLoopDelayP99Ms: 10 };

  it.each([
    ['responseMs', 159, loaded, 'inconclusive'],
    ['responseMs', 160, loaded, 'fail'],
    ['serviceMs', 109, loaded, 'inconclusive'],
    ['serviceMs', 110, loaded, 'fail'],
    ['responseMs', 459, crowded, 'inconclusive'],
    ['responseMs', 460, crowded, 'fail'],
  ])('for latency fails unless generator lag and CPU waits can explain it: %s of %i', (name, ms, build, verdict) => {
    const metric = `total.${name}.p99`;
    const run = build({ ...limit(metric, '<', 100), generator: late, ...answeredIn(ms, name) });
    expect(verdictOf(run, metric)).toBe(verdict);
  });

  it.each([
    [399, 'inconclusive'],
    [400, 'fail'],
  ])('is inconclusive in an assessment only if the members’ CPU waits can explain it: %i ms', (ms, verdict) => {
    const metric = 'total.responseMs.p99';
    const slowed = { ...answeredIn(ms), samples: cpuSamples('m1', [40, 30]) };
    expect(verdictOf(loaded({ ...limit(metric, '<', 100), disk, ...slowed }), metric)).toBe(verdict);
  });

  const lacking = { total: { completed: 500, errors: 500 } };
  const shared = { ...lacking, disk, target: { members: 3 } };
  it.each([
    ['inconclusive with a saturated generator', 'inconclusive', loaded({ ...lacking, generator: { saturated: true } })],
    ['inconclusive with long CPU waits', 'inconclusive', loaded({ ...lacking, samples: throttled(45) })],
    ['a failure with short CPU waits', 'fail', loaded({ ...lacking, samples: throttled(44) })],
    [
      'a failure with CPU waits on an external cluster',
      'fail',
      loaded({ ...lacking, samples: throttled(45), target: { kind: 'endpoints' } }),
    ],
    [
      'a failure with CPU waits on a slow disk',
      'fail',
      loaded({ ...lacking, samples: throttled(45), server: { walFsyncMs: slow } }),
    ],
    ['inconclusive on a slow shared disk', 'inconclusive', loaded({ ...shared, server: { walFsyncMs: slow } })],
    ['a failure on a fast shared disk', 'fail', loaded(shared)],
    ['a failure with a stall', 'fail', loaded({ ...shared, server: { walFsyncMs: bucketed({ 64: 999, 2048: 1 }) } })],
  ])('for the share of completed requests is %s, while a missed error threshold always fails', (_, verdict, run) => {
    expect([verdictOf(run, 'total.completedShare'), verdictOf(run, 'total.errorShare')]).toEqual([verdict, 'fail']);
  });
});

it.each<[string, string, Changes]>([
  ['three members on a disk that passed its probe', 'inconclusive', { disk, target: { members: 3 } }],
  ['three members on a failed disk', 'fail', { disk: { ...disk, verdict: 'fail' }, target: { members: 3 } }],
  ['three members on a disk without a probe', 'fail', { target: { members: 3 } }],
  ['three members on separate hosts', 'fail', { disk, target: { members: 3, colocated: false } }],
  ['three members on simulated disks', 'fail', { disk, target: { members: 3, diskModel: 'gp3' } }],
  ['one member', 'fail', { disk }],
])('gives slow fsyncs of %s the verdict %s', (_, verdict, changes) => {
  expect(verdictOf(loaded({ ...changes, server: { walFsyncMs: slow } }), DISK_METRICS['wal-fsync']!)).toBe(verdict);
});

it.each([
  ['m1', 'inconclusive'],
  ['m2', 'fail'],
])('gives slow fsyncs of member m1, while %s is short of CPU, the verdict %s', (waiting, verdict) => {
  const members = [member('m1', bucketed({ 1: 980, 32: 20 }), bucketed({ 1: 100 })), member('m2')];
  expect(judge(loaded({ server: { members }, samples: cpuSamples(waiting, [40, 30]) })).verdict).toBe(verdict);
});

it('names the slowest of the members that fail', () => {
  const members = [32, 128, 64].map((ms) => member(`m${ms}`, bucketed({ [ms]: 1000 })));
  expect(judge(loaded({ server: { members } }))).toMatchObject({ check: { member: 'm128' } });
});

it.each([
  [{ 16: 1000 }, { doubt: 'bucket' }],
  [
    { 1: 989, 32: 11 },
    { doubt: 'near-limit', slowShare: 0.011 },
  ],
  [
    { 1: 989, 16: 10, 32: 1 },
    { doubt: 'near-limit', slowShare: 0.011, bound: 'up to' },
  ],
])('says why the fsync histogram %j is inconclusive', (counts, check) => {
  expect(judge(loaded({ server: { walFsyncMs: bucketed(counts) } }))).toMatchObject({ verdict: 'inconclusive', check });
});

describe('the disk stall check of a run', () => {
  const stall = (durationMs: number, { events = [], ...changes }: Changes = {}) =>
    memberChecks(
      loaded({
        server: { members: [member('m1', bucketed({ 1: 999, [durationMs > 1024 ? 2048 : 1024]: 1 })), member('m2')] },
        events: [{ t: 5, kind: 'slow-fsync', member: 'm1', durationMs, text: 'Slow sync' }, ...events],
        ...changes,
      }),
    ).find(({ id }) => id === 'stall');
  const waited = (percent: number): Changes => ({
    samples: throttled(percent, 4),
  });

  it.each<[number, string, string, Changes]>([
    [899, 'alone', 'pass', {}],
    [900, 'alone', 'inconclusive', {}],
    [2000, 'alone', 'fail', {}],
    [2000, 'with CPU waits too short to explain it', 'fail', waited(12)],
    [2000, 'with CPU waits that may explain it', 'inconclusive', waited(13)],
    [2000, 'after an injected pause', 'fail', { events: [fault(1.9)] }],
    [2000, 'with a pause injected at its earliest possible start', 'pass', { events: [fault(2)] }],
    [2000, 'with a pause injected at its latest possible end', 'pass', { events: [fault(5)] }],
    [2000, 'before an injected pause', 'fail', { events: [fault(5.1)] }],
    [
      899,
      'during a longer fsync on another member',
      'pass',
      { events: [{ ...fault(5, 'm2'), kind: 'slow-fsync', durationMs: 950 }] },
    ],
    [899, 'during a long compaction', 'pass', { events: [{ ...fault(5), kind: 'compaction', durationMs: 950 }] }],
    [2000, 'while another member is paused', 'fail', { events: [fault(4, 'm2')] }],
  ])('gives an fsync of %i ms %s the verdict %s', (ms, _, verdict, changes) => {
    expect(stall(ms, changes)?.verdict).toBe(verdict);
  });

  it('distinguishes a proven stall from one that a histogram bucket or CPU waits leave uncertain', () => {
    expect([stall(2000), stall(900), stall(2000, waited(50))]).toMatchObject([
      { measured: 1024, bound: 'over', doubt: undefined },
      { measured: 512, bound: 'over', doubt: 'bucket' },
      { measured: 1024, bound: 'over', doubt: 'cpu-stall' },
    ]);
  });
});

it.each<[string, NonNullable<Changes['server']>, number, number]>([
  ['an election', { leaderChanges: 1 }, 89, 90],
  ['a stall of over 1,024 ms at an unknown time', { walFsyncMs: bucketed({ 1: 999, 2048: 1 }) }, 12, 13],
])('%s fails a run, unless the member waited long enough for CPU to explain it', (_, server, ...percents) => {
  const runs = percents.map((percent) => loaded({ server, durationS: 600, samples: throttled(percent) }));
  expect(runs.map((run) => judge(run).verdict)).toEqual(['fail', 'inconclusive']);
});

it.each([
  ['mine', 'fail'],
  ['other', 'inconclusive'],
])(
  'fails a run on the model of a failed disk if the workload is the same, and is otherwise inconclusive (%s: %s)',
  (profile, verdict) => {
    const target = { diskModel: 'm', diskModelFault: { profile, text: 'it stalled' } };
    expect(judge(loaded({ target, profile: { name: 'mine' } })).verdict).toBe(verdict);
  },
);

it('marks a run inconclusive if its disk probe has no fsync samples, and failed if the probe’s writes were too slow', () => {
  expect(judge(loaded({ disk: judged({ walFsyncMs: none }) })).verdict).toBe('inconclusive');
  const failed = loaded({ disk: judged({ writeWaitMs: timed(6000, 3000, 400) }) });
  expect(judge(failed)).toMatchObject({ id: 'probe', metric: 'disk.checks', verdict: 'fail' });
});
