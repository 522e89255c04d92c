/**
 * Decides the stage in which both sides stay up. Two clusters are one sample however long they run, and a gate has time for three or
 * a few more. That is too few for a test of ranks. So the limits are wide, and the rounds that exceed them are counted.
 */
import type { Pair } from '../../results/gate.ts';
import type { Verdict } from '../../results/run/index.ts';
import { binomialUpperTail, logRatios, median } from '../../results/stats/index.ts';
import { measuredRules, metricFigures, ROUNDS_ERROR_SHARE, type MetricRuling } from './decide.ts';
import type { Rule } from './metrics.ts';
import { countExcesses, ERROR_RATES } from './worse.ts';

/** How often equal sides may exceed the limit of one metric in one round. Assumed, and checked by `npm run bench -- gate-replay`. */
export const CHANCE_PER_ROUND = 1 / 40;
/** Two rounds cannot keep the rate of false alarms. */
export const LEAST_ROUNDS = 3;
/** Assumed: a pass allows fewer rounds than this share in which only the candidate was worse. Of three or four, that is none. */
const CHANCE_SHARE = 1 / 4;

/** Starting six members, the warm-up and the audit. Source: measured on two CPUs. */
const UPKEEP_S = 8;
/** The shortest has one expiry of a lease, and the longest sees what happens every five minutes. */
const LOAD_S = { least: 12, most: 330 };
const SHORTEST_ROUND_S = UPKEEP_S + LOAD_S.least;

/** More time goes in equal parts to more rounds, which see what comes only in some, and to longer ones, which see rarer stalls. */
export function roundsIn(budgetS: number): { count: number; loadS: number } {
  const shortest = budgetS / SHORTEST_ROUND_S;
  const count = Math.max(1, Math.floor(Math.min(shortest, Math.max(LEAST_ROUNDS, Math.sqrt(shortest)))));
  return { count, loadS: Math.min(LOAD_S.most, Math.max(LOAD_S.least, Math.floor(budgetS / count) - UPKEEP_S)) };
}

export function budgetOfRoundsS(count: number): number {
  return SHORTEST_ROUND_S * count ** 2;
}

/** Metrics that neither side measured are left out. */
export function decideRounds(rounds: readonly Pair[], rules: readonly Rule[]): MetricRuling[] {
  const measured = measuredRules(rounds, rules);
  const falseAlarms = (ERROR_RATES.falseAlarms * ROUNDS_ERROR_SHARE) / measured.length;
  return measured.map((rule): MetricRuling => {
    const { compared, worse, better, worstRatio } = countExcesses(rule);
    const figures = { ...metricFigures(rounds, rule), pairs: compared };
    if (compared === 0) return { id: 'no-ratio', ...figures, verdict: 'inconclusive', obstacle: 'one-sided' };
    // A round in which the baseline was as much worse shows what chance does on this machine.
    const unmatched = worse - better;
    const isWorse = binomialUpperTail(compared, CHANCE_PER_ROUND, unmatched) <= falseAlarms;
    const isWithin = compared >= LEAST_ROUNDS && unmatched < CHANCE_SHARE * compared && 2 * worse < compared;
    const verdict: Verdict = isWorse ? 'fail' : isWithin ? 'pass' : 'inconclusive';
    const logs = logRatios(rule.pairs);
    const ratio = logs.length === compared ? Math.exp(median(logs)) : undefined;
    return { id: 'rounds', ...figures, verdict, ratio, worseIn: worse, worstRatio };
  });
}
