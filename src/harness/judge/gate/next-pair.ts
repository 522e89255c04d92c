/** Chooses what the next pair of a gate measures, so that the time goes where it can change the answer. */
import type { Pair } from '../../results/gate.ts';
import { judgePairs, measuredRules, PAIRS_ALPHA, SCREENING_PAIRS } from './decide.ts';
import type { MetricName, Rule } from './metrics.ts';
import { minPValue, pWorse } from './worse.ts';

/** A metric is a suspect if all pairs of the screening were over its limit, or if more pairs say as much. */
const SUSPECT_ALPHA = minPValue(SCREENING_PAIRS);
/** Assumed: twice what a clear regression needs. A suspect that stays near its limit must not take the time of all other metrics. */
const MAX_PRIORITY_PAIRS = SCREENING_PAIRS + 2 * Math.ceil(-Math.log2(PAIRS_ALPHA.fail));
/** Assumed: after this share of the time, a margin that is ruled out is enough. The rest is a reserve for noisy machines. */
const NARROWING_SHARE = 0.5;

export interface NextPair {
  readonly step: 'screening' | 'confirming' | 'measuring';
  readonly metrics: readonly MetricName[];
}

/** `timeShare`: the share of the pairs' time budget at which the next pair would end. Undefined if no pair should follow. */
export function nextPair(pairs: readonly Pair[], rules: readonly Rule[], timeShare: number): NextPair | undefined {
  if (timeShare > 1) return undefined;
  const all = measuredRules(pairs, rules).map((rule) => ({
    ...judgePairs(rule, pairs),
    isSuspect: pWorse(rule) <= SUSPECT_ALPHA,
  }));
  const choose = (step: NextPair['step'], chosen: typeof all): NextPair | undefined =>
    chosen.length === 0 ? undefined : { step, metrics: chosen.map(({ metric }) => metric) };
  if (pairs.length < SCREENING_PAIRS) return choose('screening', all);
  if (all.some(({ action, verdict }) => action === 'fail' && verdict === 'fail')) return undefined;

  const open = all.filter(({ obstacle, verdict }) => obstacle === undefined && verdict !== 'fail');
  const deciding = open.filter(({ action }) => action === 'fail');
  const newSuspects = deciding.filter((one) => one.isSuspect && one.pairs < MAX_PRIORITY_PAIRS);
  const undecided = deciding.filter((one) => one.isSuspect || one.verdict === 'inconclusive');
  // What only warns gets spare time, if it has something to warn of or has hardly been measured.
  const unsettled = open.filter((one) =>
    one.action === 'fail' ? one.ruledOut !== one.smallestEffect : one.isSuspect || one.doubt === 'few-pairs',
  );
  return (
    choose('confirming', newSuspects) ??
    choose('measuring', undecided) ??
    choose('measuring', timeShare <= NARROWING_SHARE ? unsettled : [])
  );
}
