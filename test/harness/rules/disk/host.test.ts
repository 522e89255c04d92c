/** Whole probes of simulated disks on simulated hosts. */
import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { modelFromProbe } from '../../../../src/harness/rules/disk/model.result.ts';
import { buildFleetResult, buildStorageClassResult } from '../../../../src/harness/jobs/disk/rules/fleet.result.ts';
import { runResult } from '../../../../src/harness/rules/run/run.result.ts';
import { hostCause, worstStealShare } from '../../../../src/harness/rules/disk/host.ts';
import { watchCpuUse } from '../../../../src/harness/measure/probe/cpu-use.ts';
import { withHeadline } from '../../../../src/harness/jobs/headline.ts';
import { formatMs } from '../../../../src/harness/base/format/figures.ts';
import { probeLatencyChart } from '../../../../src/harness/report/charts/probe-over-time.ts';
import { schemaWarning } from '../../../../src/harness/results/run/index.ts';
import { bundleAssessment } from '../../../../src/harness/store/bundles.ts';
import { bucketed, loaded, timed } from '../loaded.ts';
import { freezing, probeOf } from './formula-disk.ts';
import { judged, observed } from './observations.ts';

const sometimes = (share, slowMs) => {
  const random = seededRandom(1);
  return () => (random.float() < share ? slowMs : 3);
};
const stalling = (ms, everyMs) => (atMs) => 3 + freezing(ms, everyMs)(atMs) - atMs;
const healthy = () => 3;

/** Freezes for 25 ms at a random time within every 100 ms. */
const offsetsMs = ((random) => Array.from({ length: 997 }, () => 70 * random.float()))(seededRandom(2));
const jitter = (atMs) => {
  const fromMs = atMs - (atMs % 100) + offsetsMs[Math.floor(atMs / 100) % offsetsMs.length];
  return atMs >= fromMs ? Math.max(atMs, fromMs + 25) : atMs;
};
const HOSTS = {
  quiet: { host: (atMs) => atMs },
  pausing: { host: freezing(1499, 25_000) },
  jittery: { host: jitter },
  'partly busy': { host: jitter, isControlElsewhere: true },
};
const checkOf = ({ checks }, id) => checks.find((check) => check.id === id);

describe.each(Object.entries(HOSTS))('on a %s host', (name, host) => {
  it.each([
    ['healthy', 'pass', healthy],
    ['slow', 'fail', sometimes(0.03, 12)],
    ['stalling', 'fail', stalling(1500, 17_000)],
  ])('a %s disk gets the disk verdict %s, separately from the host verdict', async (_, diskVerdict, wal) => {
    const probe = await probeOf({ wal, ...host });
    expect(schemaWarning(probe)).toBeUndefined();
    expect(probe).toMatchObject({ diskVerdict, hostVerdict: name === 'pausing' ? 'fail' : 'pass' });
  });
});

describe('a host pause that would trigger an election', async () => {
  const probe = withHeadline(await probeOf({ wal: healthy, ...HOSTS.pausing }));

  it('fails the host, and is not a stall of the disk', () => {
    expect(probe.walFsyncMs.max).toBeGreaterThan(1400);
    expect(probe).toMatchObject({
      verdict: 'fail',
      reason: 'host-pause',
      causeCode: 'host-paused',
      stalls: { count: 0 },
    });
    expect(probe.text).toMatch(/fails because the host paused .* The disk itself meets/);
    expect(probe.next).not.toMatch(/disk/);
    expect(checkOf(probe, 'stall').measured).toBeLessThan(10);
  });

  it('is charted in the same second as the slow fsync', () => {
    const [paused, slow] = [
      probe.hostDelays.series.find(({ maxMs }) => maxMs > 900),
      probe.series.find(({ max }) => max > 900),
    ];
    expect(paused.t).toBe(slow.t);
    const { table, points } = probeLatencyChart(probe, 10);
    const { cells } = points('wide').find(({ x }) => x[0] === slow.t);
    expect(['Max', 'Host delay'].map((column) => cells[table.columns.indexOf(column)])).toEqual(
      [slow.max, paused.maxMs].map(formatMs),
    );
  });

  it('fails its host in a fleet, but not its StorageClass', () => {
    const [hosts, limits] = [[{ host: 'a', probe }], { warnAboveMs: 10 }];
    expect(buildFleetResult({ hosts, roundTrips: [] }, limits).verdict).toBe('fail');
    expect(buildStorageClassResult(hosts, 1e10, limits)).toMatchObject({
      verdict: 'pass',
      hosts: [{ warning: expect.stringContaining('Longest pause') }],
    });
  });

  it('is excluded from the disk model that is saved from the probe', () => {
    const { objection, stalls } = modelFromProbe(probe, 'mine');
    expect([objection, stalls]).toEqual([undefined, undefined]);
  });

  it('raises the recommended election timeout without blaming the disk', () => {
    const { recommendations, findings } = runResult(loaded({ disk: probe }));
    const election = recommendations.find(({ setting }) => setting === 'election-timeout');
    expect(election.recommended).toBeGreaterThan(1600);
    expect(JSON.stringify(election)).not.toMatch(/fix the (slow )?disk/i);
    expect(findings.map(({ code }) => code)).toContain('disk-healthy');
  });
});

it('fails a host whose shorter pauses break the write latency limit', async () => {
  const probe = await probeOf({ wal: healthy, host: freezing(400, 3011) });
  expect(probe).toMatchObject({ verdict: 'fail', diskVerdict: 'pass', decidedBy: 'host-delay' });
});

describe('host jitter that takes the fsync p99 over the limit', async () => {
  const probe = withHeadline(await probeOf({ wal: healthy, host: jitter }));
  const strict = await probeOf({ wal: healthy, host: jitter }, { isStrictHost: true });

  it('is a warning with the p99 of all fsyncs', () => {
    expect(probe.verdict).toBe('pass');
    expect(checkOf(probe, 'host-wal-fsync')).toMatchObject({ isWarning: true, measured: probe.walFsyncMs.p99 });
    expect(checkOf(probe, 'wal-fsync').measured).toBeCloseTo(3, 1);
    expect(probe.text).toMatch(/meets .*, but host jitter raises WAL fsync p99 to 2\d/);
  });

  it('fails with --strict-host', () => {
    expect(strict).toMatchObject({ verdict: 'fail', diskVerdict: 'pass', decidedBy: 'host-wal-fsync' });
  });

  it('is separated from disk latency in every five-minute window of a long probe', async () => {
    const long = await probeOf({ wal: healthy, host: jitter }, { durationS: 330 });
    expect([long.verdict, checkOf(long, 'host-wal-fsync').isWarning]).toEqual(['pass', true]);
  });

  it('is a warning, not a failure, in a fleet result', () => {
    const fleet = buildFleetResult({ hosts: [{ host: 'a', probe }], roundTrips: [] }, { warnAboveMs: 100 });
    expect([fleet.verdict, fleet.hosts[0].warning]).toEqual(['pass', expect.stringContaining('with jitter')]);
  });
});

describe('slow fsyncs of a workload after a passed probe', async () => {
  const probe = await probeOf({ wal: healthy, ...HOSTS.quiet });
  const assess = (metrics) => {
    const samples = [{ t: 1, member: 'm1', metrics: { cpuPercent: 10, cpuDeniedPercent: 0, ...metrics } }];
    const server = { walFsyncMs: bucketed({ 1: 980, 32: 20 }) };
    return bundleAssessment([runResult(loaded({ disk: probe, samples, server }))]);
  };

  it.each([
    ['a quiet host', 'fail', {}],
    ['a host that the workload itself overloaded', 'inconclusive', { cpuDeniedPercent: 30 }],
    ['a freezing host', 'inconclusive', { cpuPausedPercent: 30 }],
  ])('on %s give the verdict %s until the disk is probed again', (_, verdict, metrics) => {
    expect(assess(metrics).verdict).toBe(verdict);
  });
});

it('fails a disk that is slow only during host delays, but slower than they explain', async () => {
  const isBusy = (atMs) => atMs % 10_000 < 2000;
  const host = (atMs) => (isBusy(atMs) ? freezing(4, 8)(atMs) : atMs);
  const probe = await probeOf({ wal: (atMs) => (isBusy(atMs) ? 40 : 3), host }, { durationS: 60 });
  expect(probe.hostDelays.split.quiet.walFsyncMs.p99).toBeLessThan(10);
  expect(probe.checks[0]).toMatchObject({ id: 'wal-fsync', verdict: 'fail' });
});

it('extends the probe to five minutes and stays inconclusive if the host is never quiet', async () => {
  const probe = await probeOf({ wal: () => 5, host: freezing(16, 20) });
  expect(probe.hostDelays.split.net.walFsyncMs.p99).toBeLessThan(10);
  expect(probe).toMatchObject({ diskVerdict: 'inconclusive', durationS: expect.closeTo(300, 0) });
});

it('fails a disk that is far slower than constant host jitter can explain', async () => {
  expect((await probeOf({ wal: () => 85, host: freezing(8, 16) })).diskVerdict).toBe('fail');
});

it('does not warn about a host that is paused for 1% of the time', async () => {
  const { warnings, checks } = await probeOf({ wal: healthy, host: freezing(6, 503) });
  expect([warnings, checks.filter(({ isWarning }) => isWarning)]).toEqual([[], []]);
});

it.each([
  [20, 'fail'],
  [400, 'inconclusive'],
])('gives a 905 ms fsync that includes a host pause of %i ms the stall verdict %s', async (pauseMs, verdict) => {
  const probe = await probeOf(
    { wal: (atMs) => (atMs === 30_000 ? 905 : 3), host: freezing(pauseMs, 30_500) },
    { durationS: 40 },
  );
  expect(checkOf(probe, 'stall').verdict).toBe(verdict);
});

it('runs for the whole --duration on a slow disk', async () => {
  expect((await probeOf({ wal: () => 39 }, { durationS: 40 })).durationS).toBeCloseTo(40, 0);
});

const oneOfSixteen = Array.from({ length: 16 }, (_, cpu) => ({ cpu, share: cpu === 3 ? 0.1 : 0 }));

it('reports the steal time of the one busy CPU among sixteen', () => {
  let elapsedS = 0;
  const stat = () =>
    oneOfSixteen.map(({ cpu, share }) => `cpu${cpu} 1 1 1 1 1 1 1 ${100 * share * elapsedS} 0 0`).join('\n');
  const tree = { text: (file) => (file === '/proc/stat' ? stat() : 'Cpus_allowed_list: 0-15') };
  const cpus = watchCpuUse(tree, { nowMs: () => 1000 * elapsedS });
  elapsedS = 60;
  expect(worstStealShare(cpus.totals())).toBeCloseTo(0.1);
});

it.each([0.005, 0.06, 0.5])(
  'fails a disk that is slow even outside host delays, with a steal share of %d',
  (stolenShare) => {
    const slow = { walFsyncMs: timed(1000, 100, 14) };
    const windows = [{ ...slow, hostSplit: { quiet: slow, net: slow } }];
    const { diskVerdict, warnings } = judged(slow, { windows, observations: observed('sata-ssd', { stolenShare }) });
    expect([diskVerdict, warnings.some(({ code }) => code === 'steal-time')]).toEqual(['fail', stolenShare > 0.01]);
  },
);

it.each([
  ['host-quota', { throttledShare: 0.1 }],
  ['host-steal', { stealByCpu: oneOfSixteen }],
  ['host-busy', {}, { idleCpus: 0, otherCpus: 1.8, ownCpus: 0.2 }],
  ['host-steal', { stealByCpu: oneOfSixteen, throttledShare: 0.1 }],
  ['host-busy', { saturatedShare: 0.3 }, { idleCpus: 1, otherCpus: 0.8, ownCpus: 0.2 }],
  ['host-paused', {}],
  ['host-paused', { stealByCpu: oneOfSixteen, longestPauseMs: 1500 }],
])('attributes host delays to %s (%#)', (id, delays, use = undefined) => {
  expect(hostCause({ lateShare: 0.1, longestPauseMs: 30, stealByCpu: [], ...delays }, use).id).toBe(id);
});
