/** What must hold for every disk. The faults are small, so that the verdicts lie on both sides of each limit. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { runResult } from '../../../../src/harness/rules/run/run.result.ts';
import { WINDOW_S, WINDOW_STEP_S } from '../../../../src/harness/rules/disk/windows.ts';
import { renderJUnit } from '../../../../src/harness/jobs/junit.ts';
import { render } from '../../../../src/harness/jobs/reports.ts';
import { type Probe, VERDICTS } from '../../../../src/harness/results/run/index.ts';
import { assertWithDefaultCases } from '../../../support/property-seed.ts';
import { buildRun } from '../../../support/run-builder.ts';
import { faultOf, faultyDisk, hiccups, probeOf } from './formula-disk.ts';

const smallFault = fc.oneof(
  faultOf('syncs', [70, 400], [8, 19]),
  faultOf('syncs', [400, 2500], [100, 950]),
  faultOf('commits', [30, 300], [20, 160]),
);

const rankOf = ({ verdict }: Probe) => VERDICTS.indexOf(verdict);

it('never improves a verdict when samples become slower', async () => {
  const seen = new Set<string>();
  const slower = fc.record({
    factor: fc.double({ min: 1, max: 2.5, noNaN: true }),
    more: fc.array(smallFault, { maxLength: 1 }),
  });
  const property = fc.property(smallFault, slower, fc.boolean(), async (one, { factor, more }, isStrict) => {
    const options = { durationS: 60, isStrict };
    const before = await probeOf(faultyDisk([one], 0, 60_000), options);
    const after = await probeOf(faultyDisk([{ ...one, ms: one.ms * factor }, ...more], 0, 60_000), options);
    seen.add(before.verdict);
    expect(rankOf(after)).toBeLessThanOrEqual(rankOf(before));
  });
  await assertWithDefaultCases(property, { numRuns: 25 });
  expect([...seen].sort()).toEqual(VERDICTS);
});

it('fails a longer probe that contains five minutes which fail', async () => {
  let failed = 0;
  // Windows advance in steps, so only a fault that is one step shorter always lies within a window.
  const faultMs = 1000 * (WINDOW_S - WINDOW_STEP_S);
  const property = fc.property(smallFault, fc.integer({ min: 0, max: 300 }), async (one, fromS) => {
    if ((await probeOf(faultyDisk([one], 0, faultMs), { durationS: WINDOW_S })).verdict !== 'fail') return;
    failed += 1;
    const long = await probeOf(faultyDisk([one], 1000 * fromS, 1000 * fromS + faultMs), { durationS: 600 });
    expect(long.verdict).toBe('fail');
  });
  await assertWithDefaultCases(property, { numRuns: 11 });
  expect(failed).toBeGreaterThan(3);
});

it('reports which five-minute window failed', async () => {
  const { checks, slowestPeriod } = await probeOf(
    faultyDisk([{ figure: 'syncs', every: 60, row: 1, ms: 15 }], 400_000, 700_000),
    { durationS: 1000 },
  );
  expect(checks[0]).toMatchObject({ id: 'wal-fsync', verdict: 'fail', fromS: slowestPeriod!.fromS });
  expect(Math.abs(slowestPeriod!.fromS - 400)).toBeLessThanOrEqual(10);
});

it('suggests the same next step in the brief, summary, Markdown, HTML and JUnit output', async () => {
  const steps = new Set<string>();
  const run = buildRun({ durationS: 1 });
  const property = fc.property(smallFault, fc.constantFrom(3, 30, 300), async (one, durationS) => {
    const probe = await probeOf(faultyDisk([one]), { durationS });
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

it('passes a disk with three latency spikes per minute, and fails one with twenty, for each of ten seeds', async () => {
  const verdicts = async (perMinute: number) => {
    const all = [];
    for (let seed = 1; seed <= 10; seed++) all.push((await probeOf(hiccups(perMinute, seed))).verdict);
    return [...new Set(all)];
  };
  expect([await verdicts(3), await verdicts(20)]).toEqual([['pass'], ['fail']]);
});
