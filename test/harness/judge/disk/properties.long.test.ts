/** What must hold for every disk. The faults are small, so that the verdicts lie on both sides of each limit. */
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { runResult } from '../../../../src/harness/assemble/run.ts';
import { renderJUnit } from '../../../../src/harness/report/junit.ts';
import { render } from '../../../../src/harness/report/index.ts';
import { type Probe, VERDICTS } from '../../../../src/harness/results/run/index.ts';
import { assertWithDefaultCases } from '../../../support/property-seed.ts';
import { buildRun } from '../../../support/run-builder.ts';
import { type FormulaDisk, hiccups, probeOf } from './formula-disk.ts';

/** Every so many syncs, `row` of them take `ms`. */
const fault = (figure: 'wal' | 'commit', every: [number, number], ms: [number, number]) =>
  fc.record({
    figure: fc.constant(figure),
    every: fc.integer({ min: every[0], max: every[1] }),
    row: fc.integer({ min: 1, max: 2 }),
    ms: fc.integer({ min: ms[0], max: ms[1] }),
  });
const smallFault = fc.oneof(
  fault('wal', [70, 400], [8, 19]),
  fault('wal', [400, 2500], [100, 950]),
  fault('commit', [30, 300], [20, 160]),
);
type Fault = typeof smallFault extends fc.Arbitrary<infer One> ? One : never;

function diskWith(faults: readonly Fault[], fromMs = 0, toMs = Infinity): FormulaDisk {
  const formula = (figure: Fault['figure'], medianMs: number) => {
    let step = 0;
    return (atMs: number) => {
      if (atMs < fromMs || atMs >= toMs) return medianMs;
      step += 1;
      const now = faults.filter((one) => one.figure === figure && step % one.every < one.row);
      return Math.max(medianMs, ...now.map(({ ms }) => ms));
    };
  };
  return { wal: formula('wal', 1), commit: formula('commit', 3) };
}

const rankOf = ({ verdict }: Probe) => VERDICTS.indexOf(verdict);

it('never improves a verdict when samples become slower', async () => {
  const seen = new Set<string>();
  const slower = fc.record({
    factor: fc.double({ min: 1, max: 2.5, noNaN: true }),
    more: fc.array(smallFault, { maxLength: 1 }),
  });
  const property = fc.asyncProperty(smallFault, slower, fc.boolean(), async (one, { factor, more }, isStrict) => {
    const options = { durationS: 60, isStrict };
    const before = await probeOf(diskWith([one]), options);
    const after = await probeOf(diskWith([{ ...one, ms: one.ms * factor }, ...more]), options);
    seen.add(before.verdict);
    expect(rankOf(after)).toBeLessThanOrEqual(rankOf(before));
  });
  await assertWithDefaultCases(property, { numRuns: 25 });
  expect([...seen].sort()).toEqual(VERDICTS);
});

it('fails a longer probe that contains five minutes which fail', async () => {
  let failed = 0;
  const property = fc.asyncProperty(smallFault, fc.integer({ min: 0, max: 300 }), async (one, fromS) => {
    if ((await probeOf(diskWith([one]), { durationS: 300 })).verdict !== 'fail') return;
    failed += 1;
    // The worst window can miss the slow samples at either end of the five minutes. That decides a fault that barely fails.
    const moreFrequent = { ...one, every: Math.floor(0.95 * one.every) };
    const long = await probeOf(diskWith([moreFrequent], 1000 * fromS, 1000 * (fromS + 300)), { durationS: 600 });
    expect(long.verdict).toBe('fail');
  });
  const betweenSteps = [{ figure: 'wal', every: 171, row: 2, ms: 10 }, 83];
  const lastSampleOutside = [{ figure: 'commit', every: 141, row: 2, ms: 101 }, 0];
  await assertWithDefaultCases(property, { numRuns: 12, examples: [betweenSteps, lastSampleOutside] });
  expect(failed).toBeGreaterThan(3);
});

it('names the five minutes that fail', async () => {
  const { checks, slowestPeriod } = await probeOf(
    diskWith([{ figure: 'wal', every: 60, row: 1, ms: 15 }], 400_000, 700_000),
    { durationS: 1000 },
  );
  expect(checks![0]).toMatchObject({ id: 'wal-fsync', verdict: 'fail', fromS: slowestPeriod!.fromS });
  expect(Math.abs(slowestPeriod!.fromS - 400)).toBeLessThanOrEqual(10);
});

it('gives the same next step in one line, in the summary, on the page and in JUnit', async () => {
  const steps = new Set<string>();
  const run = buildRun({ durationS: 1 });
  const property = fc.asyncProperty(smallFault, fc.constantFrom(3, 30, 300), async (one, durationS) => {
    const probe = await probeOf(diskWith([one]), { durationS });
    const texts = await Promise.all([
      render(probe, 'text', { brief: true }),
      render(probe, 'text', { summary: true }),
      render({ ...probe, series: [] }, 'markdown'),
      ...(probe.verdict === 'pass' ? [] : [Promise.resolve(renderJUnit(runResult({ ...run, disk: probe })))]),
      ...(steps.has(probe.next!) ? [] : [render({ ...probe, series: [] }, 'html')]),
    ]);
    steps.add(probe.next!);
    for (const text of texts)
      expect(
        text
          .replaceAll(/<\/?(code|span)[^>]*>/g, '')
          .replaceAll(/\s+/g, ' ')
          .replaceAll('\\', ''),
      ).toContain(probe.next);
  });
  await assertWithDefaultCases(property, { numRuns: 15 });
  expect(steps.size).toBeGreaterThan(3);
});

it('gives ten probes with three hiccups a minute one verdict, and fails twenty a minute', async () => {
  const verdicts = async (perMinute: number) => {
    const all = [];
    for (let seed = 1; seed <= 10; seed++) all.push((await probeOf(hiccups(perMinute, seed))).verdict);
    return [...new Set(all)];
  };
  expect([await verdicts(3), await verdicts(20)]).toEqual([['pass'], ['fail']]);
});
