/** Watches a running cluster for a few minutes and learns its workload. */
import { ApiError } from '../../../../common/api/index.ts';
import type { Clock } from '../../../../common/base/clock.ts';
import type { Random } from '../../../../common/base/random.ts';
import { UNINTERRUPTIBLE, withGracePeriod } from '../../../../common/platform/interrupt.ts';
import { apiserverRequests, LISTED_OBJECTS, unknownOperationWarnings } from '../measure/apiserver.ts';
import { findStore } from '../../../measure/capacity/sources/store.ts';
import type { Observed } from '../../../measure/capacity/sources/observed.ts';
import { observeEtcd } from '../measure/database.ts';
import { watchWrites } from '../measure/watch-writes.ts';
import type { ControlClient } from '../../../measure/cluster/control/index.ts';
import { decodeKey } from '../../../measure/cluster/resources.ts';
import { Learner, type ReadRates } from './learner.ts';
import { sum } from '../../../base/stats/index.ts';

export interface LearnOptions {
  readonly control: Pick<ControlClient, 'range' | 'watch' | 'leaseTimeToLive'>;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly random: Random;
  readonly name: string;
  readonly durationS: number;
  readonly keyPrefix?: string | undefined;
  /** The used size of the database, which limits the sampled sizes. */
  readonly inUseBytes?: number | undefined;
  /** URL or kubeconfig of a kube-apiserver, whose metrics break reads down by resource type. */
  readonly apiserver?: string | undefined;
  /** Returns the total number of Range requests that the members have served, or undefined if unknown. */
  readonly rangesServed: (signal: AbortSignal) => Promise<number | undefined>;
  /** Called with the estimated watch traffic before the watch starts. Throws if that is too high. */
  readonly onCost: (bytesPerS: number) => void;
  readonly onWarning: (text: string) => void;
  readonly onSecond: (elapsedS: number) => void;
}

/** Objects sampled per resource type. Enough to estimate the p90 size. */
const SAMPLES_PER_RESOURCE = 50;

/** Overhead of a watch event besides its value: key, revisions and framing. */
const EVENT_BYTES = 100;

/** Estimates the watch traffic in bytes/s. The watch receives every write once. */
export function estimateWatchBytesPerS({ kinds }: Observed): number {
  return sum(
    kinds,
    ({ updatesPerS = 0, createsPerS = 0, valueBytes = 1000 }) =>
      (updatesPerS + createsPerS) * (valueBytes + EVENT_BYTES),
  );
}

/** Resolves with a profile, ready to be serialized as YAML. */
export async function learnProfile(options: LearnOptions): Promise<object> {
  const { control, clock, signal, durationS, apiserver, rangesServed, onSecond } = options;
  const found = await findStore(control, options.keyPrefix);
  if (found.otherControlPlanes.length > 0) {
    options.onWarning(
      `This etcd holds several Kubernetes control planes. The profile has only the objects and writes under ${decodeKey(found.root)}. To learn another control plane, set --etcd-prefix.`,
    );
  }
  const store = { ...found, otherControlPlanes: [], otherRanges: [] };
  const observed = await observeEtcd(control, clock, {
    places: SAMPLES_PER_RESOURCE,
    store,
    inUseBytes: options.inUseBytes,
  });
  observed.warnings?.forEach(options.onWarning);
  options.onCost(estimateWatchBytesPerS(observed));
  const learner = new Learner(options.random);
  const requestsBefore = apiserver === undefined ? undefined : await apiserverRequests(apiserver, signal);
  const rangesBefore = await rangesServed(signal);
  signal.throwIfAborted();
  const startMs = clock.nowMs();
  const elapsedS = (): number => (clock.nowMs() - startMs) / 1000;
  const tick = (): void => {
    onSecond(elapsedS());
    if (elapsedS() < durationS) seconds = clock.after(1000, tick);
  };
  let seconds = clock.after(1000, tick);
  const grantedTtlsS = new Map<string, number | undefined>();
  try {
    for await (const { kind, change, valueBytes, hasLease, kv } of watchWrites(control, store, options)) {
      learner.add(kind, change, valueBytes, hasLease, clock.nowMs() - startMs);
      if (hasLease && !grantedTtlsS.has(kind)) grantedTtlsS.set(kind, await grantedTtlS(control, kv.lease));
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  } finally {
    seconds.cancel();
  }
  const watchedS = Math.max(1, elapsedS());
  const ranges =
    rangesBefore === undefined ? 0 : ((await withGracePeriod(signal, rangesServed)) ?? rangesBefore) - rangesBefore;
  // Without this second scrape, the profile of an interrupted watch would have no reads.
  const after = apiserver === undefined ? undefined : await apiserverRequests(apiserver, UNINTERRUPTIBLE);
  const reads = computeReadRates(requestsBefore, after, watchedS);
  if (after !== undefined) unknownOperationWarnings(after, requestsBefore).forEach(options.onWarning);
  return learner.profile({
    name: options.name,
    durationS: watchedS,
    observed,
    reads,
    rangesPerS: ranges / watchedS,
    grantedTtlsS,
  });
}

/** Returns the granted TTL of a lease, or undefined if the lease has expired or this user may not read it. */
async function grantedTtlS(control: LearnOptions['control'], id: bigint): Promise<number | undefined> {
  try {
    const { grantedTtl } = await control.leaseTimeToLive({ id });
    return grantedTtl > 0 ? grantedTtl : undefined;
  } catch (error) {
    if (error instanceof ApiError && ['leaseNotFound', 'permissionDenied'].includes(error.name)) return undefined;
    throw error;
  }
}

type Requests = Awaited<ReturnType<typeof apiserverRequests>>;

export function computeReadRates(
  before: Requests | undefined,
  after: Requests | undefined,
  durationS: number,
): ReadRates[] {
  if (before === undefined || after === undefined) return [];
  return [...after].map(([name, counts]) => {
    const perS = (...operations: readonly string[]): number =>
      sum(operations, (operation) => (counts.get(operation) ?? 0) - (before.get(name)?.get(operation) ?? 0)) /
      durationS;
    return {
      name,
      // Kubernetes 1.38 counts the read before an update or a deletion separately.
      getsPerS: perS('get', 'updateGet', 'deleteGet'),
      revisionReadsPerS: perS('getCurrentResourceVersion'),
      // Kubernetes 1.37 streams its lists from etcd 3.7. The model `list` does the same.
      listsPerS: perS('list', 'listStream'),
      listedObjectsPerS: counts.has(LISTED_OBJECTS) ? perS(LISTED_OBJECTS) : undefined,
      keyListsPerS: perS('listOnlyKeys'),
      countsPerS: perS('listWithCount', 'count'),
    };
  });
}
