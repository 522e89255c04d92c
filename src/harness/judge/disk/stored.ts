/** What a stored probe says. Nothing here changes its verdict. */
import { type Check, checksOf, type Probe, worstFirst, type Latency, emptyLatency } from '../../results/run/index.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import { CHECKS, judgeDisk, OWN_DOUBTS } from './checks.ts';
import type { CheckId, DiskCheck } from './shapes.ts';
import { judgedRung } from './steps.ts';
import { doubtsFor } from './warnings.ts';

const ETCD_BUDGET_MS = DEFAULT_THRESHOLDS.walFsyncHealthyP99.value;

/** A stall that met a commit, or another step, can meet the WAL next time. */
export function longestProbedMs(probe: Omit<Probe, 'verdict' | 'band'>): number {
  const { stalls, longestSync, compaction, phases = [] } = probe;
  const parts = [probe, ...phases, ...(compaction ? [compaction] : [])];
  const longest = parts.flatMap(({ walFsyncMs, backendCommitMs }) => [walFsyncMs.max ?? 0, backendCommitMs?.max ?? 0]);
  const timed = [longestSync, ...(stalls?.longest ?? [])].map((one) => one?.durationMs ?? 0);
  return Math.max(...longest, ...timed);
}

/**
 * The check that a saved model must keep, so that no other command passes a disk that its probe did not, or fails one that it doubted.
 * etcd's budget counts, whichever was given. Size and speed are kept as figures, because another plan has other needs.
 */
export function objection(probe: Probe): Check | DiskCheck | undefined {
  const checks = checksOf(probe).filter((check) => !isKeptAsFigure(check));
  const isEtcdBudget = (probe.budgetMs ?? ETCD_BUDGET_MS) === ETCD_BUDGET_MS;
  const own = isEtcdBudget ? checks : checks.filter(({ id }) => CHECKS[id as CheckId]?.unit !== 'ms');
  // The fio recipes count no stall.
  const isComplete = isEtcdBudget && own.some(({ id }) => id === 'stall');
  const [worst] = worstFirst([...own, ...(isComplete ? [] : checksForEtcd(probe))]);
  return worst?.verdict === 'pass' ? undefined : worst;
}

/** Unless the figure itself is not to be believed. */
function isKeptAsFigure({ id, doubt }: Check): boolean {
  return ['size', 'iops', 'throughput'].includes(id) && (doubt === undefined || OWN_DOUBTS.includes(doubt));
}

function checksForEtcd(probe: Probe): DiskCheck[] {
  const { walFsyncMs, backendCommitMs, writeWaitMs, slowestPeriod, confidence, isStrict, warnings } = probe;
  // The waits were weighed against the probe's own limits, and only those that excused something count here.
  const codes = warnings.filter((one) => one.rulesOutVerdict ?? one.code !== 'steal-time').map(({ code }) => code);
  const [longestMs, doubts] = [longestProbedMs(probe), doubtsFor(codes)];
  const whole = { walFsyncMs, backendCommitMs, writeWaitMs, longestMs: [longestMs, longestMs] as const, doubts };
  const slowest = slowestPeriod && { ...slowestPeriod, walFsyncMs: slowestPeriod.latencyMs, doubts };
  return judgeDisk([whole, ...(slowest ? [slowest] : [])], { confidence, isStrict, isForecast: true });
}

/** The latency that the verdict is about. */
export function judgedLatency(probe: Probe): Latency {
  if (probe.recipe === 'backend') return probe.backendCommitMs ?? emptyLatency();
  return judgedRung(probe.ladder ?? [])?.responseMs ?? probe.walFsyncMs;
}

/** The neighbours with which the WAL fails, although it does not fail without them. */
export function harmfulNeighbours(phases: Readonly<NonNullable<Probe['phases']>>): string[] {
  const member = phases.find((phase) => phase.beside.length === 1);
  if (member === undefined || member.verdict === 'fail') return [];
  return phases
    .filter((phase) => phase.beside.length > 1 && phase.verdict === 'fail')
    .flatMap((phase) => phase.beside.slice(1));
}
