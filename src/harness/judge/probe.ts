/** Judges a measured probe. */
import type { DiskModel } from '../../common/disk-models/index.ts';
import { type Latency, type Probe, worstVerdict } from '../results/run/index.ts';
import { causeOf, probeChecks } from './probe-checks.ts';
import { type Observations, obstacleTo, probeWarnings, rulesOut, verdictAfter } from './probe-warnings.ts';
import { bandOf, budgetVerdict } from './syncs.ts';
import { DEFAULT_THRESHOLDS } from './thresholds.ts';
import { peerTimeouts } from './timeouts.ts';

export interface MeasuredProbe {
  readonly document: Omit<Probe, 'verdict' | 'band' | 'secondsToDecide'> & { readonly budgetMs: number };
  readonly observations: Observations;
  /** The measurement that the verdict is about. */
  readonly main: {
    readonly judgedMs: Latency;
    readonly interval: { readonly low: number; readonly high: number } | undefined;
    readonly secondsToDecide: number | null | undefined;
  };
  /** The budget of a recipe that has its own is also the limit of the band 'healthy'. */
  readonly hasOwnBudget: boolean;
  /** The recipe tells what fio would say, so a stall is only a warning. */
  readonly isLikeFio?: boolean;
}

/** A running etcd decides if the probe cannot. If one passes and the other fails, there is no verdict. */
export function judgeProbe({ document, observations, main, hasOwnBudget, isLikeFio }: MeasuredProbe): Probe {
  const { budgetMs, liveEtcd } = document;
  const { interval = { low: 0, high: Infinity }, secondsToDecide } = main;
  const p99Ms = main.judgedMs.p99 ?? 0;
  const probed = isWellBelow(document) ? 'pass' : budgetVerdict(interval, budgetMs);
  const live = liveEtcd?.verdict ?? 'inconclusive';
  const ofP99 = probed === 'inconclusive' ? live : probed;
  const contradicted = live !== 'inconclusive' && live !== ofP99 ? probed : undefined;
  const found = probeChecks(document);
  const stall = found.find(({ id, verdict }) => id === 'stall' && verdict === 'fail');
  const checks = isLikeFio ? [] : found;
  const warnings = [...document.warnings, ...probeWarnings({ ...observations, contradicted })];
  if (isLikeFio && stall) warnings.push({ code: 'stall', text: `${stall.text}. The fio test does not count that.` });
  const measured = worstVerdict([ofP99, ...checks.map(({ verdict }) => verdict)]);
  const deciding = checks.find((check) => check === stall || (check.verdict === measured && measured !== ofP99));
  // Neither waits for a CPU nor the good past of a running etcd explain a stall.
  const isCertain = stall !== undefined && deciding === stall;
  const verdict = isCertain ? 'fail' : verdictAfter(warnings, measured);
  const cause = verdict === 'fail' && !isCertain ? causeOf(document) : undefined;
  const likely = measured !== 'inconclusive' ? measured : p99Ms < budgetMs ? 'pass' : 'fail';
  // A longer probe does not help if a warning would rule out its likely verdict.
  const needsTime = measured === 'inconclusive' && verdictAfter(warnings, likely) === likely;
  const walFsyncHealthyP99 = { ...DEFAULT_THRESHOLDS.walFsyncHealthyP99, ...(hasOwnBudget && { value: budgetMs }) };
  return {
    ...document,
    verdict,
    ...(checks.length > 0 && { checks }),
    ...(deciding && { decidedBy: deciding.id }),
    ...(cause !== undefined && { cause }),
    band: bandOf(p99Ms, { ...DEFAULT_THRESHOLDS, walFsyncHealthyP99 }),
    ...(needsTime && secondsToDecide !== undefined && { secondsToDecide }),
    warnings: warnings.map((one) =>
      !isCertain && rulesOut(one.code, likely) ? { ...one, rulesOutVerdict: true } : one,
    ),
  };
}

/** Assumed: with 50 syncs above it, a p99 is no chance; and at two thirds of the budget, etcd's may be half as high again. */
const WELL_BELOW = { syncs: 5000, budgetShare: 2 / 3, confidence: 0.95 };

/**
 * One slow second makes the interval of a minute's p99 very wide, and must not leave a good disk without an answer. Under a member's load
 * the checks judge what that second cost. Whoever asks for more confidence gets the interval alone.
 */
function isWellBelow({
  load,
  walFsyncMs,
  confidence,
  budgetMs = 0,
}: Pick<Probe, 'load' | 'walFsyncMs' | 'confidence' | 'budgetMs'>): boolean {
  if (load === undefined || confidence > WELL_BELOW.confidence || walFsyncMs.count < WELL_BELOW.syncs) return false;
  return (walFsyncMs.p99 ?? Infinity) < WELL_BELOW.budgetShare * budgetMs;
}

/** The probe with the round trips to its peers, and the timeouts that follow from both. */
export function withPeers(probe: Probe, peers: NonNullable<Probe['peers']>): Probe {
  return peers.length === 0 ? probe : { ...probe, peers, timeouts: peerTimeouts([probe], peers) };
}

/** The syncs of the running etcd, if they decided the verdict because the probe alone could not. */
export function decidingEtcdLatency({ verdict, liveEtcd, p99IntervalMs, budgetMs }: Probe): Latency | undefined {
  if (verdict === 'inconclusive' || liveEtcd?.verdict !== verdict || budgetMs === undefined) return undefined;
  const [low, high] = p99IntervalMs ?? [0, Infinity];
  return budgetVerdict({ low, high }, budgetMs) === 'inconclusive' ? liveEtcd.walFsyncMs : undefined;
}

/** The verdict on the p99 alone, which can be fine on a disk that fails a check. */
export function p99Verdict(probe: Probe): Probe['verdict'] {
  const { verdict, decidedBy, p99IntervalMs, budgetMs, warnings } = probe;
  if (decidedBy === undefined || budgetMs === undefined) return verdict;
  const [low, high] = p99IntervalMs ?? [0, Infinity];
  return verdictAfter(warnings, isWellBelow(probe) ? 'pass' : budgetVerdict({ low, high }, budgetMs));
}

/** Assumed: below this, neither answer is likely. */
const LIKELY_CONFIDENCE = 0.75;

/**
 * The verdict that a longer probe would probably give. Undefined if neither is likely, or if the measured p99 speaks for the other one, which
 * happens with few samples.
 */
export function likelyVerdict({ overBudget }: Probe, isP99Slow: boolean): 'pass' | 'fail' | undefined {
  const passConfidence = overBudget?.passConfidence ?? (isP99Slow ? 0 : 1);
  if (passConfidence >= LIKELY_CONFIDENCE && !isP99Slow) return 'pass';
  if (1 - passConfidence >= LIKELY_CONFIDENCE && isP99Slow) return 'fail';
  return undefined;
}

/** What a saved model must keep, so that no other command passes a disk that its probe did not. etcd's budget counts, whichever was given. */
export function objectionOf(probe: Probe): DiskModel['objection'] {
  const forEtcd = { ...probe, budgetMs: DEFAULT_THRESHOLDS.walFsyncHealthyP99.value };
  const missed = probeChecks(forEtcd).filter(({ verdict }) => verdict !== 'pass');
  const check = missed.find(({ verdict }) => verdict === 'fail') ?? missed[0];
  if (check !== undefined) {
    const verdict = verdictAfter(probe.warnings, check.verdict) === 'fail' ? 'fail' : 'inconclusive';
    const profile = probe.load?.name;
    const found = check.text.charAt(0).toLowerCase() + check.text.slice(1);
    return { verdict, profile, text: `as probed${profile === undefined ? '' : ` under ${profile}`}, ${found}` };
  }
  const isUndecided = probe.verdict === 'inconclusive' && (probe.p99IntervalMs?.[1] ?? Infinity) >= forEtcd.budgetMs;
  const obstacle = obstacleTo('pass', probe.warnings) ?? (isUndecided ? 'the p99 may be over the limit' : undefined);
  return obstacle === undefined
    ? undefined
    : { verdict: 'inconclusive', text: `its probe could not tell, because ${obstacle}` };
}
