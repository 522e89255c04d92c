/** Derives values from a stored probe, without changing its verdict. */
import { type Check, type Probe, worstFirst, type Latency, emptyLatency } from '../../results/run/index.ts';
import { pickTimings } from '../../results/run/timings.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import { CHECKS, judgeDisk, MEASUREMENT_DOUBTS } from './checks.ts';
import type { CheckId, DiskCheck } from './types.ts';
import { hostDoubts, isHostCheck } from './host.ts';
import { judgedRung } from './steps.ts';
import { doubtsFor } from './warnings.ts';

export { MIN_FULL_PROBE_S } from '../../../common/disk-models/probe-facts.ts';

const ETCD_BUDGET_MS = DEFAULT_THRESHOLDS.walFsyncHealthyP99.value;

/** Returns the longest operation in any step, except for host pauses. A stall that hit a commit or another step could hit the WAL next time. */
export function longestProbedMs(probe: Pick<Probe, 'walFsyncMs'> & Partial<Probe>): number {
  if (probe.hostDelays) return probe.hostDelays.longestCallMs;
  const { stalls, longestSync, compaction, phases = [] } = probe;
  const parts = [probe, ...phases, ...(compaction ? [compaction] : [])];
  const longest = parts.flatMap(({ walFsyncMs, backendCommitMs }) => [walFsyncMs.max ?? 0, backendCommitMs?.max ?? 0]);
  const timed = [longestSync, ...(stalls?.longest ?? [])].map((stall) => stall?.durationMs ?? 0);
  return Math.max(...longest, ...timed);
}

/** Returns the longest fsync in any step. `walFsyncMs` has only a weighted share of the compaction's samples, so it can lack that one. */
export function longestFsyncMs({ walFsyncMs, compaction, phases = [] }: Probe): number | undefined {
  const maxima = [{ walFsyncMs }, compaction, ...phases].flatMap((step) => step?.walFsyncMs.max ?? []);
  return maxima.length > 0 ? Math.max(...maxima) : undefined;
}

/**
 * Returns the check that a saved model must carry, so that other commands cannot pass a disk that did not pass its probe, or fail one that
 * was inconclusive. etcd's limit applies regardless of --budget. Size, IOPS and throughput are stored as values instead, because another
 * plan has other requirements.
 */
export function findBlockingCheck(probe: Probe): Check | DiskCheck | undefined {
  const checks = probe.checks.filter((check) => !isStoredAsValue(check) && !isHostCheck(check));
  const isEtcdBudget = probe.budgetMs === ETCD_BUDGET_MS;
  const own = isEtcdBudget ? checks : checks.filter(({ id }) => CHECKS[id as CheckId]?.unit !== 'ms');
  // The fio recipes have no stall check.
  const isComplete = isEtcdBudget && own.some(({ id }) => id === 'stall');
  const missing = isComplete ? [] : checksForEtcd(probe).filter(({ id }) => !own.some((check) => check.id === id));
  const [worst] = worstFirst([...own, ...missing]);
  return worst?.verdict === 'pass' ? undefined : worst;
}

/** Whether the model stores this check's measured value instead of its verdict. An unreliable value does not qualify. */
function isStoredAsValue({ id, doubt }: Check): boolean {
  return (
    ['size', 'iops', 'throughput'].includes(id) &&
    (doubt === undefined || doubt === 'burst-credits' || MEASUREMENT_DOUBTS.includes(doubt))
  );
}

function checksForEtcd(probe: Probe): DiskCheck[] {
  const { slowestPeriod, confidence, isStrict, warnings } = probe;
  const longestMs = longestProbedMs(probe);
  // The calls were split for the probe's own limits, so only the rule for histograms applies.
  const doubts = [...doubtsFor(warnings.map(({ code }) => code)), ...hostDoubts({}, probe.hostDelays)];
  const whole = { ...pickTimings(probe), longestMs: [longestMs, longestMs] as const, doubts };
  const slowest = slowestPeriod && { ...slowestPeriod, walFsyncMs: slowestPeriod.latencyMs, doubts };
  return judgeDisk([whole, ...(slowest ? [slowest] : [])], { confidence, isStrict, isForecast: true });
}

/** Returns the latency that the probe's p99 check applies to. */
export function judgedLatency(probe: Probe): Latency {
  if (probe.recipe === 'backend') return probe.backendCommitMs ?? emptyLatency();
  return judgedRung(probe.ladder ?? [])?.responseMs ?? probe.walFsyncMs;
}

/** Returns the WAL fsyncs that describe the disk: `all` of them, or the representative ones if the host slowed the others down. */
export function diskFsyncMs({ checks, hostDelays, walFsyncMs }: Probe, all = walFsyncMs): Latency {
  const isQuietOnly = checks.some(({ id, quietShare }) => id === 'wal-fsync' && quietShare !== undefined);
  return (isQuietOnly && (hostDelays?.split.representative ?? hostDelays?.split.quiet)?.walFsyncMs) || all;
}

/** Returns the neighbours that make the WAL check fail when it would not fail without them. */
export function harmfulNeighbours(phases: Readonly<NonNullable<Probe['phases']>>): string[] {
  const member = phases.find((phase) => phase.beside.length === 1);
  if (member === undefined || member.verdict === 'fail') return [];
  return phases
    .filter((phase) => phase.beside.length > 1 && phase.verdict === 'fail')
    .flatMap((phase) => phase.beside.slice(1));
}

/** The durability check, if the probe's fsyncs may not have reached the disk. */
export function findUnsafeCheck({ checks }: Probe): Check | undefined {
  return checks.find(({ id, verdict }) => id === 'safety' && verdict !== 'pass');
}
