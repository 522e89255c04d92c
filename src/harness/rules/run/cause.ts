/** Finds out why a run missed a limit, by applying the diagnosis rules to its slow seconds. */
import { volumeFaultText, type MeasuredRun, parsePercentile } from '../../results/run/index.ts';
import { cpuShortage, originOf } from '../cpu-waits.ts';
import {
  type DiagnosisContext,
  buildDiagnosisContext,
  type MissedLimit,
  type MissedSlo,
  type Place,
} from '../diagnosis/context.ts';
import { type CauseRuling, rankCauses } from '../diagnosis/cause.ts';
import { runQuorumLoss } from '../quorum-loss.ts';
import { runSilences, type Silence } from '../silences.ts';
import { DEFAULT_THRESHOLDS, type Thresholds } from '../thresholds.ts';
import { checksByMember } from './disks.ts';
import { isMiss, type JudgedMetric } from './reasons.ts';
import { busyClients, rangesPerS, watchBytesPerS, writeShare } from './request-mix.ts';
import { LATENCY_METRIC, estimateWaits } from './time-spent.ts';
import { findInterventions } from './interventions.ts';
import { memberAtQuota, memberWithoutSpace } from './members.ts';
import { runTimeline, runWaits } from './timeline.ts';

export interface RunCauses {
  /** Causes, most likely first. Empty if no measurement explains the miss. */
  readonly causes: readonly CauseRuling[];
  readonly context: DiagnosisContext & { readonly miss: MissedLimit };
  /** The longest silence of a leader that caused an election. */
  readonly silence: Silence | undefined;
}

const COMPONENT_BY_DOUBT: Readonly<Record<string, Place>> = {
  cpu: 'cpu',
  'cpu-stall': 'cpu',
  generator: 'generator',
  shared: 'wal',
};

/** Returns undefined unless the workload measurably missed a limit, or stopped at the quota, for a silent leader or for lost quorum. */
export function explainMiss(run: MeasuredRun, reasons: readonly JudgedMetric[]): RunCauses | undefined {
  const isStopped = reasons.some(({ metric }) => metric === 'partial');
  const isStoppedAtQuota = isStopped && (memberWithoutSpace(run) ?? memberAtQuota(run)) !== undefined;
  const silences = runSilences(run);
  const isStoppedBySilence = isStopped && (silences.length > 0 || runQuorumLoss(run) !== undefined);
  // A restart or a transfer already explains why the run is inconclusive.
  const isStoppedByRestart = isStopped && findInterventions(run).length > 0;
  const missed = reasons.filter((reason) => isMiss(reason) && (reason.verdict === 'fail' || !isStoppedByRestart));
  if ((missed.length === 0 && !isStoppedAtQuota && !isStoppedBySilence) || volumeFaultText(run) !== undefined)
    return undefined;
  const metrics = missed.map(({ metric }) => metric);
  // A queue for the clients grows without limit. Its cause is whatever keeps each client waiting.
  const isQueued = busyClients(run) !== undefined;
  const spent = estimateWaits(run, isQueued ? ['total.serviceMs.p99'] : metrics);
  const { slowMs, isSlow, ms } = spent;
  const explains = (waitMs = 0): boolean => isSlow && waitMs >= slowMs * DEFAULT_THRESHOLDS.dominantShare.value;
  const slowSeconds = new Set(spent.samples.map(({ member, t }) => `${member} ${t}`));
  const waits = runWaits(run).filter(
    ({ member, toS }) => !isSlow || slowSeconds.size === 0 || slowSeconds.has(`${member} ${toS}`),
  );
  // CPU starvation also slows down reads, unless they use that CPU themselves.
  const isStarved = explains(ms.cpu) && originOf(cpuShortage(waits)) !== 'workload';
  const eventBytesPerS = watchBytesPerS(run, spent.samples);
  const limits = isSlow ? scaleThresholds(slowMs, explains(ms.read) && !isStarved, eventBytesPerS) : DEFAULT_THRESHOLDS;
  const miss: MissedLimit = {
    ...spent,
    run,
    slo: missedSlo(run, metrics),
    rangesPerS: rangesPerS(run),
    watchBytesPerS: eventBytesPerS,
    explains,
    isStoppedAtQuota,
    doubted: isQueued ? undefined : COMPONENT_BY_DOUBT[missed[0]?.doubt ?? ''],
    diskChecks: checksByMember(run),
    waits,
    whole: () => buildDiagnosisContext(runTimeline(run, run.samples ?? []), limits),
  };
  // The members are also sampled while no workload runs, so a silence can lie outside the slow seconds.
  const context = {
    ...(isStoppedBySilence ? miss.whole() : buildDiagnosisContext(runTimeline(run, spent.samples), limits)),
    miss,
  };
  return { causes: rankCauses(context), context, silence: silences.toSorted((a, b) => b.ms - a.ms)[0] };
}

/** The first missed limit on a latency percentile or maximum. */
function missedSlo(run: MeasuredRun, metrics: readonly string[]): MissedSlo | undefined {
  const metric = metrics.find((path) => LATENCY_METRIC.test(path));
  const threshold = run.profile.thresholds?.find(
    (threshold) => threshold.metric === metric && threshold.comparison.startsWith('<'),
  );
  if (threshold === undefined) return undefined;
  const figure = LATENCY_METRIC.exec(threshold.metric)![2]!;
  const percentile = figure === 'max' ? 100 : parsePercentile(figure);
  if (percentile === undefined) return undefined;
  return {
    limitMs: threshold.value,
    allowedShare: 1 - percentile / 100,
    writeShare: writeShare(run, threshold.metric),
  };
}

/** Scales the generic diagnosis thresholds to the latency that needs explaining. */
function scaleThresholds(slowMs: number, areReadsSlow: boolean, eventBytesPerS: number): Thresholds {
  const limits = DEFAULT_THRESHOLDS;
  const set = (name: keyof Thresholds, value: number): object => ({ [name]: { ...limits[name], value } });
  const halfMs = slowMs * limits.dominantShare.value;
  const bytesPerS = limits.clientBytesPerS.value;
  return {
    ...limits,
    // A read can take four round trips. Timer lag and four fsyncs must not be mistaken for a slow network.
    ...set('peerRttP99', Math.max(limits.generatorLag.value, halfMs / 4)),
    ...set('walFsyncHealthyP99', Math.max(limits.walFsyncHealthyP99.value, halfMs / 4)),
    // Assumed: lists that are this slow delay other requests at a quarter of the usual traffic. Watch events do not count.
    ...set('clientBytesPerS', areReadsSlow ? Math.min(bytesPerS, bytesPerS / 4 + eventBytesPerS) : bytesPerS),
  };
}
