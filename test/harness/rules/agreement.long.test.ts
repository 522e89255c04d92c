/** The same evidence gives the same verdict and the same advice in every command. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { withPeers } from '../../../src/harness/rules/advice.result.ts';
import { APISERVER_COMPACTION } from '../../../src/harness/rules/planning/compaction.ts';
import { observedCluster } from '../../../src/harness/measure/capacity/sources/observed.ts';
import { buildFleetResult } from '../../../src/harness/jobs/disk/rules/fleet.result.ts';
import { hostTree } from '../../../src/harness/measure/host/index.ts';
import { causeVerdict } from '../../../src/harness/rules/diagnosis/cause.ts';
import type { MemberSample } from '../../../src/harness/results/diagnosis/timeline.ts';
import { strictestRecommendations } from '../../../src/harness/rules/assessment.ts';
import { withAdvice as readvised, assessmentDecision, runResult } from '../../../src/harness/rules/run/run.result.ts';
import { upgradeResult } from '../../../src/harness/store/upgrade.ts';
import { readLiveEtcd } from '../../../src/harness/measure/probe/live-etcd.ts';
import { render } from '../../../src/harness/jobs/reports.ts';
import { latencyFromDurations } from '../../../src/harness/results/histogram.ts';
import { addBuckets } from '../../../src/harness/results/run/buckets.ts';
import {
  parseRun,
  type Recommendation,
  type Run,
  serializeRun,
  type Verdict,
} from '../../../src/harness/results/run/index.ts';
import { storedPlan } from '../jobs/plan/planned.ts';
import { GIB, remote, rtt, slowDisk, withSettings } from './advised.ts';
import { checksOf, durations, findCause, timeline } from './diagnosis/support.ts';

const { disk: quickDisk, ...unprobed } = remote;

const watchedWith = (last: Partial<MemberSample>) =>
  timeline({ sample: (_, t) => (t === 60 ? last : { syncs: durations(0, 8) }) });

function diagnosed(check: string, last: Partial<MemberSample>): Verdict | undefined {
  return checksOf(watchedWith(last), { atMs: 0, endpoints: [] }).find(({ id }) => id === check)?.verdict;
}

/** For so many syncs under 8 ms, from 8 to 16 ms, and from 16 to 32 ms. */
async function verdictsOn(quick: number, between: number, slow: number): Promise<Record<string, Verdict | undefined>> {
  const count = quick + between + slow;
  const syncs = addBuckets([durations(quick, 8), durations(between, 16), durations(slow, 32)]);
  const lines = Object.entries({ 0.008: quick, 0.016: quick + between, 0.032: count, '+Inf': count })
    .map(([le, under]) => `bucket{le="${le}"} ${under}`)
    .concat(`sum ${syncs.sumS}`, `count ${count}`);
  const metrics = lines.map((line) => `etcd_disk_wal_fsync_duration_seconds_${line}\n`).join('');
  const etcd = { evidence: '', metricsUrls: ['unused'] };
  const live = await readLiveEtcd(hostTree(), etcd, { budgetMs: 10, confidence: 0.95 }, () => Promise.resolve(metrics));
  const run = runResult({ ...unprobed, server: { ...remote.server, walFsyncMs: live.walFsyncMs! } });
  const { severity } = run.findings.find(({ code }) => code.startsWith('disk-'))!;
  return {
    run: run.verdict,
    assess: assessmentDecision([run]).verdict,
    advise: severity === 'good' ? 'pass' : severity === 'unknown' ? 'inconclusive' : 'fail',
    diagnose: causeVerdict(findCause(watchedWith({ syncs })).cause),
    check: diagnosed('quick disk', { syncs }),
    probe: live.verdict,
  };
}

describe('a WAL fsync histogram', () => {
  it.each([
    [100_000, 100, 10, 'pass'],
    [9_890, 110, 0, 'inconclusive'],
    [9_000, 1_000, 0, 'inconclusive'],
    [9_895, 0, 105, 'inconclusive'],
    [9_000, 0, 1_000, 'fail'],
  ])('with %d fast, %d borderline and %d slow fsyncs gets %s in every command', async (quick, between, slow, is) => {
    expect(await verdictsOn(quick, between, slow)).toEqual({
      run: is,
      assess: is,
      advise: is,
      diagnose: is,
      check: is,
      probe: is,
    });
  });

  it('gets the same verdict in every command, except that probe may be inconclusive', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1000, max: 100_000 }), fc.nat(1000), fc.nat(1000), async (...counts) => {
        const { run, probe, ...others } = await verdictsOn(...counts);
        expect(others).toEqual({ assess: run, advise: run, diagnose: run, check: run });
        expect([run, 'inconclusive']).toContain(probe);
      }),
    );
  });
});

it.each([
  [1, 2, 2, 'pass'],
  [1.7, 2, 4, 'fail'],
  [7, 8, 8, 'fail'],
  [9, 8, 12, 'fail'],
  [9, 16, 16, 'pass'],
])(
  'for a %d GiB database with a %d GiB quota, every command recommends a %d GiB quota',
  (file, quota, advised, room) => {
    const [fileBytes, quotaBytes] = [file * GIB, quota * GIB];
    const server = { ...remote.server, dbSizeBytes: fileBytes, dbSizeStartBytes: fileBytes };
    const run = runResult({ ...withSettings(remote, { quotaBackendBytes: quotaBytes }), server });
    for (const advice of [
      run.recommendations,
      readvised(run, {}).recommendations,
      strictestRecommendations([run.recommendations]),
    ]) {
      expect(advice.find(({ unit }) => unit === 'bytes')?.recommended).toBe(advised * GIB);
    }
    const kinds = [{ name: 'pods', count: 10, updatesPerS: 0, createsPerS: 0 }];
    const observed = { kinds, source: '', sizeSpread: 1, rateSpread: 1, present: { fileBytes, quotaBytes } };
    const cluster = observedCluster(observed, { members: 3, compaction: APISERVER_COMPACTION });
    const { order } = storedPlan({ cluster, source: '', disks: [], growthPerMonth: 0, nowMs: 0 });
    // A plan shrinks the database rather than raise the quota above 8 GiB.
    expect(order.sizing.quotaBytes).toBeGreaterThanOrEqual(Math.min(advised, Math.max(quota, 8)) * GIB);
    expect(diagnosed('room in the database', { databaseBytes: fileBytes, quotaBytes })).toBe(room);
    expect(run.findings.some(({ code }) => code === 'quota-near')).toBe(room === 'fail');
  },
);

it.each([1, 130, 400])(
  'every command gives the same verdict and timeouts for one disk and a peer RTT of %d ms',
  (ms) => {
    const timeouts = (advice: readonly Recommendation[]): unknown[] =>
      advice.filter(({ unit }) => unit === 'ms').map(({ answer, recommended }) => [answer, recommended]);
    const peer = {
      address: '10.0.0.2:2380',
      connectMs: latencyFromDurations([ms]),
      requestMs: latencyFromDurations([ms]),
    };
    for (const disk of [quickDisk!, slowDisk]) {
      const measured = { ...withSettings(remote, {}), disk };
      const run = runResult({ ...measured, facts: rtt(peer.requestMs.mean!) });
      const fleet = buildFleetResult(
        { hosts: [{ host: 'a', probe: disk }], roundTrips: [{ from: 'a', to: 'b', peer }], sharedStorage: [] },
        { warnAboveMs: 10, accepted: false },
      );
      const probed = timeouts(withPeers(disk, [peer]).timeouts!);
      expect(probed).toHaveLength(2);
      for (const advice of [
        run.recommendations,
        readvised(runResult(measured), rtt(peer.requestMs.mean!)).recommendations,
        fleet.timeouts,
      ]) {
        expect(timeouts(advice)).toEqual(probed);
      }
      for (const verdict of [run.verdict, assessmentDecision([run]).verdict, fleet.verdict])
        expect(verdict).toBe(disk.verdict);
    }
  },
);

describe('a saved run result', () => {
  it('keeps its stored verdict instead of being judged again', async () => {
    const reasons = [{ metric: 'total.errors', verdict: 'fail', text: 'An older limit was missed' } as const];
    const run = parseRun(serializeRun({ ...runResult(remote), verdict: 'fail', reasons }), 'run.json');
    expect(assessmentDecision([run]).verdict).toBe('fail');
    expect(await render(run, 'text')).toContain('An older limit was missed');
  });

  it('gets its missing verdict reasons on a format upgrade, and keeps its verdict', () => {
    const run = upgradeResult<Run>({ ...remote, verdict: 'fail' });
    expect(run).toMatchObject({ verdict: 'fail', reasons: runResult(remote).reasons });
    expect(assessmentDecision([run]).verdict).toBe('fail');
  });
});
