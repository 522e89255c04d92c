import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { VERDICTS } from '../../../src/harness/results/run/index.ts';
import { assertWithDefaultCases } from '../../support/property-seed.ts';
import { type Command, traceOf, verdictsOn } from './commands.ts';
import { CASES, fault } from './disks.ts';

type Verdicts = ReturnType<typeof verdictsOn>;
const commands = (verdicts: Verdicts) => Object.keys(verdicts) as Command[];

it('never improves a verdict when samples become slower', async () => {
  const property = fc.property(fault, fc.integer({ min: 110, max: 400 }), async (one, percent) => {
    const traces = [await traceOf([one]), await traceOf([{ ...one, ms: (one.ms * percent) / 100 }])];
    const [before, after] = traces.map((trace) => verdictsOn(trace));
    for (const command of commands(before))
      expect(VERDICTS.indexOf(after[command]), command).toBeLessThanOrEqual(VERDICTS.indexOf(before[command]));
  });
  // The sum of these fsyncs is the lowest that fio's percentiles allow.
  const lowestSum = { figure: 'syncs', every: 900, row: 1, ms: 100 };
  await fc.assert(property, { numRuns: CASES.numRuns + 1, examples: [[lowestSum, 141]] });
});

const share = (mostPercent: number) => fc.integer({ min: 0, max: mostPercent }).map((percent) => percent / 100);

it('never turns a verdict into a pass because of CPU contention or missing metrics', async () => {
  let excused = 0;
  const circumstances = fc.record({ waitShare: share(60), stolenShare: share(20), lacksSums: fc.boolean() });
  const property = fc.property(fault, circumstances, async (one, given) => {
    const trace = await traceOf([one]);
    const [before, after] = [verdictsOn(trace), verdictsOn(trace, given)];
    for (const command of commands(before).filter((name) => before[name] !== 'pass')) {
      expect(after[command], command).not.toBe('pass');
      excused += Number(after[command] !== before[command]);
    }
  });
  await assertWithDefaultCases(property, CASES);
  expect(excused).toBeGreaterThan(10);
});

it('still fails a disk whose stalls exceed the measured CPU wait and steal time', async () => {
  // Each takes a third of the time or more.
  const heavy = fc.record({ every: fc.integer({ min: 20, max: 40 }), ms: fc.integer({ min: 550, max: 800 }) });
  const property = fc.property(heavy, share(8), share(8), async (one, waitShare, stolenShare) => {
    const verdicts = verdictsOn(await traceOf([{ ...one, figure: 'syncs', row: 1 }]), { waitShare, stolenShare });
    expect(new Set(Object.values(verdicts))).toEqual(new Set(['fail']));
  });
  await fc.assert(property, { ...CASES, numRuns: 10 });
});
