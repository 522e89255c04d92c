/** Laws of the whole probe, with host delays that are independent of the disk's slow periods, coincide with them, or are caused by them. */
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { modelFromProbe } from '../../../src/harness/assemble/disk-model.ts';
import { VERDICTS } from '../../../src/harness/results/run/index.ts';
import { probedLoad } from '../../../src/harness/tasks/probed-load.ts';
import { assertWithDefaultCases } from '../../support/property-seed.ts';
import { freezing } from '../judge/disk/formula-disk.ts';
import { during, freezingWhile, onTime, slowWhile, virtualProbe } from './virtual-probe.ts';

const PERIODS = {
  always: () => true,
  pulls: during(6, 20),
  'short pulls': during(0.5, 2),
  burst: (atMs) => atMs % 60_000 > 3000 && atMs % 60_000 < 9000,
  compaction: (atMs) => atMs % 60_000 > 28_000 && atMs % 60_000 < 45_000,
};
const { always, pulls, burst } = PERIODS;
const CASES = { numRuns: 12 };

const faults = fc.record({
  period: fc.constantFrom(...Object.keys(PERIODS)),
  ms: fc.constantFrom(3, 11, 14, 25, 40),
  share: fc.constantFrom(0.05, 0.3, 1),
});
const noises = fc.record({
  frozenShare: fc.constantFrom(0.1, 0.3, 0.6, 0.9),
  everyMs: fc.constantFrom(21, 47, 103),
  isCorrelated: fc.boolean(),
  isBlocking: fc.constantFrom(false, false, true),
});

/** Probes again if the first probe asks for a lower rate. That can fail the disk, but is too light a load to pass it. */
async function diskVerdict({ period, ms, share }, noise = undefined) {
  const { frozenShare, everyMs, isCorrelated, isBlocking } = noise ?? {};
  const host = noise && freezingWhile(isCorrelated ? PERIODS[period] : always, frozenShare * everyMs, everyMs);
  const disk = slowWhile(PERIODS[period], ms, share);
  const probe = (ratePerS) => virtualProbe({ disk, host, isBlocking }, { durationS: 60, ratePerS });
  const first = await probe(undefined);
  const rate = /--rate (\d+)/.exec(first.next)?.[1];
  return rate && (await probe(Number(rate))).diskVerdict === 'fail' ? 'fail' : first.diskVerdict;
}

/** A minute of fsyncs does not separate a lower share from the 1% that a p99 allows. */
const CLEARLY_SLOW_SHARE = 0.015;

async function slowShareOnQuietHost({ period, ms, share }) {
  const probe = await virtualProbe({ disk: slowWhile(PERIODS[period], ms, share) }, { durationS: 60 });
  return probe.overBudget.samples / probe.effectiveSamples;
}

it('never gives a slower disk a better verdict if its p99 is clearly over the limit', async () => {
  const property = fc.asyncProperty(faults, noises, fc.boolean(), async (fault, noise, isMoreOften) => {
    const slower = isMoreOften ? { ...fault, share: 3 * fault.share } : { ...fault, ms: 2 * fault.ms };
    // Longer fsyncs each commit more writes. A slow period then has fewer of them, which can improve the p99, as it does in etcd.
    fc.pre((await slowShareOnQuietHost(slower)) >= CLEARLY_SLOW_SHARE);
    const [before, after] = [await diskVerdict(fault, noise), await diskVerdict(slower, noise)];
    expect(VERDICTS.indexOf(after), `${before} became ${after}`).toBeLessThanOrEqual(VERDICTS.indexOf(before));
  });
  await fc.assert(property, CASES);
});

it('never passes a disk on a noisy host that fails on a quiet one', async () => {
  let failed = 0;
  const property = fc.asyncProperty(faults, noises, async (fault, noise) => {
    if ((await diskVerdict(fault)) !== 'fail') return;
    failed += 1;
    expect(await diskVerdict(fault, noise)).not.toBe('pass');
  });
  await assertWithDefaultCases(property, CASES);
  expect(failed).toBeGreaterThan(5);
});

it('fails a disk that is over the limit by more than the host can have added', async () => {
  const property = fc.asyncProperty(fc.constantFrom('always', 'pulls'), noises, async (period, noise) => {
    // Each fsync includes at least 15 ms in which the host ran.
    const ms = noise.everyMs * Math.ceil(15 / (noise.everyMs * (1 - noise.frozenShare)));
    // Longer fsyncs are so few during the pulls that they are under 1% of all fsyncs, and the p99 is within its limit.
    fc.pre(period === 'always' || ms < 150);
    expect(await diskVerdict({ period, ms, share: 1 }, { ...noise, isBlocking: false })).toBe('fail');
  });
  await fc.assert(property, { numRuns: 6 });
});

it('never fails a healthy disk for its host', async () => {
  const property = fc.asyncProperty(faults, noises, async (fault, noise) => {
    expect(await diskVerdict({ ...fault, ms: 2 }, { ...noise, isBlocking: false })).not.toBe('fail');
  });
  await fc.assert(property, CASES);
});

const tail = slowWhile(always, 30, 0.03);
const unseen = { host: freezing(15, 75), control: onTime };

it.each([
  [
    'is slow while the host is mostly frozen',
    'inconclusive',
    { disk: slowWhile(pulls, 14), host: freezingWhile(pulls, 12, 20) },
  ],
  [
    'is slow during a mostly frozen burst',
    'inconclusive',
    { disk: slowWhile(burst, 14), host: freezingWhile(burst, 12, 20) },
  ],
  [
    'gets few fsyncs while it is slow',
    'inconclusive',
    { disk: slowWhile(during(3, 20), 14), host: freezingWhile(during(3, 20), 125, 130) },
  ],
  [
    'is far slower than the freezes at that time',
    'fail',
    { disk: slowWhile(pulls, 40), host: freezingWhile(pulls, 4, 20) },
  ],
  [
    'is slow when quiet, and slower when disturbed',
    'fail',
    { disk: (call) => tail(call) + slowWhile(during(12, 20), 20)(call), host: freezingWhile(during(12, 20), 6, 20) },
  ],
  ['stops the host for its flushes', 'fail', { disk: slowWhile(always, 40, 0.05), isBlocking: true }],
  ['is healthy, on a jittery host', 'pass', { host: freezing(15, 75) }],
  ['is slow on a quiet host', 'fail', unseen],
  ['is slow for steal time on another CPU', 'inconclusive', { ...unseen, stealShare: 0.2 }],
  ['is slow while all CPUs are saturated', 'inconclusive', { ...unseen, busyLoops: 8 }],
  ['takes 12 ms for every fsync, with steal time', 'fail', { disk: () => 11, stealShare: 0.3 }],
])('gives a disk that %s the verdict %s, also in its saved model', async (_, verdict, host) => {
  const probe = await virtualProbe(host, { durationS: 60 });
  expect([probe.diskVerdict, modelFromProbe(probe, 'mine').objection?.verdict ?? 'pass']).toEqual([verdict, verdict]);
});

it.each([
  ['host-steal', /dedicated CPUs/, { ...unseen, stealShare: 0.2 }],
  ['host-busy', /^Stop other processes/, { ...unseen, busyLoops: 8 }],
  ['host-paused', /^Find what pauses/, { host: freezing(15, 75) }],
  [undefined, /^Stop other processes/, { disk: slowWhile(always, 40, 0.05), busyLoops: 8 }],
])('gives the cause %s the remedy %s', async (cause, next, host) => {
  const probe = await virtualProbe(host, { durationS: 30 });
  expect([probe.causeCode, probe.next]).toEqual([cause, expect.stringMatching(next)]);
});

it.each(['always', 'pulls', 'burst'])(
  'suspects a disk whose every flush stops the host (%s), and fails it at the advised rate',
  async (period) => {
    const host = { disk: slowWhile(PERIODS[period], 40), isBlocking: true };
    expect(await virtualProbe(host, { durationS: 60 })).toMatchObject({
      diskVerdict: 'inconclusive',
      cause: expect.stringContaining('the disk may be'),
      next: expect.stringMatching(/--rate 5\b/),
    });
    expect((await virtualProbe(host, { durationS: 60, ratePerS: 5 })).diskVerdict).toBe('fail');
  },
);

it('does not fail a healthy disk at the advised rate if its host is frozen during a burst', async () => {
  const host = { host: freezingWhile(burst, 19, 21) };
  expect((await virtualProbe(host, { durationS: 60 })).next).toMatch(/--rate 5\b.* Find what pauses/);
  expect((await virtualProbe(host, { durationS: 60, ratePerS: 5 })).diskVerdict).not.toBe('fail');
});

it('fails a disk in a ten-minute probe if it is slow each minute, at the time of the first compaction', async () => {
  const host = { disk: slowWhile(PERIODS.compaction, 14, 0.3), host: freezingWhile(PERIODS.compaction, 62, 103) };
  expect((await virtualProbe(host, { durationS: 600 })).diskVerdict).toBe('fail');
});

it('drops no sample on a quiet host', async () => {
  const probe = await virtualProbe(
    { disk: slowWhile(always, 12, 0.0075), host: freezing(12, 1301) },
    { durationS: 60 },
  );
  expect(probe.checks[0]).toMatchObject({ doubt: 'near-limit', measured: probe.walFsyncMs.p99 });
});

it('warns about a thin margin that is partly the host’s', async () => {
  const { checks } = await virtualProbe({ host: freezing(8, 23) }, { durationS: 30 });
  expect(checks.find(({ id }) => id === 'wal-fsync')).toMatchObject({ verdict: 'pass', isWarning: true });
});

it('does not pass a disk whose flushes stop a host that also has its own jitter', async () => {
  const host = { disk: slowWhile(always, 40, 0.02), isBlocking: true, host: freezing(12, 151) };
  expect((await virtualProbe(host, { durationS: 60 })).diskVerdict).not.toBe('pass');
});

const warningsOf = ({ warnings }) => warnings.map(({ code }) => code);

it('fails a sleeping disk for a small cluster, and warns about it for a busy one', async () => {
  const sleepy = (idleMs) => ({ disk: ({ restMs }) => (restMs > idleMs ? 40 : 0) });
  const small = probedLoad({ nodes: 3, profile: [], set: [] }, []);
  for (const idleMs of [100, 500])
    expect(await virtualProbe(sleepy(idleMs), small)).toMatchObject({ verdict: 'fail', causeCode: 'wakes-up' });
  expect((await virtualProbe(sleepy(10_000), small)).verdict).toBe('pass');
  const busy = await virtualProbe(sleepy(100));
  expect([busy.verdict, warningsOf(busy)]).toEqual(['pass', ['slow-wake-up']]);
});

it.each([
  [500, 'pass', []],
  [2000, 'pass', ['bulk-hang']],
  [20_000, 'fail', []],
])('gives a %i ms hang in the IOPS microbenchmark the verdict %s', async (ms, verdict, warnings) => {
  const probe = await virtualProbe({
    disk: ({ work, count }) => (work === 'scattered writes' && count === 30 ? ms : 0),
  });
  expect([probe.verdict, warningsOf(probe)]).toEqual([verdict, warnings]);
});

it.each([
  [6.5, undefined],
  [7.5, true],
])('warns about a thin margin only within a fifth of the limit (%d ms more per fsync)', async (ms, isWarning) => {
  const { verdict, checks } = await virtualProbe({ disk: slowWhile(always, ms, 0.05) });
  expect([verdict, checks.find(({ id }) => id === 'wal-fsync').isWarning]).toEqual(['pass', isWarning]);
});
