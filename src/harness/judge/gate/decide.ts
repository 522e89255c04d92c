/** Computes a gate's verdict from its measurements so far. */
import { normalQuantile } from '../../../common/base/normal-quantile.ts';
import type { Pair, Side } from '../../results/gate.ts';
import { worstVerdict, type Verdict } from '../../results/run/index.ts';
import { logRatios, median, ratioOf, type PairedFigure } from '../../results/stats/index.ts';
import type { Ruling } from '../ruling.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import { judgeDiskStability, type DiskRuling } from './disk-noise.ts';
import { judgeFaults, type FaultRuling, type SideFault } from './faults.ts';
import { MIN_PAIRS, pairsAlpha, ROUNDS_ALPHA, SCREENING_PAIRS } from './levels.ts';
import { metricOf, type Rule } from './metrics.ts';
import type { MetricFigures } from './ranking.ts';
import { MIN_ROUNDS } from './rounds.ts';
import {
  excesses,
  applyFloor,
  judgeMetric,
  judgeOutliers,
  meanExcess,
  swapSides,
  outliers,
  pWithin,
  pWorse,
  type Alpha,
  type PairedMetric,
} from './regression-test.ts';

/** Returns how many standard errors a change must be from a bound for the test to have 90% power. */
export function zForPower(alpha: number): number {
  return normalQuantile(0.9) - normalQuantile(alpha);
}

/** The judge's result for one metric. `doubt` only applies if the verdict is inconclusive. */
export type MetricRuling =
  | Ruling<'no-ratio' | 'generator' | 'rounds', MetricFigures & { doubt?: undefined }>
  | Ruling<'ratio', MetricFigures & { doubt: 'noise' | 'few-pairs' }>;

/** A gate's measurements. A stage is absent if it was not planned, and empty if it was planned but did not run. */
export interface Evidence {
  readonly pairs?: readonly Pair[] | undefined;
  readonly rounds?: readonly Pair[] | undefined;
  readonly faults?: readonly SideFault[];
  readonly isCutShort?: boolean;
}

export interface Decision {
  readonly verdict: Verdict;
  readonly results: readonly MetricRuling[];
  readonly faults: readonly FaultRuling[];
  readonly disk: DiskRuling & { readonly verdict: Verdict };
}

/** Decides the gate, ignoring metrics that neither side measured. */
export function decide(evidence: Evidence, rules: readonly Rule[]): Decision {
  const { pairs = [], rounds = [] } = evidence;
  const results = [
    ...measuredRules(pairs, rules).map((rule) => judgePairs(rule, pairs)),
    ...measuredRules(rounds, rules).map((rule) => judgeRounds(rule, rounds)),
  ];
  const faults = judgeFaults(evidence.faults ?? [], evidence.isCutShort);
  const stage = (['pairs', 'rounds'] as const).find((name) => evidence[name]?.length === 0);
  const hasEndedEarly = evidence.isCutShort === true || gateVerdict(results, faults) === 'fail';
  if (stage !== undefined && !hasEndedEarly) faults.push({ id: 'not-run', verdict: 'inconclusive', stage });
  const verdict = gateVerdict(results, faults);
  const disk = judgeDiskStability(pairs, rules);
  const isMaskedByDiskNoise = (one: MetricRuling): boolean =>
    isUndecided(one) && metricOf(one.metric).dependsOnDisk && (disk.moved ?? 0) > one.margin!;
  const blamesDisk = verdict === 'inconclusive' && results.some(isMaskedByDiskNoise);
  return { verdict, results, faults, disk: { ...disk, verdict: blamesDisk ? 'inconclusive' : 'pass' } };
}

/** Whether a metric blocks a pass and more measurements could change that. */
export function isUndecided({ action, verdict, obstacle }: MetricFigures): boolean {
  return action === 'fail' && verdict === 'inconclusive' && obstacle === undefined;
}

/** The test outcome for one metric. `count` is the number of pairs or rounds used. */
export type TestOutcome = Pick<MetricFigures, 'verdict' | 'ruledOut' | 'obstacle'> & { readonly count: number };

/** Computes only the verdict, without the descriptive statistics. */
export function testPairs(rule: Rule & PairedMetric, pairs: readonly Pair[]): TestOutcome {
  const count = logRatios(flooredPairs(rule)).length;
  const alpha = pairsAlpha(count);
  const verdict = worstVerdict([judgeMetric(rule, alpha, SCREENING_PAIRS), judgeOutliers(rule)]);
  if (count === 0) {
    const hasVanished =
      Boolean(sideMedian(pairs, 'baseline', rule.metric)) && sideMedian(pairs, 'candidate', rule.metric) === 0;
    if (!hasVanished) return { verdict, count, obstacle: 'one-sided' };
  }
  if (rule.metric === 'maxRatePerS' && isGeneratorBound(pairs, verdict)) {
    return { verdict: 'inconclusive', count, obstacle: 'generator' };
  }
  return { verdict, count, ...(verdict === 'pass' && { ruledOut: narrowestRuledOut(rule, alpha) }) };
}

function judgePairs(rule: Rule & PairedMetric, pairs: readonly Pair[]): MetricRuling {
  const { count, ...tested } = testPairs(rule, pairs);
  const figures = { ...ruleFigures(rule, pairs), ...tested, pairs: count };
  if (count === 0) return { id: 'no-ratio', ...figures };
  const { ratio, interval, noise } = ratioOf(flooredPairs(rule));
  const result = { ...figures, ratio, interval };
  if (tested.obstacle === 'generator') return { id: 'generator', ...result };
  if (count < MIN_PAIRS.pass) return { id: 'ratio', ...result, doubt: 'few-pairs' };
  const alpha = pairsAlpha(count);
  const standardError = noise / Math.sqrt(count - SCREENING_PAIRS);
  const couldHaveSeen = Math.expm1(Math.log1p(rule.smallestEffect) + zForPower(alpha.fail) * standardError);
  const described = { noise, couldHaveSeen, ...outliers(rule), ...improvement(rule, tested.verdict, alpha) };
  return { id: 'ratio', ...result, ...described, doubt: 'noise' };
}

function judgeRounds(rule: Rule & PairedMetric, rounds: readonly Pair[]): MetricRuling {
  const count = rule.pairs.filter(
    ({ baseline, candidate }) => baseline !== undefined && candidate !== undefined,
  ).length;
  // Three rounds all fall within the margin by chance in one of eight gates, so a pass also needs their mean to be within the threshold.
  const isMeanOver = meanExcess(rule) > 0;
  const verdict = worstVerdict([
    judgeMetric(rule, ROUNDS_ALPHA),
    judgeOutliers(rule),
    isMeanOver ? 'inconclusive' : 'pass',
  ]);
  const ruledOut = verdict === 'pass' && { ruledOut: narrowestRuledOut(rule, ROUNDS_ALPHA) };
  const figures = { ...ruleFigures(rule, rounds), verdict, ...ruledOut, pairs: count };
  if (count === 0) return { id: 'no-ratio', ...figures, obstacle: 'one-sided' };
  const { ratio, noise } = logRatios(rule.pairs).length === count ? ratioOf(rule.pairs) : {};
  const described = { ...excesses(rule), ...improvement(rule, verdict, ROUNDS_ALPHA) };
  return { id: 'rounds', ...figures, ratio, ...(count >= MIN_ROUNDS && { noise }), ...described };
}

function ruleFigures(rule: Rule, pairs: readonly Pair[]): Omit<MetricFigures, 'pairs' | 'verdict'> {
  const { metric, action, smallestEffect, margin, acceptedUntil } = rule;
  const baseline = sideMedian(pairs, 'baseline', metric);
  const candidate = sideMedian(pairs, 'candidate', metric);
  return { metric, action, baseline, candidate, smallestEffect, margin, acceptedUntil };
}

function flooredPairs(metric: PairedMetric): PairedFigure[] {
  return metric.pairs.map((pair) => applyFloor(pair, metric));
}

function narrowestRuledOut(metric: PairedMetric, alpha: Alpha): number {
  return pWithin(metric, metric.smallestEffect) <= alpha.pass ? metric.smallestEffect : metric.margin;
}

function improvement(metric: PairedMetric, verdict: Verdict, alpha: Alpha): Pick<MetricFigures, 'improved'> {
  return verdict === 'pass' && pWorse(swapSides(metric)) <= alpha.pass ? { improved: true } : {};
}

/**
 * Attaches the measured values to each rule, and drops the rules without any. Zero on both sides means "not applicable", such as
 * peer traffic for a single member, unless the metric has a floor.
 */
export function measuredRules(pairs: readonly Pair[], rules: readonly Rule[]): (Rule & PairedMetric)[] {
  return rules.flatMap((rule) => {
    const metric = metricOf(rule.metric);
    const figures = pairs.map((pair) => ({
      baseline: pair.baseline[rule.metric],
      candidate: pair.candidate[rule.metric],
    }));
    const isResult = (value: number | undefined): boolean => Boolean(value === 0 ? metric.floor : value);
    const isMeasured = figures.some(({ baseline, candidate }) => isResult(baseline) || isResult(candidate));
    // Spreading both objects would give each rule a different V8 shape, which makes the tests many times slower.
    const { name, better, limitMs = 0, floor = 0 } = metric;
    return isMeasured ? [{ name, better, limitMs, floor, pairs: figures, ...rule }] : [];
  });
}

function sideMedian(pairs: readonly Pair[], side: Side, figure: string): number | undefined {
  const values = pairs.flatMap((pair) => pair[side][figure] ?? []);
  return values.length === 0 ? undefined : median(values);
}

/**
 * Whether the throughput verdict reflects the load generator instead of etcd. A candidate with a saturated generator could have
 * done more, so it can pass but not fail, and only if the baseline's generator was not saturated.
 */
function isGeneratorBound(pairs: readonly Pair[], verdict: Verdict): boolean {
  const isLimited = (side: Side): boolean =>
    (sideMedian(pairs, side, 'generatorCpuShare') ?? 0) > DEFAULT_THRESHOLDS.generatorCpu.value;
  return isLimited('candidate') && (isLimited('baseline') || verdict === 'fail');
}

/** A self-test passes if none of its gates failed and at least one passed. */
export function selfTestVerdict({ pass, fail }: Record<Verdict, number>, isCutShort: boolean): Verdict {
  return fail > 0 ? 'fail' : pass > 0 && !isCutShort ? 'pass' : 'inconclusive';
}

/** Combines all results into one verdict, ignoring warn-only metrics. */
function gateVerdict(results: readonly MetricFigures[], faults: readonly FaultRuling[]): Verdict {
  const deciding = [
    ...results.filter(({ action }) => action === 'fail'),
    ...faults.filter(({ verdict }) => verdict !== 'pass'),
  ];
  return worstVerdict(deciding.map(({ verdict }) => verdict));
}
