import { expect, it } from 'vitest';
import { modelFromProbe } from '../../../../src/harness/rules/disk/model.result.ts';
import { sustainedThroughput } from '../../../../src/harness/measure/probe/recipes/throughput.ts';
import { capacityParts } from '../../../../src/harness/jobs/disk/report/probe-capacity.ts';
import { probeRows } from '../../../../src/harness/jobs/disk/report/probe-summary.ts';
import { virtualProbe } from '../../laws/virtual-probe.ts';

const MIB = 2 ** 20;

/** Transfers one MiB per step for 3 s. `endMs` is when a step ends. */
function transfer(endMs) {
  const valuesAtMs = Array.from({ length: 2048 }, (_, i) => endMs(i + 1)).filter((ms) => ms <= 3000);
  const valuesMs = valuesAtMs.map((ms, i) => ms - (valuesAtMs[i - 1] ?? 0));
  const { bytesPerS, mayBeBurst = false } = sustainedThroughput({ bytes: valuesMs.length * MIB, valuesMs, valuesAtMs });
  return [bytesPerS / MIB, mayBeBurst];
}

it.each([
  ['an allowance of 0.1 s', (mib) => Math.max(mib, 8 * mib - 100), 125, false],
  ['a burst that outlasts the test', (mib) => Math.max(4 * mib, 8 * (mib - 625)), 250, true],
  ['a one-second allowance', (mib) => Math.max(mib, 8 * (mib - 125)), 125, false],
  ['a limiter with time slices', (mib) => 100 * Math.ceil(mib / 10), 100, true],
  ['a stall', (mib) => 8 * mib + (mib > 200 ? 800 : 0), 125, true],
  ['an allowance that ends late', (mib) => Math.max(4 * mib, 8 * (mib - 310)), 250, true],
  ['a drive that reaches the size limit', (mib) => mib / 2, 2000, true],
])('measures the throughput with %s', (_, endMs, mibPerS, mayBeBurst) => {
  expect(transfer(endMs)).toEqual([expect.closeTo(mibPerS), mayBeBurst]);
});

it('saves the throughput after the allowance, and takes no large write for a stall', async () => {
  // A step is 8 MiB.
  const disk = ({ work, count }) => (work === 'large writes' && count >= 4 ? 266 : 0);
  const probe = await virtualProbe({ disk }, { durationS: 10 });
  expect([probe.verdict, probe.longestSync, probe.traits.mayBeBurst]).toEqual(['pass', undefined, undefined]);
  expect(modelFromProbe(probe, 'disk').limits[0].baselinePerS / MIB).toBeCloseTo(30, 0);
});

it.each([
  [10, 'fail'],
  [125, 'pass'],
])('judges %i MiB/s after a burst of 8 s against a plan that needs 50 MiB/s', async (mibPerS, verdict) => {
  let steps = 0;
  const disk = ({ work }) => (work === 'large writes' ? 8000 / (++steps <= 125 ? 125 : mibPerS) : 0);
  const rates = { writesPerS: 100, walBytesPerS: 2e5, burstWritesPerS: 300, burstWalBytesPerS: 6e5 };
  const plan = { ...rates, databaseBytes: 1e8, minimum: { sizeBytes: 1e9, iops: 100, mibPerS: 50 } };
  const row = probeRows(await virtualProbe({ disk }, { durationS: 10, plan })).find(
    ({ name }) => name === 'Throughput',
  );
  expect([row.mark, row.limit.includes('may be a burst')]).toEqual([verdict, verdict === 'pass']);
  expect(row.limit).toMatch(/^minimum 50/);
});

it('measures again if a stall takes most of the test', async () => {
  let steps = 0;
  const disk = ({ work }) => (work !== 'large writes' ? 0 : ++steps === 4 ? 3000 : 63);
  expect((await virtualProbe({ disk }, { durationS: 10 })).traits.bytesPerS / MIB).toBeCloseTo(125, 0);
});

it('does not blame the host if a hypervisor stops the guest for each large write', async () => {
  const disk = ({ work }) => (work === 'large writes' ? 266 : 0);
  const probe = await virtualProbe({ disk, isBlocking: true }, { durationS: 10 });
  expect(probe.checks.filter(({ verdict, isWarning }) => verdict !== 'pass' || isWarning)).toEqual([]);
});

it('says that a short transfer may be a burst', async () => {
  const probe = await virtualProbe({}, { durationS: 10 });
  expect(probe.traits).toMatchObject({ mayBeBurst: true, coldRead: { mayBeBurst: true } });
  expect(capacityParts(probe)[0]).toContain('may be a burst');
  expect(modelFromProbe(probe, 'disk').note).toMatch(/provisional.*may be a burst/);
});

it('calls the model of a short ladder provisional', async () => {
  const probe = await virtualProbe({}, { recipe: 'ladder', durationS: 8 });
  expect(modelFromProbe(probe, 'disk').note).toContain('provisional');
});
