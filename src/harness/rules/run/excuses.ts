/** Finds external factors that make a missed limit inconclusive. Each factor accounts only for the delay that was measured. */
import type { MeasuredRun, Threshold } from '../../results/run/index.ts';
import { cpuShortage, longestWaitMs, type CpuShortage, originOf, waitsByMember } from '../cpu-waits.ts';
import { stallLimitMs } from '../disk/stalls.ts';
import type { Ruling } from '../ruling.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import { memberChecks } from './disks.ts';
import { LATENCY_METRIC, estimateWaits } from './time-spent.ts';
import { runWaits } from './timeline.ts';

export type Confounder =
  | Ruling<'short-of-cpu', { doubt: 'cpu'; shortage: CpuShortage }>
  | Ruling<'shared-disk', { doubt: 'shared' }>
  | Ruling<'late-generator', { doubt: 'generator'; measured: number }>
  | Ruling<'only-generator-slow' | 'generator-at-limit', { doubt: 'generator' }>;

export function meetsThreshold(figure: number, { comparison, value }: Threshold): boolean {
  return {
    '<': figure < value,
    '<=': figure <= value,
    '>': figure > value,
    '>=': figure >= value,
    '=': figure === value,
  }[comparison];
}

export function findMissConfounder(run: MeasuredRun, threshold: Threshold, measured: number): Confounder | undefined {
  const { generator, total } = run;
  const { metric } = threshold;
  const isLatency = /(responseMs|serviceMs)\.[\w.]+$/.test(metric);
  const isRate = /\.(ratePerS|completedShare|completed|skipped)$/.test(metric);
  const codes = Object.keys(total.errorsByCode ?? {});
  const isTimeout = /\.(errors|errorShare)$/.test(metric) && codes.join() === 'DEADLINE_EXCEEDED';
  // CPU starvation never makes etcd reject a write.
  if (!isLatency && (codes.includes('RESOURCE_EXHAUSTED') || !(isRate || isTimeout))) return undefined;
  const disks = memberChecks(run);
  const isDisk = disks[0]?.verdict === 'fail';
  if (!isDisk && isOnlyGeneratorSlow(run)) return { id: 'only-generator-slow', doubt: 'generator' };
  if (isTimeout) return undefined;
  if (!isDisk && disks.some(({ doubt }) => doubt === 'shared')) return { id: 'shared-disk', doubt: 'shared' };
  const shortage = isDisk ? undefined : testHostShortage(run);
  const cpuConfounder = shortage && ({ id: 'short-of-cpu', doubt: 'cpu', shortage } as const);
  if (isRate) {
    const cpuAvailableShare = 1 - (shortage?.share ?? 0);
    const adjusted = metric.endsWith('skipped')
      ? measured - (1 - cpuAvailableShare) * total.scheduled
      : measured / cpuAvailableShare;
    if (meetsThreshold(threshold.comparison === '=' ? Math.max(0, adjusted) : adjusted, threshold))
      return cpuConfounder;
    return generator.saturated ? { id: 'generator-at-limit', doubt: 'generator' } : undefined;
  }
  // Schedule lag is part of the response time, but not of the service time.
  const lateMs =
    (metric.includes('responseMs') ? (generator.scheduleLagMs?.p99 ?? 0) : 0) + (generator.eventLoopDelayP99Ms ?? 0);
  const cpuMs = (cpuConfounder && estimateWaits(run, LATENCY_METRIC.test(metric) ? [metric] : []).ms.cpu) ?? 0;
  if (!meetsThreshold(measured - lateMs - cpuMs, threshold)) return undefined;
  return cpuMs > lateMs ? cpuConfounder : { id: 'late-generator', doubt: 'generator', measured: lateMs };
}

/** A leader that gets no CPU for an election timeout loses leadership on any disk. */
export function findElectionConfounder(run: MeasuredRun): Confounder | undefined {
  const shortage = testHostShortage(run);
  const longestMs = Math.max(0, ...waitsByMember(runWaits(run)).map(longestWaitMs));
  return shortage && longestMs >= stallLimitMs(run.target.settings)
    ? { id: 'short-of-cpu', doubt: 'cpu', shortage }
    : undefined;
}

/**
 * Returns a CPU shortage that is an artifact of the test host. These are part of the test instead: the CPU limit and usage of a user's
 * cluster, a pause that the profile plans, and single-thread saturation (unless a disk is being assessed or simulated).
 */
function testHostShortage(run: MeasuredRun): CpuShortage | undefined {
  const shortage = cpuShortage(runWaits(run));
  if (shortage === undefined || run.events?.some(({ kind }) => kind === 'fault')) return undefined;
  if (run.target.kind === 'endpoints') return originOf(shortage) === 'host' ? shortage : undefined;
  return shortage.id === 'saturated' && (run.disk ?? run.target.diskModel) === undefined ? undefined : shortage;
}

/**
 * True if only the generator was slow. A starved generator can delay one request several times, but not etcdmark's once-per-second
 * reads, which bypass it.
 */
function isOnlyGeneratorSlow({ generator, total, samples = [] }: MeasuredRun): boolean {
  const { dominantShare, generatorLagShare } = DEFAULT_THRESHOLDS;
  const slowMs = total.responseMs.p99 ?? Infinity;
  const lateMs = Math.max(generator.scheduleLagMs?.p99 ?? 0, generator.eventLoopDelayP99Ms ?? 0);
  const reads = samples.flatMap(({ metrics }) => metrics['readMs'] ?? []);
  const slowReads = reads.filter((ms) => ms > slowMs * generatorLagShare.value);
  return lateMs >= slowMs * dominantShare.value && slowReads.length < reads.length * generatorLagShare.value;
}
