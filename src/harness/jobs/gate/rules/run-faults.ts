/** Finds faults that the candidate's stored runs have and the baseline's do not. The metrics of such runs can look healthy. */
import { metricAt, worstFirst, listViolations, type Run, type Verdict } from '../../../results/run/index.ts';
import { median } from '../../../base/stats/index.ts';
import type { Ruling } from '../../../rules/ruling.ts';
import { judgeRun } from '../../../rules/run/reasons.ts';
import type { RunRuling } from '../../../rules/run/rulings.ts';
import { DEFAULT_THRESHOLDS } from '../../../rules/thresholds.ts';
import { SAME_CAUSE_FACTOR } from './faults.ts';

type Check = RunRuling & { readonly run: Run };
/** How many of one side's runs did not pass a check. */
type Misses = readonly [missed: number, runs: number];

export type RunFault = { readonly verdict: Verdict } & (
  | Ruling<'wrong-answer', { audit: NonNullable<Run['audit']> }>
  | Ruling<'failed-requests', { measured: number; medianBefore: number; maxBefore: number }>
  | Ruling<'lost-measurement', { metric: string }>
  | Ruling<'missed-check', { worst: Check; baseline: Misses; candidate: Misses; wasMs?: number }>
);

/** A failed consistency check counts even if the runs are not comparable, because it does not depend on the host. */
export function findConsistencyFailure(candidates: readonly Run[]): RunFault[] {
  const audit = candidates.map((run) => run.audit).find((audit) => audit && listViolations(audit).length > 0);
  return audit ? [{ id: 'wrong-answer', verdict: 'fail', audit }] : [];
}

/** All runs must have the same workload. */
export function newFaults(baselines: readonly Run[], candidates: readonly Run[]): RunFault[] {
  return [...failedRequests(baselines, candidates), ...missedChecks(baselines, candidates)];
}

/** Compares error rates. Failed requests are fast and cheap, so they do not show up as a regression elsewhere. */
function failedRequests(baselines: readonly Run[], candidates: readonly Run[]): RunFault[] {
  const errorRate = (run: Run): number => metricAt(run, 'total.errorShare') ?? 0;
  const before = baselines.map(errorRate);
  const after = candidates.map(errorRate);
  const [maxBefore, maxAfter] = [Math.max(...before), Math.max(...after)];
  // One bad baseline run does not excuse more errors than a single run is allowed.
  const tolerated = Math.max(
    Math.min(SAME_CAUSE_FACTOR * maxBefore, DEFAULT_THRESHOLDS.maxErrorShare.value),
    SAME_CAUSE_FACTOR * median(before),
  );
  const isUsuallyMore = median(after) > maxBefore;
  if (!isUsuallyMore && maxAfter <= tolerated) return [];
  const verdict = isUsuallyMore && maxBefore === 0 ? 'fail' : 'inconclusive';
  return [{ id: 'failed-requests', verdict, measured: maxAfter, medianBefore: median(before), maxBefore }];
}

/** Compares the per-run checks: member disks, elections and SLOs. All runs are re-evaluated against the candidate's thresholds. */
function missedChecks(baselines: readonly Run[], candidates: readonly Run[]): RunFault[] {
  const { profile } = candidates[0]!;
  const [before, after] = [baselines, candidates].map((runs) =>
    runs.map((run) => judgeRun({ ...run, profile, partial: false }).map((ruling): Check => ({ ...ruling, run }))),
  );
  const metrics = new Set([...after!, ...before!].flat().map(({ metric }) => metric));
  return [...metrics].flatMap((metric) => {
    const [then, now] = [before!, after!].map((side) =>
      side.map((all) => all.find((reason) => reason.metric === metric)),
    );
    // Only an assessment probes the disk.
    const isRequired = !metric.startsWith('disk.') && shareWith(then!, 'pass') > MAJORITY;
    const lost: RunFault = { id: 'lost-measurement', verdict: 'inconclusive', metric };
    return [...missedCheck(then!, now!), ...(isRequired && now!.includes(undefined) ? [lost] : [])];
  });
}

/** The result of one check in each run of a side. Some checks, such as the stall check, are absent unless they find something. */
type Checks = readonly (Check | undefined)[];

const MAJORITY = 0.5;

function shareWith(checks: Checks, ...verdicts: Verdict[]): number {
  return checks.filter((check) => check !== undefined && verdicts.includes(check.verdict)).length / checks.length;
}

function missedCheck(before: Checks, after: Checks): RunFault[] {
  const [worst] = worstFirst(after.filter((check) => check !== undefined));
  if (worst === undefined || worst.verdict === 'pass') return [];
  const missed = (checks: Checks): number => shareWith(checks, 'fail', 'inconclusive');
  const [failedBefore, failedAfter] = [shareWith(before, 'fail'), shareWith(after, 'fail')];
  const count = (checks: Checks): Misses => [Math.round(missed(checks) * checks.length), checks.length];
  const isClear = failedAfter > MAJORITY && failedBefore === 0 && missed(before) < MAJORITY;
  // A value near its limit is occasionally inconclusive on either side.
  const isMoreOften = failedAfter > SAME_CAUSE_FACTOR * failedBefore || missed(after) - missed(before) > MAJORITY;
  const isNew = before.every((check) => check === undefined);
  // A check that both sides fail can still have become much worse.
  const wasMs = typicalMs(before);
  const isSlower = typicalMs(after) > DEFAULT_THRESHOLDS.slowerSyncs.value * wasMs;
  const verdict = isClear ? 'fail' : isMoreOften || isNew || isSlower ? 'inconclusive' : 'pass';
  return [
    {
      id: 'missed-check',
      verdict,
      worst,
      baseline: count(before),
      candidate: count(after),
      ...(isSlower && { wasMs }),
    },
  ];
}

/** Returns the median latency that a check measured, or NaN if the check is not about latency. */
function typicalMs(checks: Checks): number {
  const times = checks.flatMap((check) =>
    check?.metric.includes('Ms.') ? ((check.id === 'member-disk' ? check.check : check).measured ?? []) : [],
  );
  return times.length === 0 ? NaN : median(times);
}
