/** Reads the fsync latency of a running etcd from its /metrics. That provides far more samples than a probe, and adds no disk load. */
import { errorCode, errorMessage, OperationError } from '../../../common/base/errors.ts';
import type { Interrupt } from '../../../common/platform/interrupt.ts';
import { httpGet } from '../cluster/index.ts';
import { parseReading, type Reading } from '../cluster/metrics/readings.ts';
import { latencyFromBuckets } from '../../results/run/buckets.ts';
import { metricsAddresses, type MetricsAddress, type MetricsAddresses } from '../host/metrics-addresses.ts';
import { liveVerdict } from '../../rules/disk/probe.ts';
import type { Probe } from '../../results/run/index.ts';
import type { LiveEtcd, Tree } from '../host/index.ts';

/** Resolves to the text at `address.url`. */
export type ReadMetrics = (address: MetricsAddress) => Promise<string>;

type LiveFindings = Pick<NonNullable<Probe['liveEtcd']>, 'walFsyncMs' | 'backendCommitMs' | 'verdict' | 'unreadable'>;

const TIMEOUT_MS = 3000;

/** Skips certificate verification, because the address is local and no secrets are sent. */
export function httpMetricsReader(signal: Interrupt): ReadMetrics {
  return async ({ url, cert, key }) => {
    const { status, body } = await httpGet(`${url}/metrics`, TIMEOUT_MS, {
      tls: { cert, key, insecureSkipVerify: true },
      signal,
    });
    if (status !== 200) throw new Error(`status ${status}`);
    return body;
  };
}

/** Returns the running etcd's latencies since startup and their verdict, or the reason why they could not be read. */
export async function readLiveEtcd(
  tree: Tree,
  live: LiveEtcd,
  limits: Parameters<typeof liveVerdict>[1],
  read: ReadMetrics,
): Promise<LiveFindings> {
  const reading = await firstReading(
    metricsAddresses(tree, live),
    read,
    'has no fsync latency',
    ({ walFsync, backendCommit }) => walFsync && { walFsync, backendCommit },
  );
  if ('unreadable' in reading) return reading;
  const { walFsync, backendCommit } = reading.found;
  const timings = {
    walFsyncMs: latencyFromBuckets(walFsync),
    ...(backendCommit && { backendCommitMs: latencyFromBuckets(backendCommit) }),
  };
  return { ...timings, verdict: liveVerdict(timings, limits) };
}

/** A member's view of its cluster. */
export interface MemberHealth {
  readonly hasLeader: boolean;
  /** The number of leader changes since the member started. */
  readonly leaderChanges: number;
}

/** Queries the first address that responds. Throws OperationError if none does. */
export async function memberHealth(tree: Tree, live: LiveEtcd, signal: Interrupt): Promise<MemberHealth> {
  const extractHealth = ({ values: { hasLeader, leaderChanges = 0 } }: Reading): MemberHealth | undefined =>
    hasLeader === undefined ? undefined : { hasLeader: hasLeader === 1, leaderChanges };
  const reading = await firstReading(
    metricsAddresses(tree, live),
    httpMetricsReader(signal),
    'has no etcd metrics',
    extractHealth,
  );
  if ('unreadable' in reading) throw new OperationError(reading.unreadable);
  return reading.found;
}

/** Returns the first result of `find` from any address. `missingText` is the error text for metrics in which it finds nothing. */
async function firstReading<T>(
  addresses: MetricsAddresses,
  read: ReadMetrics,
  missingText: string,
  find: (reading: Reading) => T | undefined,
): Promise<{ found: T } | { unreadable: string }> {
  if ('unreadable' in addresses) return addresses;
  let unreadable = 'its metrics address is unknown';
  for (const address of addresses) {
    try {
      const found = find(parseReading(address.url, 0, await read(address)));
      if (found !== undefined) return { found };
      unreadable = `${address.url}/metrics ${missingText}`;
    } catch (error) {
      const isLate = errorCode(error) === 'ABORT_ERR';
      unreadable = `${address.url}/metrics${isLate ? ` did not respond within ${TIMEOUT_MS / 1_000} s` : `: ${errorMessage(error)}`}`;
    }
  }
  return { unreadable };
}
