/** `probe --find-knee` on a virtual clock, and what reports and plans make of its result. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { serializeModel } from '../../../src/common/disk-models/index.ts';
import { modelFromProbe } from '../../../src/harness/rules/disk/model.result.ts';
import { serializeProbe } from '../../../src/harness/results/run/index.ts';
import { runProbeWithKnee } from '../../../src/harness/jobs/disk/probe-knee.ts';
import { describedLoad, plannedWrites } from '../../../src/harness/jobs/plan/probed-load.ts';
import { runCli } from '../../support/cli.ts';
import { limitedTo, virtualProbe } from './virtual-probe.ts';

const folder = mkdtempSync(join(tmpdir(), 'etcdmark-knee-'));
afterAll(() => rmSync(folder, { recursive: true }));

const load = (args = {}) => describedLoad({ profile: [], set: [], ...args }, {});
const jobs = (count: number) => ({ set: [['jobs', String(count)]] });
const search = (disk, args = {}, options = {}, environment = {}) =>
  virtualProbe({ disk }, { ...load(args), ...options }, runProbeWithKnee, environment);
const plan = async (...words: string[]) => JSON.parse((await runCli(['plan', '--json', ...words])).stdout);

describe('a number of jobs', () => {
  it('is 200 by default', () => expect(load().plan).toEqual(load(jobs(200)).plan));

  it.each([20, 350])('means the same writes in a probe, a search and a plan (%i)', async (count) => {
    const [probed, searched] = [load(jobs(count)).plan, plannedWrites(load().growing.loadAt(count / 200))];
    for (const [name, value] of Object.entries(probed)) expect(searched[name] / value, name).toBeCloseTo(1, 1);
    const { writesPerS, order } = await plan(`--jobs=${count}`, '--months=0', '--disk=gp3');
    expect([writesPerS.value, order.burstWritesPerS]).toEqual([
      expect.closeTo(probed.writesPerS),
      expect.closeTo(probed.burstWritesPerS),
    ]);
  });

  it('is never a lighter load than fewer jobs', () => {
    const loads = [jobs(5), jobs(150), { profile: ['ci-200-jobs'] }, jobs(201), jobs(300)].map(
      (args) => load(args).plan,
    );
    for (const name of Object.keys(loads[0]))
      expect(
        loads.toSorted((a, b) => a[name] - b[name]),
        name,
      ).toEqual(loads);
  });
});

describe('volumes that are limited by IOPS', () => {
  const probes = {};
  const carried = (iops: number): number => probes[iops].knee.headroom.jobs;
  beforeAll(async () => {
    for (const iops of [600, 900, 1500]) probes[iops] = await search(limitedTo(iops));
  });

  it('never carry less with more IOPS, and take at most ten minutes', () => {
    const all = Object.keys(probes).map(carried);
    expect(all).toEqual([...new Set(all)].sort((a, b) => a - b));
    for (const { knee } of Object.values(probes)) expect(knee.durationS).toBeLessThanOrEqual(600);
  });

  it('pass the given load only if it is within their limit', () => {
    expect([probes[600].verdict, probes[1500].verdict]).toEqual(['fail', 'pass']);
    expect(probes[600].knee).toMatchObject({ remedy: 'more-iops', headroom: { limit: 'disk', isLowerBound: false } });
  });

  it.each([
    [0.8, 'pass'],
    [2, 'fail'],
  ])('give a probe of %d times the limit the verdict %s', async (factor, verdict) => {
    const probe = await virtualProbe({ disk: limitedTo(900) }, load(jobs(Math.round(factor * carried(900)))));
    expect(probe.verdict).toBe(verdict);
  });

  it('have the same limit whatever load was asked about', async () => {
    const { knee } = await search(limitedTo(900), jobs(40));
    expect(Math.abs(Math.log(knee.headroom.jobs / carried(900)))).toBeLessThan(Math.log(1.2));
  });

  it('do not count burst credits that run out', async () => {
    const { verdict, knee } = await search(limitedTo(300, 100_000));
    expect([verdict, knee.headroom.factor < 1]).toEqual(['fail', true]);
  });

  it('share one table and their charts in a report', async () => {
    const files = [900, 1500].map((iops) => join(folder, `${iops}.json`));
    for (const [i, iops] of [900, 1500].entries())
      writeFileSync(files[i], serializeProbe({ ...probes[iops], path: `/${iops}` }));
    const { stdout } = await runCli(['report', ...files, '--format=markdown']);
    expect(stdout).toMatch(/Capacity[^]*\/1500 .* jobs[^]*\/900 .* jobs/);
  });

  it('give a plan their limit instead of its estimate, even after a failed probe', async () => {
    const model = join(folder, 'model.json');
    writeFileSync(model, serializeModel(modelFromProbe(probes[600], 'model.json')));
    const planFor = (factor: number, ...words: string[]) =>
      plan(`--jobs=${Math.round(factor * carried(600))}`, `--disk=${model}`, ...words);
    expect(await planFor(1, '--growth=0')).toMatchObject({
      verdict: 'pass',
      answer: { rows: expect.arrayContaining([expect.objectContaining({ resource: 'diskLoad', has: carried(600) })]) },
    });
    expect(await planFor(4, '--growth=0')).toMatchObject({
      verdict: 'fail',
      answer: { rows: expect.arrayContaining([expect.objectContaining({ resource: 'diskLoad', has: carried(600) })]) },
    });
    const { verdict, measuredLimit, horizon } = await planFor(0.5, '--growth=100%/year');
    expect(verdict).not.toBe('pass');
    expect((Date.parse(measuredLimit.day) - Date.parse(horizon.from)) / 86_400_000).toBeCloseTo(345, -2);
  });
});

it.each([
  [{}, { limit: 'quota', jobs: expect.any(Number) }],
  [{ nodes: 1000 }, { limit: 'kubernetes', nodes: 5000 }],
])('names what ends the search on a disk without limits for %j', async (args, headroom) => {
  expect((await search(undefined, args, { durationS: 10 })).knee.headroom).toMatchObject({
    ...headroom,
    isLowerBound: true,
  });
});

it('answers with a factor for another profile', async () => {
  const { knee } = await search(limitedTo(1500), { profile: ['kubectl-apply-storm'] }, { durationS: 20, searchS: 200 });
  expect([knee.size, knee.headroom.jobs, knee.headroom.factor > 0]).toEqual([undefined, undefined, true]);
});

it('finds no load for a disk with slow fsyncs', async () => {
  expect((await search(() => 20, {}, { durationS: 10 })).knee.headroom).toMatchObject({
    jobs: 0,
    limit: 'disk',
    isLowerBound: false,
  });
});

it('gives no limit that it had no time to confirm', async () => {
  const { verdict, knee } = await search(undefined, {}, { searchS: 90 });
  expect([verdict, knee.headroom]).toEqual(['pass', { factor: 0, jobs: 0, limit: 'time', isLowerBound: true }]);
});

it('confirms nothing with trials that were slowed down for a running etcd', async () => {
  const { knee } = await search(
    undefined,
    {},
    {},
    { liveEtcd: { evidence: 'etcd runs here' }, readMetrics: () => Promise.resolve('') },
  );
  expect(knee.headroom).toMatchObject({ factor: 0, limit: 'inconclusive' });
});

it('keeps its trials after an interrupt', async () => {
  const stop = new AbortController();
  const onProgress = ({ notice }) => notice?.includes('trial') && stop.abort();
  const { knee } = await search(limitedTo(900), {}, {}, { signal: stop.signal, onProgress });
  expect([knee.points.length, knee.isUnfinished, knee.headroom.limit]).toEqual([2, true, 'interrupted']);
});

it('compacts in its full trials however short --duration is', async () => {
  const { compaction } = await search(limitedTo(900), {}, { durationS: 2, searchS: 20 });
  expect(compaction.durationS).toBeGreaterThan(0);
});
