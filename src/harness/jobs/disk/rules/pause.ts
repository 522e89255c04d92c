/** Decides whether one short pause, which a probe would tolerate, failed a 10 s workload of an assessment. */
import type { Run } from '../../../results/run/index.ts';
import { sum } from '../../../base/stats/index.ts';
import { workloadReasons } from '../../../rules/assessment.ts';
import { thresholdRulings } from '../../../rules/run/reasons.ts';
import { LATENCY_METRIC } from '../../../rules/run/time-spent.ts';

/** Warning code on a workload that was rerun because of a pause. */
export const PAUSED = 'workload-paused';

/** Time inside the server, and waits for the disk that fail no check. */
const PAUSE_CAUSES = ['inside-etcd', 'long-syncs'];

/** A p99 allows 600 ms over its limit in a probe of a minute. Half of that leaves room for two pauses that end in the same second. */
const MAX_TIME_OVER_LIMIT_MS = 300;

/** The lowest threshold that the run missed. */
function missedLimitMs(run: Run): number {
  const missed = thresholdRulings(run).filter(({ verdict }) => verdict === 'fail');
  return Math.min(...missed.map(({ needed = 0 }) => needed));
}

/** A request is too slow if it arrives more than the limit before a pause ends. Each pause is the slowest request of the second in which it ends. */
function timeOverLimitMs(run: Run): number {
  const limitMs = missedLimitMs(run);
  const overMs = ({ responseMs }: Run['total'] | Run['series'][number]): number =>
    Math.max(0, (responseMs.max ?? 0) - limitMs);
  return Math.max(overMs(run.total), sum(run.series, overMs));
}

/** True if a longer run can show that the workload only paused once. `earlier` has the other workloads, because an assessment tolerates one pause. */
export function mayBeSinglePause(run: Run, earlier: readonly Run[]): boolean {
  const hasPausedBefore = earlier.some(({ warnings = [] }) => warnings.some(({ code }) => code === PAUSED));
  if (hasPausedBefore || run.verdict !== 'fail' || run.disk?.verdict === 'fail') return false;
  const isOnlySlow = workloadReasons(run).every(
    ({ verdict, metric }) => verdict === 'pass' || LATENCY_METRIC.test(metric),
  );
  const isPaused = run.target.kind === 'bundled' && PAUSE_CAUSES.includes(run.cause?.code ?? '');
  return isOnlySlow && isPaused && timeOverLimitMs(run) <= MAX_TIME_OVER_LIMIT_MS;
}

/** True if a longer run hides another pause in its percentiles. The first run then stands. */
export function hidesPause(longer: Run, first: Run): boolean {
  return longer.verdict !== 'fail' && (longer.total.responseMs.max ?? 0) >= missedLimitMs(first);
}
