/** Runs to be advised on, and what advice says of them. */
import { advised, runResult } from '../../../src/harness/assemble/run.ts';
import type { Facts, Finding, Recommendation, Run } from '../../../src/harness/results/run/index.ts';
import { buildProbe, buildRun } from '../../support/run-builder.ts';

export const GIB = 1_073_741_824;
export const bundled = buildRun({ durationS: 3 });
export const slowDisk = buildProbe({ medianMs: 60, samples: 500 });
export const remote = buildRun({ durationS: 3, kind: 'endpoints' });

export const advise = (run: Run, facts?: Facts): Run => advised(runResult(run), facts);

export function setting(run: Run, name: string, facts: Facts = {}): Recommendation {
  const found = advise(run, facts).recommendations.find((one) => one.setting === name);
  if (found === undefined) throw new Error(`no recommendation for ${name}`);
  return found;
}

export function finding(run: Run, code: string, facts: Facts = {}): Finding | undefined {
  return advise(run, facts).findings.find((one) => one.code === code);
}

export const withSettings = (run: Run, settings: Run['target']['settings']): Run => ({
  ...run,
  target: { ...run.target, settings },
});
export const rtt = (meanMs: number): Facts => ({ peerRtt: { meanMs, source: 'flag' } });

/** Samples of three members that waited for a CPU for this share of every second. */
export function waitingSamples(cpuDeniedPercent: number, durationS: number): NonNullable<Run['samples']> {
  return ['m1', 'm2', 'm3'].flatMap((member) =>
    Array.from({ length: durationS }, (_, i) => ({ t: i + 1, member, metrics: { cpuPercent: 5, cpuDeniedPercent } })),
  );
}
