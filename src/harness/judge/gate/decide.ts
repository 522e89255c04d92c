/** Decides a gate from its pairs. */
import { normalQuantile } from '../../../common/base/normal-quantile.ts';
import type { MetricResult, Pair, Side } from '../../results/gate.ts';
import { worstVerdict, type Verdict } from '../../results/run/index.ts';
import { ascending, interpolatedQuantile, logRatios, median, ratioOf, sum } from '../../results/stats/index.ts';
import type { Ruling } from '../ruling.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import { isOfStage, METRIC_NAMES, metricOf, type Rule } from './metrics.ts';
import { ERROR_RATES, judgeMetrics, leastFalseAlarms, type Judged, type PairedMetric } from './worse.ts';

/** The regression that a gate `could have seen` is found in nine of ten gates. */
const POWER = 0.9;

/** The share of the false alarms that is left to the stage in which both sides stay up. */
export const ROUNDS_ERROR_SHARE = 0.02;

/**
 * When the pairs are judged, as shares of the time budget. Each look may use its share of the error rates; all shares together
 * are 1, so that the rates hold for the whole gate, however the looks depend on each other (Bonferroni's inequality).
 * A look waits for `leastPairs`: with fewer, the first could pass hardly any metric, and the second could fail none.
 */
export const LOOKS = [
  { atShare: 0.25, errorShare: 0.1 - ROUNDS_ERROR_SHARE, leastPairs: 9 },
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
  | Ruling<'no-ratio' | 'generator' | 'rounds', MetricFigures>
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

/**
 * A slow machine has too few pairs for some looks, and its last look gets their shares. An earlier look does not: with a larger share
 * than a later one, it could pass a metric that the later one takes back after its profile has been stopped.
 */
export function errorShareOf(look: number, taken: readonly number[] = [...LOOKS.keys()]): number {
  const isLast = look === LOOKS.length - 1;
  const shares = LOOKS.filter((_, i) => i === look || (isLast && !taken.includes(i)));
  return sum(shares, ({ errorShare }) => errorShare);
}

/** `look`: an index in LOOKS. `taken`: the earlier looks, by default all. Metrics that neither side measured are left out. */
export function decide(
  pairs: readonly Pair[],
  rules: readonly Rule[],
  look: number,
  taken?: readonly number[],
): Decision {
  const errorShare = errorShareOf(look, taken);
  const errorRates = { falseAlarms: ERROR_RATES.falseAlarms * errorShare, missed: ERROR_RATES.missed * errorShare };
  const measured = measuredRules(pairs, rules);
  // A metric that only warns takes nothing from the error rate of those that decide.
  const judged = new Map<Rule, Judged>();
  for (const action of ['fail', 'warn'] as const) {
    const group = measured.filter((rule) => rule.action === action);
    judgeMetrics(group, errorRates).forEach((one, i) => judged.set(group[i]!, one));
  }
  const disk = diskSteadiness(pairs, rules);
  const blamesDisk = (rule: Rule): boolean =>
    judged.get(rule)!.verdict === 'inconclusive' &&
    metricOf(rule.metric).followsDisk &&
    (disk.moved ?? 0) > rule.smallestEffect;
  // Holm's correction divides the rate by the number of metrics for the first one.
  const z = normalQuantile(POWER) - normalQuantile(errorRates.falseAlarms / Math.max(1, measured.length));
  const results = measured.map((rule): MetricRuling => {
    const { metric, smallestEffect } = rule;
    const result = { ...metricFigures(pairs, rule), ...judged.get(rule)!, pairs: logRatios(rule.pairs).length };
    const { verdict, pairs: count, baseline, candidate } = result;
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

/** A figure of 0 on both sides means that they do not have it, such as the bytes between the members of one. With a floor it is a result. */
export function measuredRules(pairs: readonly Pair[], rules: readonly Rule[]): (Rule & PairedMetric)[] {
  return rules.flatMap((rule) => {
    const metric = metricOf(rule.metric);
    const figures = pairs.map((pair) => ({
      baseline: pair.baseline[rule.metric],
      candidate: pair.candidate[rule.metric],
    }));
    const isResult = (value: number | undefined): boolean => Boolean(value === 0 ? metric.floor : value);
    const isMeasured = figures.some(({ baseline, candidate }) => isResult(baseline) || isResult(candidate));
    return isMeasured ? [{ ...metric, ...rule, pairs: figures }] : [];
  });
}

export function metricFigures(pairs: readonly Pair[], rule: Rule): Omit<MetricFigures, 'verdict' | 'pairs'> {
  const { metric, action, smallestEffect, acceptedUntil } = rule;
  const [baseline, candidate] = [medianOf(pairs, 'baseline', metric), medianOf(pairs, 'candidate', metric)];
  return { metric, action, baseline, candidate, smallestEffect, acceptedUntil };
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
export function excessOf({
  metric,
  ratio = 1,
  baseline = 0,
  candidate = 0,
  smallestEffect = 1,
}: MetricFigures): number {
  const { better, floor = 0 } = metricOf(metric);
  const change = baseline < floor ? Math.max(candidate, floor) / floor : ratio;
  return (Math.log(change) * (better === 'lower' ? 1 : -1)) / Math.log1p(smallestEffect);
}

/** For sorting: the worst comes first. Of those that failed in the stage, it is the one that can explain the others. */
export function byBlame(a: MetricFigures, b: MetricFigures): number {
  const areOfStage = [a, b].every(({ metric, verdict }) => isOfStage(metric) && verdict === 'fail');
  const place = ({ metric }: MetricFigures): number => METRIC_NAMES.findIndex((name) => name === metric);
  return areOfStage ? place(a) - place(b) : excessOf(b) - excessOf(a);
}

/** The metrics that fail the gate, the worst first. A fault of the candidate is none. */
export function failedMetrics<Result extends MetricFigures>(results: readonly Result[]): Result[] {
  return results
    .filter(({ verdict, action, metric }) => verdict === 'fail' && action === 'fail' && metric !== 'candidate')
    .sort(byBlame);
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
