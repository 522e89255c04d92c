/** Decides a gate from its pairs. */
import { normalQuantile } from '../../../common/base/normal-quantile.ts';
import { countOf, formatMs, formatShare, worstVerdict, type Verdict } from '../../results/run/index.ts';
import { ascending, interpolatedQuantile, logRatios, median, ratioOf } from '../../results/stats/index.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import type { GateDocument, MetricResult, Pair, Side } from '../../results/gate.ts';
import { metricOf, type Rule } from './metrics.ts';
import {
  ERROR_RATES,
  leastFalseAlarms,
  worseText,
  worseVerdicts,
  type ErrorRates,
  type PairedMetric,
} from './worse.ts';

/** The regression that a gate `could have seen` is found in nine of ten gates. */
const POWER = 0.9;

/**
 * When the pairs are judged, as shares of the time budget. Each look may use its share of the error rates; all shares together
 * are 1, so that the rates hold for the whole gate, however the looks depend on each other (Bonferroni's inequality).
 * A look waits for `leastPairs`: with fewer, the first could pass hardly any metric, and the second could fail none.
 */
export const LOOKS = [
  { atShare: 0.25, errorShare: 0.1, leastPairs: 9 },
  { atShare: 0.5, errorShare: 0.2, leastPairs: 15 },
  { atShare: 0.75, errorShare: 0.3, leastPairs: 18 },
  { atShare: 1, errorShare: 0.4, leastPairs: 0 },
] as const;

/** The latest look from `next` on that is due, if one more pair would end at this share of the time budget. */
export function dueLook(next: number, pairCount: number, share: number): number | undefined {
  const look = LOOKS.findLastIndex(({ atShare, leastPairs }) => share >= atShare && pairCount >= leastPairs);
  return look >= next ? look : undefined;
}

export type Decision = Pick<GateDocument, 'verdict' | 'results' | 'disk'>;
type DiskWitness = GateDocument['disk'];

/** `look`: an index in LOOKS. Metrics that neither side measured are left out. */
export function decide(pairs: readonly Pair[], rules: readonly Rule[], look: number): Decision {
  const judged = judge(pairs, rules, look);
  const disk = witness(pairs, rules);
  const { falseAlarms } = errorRatesAt(look);
  // Holm's correction divides the rate by the number of metrics for the first one.
  const z = normalQuantile(POWER) - normalQuantile(falseAlarms / Math.max(1, judged.length));
  const results = judged.map(({ rule, verdict }): MetricResult => {
    const { metric, smallestEffect, action, acceptedUntil } = rule;
    const count = logRatios(rule.pairs).length;
    const [baseline, candidate] = [medianOf(pairs, 'baseline', metric), medianOf(pairs, 'candidate', metric)];
    const result = { metric, action, verdict, pairs: count, baseline, candidate, smallestEffect, acceptedUntil };
    if (count === 0) return { ...result, ...withoutRatio(result) };
    const { ratio, interval, error } = ratioOf(rule.pairs);
    if (metric === 'maxRatePerS' && isRateOfGenerator(pairs, verdict)) {
      const text = `${rule.name}: the load generator was the bottleneck.`;
      return { ...result, ratio, interval, verdict: 'inconclusive', obstacle: 'generator', text };
    }
    // A profile that passes early is not run again. With a regression it would have been, so its few pairs are no limit.
    const canDecide = verdict === 'pass' || leastFalseAlarms(count, judged.length) <= falseAlarms;
    const undecided = followsMovedDisk(rule, verdict, disk)
      ? `inconclusive. ${disk.text.replace(/\.$/, '')}`
      : canDecide
        ? `too close to ${formatShare(smallestEffect)} to decide`
        : `too few pairs to decide (${count})`;
    const couldHaveSeen = canDecide ? Math.expm1(Math.log1p(smallestEffect) + z * error) : undefined;
    return { ...result, ratio, interval, couldHaveSeen, text: worseText(rule, verdict, undecided) };
  });
  const isDiskToBlame = judged.some(({ rule, verdict }) => followsMovedDisk(rule, verdict, disk));
  return { verdict: verdictOf(results), results, disk: isDiskToBlame ? { ...disk, verdict: 'inconclusive' } : disk };
}

function medianOf(pairs: readonly Pair[], side: Side, figure: string): number | undefined {
  const values = pairs.flatMap((pair) => pair[side][figure] ?? []);
  return values.length === 0 ? undefined : median(values);
}

function withoutRatio({
  metric,
  baseline,
  candidate,
}: Omit<MetricResult, 'text'>): Pick<MetricResult, 'text' | 'obstacle'> {
  const { name, format } = metricOf(metric);
  const [before, after] = [baseline, candidate].map((value) => (value === undefined ? 'not measured' : format(value)));
  const text = `${name}: ${before} for the baseline, ${after} for the candidate.`;
  return baseline && candidate === 0 ? { text } : { text, obstacle: 'one-sided' };
}

/** A side whose generator was at its limit could do more. Such a candidate can only pass, and only against a baseline that could not. */
function isRateOfGenerator(pairs: readonly Pair[], verdict: Verdict): boolean {
  const isLimited = (side: Side): boolean =>
    (medianOf(pairs, side, 'generatorCpuShare') ?? 0) > DEFAULT_THRESHOLDS.generatorCpu.value;
  return isLimited('candidate') && (isLimited('baseline') || verdict === 'fail');
}

/** The metrics for which it is worth measuring more pairs. */
export function openMetrics({ verdict, results }: Decision): MetricResult[] {
  if (verdict === 'fail') return [];
  return results.filter((one) => one.action === 'fail' && one.verdict !== 'pass' && one.obstacle === undefined);
}

/** Its change as a part of its limit: above 1, it is worse by more than that. */
export function excessOf({ metric, ratio = 1, smallestEffect = 1 }: MetricResult): number {
  return (Math.log(ratio) * (metricOf(metric).better === 'lower' ? 1 : -1)) / Math.log1p(smallestEffect);
}

/** The metrics that fail the gate, the worst first. A fault of the candidate is none. */
export function failedMetrics(results: readonly MetricResult[]): MetricResult[] {
  return results
    .filter(({ verdict, action, ratio }) => verdict === 'fail' && action === 'fail' && ratio !== undefined)
    .sort((a, b) => excessOf(b) - excessOf(a));
}

/** Passes if no gate of equal sides failed, and one passed. */
export function selfTestVerdict({ pass, fail }: Record<Verdict, number>, isCutShort: boolean): Verdict {
  return fail > 0 ? 'fail' : pass > 0 && !isCutShort ? 'pass' : 'inconclusive';
}

function errorRatesAt(look: number): ErrorRates {
  const { errorShare } = LOOKS[look]!;
  return { falseAlarms: ERROR_RATES.falseAlarms * errorShare, missed: ERROR_RATES.missed * errorShare };
}

interface Judged {
  readonly rule: Rule & PairedMetric;
  readonly verdict: Verdict;
}

function judge(pairs: readonly Pair[], rules: readonly Rule[], look: number): Judged[] {
  const measured = rules.flatMap((rule) => {
    const { metric } = rule;
    const figures = pairs.map((pair) => ({ baseline: pair.baseline[metric], candidate: pair.candidate[metric] }));
    const isMeasured = figures.some(({ baseline, candidate }) => baseline || candidate);
    return isMeasured ? [{ ...metricOf(metric), ...rule, pairs: figures }] : [];
  });
  // A metric that only warns takes nothing from the error rate of those that decide.
  const verdicts = new Map<Rule, Verdict>();
  for (const action of ['fail', 'warn'] as const) {
    const group = measured.filter((rule) => rule.action === action);
    worseVerdicts(group, errorRatesAt(look)).forEach((verdict, i) => verdicts.set(group[i]!, verdict));
  }
  return measured.map((rule) => ({ rule, verdict: verdicts.get(rule)! }));
}

/** Metrics that only warn do not count. */
export function verdictOf(results: readonly Pick<MetricResult, 'action' | 'verdict'>[]): Verdict {
  return worstVerdict(results.filter(({ action }) => action === 'fail').map(({ verdict }) => verdict));
}

/** With fewer probes, the slowest and the fastest tenth are single probes. */
const LEAST_PROBES = 10;

/**
 * Tells how much the disk moved. The sides take turns of a tenth of a second, so that a disk that moves affects both alike. It
 * cannot make the candidate look worse, but it makes the noise larger.
 */
function witness(pairs: readonly Pair[], rules: readonly Rule[]): DiskWitness {
  const probesMs = ascending(pairs.flatMap(({ diskMs }) => diskMs ?? []));
  if (probesMs.length === 0) {
    return {
      verdict: 'pass',
      text: 'The disk was not probed, because a side is a running cluster or the sides use different disks.',
    };
  }
  const [fastMs, slowMs] = [interpolatedQuantile(probesMs, 0.1), interpolatedQuantile(probesMs, 0.9)];
  const took = `a sync took ${formatMs(fastMs)} to ${formatMs(slowMs)}`;
  if (probesMs.length < LEAST_PROBES) {
    const text = `${countOf(probesMs.length, 'disk probe')} ${probesMs.length === 1 ? 'is' : 'are'} too few to tell whether the disk was steady: ${took}.`;
    return { verdict: 'pass', text };
  }
  const moved = slowMs / fastMs - 1;
  const effects = rules
    .filter(({ metric }) => metricOf(metric).followsDisk)
    .map(({ smallestEffect }) => smallestEffect);
  const isSteady = moved <= Math.min(...effects);
  return { verdict: 'pass', moved, text: `${isSteady ? 'The disk was steady' : 'The disk was noisy'}: ${took}.` };
}

function followsMovedDisk({ metric, smallestEffect }: Rule, verdict: Verdict, { moved = 0 }: DiskWitness): boolean {
  return verdict === 'inconclusive' && metricOf(metric).followsDisk && moved > smallestEffect;
}
