/** Follows one simulated disk through the probe, the search, the saved model, the plan, the grid and the CSV. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, describe, expect, it } from 'vitest';
import { DiskError } from '../../../src/common/base/disk.ts';
import { serializeModel } from '../../../src/common/disk-models/index.ts';
import { modelFromProbe } from '../../../src/harness/rules/disk/model.result.ts';
import { buildGrid } from '../../../src/harness/rules/disk-grid.ts';
import { planTable } from '../../../src/harness/jobs/plan/report/csv.ts';
import { probesTable } from '../../../src/harness/report/csv/probes.ts';
import { probeSummary } from '../../../src/harness/jobs/disk/report/probe-summary.ts';
import { runProbeWithKnee } from '../../../src/harness/jobs/disk/probe-knee.ts';
import { describedLoad } from '../../../src/harness/jobs/plan/probed-load.ts';
import { runCli } from '../../support/cli.ts';
import { RUN } from '../jobs/gate/rules/runs.ts';
import { limitedTo, virtualProbe } from './virtual-probe.ts';

const directory = mkdtempSync(join(tmpdir(), 'etcdmark-evidence-'));
afterAll(() => rmSync(directory, { recursive: true }));

const search = (disk, jobs = 100, options = {}, environment = {}) => {
  const load = describedLoad({ profile: [], set: [['jobs', String(jobs)]] }, {});
  return virtualProbe({ disk }, { ...load, durationS: 15, searchS: 180, ...options }, runProbeWithKnee, environment);
};

async function plan(model, jobs, ...words) {
  const file = join(directory, 'model.json');
  writeFileSync(file, serializeModel(model));
  return JSON.parse(
    (await runCli(['plan', '--json', `--jobs=${jobs}`, '--months=0', '--quota=8GiB', `--disk=${file}`, ...words]))
      .stdout,
  );
}

/** Short trials keep these tests fast. Their model is saved as that of full ones, because it would otherwise pass no plan. */
function save({ knee, ...probe }) {
  const confirmedBy = knee.confirmedBy && { ...knee.confirmedBy, trialS: 60 };
  return modelFromProbe({ ...probe, durationS: 60, knee: { ...knee, confirmedBy } }, 'model.json');
}

const rowsOf = ([header, ...rows]) => rows.map((row) => Object.fromEntries(header.map((name, i) => [name, row[i]])));
const diskRow = (planned) => rowsOf(planTable(planned)).find(({ Resource }) => Resource === 'diskLoad');

/** The grid's verdict after a simulated run that passed. */
function gridVerdict(planned) {
  const run = { ...RUN, target: { ...RUN.target, diskModel: 'model.json' } };
  return buildGrid({ disks: [{ model: 'model.json', verdict: 'pass', run }], plan: planned }).rows[0].verdict;
}

const stalling =
  (fromS, everyS, lengthMs = 2000) =>
  ({ atMs }) =>
    atMs < 1000 * fromS ? 0 : Math.max(0, lengthMs - ((atMs - 1000 * fromS) % (1000 * everyS)));
const FAULTS = {
  none: () => () => 0,
  stall: (fromS) => stalling(fromS, 37),
  sleep: (fromS) => (call) => (call.atMs >= 1000 * fromS && call.restMs > 110 ? 40 : 0),
  durability: (fromS) => (call) => (call.atMs >= 1000 * fromS ? -Infinity : 0),
};

const DISKS = fc.record({
  fromS: fc.integer({ min: 0, max: 45 }),
  iops: fc.constantFrom(700, 1000, 1500, 3000),
  creditsS: fc.constantFrom(1, 5, 15),
  jobs: fc.constantFrom(60, 100, 200),
});

it.each(Object.keys(FAULTS))('passes no load that an earlier step failed (fault: %s)', (fault) =>
  fc.assert(
    fc.property(fc.noShrink(DISKS), async ({ fromS, iops, creditsS, jobs }) => {
      const [limit, extra] = [limitedTo(iops, creditsS * iops), FAULTS[fault](fromS)];
      const probe = await search((call) => limit(call) + extra(call), jobs);
      const { headroom, points } = probe.knee;
      const [row] = rowsOf(probesTable([probe]));
      expect([probe.knee.fault ?? 'none', headroom.jobs > 0]).toEqual([fault, fault === 'none']);
      if (probe.verdict === 'pass') {
        expect(['none', 'sleep']).toContain(fault);
        expect(points[0].verdict).toBe('pass');
        expect(row['Max load (jobs)'] ?? jobs).toBeGreaterThanOrEqual(jobs);
      }
      const model = save(probe);
      expect(model.objection?.kind === 'durability').toBe(fault === 'durability');
      const failedJobs = points.flatMap(({ factor, isFull, verdict }) =>
        isFull && verdict !== 'pass' ? Math.round(factor * jobs) : [],
      );
      const rejectedJobs = Math.min(...failedJobs, fault === 'none' ? Infinity : 10);
      if (Number.isFinite(rejectedJobs)) {
        const planned = await plan(model, rejectedJobs);
        expect([planned.verdict, gridVerdict(planned)]).not.toContain('pass');
        expect(diskRow(planned)?.['You have'] ?? 0).toBeLessThan(rejectedJobs);
      }
      if (fault !== 'none') return;
      const planned = await plan(model, headroom.jobs);
      // From about 900 jobs, the high estimate of the database exceeds the largest quota.
      const open = planned.answer.rows.filter(({ state }) => state !== 'fits');
      expect(open).toMatchObject(planned.verdict === 'pass' ? [] : [{ resource: 'quotaBytes', state: 'unknown' }]);
      expect(gridVerdict(planned)).toBe('pass');
    }),
    { numRuns: 5 },
  ),
);

it.each([5, 45])('fails a disk that stalls every 180 s from second %i, and shows that stall', async (fromS) => {
  const probe = await search(stalling(fromS, 180));
  expect(probe).toMatchObject({ verdict: 'fail', decidedBy: 'stall', knee: { headroom: { jobs: 0 } } });
  expect(probe.checks[0].measured).toBeGreaterThan(1900);
  expect((await plan(save(probe), 30)).verdict).toBe('fail');
});

it('shows a stall within the limit that only a later trial saw', async () => {
  const { verdict, checks } = await search(stalling(45, 1000, 700));
  expect(verdict).toBe('pass');
  expect(checks.find(({ id }) => id === 'stall')).toMatchObject({ isWarning: true, trialFactor: expect.any(Number) });
});

describe('a stall while the search saturates the disk', () => {
  it('is followed by a trial with the given load', async () => {
    const { verdict, warnings, knee } = await search(stalling(21, 1000));
    expect([verdict, knee.points.filter(({ factor }) => factor === 1).length]).toEqual(['pass', 2]);
    expect(warnings.map(({ code }) => code)).toContain('stall');
  });

  it('is inconclusive if the search ends before that trial', async () => {
    const stop = new AbortController();
    const onProgress = ({ notice }) => notice?.includes('trial') && stop.abort();
    const { checks } = await search(stalling(21, 1000), 100, {}, { signal: stop.signal, onProgress });
    expect(checks[0]).toMatchObject({ verdict: 'inconclusive', doubt: 'unclear-stall' });
  });
});

it('does not pass a disk that stalls whenever the search saturates it', async () => {
  const { checks } = await search(({ work, count }) => (work === 'scattered writes' && count === 3 ? 2000 : 0));
  expect(checks[0]).toMatchObject({ verdict: 'inconclusive', doubt: 'unclear-stall' });
});

it.each([
  ['turns slow during the search', ({ atMs, draw }) => (atMs > 65_000 && draw < 0.05 ? 40 : 0)],
  ['is slow only in the first probe', ({ atMs, draw }) => (atMs < 20_000 && draw < 0.05 ? 40 : 0)],
])('passes no load on a disk that %s', async (_, disk) => {
  const probe = await search(disk, 60, { searchS: 140 });
  expect([probe.verdict, (await plan(save(probe), 30)).verdict]).toEqual(['fail', 'fail']);
});

it('passes no load on a disk whose slow period outlasts the first probe', async () => {
  const probe = await search(({ atMs, draw }) => (atMs < 45_000 && draw < 0.05 ? 40 : 0), 60);
  expect([probe.verdict, (await plan(save(probe), 30)).verdict]).toEqual(['fail', 'fail']);
});

it('does not ask for IOPS if a close miss is the same under any load', async () => {
  const limit = limitedTo(1000);
  const { knee } = await search((call) => limit(call) + (call.draw < 0.011 ? 14 : 0));
  expect([knee.headroom.factor, knee.remedy]).toEqual([0, undefined]);
});

it('asks for another search, and not for IOPS, after a failure that no trial confirmed', async () => {
  const limit = limitedTo(1000);
  const probe = await search((call) => limit(call) + (call.atMs < 20_000 && call.draw < 0.03 ? 14 : 0));
  expect([probe.verdict, probe.knee.headroom]).toMatchObject(['fail', { limit: 'unconfirmed', isLowerBound: true }]);
  expect(JSON.stringify([probe.knee.remedy, probe.causeCode, probeSummary(probe)])).not.toMatch(/iops/i);
  const planned = await plan(save(probe), 100);
  expect([planned.verdict, gridVerdict(planned)]).toEqual(['inconclusive', 'inconclusive']);
  expect(planned.answer.actions.map(({ id }) => id)).toEqual(['repeat-search']);
});

it('does not pass a disk that sleeps on its burst credits', async () => {
  const [limit, sleep] = [limitedTo(300, 40_000), FAULTS.sleep(0)];
  expect((await search((call) => limit(call) + sleep(call), 200)).verdict).toBe('fail');
});

it('takes a long queue at a rate limit for no stall', async () => {
  const { checks, knee } = await search(limitedTo(150), 1500, { searchS: 30 });
  expect([checks[0].id, checks[0].verdict, knee.fault]).toEqual(['stall', 'fail', undefined]);
});

it.each(['ENOSPC', 'EIO'])('keeps the finished trials after %s, and passes nothing', async (code) => {
  const probe = await search(({ atMs }) => {
    if (atMs > 40_000) throw new DiskError('write', 'wal', code);
    return 0;
  });
  expect(probe).toMatchObject({
    verdict: 'inconclusive',
    partial: true,
    knee: { error: expect.stringContaining(code) },
  });
  expect(probe.knee.points.length).toBeGreaterThan(1);
  expect((await plan(save(probe), 30)).verdict).toBe('inconclusive');
});

it('exports an unknown limit as neither 0 nor today', async () => {
  const probe = await search(() => -Infinity);
  const planned = await plan(save(probe), 200);
  expect(rowsOf(probesTable([probe]))[0]['Max load (jobs)']).toBeUndefined();
  expect(planned.answer.actions[0].text).toContain('power failure');
  expect(planned.verdict).toBe('inconclusive');
});

it('keeps the conditions of a limit', async () => {
  const probe = await search(limitedTo(900));
  expect(probeSummary(probe).text).toContain('CI jobs of 20 s each');
  expect((await plan(save(probe), 50)).measuredLimit.conditions).toMatchObject({
    trialS: 60,
    jobDurationS: 20,
  });
  expect((await plan(save(probe), 50, '--database-size=5GiB')).disks[0]).toMatchObject({
    verdict: 'inconclusive',
    reason: 'larger-database',
  });
});

it.each(['', ',hdd'])('says in the summary of a plan for MODEL%s that the probe was short', async (others) => {
  const file = join(directory, 'short.json');
  writeFileSync(file, serializeModel(modelFromProbe(await virtualProbe({}, { durationS: 10 }), 'short.json')));
  const { stdout } = await runCli(['plan', '--jobs=10', '--months=0', `--disk=${file}${others}`]);
  expect(stdout).toMatch(/^\?.*full\s+duration/s);
});

describe('a model that 1.6.0 saved', async () => {
  const { volume, ...model } = save(await search(limitedTo(900)));
  const saved = (objection, limit, title = model.title) => ({
    ...model,
    schemaVersion: 1,
    probe: undefined,
    title,
    objection,
    volume: {
      ...volume,
      failedAt: undefined,
      unthrottledSyncMs: undefined,
      limit: { ...volume.limit, conditions: undefined, failedFactor: 1.2, ...limit },
    },
  });
  const failed = (text) => ({ verdict: 'fail', text });
  const open = (because) => ({ verdict: 'inconclusive', text: `inconclusive when probed, because ${because}` });
  const stalled = failed('Longest stall: 2 s (must be below 900 ms)');
  const overloaded = failed('Backend commit p99: 180 ms (must be below 100 ms)');

  it.each([
    ['a rate limit', saved(overloaded), 'pass'],
    [
      'a long queue',
      { ...saved(stalled), latency: save(await search(limitedTo(150), 1500, { searchS: 30 })).latency },
      'pass',
    ],
    ['a stall beside a rate limit', { ...saved(stalled), stalls: { everyS: 60, lengthMs: 2000 } }, 'fail'],
    ['a RAM disk', saved(open('the directory is on an in-memory filesystem')), 'inconclusive'],
    ['a busy host', saved(open('the probe was waiting for CPU')), 'inconclusive'],
    ['a slow network filesystem', saved(overloaded, {}, 'nfs at /mnt, measured'), 'fail'],
    ['a stall in its probe', saved(stalled, { resource: undefined }), 'fail'],
    ['a failed trial without a cause', saved(undefined, { resource: undefined }), 'inconclusive'],
  ])('gets the verdict for %s', async (_, old, verdict) => expect((await plan(old, 30)).verdict).toBe(verdict));
});
