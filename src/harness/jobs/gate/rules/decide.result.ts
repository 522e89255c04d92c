/** Builds the stored verdict, results and notes of a gate from its decision. */
import type { Decision } from './decide.ts';
import { metricOf } from './metrics.ts';
import {
  type Difference,
  type GateDocument,
  type MetricResult,
  riskyDifferences,
  type Side,
  untestedDifferences,
} from '../../../results/gate.ts';
import { type Verdict, worstVerdict } from '../../../results/run/index.ts';
import { diskText, metricText, describeFault } from './decide.messages.ts';
import {
  differencesText,
  refusedBaselineText,
  refusedCandidateText,
  repairedBaselineText,
  SKIPPED_TEXTS,
} from './differences.messages.ts';
import { smallQuotaText } from './write-risks.messages.ts';
import type { SmallQuota } from './write-risks.ts';

type DescribedDecision = Pick<GateDocument, 'verdict' | 'results' | 'disk' | 'notes'>;

/** Faults that count against the candidate become results. Other faults become notes. */
export function describeDecision({ verdict, results, faults, disk }: Decision, pairs: number): DescribedDecision {
  const texts = faults.map(describeFault);
  const notes = texts.filter((fault) => fault.verdict === 'pass').map(({ text }) => text);
  const problems = texts
    .filter((fault) => fault.verdict !== 'pass')
    .map((fault): MetricResult => ({ metric: 'candidate', action: 'fail', pairs, ...fault }));
  const stored = results.map((ruling): MetricResult => {
    const { id: _id, doubt: _doubt, ...figures } = ruling;
    return { ...figures, text: metricText(ruling, metricOf(ruling.metric)) };
  });
  const moved = disk.moved !== undefined && { moved: disk.moved };
  return {
    verdict,
    results: [...problems, ...stored],
    notes,
    disk: { verdict: disk.verdict, ...moved, text: diskText(disk) },
  };
}

/** A difference that is not tested prevents a pass, whatever was measured. */
export function withUntested(
  decision: DescribedDecision,
  differences: readonly Difference[] | undefined,
): DescribedDecision {
  const untested = untestedDifferences(differences);
  if (untested.length === 0) return decision;
  const result = unmeasuredResult('inconclusive', differencesText('Not tested', untested), 'untested');
  return {
    ...decision,
    verdict: worstVerdict([decision.verdict, result.verdict]),
    results: [...decision.results, result],
  };
}

/**
 * The outcome of a gate that measures nothing. `refusals` has etcd's message for each side that does not start. With `isEdit`, the
 * sides differ only in their files.
 */
export function describeSkipped(
  differences: readonly Difference[] | undefined,
  { baseline, candidate }: Readonly<Partial<Record<Side, string>>>,
  isEdit = false,
  smallQuota?: SmallQuota,
): DescribedDecision {
  const outcome = (...results: MetricResult[]): DescribedDecision => ({
    verdict: results[0]?.verdict ?? 'pass',
    results,
    notes: [],
    disk: { verdict: 'pass', text: SKIPPED_TEXTS.disk },
  });
  if (candidate) return outcome(unmeasuredResult('fail', refusedCandidateText(candidate), 'refused'));
  const risks = [
    ...(smallQuota ? [smallQuotaText(smallQuota)] : []),
    ...new Set(riskyDifferences(differences).map(({ warning }) => warning)),
  ];
  if (risks.length > 0) {
    const failed = withUntested(outcome(unmeasuredResult('fail', risks.join(' '), 'stops-writes')), differences);
    return { ...failed, notes: baseline ? [refusedBaselineText(baseline)] : [] };
  }
  if (baseline && isEdit) {
    const repaired = outcome(unmeasuredResult('pass', SKIPPED_TEXTS.repaired));
    return { ...withUntested(repaired, differences), notes: [repairedBaselineText(baseline)] };
  }
  if (baseline) return outcome(unmeasuredResult('inconclusive', refusedBaselineText(baseline), 'refused'));
  return untestedDifferences(differences).length > 0
    ? withUntested(outcome(), differences)
    : outcome(
        unmeasuredResult(
          'pass',
          SKIPPED_TEXTS[differences?.some(({ acceptedUntil }) => acceptedUntil) ? 'accepted' : 'pass'],
        ),
      );
}

function unmeasuredResult(verdict: Verdict, text: string, configuration?: MetricResult['configuration']): MetricResult {
  return { metric: 'candidate', action: 'fail', pairs: 0, verdict, text, ...(configuration && { configuration }) };
}
