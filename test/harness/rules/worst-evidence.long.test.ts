/** Whole commands on simulated disks and members: no bad evidence gets lost on its way to a verdict. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, describe, expect, it } from 'vitest';
import { runResult } from '../../../src/harness/rules/run/run.result.ts';
import { RECIPES } from '../../../src/harness/measure/probe/recipes/index.ts';
import { VERDICTS } from '../../../src/harness/results/run/index.ts';
import { agreedVerdict } from '../../support/agreed-verdict.ts';
import { recordedTree } from '../../support/recorded-tree.ts';
import { HEALTHY_MEMBER, type SimulatedMember, simulatedRun } from '../../support/simulated-run.ts';
import { simulatedRunner } from '../measure/probe/support/simulated-runner.ts';

const tree = recordedTree({ files: {}, links: {} });

const folder = mkdtempSync(join(tmpdir(), 'etcdmark-test-'));
afterAll(() => rmSync(folder, { recursive: true }));

const onDisk = (syncMs: number) => () => ({ tree, runner: simulatedRunner(() => syncMs), watchBeforeMs: 0 });

describe.each(RECIPES)('probe --recipe $name', ({ name }) => {
  const probed = (syncMs: number, duration = '64s') => {
    const measurers = { probe: onDisk(syncMs) };
    return agreedVerdict(['probe', folder, '--recipe', name, '--duration', duration], { measurers });
  };

  it('passes a healthy disk and fails a slow one', async () => {
    expect([await probed(3), await probed(43)]).toEqual(['pass', 'fail']);
  });

  it('does not pass on too few syncs', async () => {
    expect(await probed(9, '1s')).not.toBe('pass');
  });
});

describe.each([
  ['run', ['run', 'steady-state']],
  ['assess', ['assess', folder, '--profile', 'steady-state', '--probe-duration', '9s']],
])('etcdmark %s', (_, argv) => {
  const FAULTS = [{ walMs: 70 }, { commitMs: 140 }, { stallMs: 2500 }, { elections: 1 }];
  const GAPS = [{ walMs: undefined }, { commitMs: undefined }];
  const judged = (first: SimulatedMember[], healthy: number, withPage = false, flags: string[] = []) => {
    const members = [
      first.reduce<SimulatedMember>((all, one) => ({ ...all, ...one }), HEALTHY_MEMBER),
      ...Array<SimulatedMember>(healthy).fill(HEALTHY_MEMBER),
    ];
    const workload = ({ disk }, { strictCommits }) => {
      const run = simulatedRun({ durationS: 10, requestsPerS: 100, troubleAtS: Infinity, members, disk });
      return Promise.resolve(strictCommits ? runResult({ ...run, facts: { isStrict: true } }) : run);
    };
    return agreedVerdict([...argv, ...flags, '--output', folder], {
      withPage,
      measurers: { probe: onDisk(3), workload },
    });
  };

  it.each([
    ['pass', []],
    ['fail', [FAULTS[0]!]],
    ['inconclusive', [GAPS[0]!]],
  ])('reports the verdict %s consistently in every output format', async (verdict, faults) => {
    expect(await judged(faults, 2, true)).toBe(verdict);
  });

  it('fails commits of 40 ms only with --strict-commits', async () => {
    const slow = [{ commitMs: 40 }];
    expect([await judged(slow, 2), await judged(slow, 2, false, ['--strict-commits'])]).toEqual(['pass', 'fail']);
  });

  it.each(FAULTS)('fails if one member has %o, whichever faults and healthy members are added', (fault) =>
    fc.assert(
      fc.property(
        fc.subarray(FAULTS, { maxLength: 1 }),
        fc.nat(8),
        async (more, healthy) => (await judged([fault, ...more], healthy)) === 'fail',
      ),
      { numRuns: 4, examples: [[[], 8]] },
    ),
  );

  // A gross fault fails whatever else is there, so these are near the limits. disk/properties.long.test.ts does the same for a probe.
  it('never gives a better verdict when a small fault is added', async () => {
    const rankOf = async (faults: SimulatedMember[]) =>
      VERDICTS.indexOf(await judged(faults, 0, false, ['--strict-commits']));
    const seen = new Set<number>();
    for (const fault of [{ walMs: 7 }, { walMs: 9 }, { walMs: 15 }, { commitMs: 20 }, { commitMs: 40 }]) {
      const before = await rankOf([fault]);
      seen.add(before);
      for (const more of [{ stallMs: 300 }, 'walMs' in fault ? { commitMs: 20 } : { walMs: 9 }])
        expect(await rankOf([fault, more]), JSON.stringify([fault, more])).toBeLessThanOrEqual(before);
    }
    expect(seen.size).toBeGreaterThan(1);
  });

  it.each(GAPS)('does not pass with --strict-commits if a member lacks a measurement: %o', (gap) =>
    fc.assert(
      fc.property(
        fc.subarray(FAULTS),
        fc.nat(4),
        async (faults, healthy) => (await judged([...faults, gap], healthy, false, ['--strict-commits'])) !== 'pass',
      ),
      {
        numRuns: 4,
        examples: [
          [[], 0],
          [[], 4],
        ],
      },
    ),
  );
});
