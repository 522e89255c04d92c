/** Judges a measured probe. */
import { definedOf } from '../../common/base/defined.ts';
import type { DiskModel } from '../../common/disk-models/index.ts';
import {
  countOf,
  formatMs,
  formatSeconds,
  type Latency,
  type Probe,
  type ProbeCheck,
  type Warning,
} from '../results/run/index.ts';
import { worstFirst } from './disk.ts';
import { causeOf, longestProbedMs, type Measured, probeChecks, thresholdsFor } from './probe-checks.ts';
import { type Observations, obstacleTo, probeWarnings, rulesOut, verdictAfter } from './probe-warnings.ts';
import { isResource } from './resources.ts';
import { bandOf, budgetVerdict, isWellWithin, type Syncs } from './syncs.ts';
import { DEFAULT_THRESHOLDS } from './thresholds.ts';
import { peerTimeouts } from './timeouts.ts';
import { DURABILITY, safetyCheck, sizeWarnings } from './volume.ts';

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

/** The worst check decides, unless a warning rules its verdict out. */
export function judgeProbe(measured: MeasuredProbe): Probe {
  const { document, observations, main, hasOwnBudget, isLikeFio } = measured;
  const { budgetMs } = document;
  const p99Ms = main.judgedMs.p99 ?? 0;
  const warnings = [...document.warnings, ...sizeWarnings(document), ...probeWarnings(observations)];
  const found = probeChecks(document, judgedSyncs(document, main));
  const counted = found.filter(({ id }) => !isLikeFio || id === 'wal-fsync' || id === 'size');
  const unsafe = safetyCheck(warnings);
  const checks = worstFirst([
    ...unsafe,
    ...counted,
    ...(document.plan && unsafe.length === 0 ? [flushCheck(warnings)] : []),
  ]);
  const certain = checks.find(isBeyondDoubt);
  // A volume that lacks IOPS or throughput also stalls, and that is what to fix.
  const lacking = checks.find((check) => isResource(check) && check.verdict === 'fail');
  const isExplained = certain?.id === 'stall' && !warnings.some(({ code }) => rulesOut(code, 'fail'));
  const worst = (isExplained ? lacking : undefined) ?? certain ?? checks[0]!;
  const stall = found.find(({ id, verdict }) => id === 'stall' && verdict === 'fail');
  if (isLikeFio && stall) warnings.push({ code: 'stall', text: `${stall.text}. The fio test does not count that.` });

  const likely = worst.verdict !== 'inconclusive' ? worst.verdict : p99Ms < budgetMs ? 'pass' : 'fail';
  const doubts = certain ? [] : warnings.filter(({ code }) => rulesOut(code, likely));
  const verdict = doubts.length > 0 ? 'inconclusive' : worst.verdict;
  if (verdict === 'pass' && document.load && document.stalls?.count) warnings.push(hiccupWarning(document));
  return {
    ...document,
    verdict,
    checks,
    band: bandOf(p99Ms, hasOwnBudget ? thresholdsFor(budgetMs) : DEFAULT_THRESHOLDS),
    ...definedOf({
      decidedBy: worst.verdict === 'pass' || worst.id === 'wal-fsync' ? undefined : worst.id,
      cause: verdict === 'fail' && !certain && !isResource(worst) ? causeOf(document) : undefined,
      // A longer probe does not remove a doubt.
      secondsToDecide: verdict === 'inconclusive' && doubts.length === 0 ? main.secondsToDecide : undefined,
    }),
    warnings: warnings.map((one) => (doubts.includes(one) ? { ...one, rulesOutVerdict: true } : one)),
  };
}

/** A plan asks for safety too. No test can show more than that nothing is known against the volume. */
function flushCheck(warnings: readonly Warning[]): ProbeCheck {
  const obstacle = obstacleTo(
    'pass',
    warnings.filter(({ code }) => OF_DURABILITY.includes(code)),
  );
  const text = obstacle
    ? `Synced data may not be durable, because ${obstacle}`
    : 'Nothing shows that syncs are ignored';
  return { id: 'safety', verdict: obstacle ? 'inconclusive' : 'pass', text, source: DURABILITY };
}

const OF_DURABILITY = ['memory', 'overlay', 'network-filesystem', 'implausible', 'too-fast', 'no-flush'];

/** No wait for a CPU explains these faults. */
function isBeyondDoubt({ id, verdict }: ProbeCheck): boolean {
  return verdict === 'fail' && ['safety', 'stall', 'size'].includes(id);
}

function hiccupWarning({ stalls, durationS = 0, ...probe }: Measured): Warning {
  const title = `The disk had ${countOf(stalls!.count, 'hiccup')} of up to ${formatMs(longestProbedMs({ ...probe, stalls }))} in ${formatSeconds(durationS)}, which etcd tolerates.`;
  const next = 'To see whether longer ones occur, probe with --duration 30m.';
  return { code: 'hiccups', text: `${title} ${next}`, title, next };
}

/** Whether another minute could change the verdict of a probe so far. */
export function isNearLimit(soFar: Measured, main: MeasuredProbe['main']): boolean {
  return worstFirst(probeChecks(soFar, judgedSyncs(soFar, main), true))[0]!.verdict === 'inconclusive';
}

/** The measured p99 counts as certain if it is well below the budget, or if the many syncs of a running etcd agree with it. */
function judgedSyncs(
  document: Measured,
  { judgedMs, interval = { low: 0, high: Infinity } }: MeasuredProbe['main'],
): Syncs {
  const p99Ms = judgedMs.p99 ?? 0;
  const isCertain =
    isWellBelow(document) || document.liveEtcd?.verdict === (p99Ms < document.budgetMs ? 'pass' : 'fail');
  // The response times of a ladder include its queue, which is no stall.
  return { ...judgedMs, max: longestProbedMs(document), interval: isCertain ? { low: p99Ms, high: p99Ms } : interval };
}

/** The probe that stands for several jobs of fio. */
export function worstProbe(probes: readonly Probe[]): Probe {
  const [worst, ...others] = worstFirst(probes.toSorted((a, b) => (b.walFsyncMs.p99 ?? 0) - (a.walFsyncMs.p99 ?? 0)));
  if (others.length === 0) return worst!;
  const text = `This is the worst of ${probes.length} results. The others: ${others.map(({ path, verdict }) => `${path}: ${verdict}`).join('; ')}.`;
  return { ...worst!, warnings: [...worst!.warnings, { code: 'other-jobs', text }] };
}

/** Assumed: with 50 syncs above it, a p99 is no chance. */
const WELL_BELOW = { syncs: 5000, confidence: 0.95 };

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
  return isWellWithin(walFsyncMs.p99 ?? Infinity, budgetMs);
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
  const check = worstFirst([...safetyCheck(probe.warnings), ...probeChecks(forEtcd)]).find(
    // The model keeps these as figures, because another plan has other needs.
    (one) => one.verdict !== 'pass' && !isResource(one),
  );
  if (check !== undefined) {
    const verdict =
      isBeyondDoubt(check) || verdictAfter(probe.warnings, check.verdict) === 'fail' ? 'fail' : 'inconclusive';
    const profile = probe.load?.name;
    const found = check.text.charAt(0).toLowerCase() + check.text.slice(1);
    return { verdict, profile, text: `as probed${profile === undefined ? '' : ` under ${profile}`}, ${found}` };
  }
  const isUndecided = probe.verdict === 'inconclusive' && (probe.p99IntervalMs?.[1] ?? Infinity) >= forEtcd.budgetMs;
  const obstacle = obstacleTo('pass', probe.warnings) ?? (isUndecided ? 'the p99 may be over the limit' : undefined);
  return obstacle === undefined
    ? undefined
    : { verdict: 'inconclusive', text: `its probe was inconclusive, because ${obstacle}` };
}
