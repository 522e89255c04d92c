/** Decides whether a trial of the headroom search met the SLO, and what limited it. Only a pass counts. */
import { membersSharingDisk } from '../results/run/describe.ts';
import {
  type Latency,
  parsePercentile,
  type Reason,
  type Run,
  type RunCause,
  type Verdict,
} from '../results/run/index.ts';
import { isClearFailure, type Miss as SearchMiss, type Outcome, searchResult } from './knee-search.ts';
import { explainMiss } from './run/cause.ts';
import { DISK_METRICS } from './run/disks.ts';
import { DISK_MODEL_METRIC, isMiss, UNSEEN_METRIC } from './run/reasons.ts';
import { busyClients } from './run/request-mix.ts';

export interface Miss extends SearchMiss {
  readonly reason: Reason;
  /** The code of the run's cause. */
  readonly code?: string | undefined;
  readonly busyClients?: number | undefined;
}

const UNMEASURED = ['total.scheduled', UNSEEN_METRIC];
const DISK_CHECKS = [...Object.values(DISK_METRICS), UNSEEN_METRIC];

/** Returns why the trial did not meet the SLO, or undefined if it passed. Without `hasDiskChecks`, those only explain a miss. */
export function whyMissed(run: Run, hasDiskChecks = true): Miss | undefined {
  const { reasons, target } = run;
  const { isBaselineShort, isEstimated } = target.diskModelFault ?? {};
  const overload = (isBaselineShort ?? isEstimated) && reasons.find(({ metric }) => metric === DISK_MODEL_METRIC);
  if (overload) return { reason: overload, limit: 'disk', isLowerBound: false };
  // Any other fault of the volume itself does not depend on the rate, and the run after the search reports it.
  const unmet = reasons.filter(
    (reason) => reason.verdict !== 'pass' && !reason.isWarning && !reason.metric.startsWith('target.'),
  );
  const reason = unmet.find(isMiss) ?? unmet[0];
  if (reason === undefined || (!hasDiskChecks && unmet.every(({ metric }) => DISK_CHECKS.includes(metric))))
    return undefined;
  if (!isMiss(reason)) {
    return { reason, limit: 'inconclusive', isLowerBound: true, isUnmeasured: UNMEASURED.includes(reason.metric) };
  }
  const cause = reason.doubt === undefined ? run.cause : findMainCause(run);
  const code = cause?.code;
  const limit = cause?.cause === 'disk-neighbour' ? 'disk' : (cause?.cause ?? 'unknown');
  const clients = busyClients(run);
  // Any small delay can excuse a miss that is mostly a queue for the clients, so only the cause counts then.
  const doubt = clients === undefined || limit === 'cpu' ? reason.doubt : undefined;
  if (limit === 'generator' || (limit === 'unknown' && doubt === 'generator'))
    return { reason, limit: 'generator', isLowerBound: true, code };
  // In production, a member shares neither its CPUs with the load generator nor its disk with other members.
  const isShortOfCpu = limit === 'cpu' && (run.target.kind !== 'endpoints' || doubt !== undefined);
  if (isShortOfCpu ? code !== 'cpu-limit' : limit === 'unknown' && doubt !== undefined)
    return { reason, limit: 'machine', isLowerBound: true, code };
  const isOnSharedDisk = limit === 'disk' && membersSharingDisk(run) !== undefined;
  const isLowerBound = isShortOfCpu || isOnSharedDisk || doubt !== undefined;
  return { reason, limit, isLowerBound, code, busyClients: clients };
}

/** An inconclusive run names the delay that could have tipped its result, however small. A limit is what took most of the time. */
function findMainCause(run: Run): Pick<RunCause, 'cause' | 'code'> | undefined {
  const misses = run.reasons.filter(isMiss).map(({ metric }) => ({ metric, verdict: 'fail' }) as const);
  const [main] = explainMiss(run, misses)?.causes ?? [];
  return main && { cause: main.cause, code: main.id };
}

/** Assumed: random arrivals exceed their expected number by less than this. */
const MAX_REQUESTS_RATIO = 1.1;

/**
 * Returns a function that takes a trial's latencies as they arrive, in pairs of microseconds and a count. It returns true once more
 * requests were slow than the SLO allows for the whole trial.
 */
export function certainMiss(
  { quantile, limitMs }: { readonly quantile: string; readonly limitMs: number },
  plannedRequests: number,
): (counts: ArrayLike<number>) => boolean {
  let allowed = MAX_REQUESTS_RATIO * plannedRequests * (1 - (parsePercentile(quantile) ?? 100) / 100) + 1;
  return (counts) => {
    for (let i = 0; i < counts.length; i += 2) if (counts[i]! > 1_000 * limitMs) allowed -= counts[i + 1]!;
    return allowed < 0;
  };
}

const BOTTLENECK_BY_CODE: Readonly<Partial<Record<string, string>>> = {
  'cpu-limit': 'cpu-limit',
  'added-links': 'peer-rtt',
  'slow-network': 'peer-rtt',
  'distant-generator': 'client-rtt',
};
/** Assumed: below a disk's IOPS and throughput limits, the load does not slow its fsyncs this much. */
const MIN_THROTTLED_RATIO = 2;

interface TimedDisk {
  readonly miss: Miss | undefined;
  readonly walFsyncMs?: Latency;
}

/** Refines the cause of a miss. A disk is short of throughput if its fsyncs are quick at a lower load, or between throttled periods. */
export function findBottleneck({ miss, walFsyncMs }: TimedDisk, trials: readonly TimedDisk[]): string | undefined {
  if (miss?.limit !== 'disk') return BOTTLENECK_BY_CODE[miss?.code ?? ''];
  const isTimed = miss.code !== undefined && miss.reason.metric !== DISK_METRICS['stall'];
  if (!isTimed || !walFsyncMs?.mean) return undefined;
  const quickMs = Math.min(...trials.flatMap(({ walFsyncMs: one }) => [one?.mean || Infinity, one?.p50 || Infinity]));
  return walFsyncMs.mean >= MIN_THROTTLED_RATIO * quickMs ? 'disk-throughput' : 'disk-latency';
}

/** Assumed: a queue does not grow from within all limits to a stall with this little more load. */
const SIMILAR_LOAD_RATIO = 1.12;

/**
 * Returns the miss that the run after the search cannot overrule: a limit below the normal rate, or a stall at a load that a comparable
 * trial sustained. etcd's histograms do not show what caused that stall, so it is inconclusive.
 */
export function findMissAtNormalRate(
  history: readonly (Outcome & { readonly miss: Miss | undefined })[],
): { verdict: Verdict; factor: number; miss: Miss } | undefined {
  const { factor } = searchResult(history).headroom;
  const failures = history.filter(isClearFailure).sort((a, b) => b.scale - a.scale);
  const overLimit = failures.find(({ scale }) => factor < scale && scale <= 1);
  const stalled = failures.find(
    ({ miss, scale, isFull }) =>
      miss!.reason.metric === DISK_METRICS['stall'] &&
      history.some((other) => !other.miss && SIMILAR_LOAD_RATIO * other.scale >= scale && (!isFull || other.isFull)),
  );
  const found = overLimit ?? stalled;
  return found && { verdict: overLimit ? 'fail' : 'inconclusive', factor: found.scale, miss: found.miss! };
}
