/** Decides a gate from what it has measured so far. */
import { normalQuantile } from '../../../common/base/normal-quantile.ts';
import type { Pair, Side } from '../../results/gate.ts';
import { worstVerdict, type Verdict } from '../../results/run/index.ts';
import { INTERVAL_TAIL, logRatios, median, ratioOf } from '../../results/stats/index.ts';
import type { Ruling } from '../ruling.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import { diskSteadiness, type DiskRuling } from './disk-noise.ts';
import { judgeFaults, type FaultRuling, type SideFault } from './faults.ts';
import { metricOf, type Rule } from './metrics.ts';
import type { MetricFigures } from './ranking.ts';
import { LEAST_ROUNDS } from './rounds.ts';
import { excesses, judgeMetric, minPValue, outliers, pWithin, type Alpha, type PairedMetric } from './worse.ts';

/** The first pairs only choose the suspects. A metric that chance made a suspect must not fail for the same chance. */
export const SCREENING_PAIRS = 2;

/**
 * A fail takes at least eight pairs after the screening, and a pass six in all. The levels do not depend on the number of metrics.
 * `npm run bench -- gate-replay` shows the error rates of whole gates, with all their metrics and a look after each pair.
 */
export const PAIRS_ALPHA: Alpha = { fail: 0.005, pass: INTERVAL_TAIL };
/** The strictest levels that three rounds can reach. False alarms are rare only because the limits of these metrics are wide. */
const ROUNDS_ALPHA: Alpha = { fail: minPValue(LEAST_ROUNDS), pass: minPValue(LEAST_ROUNDS) };

/** By how many standard errors a change must clear a limit, so that nine of ten gates show it. */
export function neededErrors(alpha: number): number {
  return normalQuantile(0.9) - normalQuantile(alpha);
}

/** `doubt` counts only if the verdict is inconclusive. */
export type MetricRuling =
  | Ruling<'no-ratio' | 'generator' | 'rounds', MetricFigures & { doubt?: undefined }>
  | Ruling<'ratio', MetricFigures & { doubt: 'noise' | 'few-pairs' }>;

/** A stage that was not planned is absent. One that was planned and did not run is empty. */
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

/** Metrics that neither side measured are left out. */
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
  const disk = diskSteadiness(pairs, rules);
  const isBlurredByDisk = (one: MetricRuling): boolean =>
    isUndecided(one) && metricOf(one.metric).followsDisk && (disk.moved ?? 0) > one.margin!;
  const blamesDisk = verdict === 'inconclusive' && results.some(isBlurredByDisk);
  return { verdict, results, faults, disk: { ...disk, verdict: blamesDisk ? 'inconclusive' : 'pass' } };
}

/** It keeps the gate from passing, and more measurements can change that. */
export function isUndecided({ action, verdict, obstacle }: MetricFigures): boolean {
  return action === 'fail' && verdict === 'inconclusive' && obstacle === undefined;
}

export function judgePairs(rule: Rule & PairedMetric, pairs: readonly Pair[]): MetricRuling {
  const count = logRatios(rule.pairs).length;
  const figures = { ...judgedFigures(rule, pairs, PAIRS_ALPHA, SCREENING_PAIRS), pairs: count };
  const { verdict, baseline, candidate } = figures;
  const hasVanished = Boolean(baseline) && candidate === 0;
  if (count === 0) return { id: 'no-ratio', ...figures, ...(!hasVanished && { obstacle: 'one-sided' }) };
  const { ratio, interval, noise } = ratioOf(rule.pairs);
  const result = { ...figures, ratio, interval };
  if (rule.metric === 'maxRatePerS' && isRateOfGenerator(pairs, verdict)) {
    return { id: 'generator', ...result, verdict: 'inconclusive', ruledOut: undefined, obstacle: 'generator' };
  }
  if (minPValue(count) > PAIRS_ALPHA.pass) return { id: 'ratio', ...result, doubt: 'few-pairs' };
  const standardError = noise / Math.sqrt(count - SCREENING_PAIRS);
  const couldHaveSeen = Math.expm1(Math.log1p(rule.smallestEffect) + neededErrors(PAIRS_ALPHA.fail) * standardError);
  return { id: 'ratio', ...result, noise, couldHaveSeen, ...(verdict !== 'pass' && outliers(rule)), doubt: 'noise' };
}

function judgeRounds(rule: Rule & PairedMetric, rounds: readonly Pair[]): MetricRuling {
  const count = rule.pairs.filter(
    ({ baseline, candidate }) => baseline !== undefined && candidate !== undefined,
  ).length;
  const figures = { ...judgedFigures(rule, rounds, ROUNDS_ALPHA), pairs: count };
  if (count === 0) return { id: 'no-ratio', ...figures, obstacle: 'one-sided' };
  const { ratio, noise } = logRatios(rule.pairs).length === count ? ratioOf(rule.pairs) : {};
  return { id: 'rounds', ...figures, ratio, ...(count >= LEAST_ROUNDS && { noise }), ...excesses(rule) };
}

function judgedFigures(
  rule: Rule & PairedMetric,
  pairs: readonly Pair[],
  alpha: Alpha,
  screeningPairs = 0,
): Omit<MetricFigures, 'pairs'> {
  const { metric, action, smallestEffect, margin, acceptedUntil } = rule;
  const verdict = judgeMetric(rule, alpha, screeningPairs);
  const baseline = medianOf(pairs, 'baseline', metric);
  const candidate = medianOf(pairs, 'candidate', metric);
  const figures = { metric, verdict, action, baseline, candidate, smallestEffect, margin, acceptedUntil };
  if (verdict !== 'pass') return figures;
  return { ...figures, ruledOut: pWithin(rule, smallestEffect) <= alpha.pass ? smallestEffect : margin };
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

/** Passes if no gate of equal sides failed, and one passed. */
export function selfTestVerdict({ pass, fail }: Record<Verdict, number>, isCutShort: boolean): Verdict {
  return fail > 0 ? 'fail' : pass > 0 && !isCutShort ? 'pass' : 'inconclusive';
}

/** Metrics that only warn do not count. */
function gateVerdict(results: readonly MetricFigures[], faults: readonly FaultRuling[]): Verdict {
  const deciding = [
    ...results.filter(({ action }) => action === 'fail'),
    ...faults.filter(({ verdict }) => verdict !== 'pass'),
  ];
  return worstVerdict(deciding.map(({ verdict }) => verdict));
}
