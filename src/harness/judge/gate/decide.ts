/** Decides a gate from its pairs. */
import { normalQuantile } from '../../../common/base/normal-quantile.ts';
import type { MetricResult, Pair, Side } from '../../results/gate.ts';
import { worstVerdict, type Verdict } from '../../results/run/index.ts';
import { ascending, interpolatedQuantile, logRatios, median, ratioOf } from '../../results/stats/index.ts';
import type { Ruling } from '../ruling.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import { metricOf, type Rule } from './metrics.ts';
import { ERROR_RATES, leastFalseAlarms, worseVerdicts, type PairedMetric } from './worse.ts';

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

type MetricFigures = Omit<MetricResult, 'text'>;

/** `doubt` counts only if the verdict is inconclusive. */
export type MetricRuling =
  | Ruling<'no-ratio' | 'generator', MetricFigures>
  | Ruling<'ratio', MetricFigures & { doubt: 'noisy-disk' | 'near-limit' | 'few-pairs' }>;

/** `moved` is 0.3 if the slow probes took 30 % longer than the fast ones. */
export type DiskRuling =
  | Ruling<'unprobed', { moved?: undefined }>
  | Ruling<'few-probes' | 'steady' | 'noisy', { probes: number; fastMs: number; slowMs: number; moved?: number }>;

export interface Decision {
  readonly verdict: Verdict;
  readonly results: readonly MetricRuling[];
  readonly disk: DiskRuling & { readonly verdict: Verdict };
}

/** `look`: an index in LOOKS. Metrics that neither side measured are left out. */
export function decide(pairs: readonly Pair[], rules: readonly Rule[], look: number): Decision {
  const { errorShare } = LOOKS[look]!;
  const errorRates = { falseAlarms: ERROR_RATES.falseAlarms * errorShare, missed: ERROR_RATES.missed * errorShare };
  const measured = measuredRules(pairs, rules);
  // A metric that only warns takes nothing from the error rate of those that decide.
  const verdicts = new Map<Rule, Verdict>();
  for (const action of ['fail', 'warn'] as const) {
    const group = measured.filter((rule) => rule.action === action);
    worseVerdicts(group, errorRates).forEach((verdict, i) => verdicts.set(group[i]!, verdict));
  }
  const disk = diskSteadiness(pairs, rules);
  const blamesDisk = (rule: Rule): boolean =>
    verdicts.get(rule) === 'inconclusive' &&
    metricOf(rule.metric).followsDisk &&
    (disk.moved ?? 0) > rule.smallestEffect;
  // Holm's correction divides the rate by the number of metrics for the first one.
  const z = normalQuantile(POWER) - normalQuantile(errorRates.falseAlarms / Math.max(1, measured.length));
  const results = measured.map((rule): MetricRuling => {
    const { metric, smallestEffect, action, acceptedUntil } = rule;
    const [verdict, count] = [verdicts.get(rule)!, logRatios(rule.pairs).length];
    const [baseline, candidate] = [medianOf(pairs, 'baseline', metric), medianOf(pairs, 'candidate', metric)];
    const result = { metric, action, verdict, pairs: count, baseline, candidate, smallestEffect, acceptedUntil };
    const hasVanished = Boolean(baseline) && candidate === 0;
    if (count === 0) return { id: 'no-ratio', ...result, ...(!hasVanished && { obstacle: 'one-sided' }) };
    const { ratio, interval, error } = ratioOf(rule.pairs);
    if (metric === 'maxRatePerS' && isRateOfGenerator(pairs, verdict)) {
      return { id: 'generator', ...result, ratio, interval, verdict: 'inconclusive', obstacle: 'generator' };
    }
    // A profile that passes early is not run again. With a regression it would have been, so its few pairs are no limit.
    const canDecide = verdict === 'pass' || leastFalseAlarms(count, measured.length) <= errorRates.falseAlarms;
    const doubt = blamesDisk(rule) ? 'noisy-disk' : canDecide ? 'near-limit' : 'few-pairs';
    const couldHaveSeen = canDecide ? Math.expm1(Math.log1p(smallestEffect) + z * error) : undefined;
    return { id: 'ratio', ...result, ratio, interval, couldHaveSeen, doubt };
  });
  const diskVerdict = measured.some(blamesDisk) ? 'inconclusive' : 'pass';
  return { verdict: gateVerdict(results), results, disk: { ...disk, verdict: diskVerdict } };
}

function measuredRules(pairs: readonly Pair[], rules: readonly Rule[]): (Rule & PairedMetric)[] {
  return rules.flatMap((rule) => {
    const { metric } = rule;
    const figures = pairs.map((pair) => ({ baseline: pair.baseline[metric], candidate: pair.candidate[metric] }));
    const isMeasured = figures.some(({ baseline, candidate }) => baseline || candidate);
    return isMeasured ? [{ ...metricOf(metric), ...rule, pairs: figures }] : [];
  });
}

function medianOf(pairs: readonly Pair[], side: Side, figure: string): number | undefined {
  const values = pairs.flatMap((pair) => pair[side][figure] ?? []);
  return values.length === 0 ? undefined : median(values);
}

/** A side whose generator was at its limit could do more. Such a candidate can only pass, and only against a baseline that could not. */
function isRateOfGenerator(pairs: readonly Pair[], verdict: Verdict): boolean {
  const isLimited = (side: Side): boolean =>
    (medianOf(pairs, side, 'generatorCpuShare') ?? 0) > DEFAULT_THRESHOLDS.generatorCpu.value;
  return isLimited('candidate') && (isLimited('baseline') || verdict === 'fail');
}

/** The metrics for which it is worth measuring more pairs. */
export function openMetrics({ verdict, results }: Decision): MetricRuling[] {
  if (verdict === 'fail') return [];
  return results.filter((one) => one.action === 'fail' && one.verdict !== 'pass' && one.obstacle === undefined);
}

/** Its change as a part of its limit: above 1, it is worse by more than that. */
export function excessOf({ metric, ratio = 1, smallestEffect = 1 }: MetricFigures): number {
  return (Math.log(ratio) * (metricOf(metric).better === 'lower' ? 1 : -1)) / Math.log1p(smallestEffect);
}

/** The metrics that fail the gate, the worst first. A fault of the candidate is none. */
export function failedMetrics(results: readonly MetricFigures[]): MetricFigures[] {
  return results
    .filter(({ verdict, action, ratio }) => verdict === 'fail' && action === 'fail' && ratio !== undefined)
    .sort((a, b) => excessOf(b) - excessOf(a));
}

/** Passes if no gate of equal sides failed, and one passed. */
export function selfTestVerdict({ pass, fail }: Record<Verdict, number>, isCutShort: boolean): Verdict {
  return fail > 0 ? 'fail' : pass > 0 && !isCutShort ? 'pass' : 'inconclusive';
}

/** Metrics that only warn do not count. */
export function gateVerdict(results: readonly MetricFigures[]): Verdict {
  return worstVerdict(results.filter(({ action }) => action === 'fail').map(({ verdict }) => verdict));
}

/** With fewer probes, the slowest and the fastest tenth are single probes. */
const LEAST_PROBES = 10;

/**
 * Tells how much the disk moved. The sides take turns of a tenth of a second, so that a disk that moves affects both alike. It
 * cannot make the candidate look worse, but it makes the noise larger.
 */
function diskSteadiness(pairs: readonly Pair[], rules: readonly Rule[]): DiskRuling {
  const probesMs = ascending(pairs.flatMap(({ diskMs }) => diskMs ?? []));
  const probes = probesMs.length;
  if (probes === 0) return { id: 'unprobed' };
  const [fastMs, slowMs] = [interpolatedQuantile(probesMs, 0.1), interpolatedQuantile(probesMs, 0.9)];
  if (probes < LEAST_PROBES) return { id: 'few-probes', probes, fastMs, slowMs };
  const moved = slowMs / fastMs - 1;
  const isSteady = rules.every((rule) => !metricOf(rule.metric).followsDisk || moved <= rule.smallestEffect);
  return { id: isSteady ? 'steady' : 'noisy', probes, fastMs, slowMs, moved };
}
