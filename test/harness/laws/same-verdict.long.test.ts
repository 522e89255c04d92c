import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { VERDICTS } from '../../../src/harness/results/run/index.ts';
import { traceOf, verdictsOn } from './commands.ts';
import { CASES, fault } from './disks.ts';

it('never gives conflicting verdicts across commands for the same fsync and commit latencies', async () => {
  const seen = new Set<string>();
  const property = fc.property(fault, async (one) => {
    const trace = await traceOf([one]);
    const { probe, fio, ...others } = verdictsOn(trace);
    // A probe speaks of more time than it watched, so it also doubts a figure that is just within its limit.
    const isWithin = trace.probe.checks.every(
      ({ verdict, measured = 0, needed = 0 }) => verdict === 'pass' || measured < needed,
    );
    // Metrics cannot show that the slow fsyncs on both sides of a scrape were consecutive, which can hide a write latency near its limit.
    const isNear = trace.probe.checks.every(
      ({ id, verdict, measured = 0, needed = 0 }) =>
        verdict === 'pass' || measured < (id === 'write-wait' ? 1.25 : 1) * needed,
    );
    const allowed = probe === 'inconclusive' && isNear ? 'pass' : probe;
    // fio makes no commits, and its pass says so.
    for (const [command, verdict] of Object.entries({ ...others, ...(one.figure === 'syncs' && { fio }) })) {
      // fio keeps no count between p95 and p99, so the judge estimates one. A p99 over the limit can be sure a little earlier.
      const estimated = command === 'fio' && !isWithin ? ['fail'] : [];
      expect([allowed, 'inconclusive', ...estimated], command).toContain(verdict);
      seen.add(`${command} ${verdict}`);
    }
  });
  // These cases reach every verdict in every command, whatever the seed of the others.
  const examples = await fc.sample(fc.tuple(fault), { seed: 57, numRuns: 60 });
  await fc.assert(property, { examples, numRuns: 75 });
  expect(seen.size).toBe(5 * VERDICTS.length);
});

it('gives the same verdict with any number of CPUs', async () => {
  const property = fc.property(fault, fc.integer({ min: 0, max: 90 }), async (one, percent) => {
    const [trace, waitShare] = [await traceOf([one]), percent / 100];
    expect(verdictsOn(trace, { waitShare, cpuCount: 64 })).toEqual(verdictsOn(trace, { waitShare, cpuCount: 2 }));
  });
  await fc.assert(property, { ...CASES, numRuns: 10 });
});
