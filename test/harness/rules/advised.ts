/** Runs to be advised on, and what advice says of them. */
import { withAdvice, runResult } from '../../../src/harness/rules/run/run.result.ts';
import { sizeEtcd, type SizingInput } from '../../../src/harness/rules/sizing.ts';
import type { Facts, Finding, Recommendation, Run, Sizing } from '../../../src/harness/results/run/index.ts';
import { buildProbe, buildRun } from '../../support/run-builder.ts';

export const GIB = 1_073_741_824;
export const bundled = buildRun({ durationS: 3 });
export const slowDisk = buildProbe({ medianMs: 60, samples: 500 });
export const remote = buildRun({ durationS: 3, kind: 'endpoints' });

/** By default a measured Kubernetes cluster of 1 GiB, with one small write per second. */
export function sizingOf(input: Partial<SizingInput> = {}): Sizing {
  const { databaseBytes = GIB } = input;
  const usual = { isKubernetes: true, isMeasured: true, writesPerS: 1, walBytesPerS: 1_000 };
  return sizeEtcd({ databaseBytes, peakBytes: databaseBytes, ...usual, ...input });
}

export const advise = (run: Run, facts?: Facts): Run => withAdvice(runResult(run), facts);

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
