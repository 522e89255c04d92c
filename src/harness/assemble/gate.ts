/** Builds the stored verdict, results and notes of a gate from its decision. */
import type { Decision } from '../judge/gate/decide.ts';
import { metricOf } from '../judge/gate/metrics.ts';
import type { Difference, GateDocument, MetricResult } from '../results/gate.ts';
import { diskText, metricText, describeFault } from '../wording/gate.ts';
import { SKIPPED_TEXTS } from '../wording/skipped-gate.ts';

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

/** The outcome of a gate whose sides are identical, apart from the `untested` differences. */
export function describeSkipped(untested: readonly Difference[]): DescribedDecision {
  const verdict = untested.some(({ affectsPerformance }) => affectsPerformance) ? 'inconclusive' : 'pass';
  return {
    verdict,
    results: [{ metric: 'candidate', action: 'fail', pairs: 0, verdict, text: SKIPPED_TEXTS[verdict] }],
    notes: [],
    disk: { verdict: 'pass', text: SKIPPED_TEXTS.disk },
  };
}
