/** Builds and unpacks results that contain several runs or probes. */
import { isDeepStrictEqual } from 'node:util';
import { UsageError } from '../../common/base/errors.ts';
import { withSizing, worstProbe } from '../rules/disk/probe.result.ts';
import { assessmentDecision } from '../rules/run/run.result.ts';
import { combineRunSizings } from '../rules/assessment.ts';
import { findSweeps, judgeSweeps } from '../rules/run/sweep.ts';
import type { Result, ResultOf } from '../results/result.ts';
import type { StoredPlan, Plan } from '../results/plan.ts';
import { plannedNeeds } from './capacity-inputs.ts';
import { worstVerdict, type Probe, type Run, type Verdict } from '../results/run/index.ts';

export function bundleAssessment(runs: readonly Run[], plan?: StoredPlan): ResultOf<'assessment'> {
  const decision = assessmentDecision(runs);
  const disk = runs[0]?.disk && withSizing(runs[0].disk, combineRunSizings(runs));
  return {
    schemaVersion: 1,
    kind: 'assessment',
    verdict: decision.verdict,
    decision,
    disk,
    runs,
    ...(plan && { plan }),
  };
}

/** Bundles probes into one result. A single probe is returned unwrapped, unless it comes from fio output with several jobs. */
export function bundleProbes(probes: readonly Probe[]): ResultOf<'probe' | 'probes'> & { readonly verdict: Verdict } {
  const verdict = worstVerdict(probes.map((probe) => probe.verdict));
  if (probes.length === 1 && (probes[0]!.fioJobs ?? 1) === 1) return probes[0]!;
  // Scripts expect a fio file's metrics at the top level, however many jobs it has.
  const top = probes[0]?.recipe === 'fio' && worstProbe(probes);
  return { ...top, ...(top && { text: undefined }), schemaVersion: 1, kind: 'probes', verdict, probes };
}

/** Bundles the runs of --sweep, which are sweeps by construction. Fewer than `plannedCount` runs cannot pass. */
export function bundleSweep(runs: readonly Run[], plannedCount: number, error?: string): ResultOf<'runs'> {
  const sweeps = findSweeps(runs)!;
  const ruling = judgeSweeps(sweeps);
  const isCutShort = runs.length < plannedCount && ruling.reason !== 'audit';
  return {
    schemaVersion: 1,
    kind: 'runs',
    ...(isCutShort ? { verdict: 'inconclusive', reason: 'partial' } : ruling),
    parameter: sweeps[0]!.parameter,
    points: sweeps.flatMap(({ points }) => points.map(({ run: _run, ...point }) => point)),
    ...(error !== undefined && { error }),
    runs,
  };
}

export function runsIn(result: Result): readonly Run[] {
  if (result.kind === 'run') return [result];
  if (result.kind === 'disk-comparison') return result.disks.map(({ run }) => run);
  return result.kind === 'runs' || result.kind === 'assessment' ? result.runs : [];
}

/** Combines several runs, several probes, or a plan and its assessment into one result. */
export function combineResults(results: readonly Result[]): Result {
  if (results.length === 1) return results[0]!;
  if (results.every((result) => result.kind === 'probe' || result.kind === 'probes')) {
    return bundleProbes(results.flatMap((result) => (result.kind === 'probe' ? result : result.probes)));
  }
  if (results.every((result) => runsIn(result).length > 0)) {
    return { schemaVersion: 1, kind: 'runs', runs: results.flatMap(runsIn) };
  }
  const plan = results.find((result) => result.kind === 'plan');
  const assessment = results.find((result) => result.kind === 'assessment');
  if (plan && assessment && results.length === 2) {
    const tested = assessment.runs[0]!.disk?.plan;
    // Without its answer, a plan also needs room for an optional larger quota. Earlier releases tested that.
    const isTested = (version: Plan): boolean => isDeepStrictEqual(tested, plannedNeeds(version));
    if (Object.hasOwn(plan, 'order') && [plan, { ...plan, answer: undefined }].some(isTested))
      return { ...assessment, plan };
    throw new UsageError('the assessment did not test this plan: repeat it with etcdmark assess PATH --plan FILE');
  }
  throw new UsageError(
    'one report can combine only runs, only probes, or a plan and its assessment: render these results separately',
  );
}
