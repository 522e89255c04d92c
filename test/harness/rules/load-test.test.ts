/** A run as a load test: own thresholds, a load that falls behind, the headroom, and the hiccup of an assessment. */
import { describe, expect, it } from 'vitest';
import { plan, render } from '../../../src/harness/index.ts';
import { needsMoreTime } from '../../../src/harness/rules/assessment.ts';
import { whyMissed } from '../../../src/harness/rules/headroom-trial.ts';
import { runResult } from '../../../src/harness/rules/run/run.result.ts';
import { latencyFromDurations } from '../../../src/harness/results/histogram.ts';
import { addBuckets, latencyFromBuckets } from '../../../src/harness/results/run/buckets.ts';
import { metricAt, serializeRun, type Headroom, type Run } from '../../../src/harness/results/run/index.ts';
import { runCli } from '../../support/cli.ts';
import { buildProbe } from '../../support/run-builder.ts';
import { fileSaver } from '../jobs/plan/planned.ts';
import { waitingSamples } from './advised.ts';
import { bucketsOf, member, RUN, total } from '../jobs/gate/rules/runs.ts';
import { judged } from './disk/observations.ts';

const save = fileSaver();
const oneToHundredMs = total({ responseMs: latencyFromDurations(Array.from({ length: 100 }, (_, i) => i + 1)) });
const limited = (run: Run, value: number, metric = 'total.responseMs.p95'): Run => ({
  ...run,
  profile: { ...run.profile, thresholds: [{ metric, comparison: '<', value }] },
});
const busy = (run: Run): Run => ({
  ...run,
  samples: waitingSamples(90, 3).map((one) => ({ ...one, metrics: { ...one.metrics, otherProgramsCpus: 1.8 } })),
});
const shown = async (run: Run): Promise<string> =>
  (await render(runResult(run), 'text', { summary: true })).replace(/\s+/g, ' ');

it.each([
  ['p95', 95],
  ['p75', 75],
  ['p99.5', 100],
  ['p995', 100],
  ['p5', 5],
])('computes the percentile %s from the latency histogram', (name, ms) => {
  expect(metricAt(oneToHundredMs(RUN), `total.responseMs.${name}`)).toBeCloseTo(ms, 0);
});

describe('with --only-thresholds', () => {
  const only = (run: Run): Run => runResult({ ...run, facts: { onlyThresholds: true } });

  it('passes a run that meets its threshold, and only notes a slow disk', async () => {
    const run = limited(member(40)(oneToHundredMs(RUN)), 96);
    expect([runResult(run).verdict, only(run).verdict]).toEqual(['fail', 'pass']);
    expect(await render(only(run), 'text', { summary: true })).toMatch(
      /✓ Latency p95.*Ignored \(--only-thresholds\): WAL fsync/s,
    );
    expect(await render(only(run), 'junit')).toContain('failures="0" skipped="0"');
  });

  it('fails a run that misses its threshold, even on a busy CPU', async () => {
    const run = limited(busy(oneToHundredMs(RUN)), 90);
    expect([runResult(run).verdict, only(run).verdict]).toEqual(['inconclusive', 'fail']);
    expect(await render(only(run), 'junit')).toMatch(/<failure message="Latency p95/);
  });

  it('still fails a lost write, and does not pass an empty or partial run', () => {
    const run = limited(oneToHundredMs(RUN), 96);
    const changed = [
      { ...run, audit: { ...run.audit!, violations: ['a write was lost'] } },
      total({ scheduled: 0 })(run),
      { ...run, partial: true },
    ];
    expect(changed.map((one) => only(one).verdict)).toEqual(['fail', 'inconclusive', 'inconclusive']);
  });
});

it('treats a missed threshold on a busy CPU as inconclusive for local endpoints too', () => {
  const run = limited(busy(oneToHundredMs(RUN)), 90);
  expect(runResult({ ...run, target: { ...run.target, kind: 'endpoints' } }).verdict).toBe('inconclusive');
});

it('reports an interrupted run as inconclusive, even if it missed a threshold', async () => {
  const run = { ...limited(oneToHundredMs(RUN), 1), partial: true, isInterrupted: true };
  expect(await shown(run)).toMatch(/^\? INCONCLUSIVE Interrupted after 3 s\./);
});

it.each([
  [36, true],
  [11.5, false],
])('reports whether a workload planned for 10.7 s that took %d s fell behind schedule: %s', async (tookS, isBehind) => {
  const text = await shown({ ...total({ ratePerS: 161 })(RUN), schedule: { plannedS: 10.7, plannedPerS: 540, tookS } });
  expect(text.includes('fell behind schedule: it took 36 s instead of 10.7 s')).toBe(isBehind);
  expect(text).toContain('540/s planned');
});

describe('a search for the maximum rate', () => {
  const alone = { ...RUN, target: { ...RUN.target, members: 1 } };
  const searched = (headroom: Headroom): Run => ({
    ...RUN,
    profile: { name: 'ci-200-jobs' },
    knee: { slo: 'p99<150ms', maxRatePerS: 500, intervalPerS: [500, 550], points: [], headroom },
  });
  const byDisk = (factor: number): Headroom => ({
    factor,
    missedFactor: 1.1 * factor,
    limit: 'disk',
    isLowerBound: false,
  });
  const byGenerator: Headroom = { ...byDisk(6.39), limit: 'generator', isLowerBound: true };
  const planOf = (headroom: Headroom) =>
    plan({
      run: save(`${headroom.factor}.json`, serializeRun(runResult(searched(headroom)))),
      disk: 'gp3',
      quota: '8GiB',
    });

  it.each([
    ['no missed threshold', limited(oneToHundredMs(alone), 96), undefined],
    ['a slow disk', member(40)(alone), { limit: 'disk', isLowerBound: false }],
    [
      'a disk that members share',
      member(40)({ ...RUN, target: { ...RUN.target, colocated: true } }),
      { limit: 'disk', isLowerBound: true },
    ],
    ['a busy CPU', limited(busy(oneToHundredMs(alone)), 90), { limit: 'machine', isLowerBound: true }],
    ['no requests', total({ scheduled: 0, completed: 0 })(alone), { limit: 'inconclusive', isLowerBound: true }],
    [
      'a member without metrics',
      { ...alone, server: { ...alone.server, unseenMembers: ['m1'] } },
      { limit: 'inconclusive', isLowerBound: true },
    ],
  ])('identifies the bottleneck, if any, of a trial run with %s', (_, run, miss) => {
    const found = whyMissed(runResult(run));
    expect(found && { limit: found.limit, isLowerBound: found.isLowerBound }).toEqual(miss);
  });

  it.each([
    [byDisk(6.39), 'About 500 requests/s at p99 < 150 ms, limited by the disk.'],
    [byGenerator, 'At least 500 requests/s at p99 < 150 ms, limited by the load generator.'],
    [{ ...byGenerator, factor: 0 }, 'The capacity is unknown, because the trial at the lowest rate was inconclusive.'],
  ])('states the rate, the SLO and the cause in the headline: %j', async (headroom, text) => {
    const objects = { kinds: [], burstFactor: 1, jobs: { atOnce: 200, parts: [] } };
    expect(await shown({ ...searched(headroom), facts: { objects } })).toContain(`PASS ${text}`);
  });

  it.each([
    ['unpaced', 'At least 500 requests/s at p99 < 150 ms, limited by the disk. The search stopped early, so a higher'],
    ['time', 'The search stopped early. The highest passing trial had 500 requests/s.'],
  ])(
    'gives the rate of an unfinished search as a lower bound only after a full trial: %s',
    async (unconfirmed, text) => {
      const run = searched(byDisk(6.39));
      expect(await shown({ ...run, knee: { ...run.knee, isUnfinished: true, unconfirmed } })).toContain(text);
    },
  );

  it('keeps a capacity plan from passing unless the measured throughput headroom covers the planned growth', async () => {
    const plans = await Promise.all([0.25, 1.2, 2].map((factor) => planOf(byDisk(factor))));
    expect(plans.map(({ verdict }) => verdict)).toEqual(['inconclusive', 'inconclusive', 'pass']);
    expect(plans[1].answer.rows.at(-1)).toMatchObject({ resource: 'runLoad', has: expect.closeTo(1.2, 1) });
  });

  it('does not cap the growth in a capacity plan if the load generator was the bottleneck', async () => {
    const planned = await planOf({ ...byGenerator, factor: 1.2 });
    expect(planned.verdict).toBe('pass');
    expect(await render(planned, 'text')).toMatch(/at least 1.2× the request rate/);
  });
});

describe('the backend commits of a workload in a disk assessment', () => {
  const commits = (slow: number) => latencyFromBuckets(addBuckets([bucketsOf(3, 98 - slow), bucketsOf(133, slow)]));
  const assessed = (slow: number, earlier: number[] = []): Run => {
    const members = member(1)(RUN).server.members!.map((one) => ({ ...one, backendCommitMs: commits(slow) }));
    const disk = buildProbe({ changes: { backendCommitMs: latencyFromDurations(Array<number>(600).fill(3)) } });
    const target = { ...RUN.target, members: 1, volume: disk.volume };
    return runResult({
      ...RUN,
      target,
      disk,
      server: { ...RUN.server, members },
      facts: { earlierCommitsMs: earlier.map(commits) },
    });
  };

  it('are pooled with the probe’s commits, so that one outlier does not decide', () => {
    expect(runResult({ ...assessed(1), disk: undefined }).verdict).toBe('inconclusive');
    expect([assessed(1).verdict, needsMoreTime(assessed(1))]).toEqual(['pass', false]);
  });

  it('give no finding for one outlier, and a finding that also cites the fast probe if many are slow', () => {
    const disk = judged({ backendCommitMs: latencyFromDurations(Array<number>(600).fill(3)) });
    const evidence = (slow: number) =>
      runResult({ ...assessed(slow), disk }).findings.find(({ code }) => code === 'slow-backend-commit')?.because;
    expect([evidence(1), evidence(20)?.length]).toEqual([undefined, 2]);
  });

  it('need a longer run if every workload has outliers, and fail if clearly slow', () => {
    expect([assessed(3, [3, 3]).verdict, needsMoreTime(assessed(3, [3, 3]))]).toEqual(['inconclusive', true]);
    expect(assessed(6).verdict).toBe('fail');
  });
});

describe('the HTML report', () => {
  it('of a run starts with the throughput, latency and fsync charts, and counts slow fsyncs', async () => {
    const samples = [1, 2, 3].map((t) => ({ t, member: 'm1', metrics: { walFsyncP99Ms: 4 * t } }));
    const events = samples.map(
      ({ t }) => ({ t, kind: 'slow-fsync', member: 'm1', text: 'slow', durationMs: 128 }) as const,
    );
    const page = await render(runResult({ ...limited(RUN, 150), samples, events }), 'html');
    expect([...page.matchAll(/class="chart" id="([\w-]+)"/g)].slice(0, 3).map(([, id]) => id)).toEqual([
      'throughput',
      'latency',
      'wal-fsync',
    ]);
    expect(page.replace(/<[^>]+>/g, ' ').replace(/\s+/g, ' ')).toMatch(
      /150 ms limit \(p95\).*10 ms limit.*slow fsync m1 3 1 s/,
    );
  });

  it('of a comparison charts both runs, and does not excuse a disk that got five times slower', async () => {
    const files = [20, 100].map((ms) =>
      save(`${ms}.json`, serializeRun(runResult({ ...member(ms)(RUN), id: `${ms}` }))),
    );
    const { stdout } = await runCli(['compare', ...files, '--format', 'html']);
    expect(stdout).toMatch(/id="compare-response".*baseline.*candidate/s);
    expect(stdout).not.toContain('Not counted as a regression: WAL');
    expect(stdout).toContain('The baseline had');
  });
});
