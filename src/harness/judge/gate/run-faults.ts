/** What went wrong in stored runs of a candidate, and not in those of its baseline. Their figures alone can look healthy. */
import { figureAt, formatShare, wrongAnswers, type Run, type Verdict } from '../../results/run/index.ts';
import { median } from '../../results/stats/index.ts';
import { worstFirst } from '../../results/run/index.ts';
import { judge } from '../run-reasons.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import type { Reason } from '../../results/gate.ts';
import { SAME_CAUSE_FACTOR } from './faults.ts';

/** Counts whatever else differs: a wrong answer is wrong on every machine. */
export function wrongAnswer(candidates: readonly Run[]): Reason[] {
  const [first] = candidates.flatMap(({ audit }) => (audit === undefined ? [] : wrongAnswers(audit)));
  return first === undefined ? [] : [{ verdict: 'fail', text: `The candidate gave a wrong answer: ${first}` }];
}

/** All runs must be of the same load. */
export function newFaults(baselines: readonly Run[], candidates: readonly Run[]): Reason[] {
  return [...failedRequests(baselines, candidates), ...missedChecks(baselines, candidates)];
}

/** A request that fails is fast and cheap. */
function failedRequests(baselines: readonly Run[], candidates: readonly Run[]): Reason[] {
  const shareOf = (run: Run): number => figureAt(run, 'total.errorShare') ?? 0;
  const [before, after] = [baselines.map(shareOf), candidates.map(shareOf)];
  const [mostBefore, mostAfter] = [Math.max(...before), Math.max(...after)];
  // One bad run of the baseline excuses no more than any run may have.
  const excused = Math.max(
    Math.min(SAME_CAUSE_FACTOR * mostBefore, DEFAULT_THRESHOLDS.mostErrorShare.value),
    SAME_CAUSE_FACTOR * median(before),
  );
  const isUsuallyMore = median(after) > mostBefore;
  if (!isUsuallyMore && mostAfter <= excused) return [];
  const earlier =
    mostBefore === 0 ? 'none' : `usually ${formatShare(median(before))}, at most ${formatShare(mostBefore)}`;
  const text = `${formatShare(mostAfter)} of the requests failed in a run of the candidate; of the baseline, ${earlier}.`;
  return [{ verdict: isUsuallyMore && mostBefore === 0 ? 'fail' : 'inconclusive', text }];
}

/** The checks of a single run: the disk of each member, elections, limits. All runs are judged anew, by the limits of the candidate. */
function missedChecks(baselines: readonly Run[], candidates: readonly Run[]): Reason[] {
  const { profile } = candidates[0]!;
  const [before, after] = [baselines, candidates].map((runs) =>
    runs.map((run) => judge({ ...run, profile, partial: false }).reasons),
  );
  const metrics = new Set([...after!, ...before!].flat().map(({ metric }) => metric));
  return [...metrics].flatMap((metric) => {
    const [then, now] = [before!, after!].map((side) => side.map((all) => all.find((one) => one.metric === metric)));
    // Only an assessment probes the disk.
    const isRequired = !metric.startsWith('disk.') && shareWith(then!, 'pass') > MAJORITY;
    const lost = `A run of the candidate lacks a measurement that the baseline has: ${metric}.`;
    const missing: Reason[] = isRequired && now!.includes(undefined) ? [{ verdict: 'inconclusive', text: lost }] : [];
    return [...missedCheck(then!, now!), ...missing];
  });
}

/** One check in each run of a side. Some, such as that of stalls, are absent unless they find something. */
type Checks = readonly (Reason | undefined)[];

const MAJORITY = 0.5;

function shareWith(checks: Checks, ...verdicts: Verdict[]): number {
  return checks.filter((check) => check !== undefined && verdicts.includes(check.verdict)).length / checks.length;
}

function missedCheck(before: Checks, after: Checks): Reason[] {
  const [worst] = worstFirst(after.filter((check) => check !== undefined));
  if (worst === undefined || worst.verdict === 'pass') return [];
  const missed = (checks: Checks): number => shareWith(checks, 'fail', 'inconclusive');
  const [failedBefore, failedAfter] = [shareWith(before, 'fail'), shareWith(after, 'fail')];
  const count = (checks: Checks): string => `${Math.round(missed(checks) * checks.length)} of ${checks.length}`;
  const text = `${worst.text} Runs that did not pass this check: candidate ${count(after)}, baseline ${count(before)}.`;
  if (failedAfter > MAJORITY && failedBefore === 0 && missed(before) < MAJORITY) return [{ verdict: 'fail', text }];
  // A figure near its limit is inconclusive now and then, on either side.
  const isMoreOften = failedAfter > SAME_CAUSE_FACTOR * failedBefore || missed(after) - missed(before) > MAJORITY;
  const isNew = before.every((check) => check === undefined);
  return [
    isMoreOften || isNew ? { verdict: 'inconclusive', text } : { verdict: 'pass', text: `As in the baseline: ${text}` },
  ];
}
