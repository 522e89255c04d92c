/** Laws of the whole probe, with host delays that are independent of the disk's slow periods, coincide with them, or are caused by them. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { modelFromProbe } from '../../../src/harness/rules/disk/model.result.ts';
import { probeNotes } from '../../../src/harness/jobs/disk/report/probe-summary.ts';
import { describedLoad, probedLoad } from '../../../src/harness/jobs/plan/probed-load.ts';
import { assertWithDefaultCases } from '../../support/property-seed.ts';
import { freezing } from '../rules/disk/formula-disk.ts';
import { during, freezingWhile, limitedTo, onTime, slowWhile, virtualProbe } from './virtual-probe.ts';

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

function probeFor({ period, ms, share }, noise = undefined) {
  const { frozenShare, everyMs, isCorrelated, isBlocking } = noise ?? {};
  const host = noise && freezingWhile(isCorrelated ? PERIODS[period] : always, frozenShare * everyMs, everyMs);
  return virtualProbe({ disk: slowWhile(PERIODS[period], ms, share), host, isBlocking }, { durationS: 60 });
}

const diskVerdict = async (fault, noise = undefined) => (await probeFor(fault, noise)).diskVerdict;
const warningsOf = ({ warnings }) => warnings.map(({ code }) => code);

/** A warning about commits or about the host does not count. */
function isUnwarnedPass(probe) {
  const isWarned =
    probe.checks.find(({ id }) => id === 'wal-fsync').isWarning ||
    warningsOf(probe).some((code) => code === 'slow-fsync-time' || code === 'compaction-weight');
  return probe.diskVerdict === 'pass' && !isWarned;
}

it('never gives a slower disk an unwarned pass where a faster one does not pass', async () => {
  const hosts = fc.option(noises, { nil: undefined, freq: 3 });
  const property = fc.property(faults, hosts, fc.constantFrom('ms', 'share'), async (fault, noise, field) => {
    const slower = { ...fault, [field]: { ms: 2, share: 3 }[field] * fault[field] };
    if (isUnwarnedPass(await probeFor(slower, noise))) expect(await diskVerdict(fault, noise)).toBe('pass');
  });
  await fc.assert(property, CASES);
});

it.each([
  ['burst', 11, 'fail', []],
  ['burst', 25, 'fail', []],
  ['burst', 40, 'inconclusive', []],
  ['burst', 60, 'pass', ['slow-fsync-time']],
  ['burst', 160, 'fail', ['slow-fsync-time']],
  ['compaction', 80, 'pass', ['slow-fsync-time', 'compaction-weight']],
])('gives a disk whose fsyncs in a %s often take %i ms the verdict %s', async (period, ms, verdict, warnings) => {
  const probe = await probeFor({ period, ms, share: 0.3 });
  expect([probe.verdict, warningsOf(probe)]).toEqual([verdict, warnings]);
  const notes = probeNotes(probe).map(({ text }) => text);
  for (const { text } of probe.warnings) expect(notes).toContain(text);
});

it('never passes a disk on a noisy host that fails on a quiet one', async () => {
  let failed = 0;
  const property = fc.property(faults, noises, async (fault, noise) => {
    if ((await diskVerdict(fault)) !== 'fail') return;
    failed += 1;
    expect(await diskVerdict(fault, noise)).not.toBe('pass');
  });
  await assertWithDefaultCases(property, CASES);
  expect(failed).toBeGreaterThan(5);
});

it('fails a disk that is over the limit by more than the host can have added', async () => {
  const property = fc.property(fc.constantFrom('always', 'pulls'), noises, async (period, noise) => {
    // Each fsync includes at least 15 ms in which the host ran.
    const ms = noise.everyMs * Math.ceil(15 / (noise.everyMs * (1 - noise.frozenShare)));
    const probe = await probeFor({ period, ms, share: 1 }, { ...noise, isBlocking: false });
    // The longest fsyncs can be so few during the pulls that the p99 is within its limit even with the host's delays.
    expect(probe.walFsyncMs.p99 < 10 ? ['fail', 'inconclusive'] : ['fail']).toContain(probe.diskVerdict);
  });
  await fc.assert(property, { numRuns: 6 });
});

it('never fails a healthy disk for its host', async () => {
  const property = fc.property(faults, noises, async (fault, noise) => {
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

it.each([
  ['around', { disk: slowWhile(PERIODS.compaction, 14, 0.3), host: freezingWhile(PERIODS.compaction, 62, 103) }],
  ['within', { disk: slowWhile((atMs) => during(5, 60)(atMs + 25_000), 11) }],
])('extends, and fails a disk that is slow each minute %s the first compaction', async (_, host) => {
  expect(await virtualProbe(host)).toMatchObject({ diskVerdict: 'fail', durationS: expect.closeTo(120, 0) });
  const fixed = await virtualProbe(host, { durationS: 60 });
  expect(fixed.warnings).toContainEqual({ code: 'compaction-weight', text: expect.stringContaining('--duration 5m') });
  expect((await virtualProbe(host, { durationS: 300 })).diskVerdict).toBe('fail');
});

it.each([
  [3000, 60],
  [1500, 120],
])('passes a volume with %i IOPS after %i s, although it compacts slowly', async (iops, durationS) => {
  const probe = await virtualProbe({ disk: limitedTo(iops) }, probedLoad({ profile: [], set: [] }, []));
  expect([probe.verdict, Math.round(probe.durationS), warningsOf(probe)]).toEqual(['pass', durationS, []]);
});

it('doubts the slow compaction of a probe with a fixed duration only if no rate limit explains it', async () => {
  const options = { ...describedLoad({ profile: [], set: [['jobs', '100']] }, {}), durationS: 60 };
  const throttled = await virtualProbe({ disk: limitedTo(1000) }, options);
  expect([throttled.verdict, warningsOf(throttled)]).toEqual(['pass', []]);
  const [limit, slow] = [limitedTo(3000), slowWhile((atMs) => atMs > 30_000 && atMs < 32_500, 11)];
  const both = await virtualProbe({ disk: (call) => limit(call) + slow(call) }, options);
  expect([both.verdict, warningsOf(both)]).toEqual(['pass', ['compaction-weight']]);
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
