/** What an inconclusive probe still tells: what is likely, and how sure that is. */
import { likelyVerdict } from '../judge/index.ts';
import { formatCount, formatMs, formatSeconds, formatShare, isMeasured, type Probe } from '../results/run/index.ts';
import { judgedLatency } from './recipes/index.ts';

/** Nobody should have to wait longer than this for an answer. */
const LONGEST_WAIT_S = 120;

/** Undefined if there is a verdict, if a warning rules it out, or if the probe does not say how many samples were too slow. */
export function likelihoodText(probe: Probe): string | undefined {
  const { verdict, secondsToDecide, overBudget, budgetMs } = probe;
  if (verdict !== 'inconclusive' || secondsToDecide === undefined) return undefined;
  if (overBudget === undefined || budgetMs === undefined) return undefined;
  const { samples, passConfidence } = overBudget;
  const latency = judgedLatency(probe);
  const { count } = latency;
  const share = formatShare(samples / Math.max(1, count));
  const seen = `${formatCount(samples)} of ${formatCount(count)} took ${formatMs(budgetMs)} or longer (${share}; at most 1% may)`;
  const canDecide = secondsToDecide !== null && secondsToDecide <= LONGEST_WAIT_S;
  const next = canDecide
    ? `. To decide, probe for ${formatSeconds(secondsToDecide)}: --duration ${secondsToDecide}s`
    : '';
  const likely = likelyVerdict(probe, !isMeasured(latency) || latency.p99 >= budgetMs);
  const answer = likely === undefined ? 'Cannot tell yet' : ANSWERS[likely];
  // Rounded down, so that it never says 100%.
  const confidence = Math.floor(100 * Math.max(passConfidence, 1 - passConfidence));
  return `${answer}${likely === undefined ? '' : `, ${confidence}% sure`}: ${seen}${next}`;
}

const ANSWERS = { pass: 'Probably good enough', fail: 'Probably too slow' };
