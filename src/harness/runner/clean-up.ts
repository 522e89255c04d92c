/** Deletes the keys that a run wrote. */
import { ApiError } from '../../common/api/index.ts';
import type { ByteString } from '../../common/base/bytes.ts';
import { errorMessage } from '../../common/base/errors.ts';
import { shellWord } from '../../common/base/shell.ts';
import { realClock } from '../../common/platform/clock.ts';
import { UNINTERRUPTIBLE } from '../../common/platform/interrupt.ts';
import { type ControlClient, type ControlOptions, isTransient } from '../cluster/control/index.ts';
import { prefixRange } from '../cluster/key-ranges.ts';
import { endpointToUrl } from '../cluster/running/urls.ts';
import { pluralize } from '../format/figures.ts';
import { etcdctlCommand } from '../results/commands.ts';
import type { Warning } from '../results/run/index.ts';
import { readPages } from './pages.ts';
import { retryWhile } from './retries.ts';

/** Deleting a hundred thousand keys at once would hold a server's write lock for seconds. */
const DELETE_BATCH_KEYS = 1_000;
/**
 * Each revocation forces a backend commit, and other clients' writes wait behind all that are queued. Source: assumed; a
 * quarter of the 16 with which etcd revokes expired leases (maxPendingRevokes).
 */
const MAX_REVOCATIONS_IN_FLIGHT = 4;
/**
 * Revoking an expired lease still costs a write. Source: assumed; after this many such writes, it is cheaper to list the
 * leases that remain.
 */
const MAX_NOT_FOUND = 500;

interface LeftLeases {
  readonly count: number;
  readonly error: unknown;
}

/** Deletes the keys that a run wrote, and their leases. Returns a warning if the cluster does not respond. */
export async function cleanUp(
  control: ControlClient,
  prefix: ByteString,
  connection: ControlOptions,
): Promise<Warning | undefined> {
  try {
    let left: LeftLeases | undefined;
    // Only its keys show that a lease is the run's. If the cleanup is killed, at most one page of leases has lost them.
    for await (const leases of removeKeys(control.forCleanup, prefix)) {
      left = left ? { ...left, count: left.count + leases.length } : await revokeLeases(control.forCleanup, leases);
    }
    return left && leasesLeftWarning(left);
  } catch (error) {
    const text =
      `cleanup failed (${errorMessage(error)}), so keys may remain under ${prefix}/. ` +
      `Delete them with: ${buildDeleteCommand(`${prefix}/`, connection)}`;
    return { code: 'keys-left', text };
  }
}

/**
 * Builds an etcdctl command that deletes a prefix. The endpoints are explicit, because the shell's environment may
 * point to another cluster.
 */
export function buildDeleteCommand(
  prefixToDelete: ByteString,
  { endpoints, tls, commandTarget }: ControlOptions,
): string {
  const urls = endpoints.map((endpoint) =>
    endpointToUrl(typeof endpoint === 'string' ? endpoint : endpoint.text, tls !== undefined),
  );
  return etcdctlCommand(`del --prefix ${shellWord(prefixToDelete)}`, { ...commandTarget, endpoints: urls });
}

function retried<T>(attempt: () => Promise<T>): Promise<T> {
  return retryWhile(isTransient, attempt, { clock: realClock(), signal: UNINTERRUPTIBLE });
}

/** Yields the new leases of each deleted page. Uses only reads and deletions, which etcd accepts during a NOSPACE alarm. */
async function* removeKeys(control: ControlClient['forCleanup'], prefix: ByteString): AsyncGenerator<bigint[]> {
  const clock = realClock();
  const range = prefixRange(`${prefix}/`);
  // A stopped generator's last writes may still wait for the disk. A read would overtake them, but a write queues behind them.
  await retried(() => control.deleteRange({ key: range.key }));
  const seen = new Set<bigint>([0n]);
  // The pages have values, because etcd 3.7 omits the leases from a keys-only response.
  for await (const kvs of readPages(control, range, { clock, signal: UNINTERRUPTIBLE, maxKeys: DELETE_BATCH_KEYS })) {
    const leases = [...new Set(kvs.map(({ lease }) => lease))].filter((lease) => !seen.has(lease));
    for (const lease of leases) seen.add(lease);
    await retried(() => control.deleteRange({ key: range.key, rangeEnd: `${kvs.at(-1)!.key}\0` }));
    yield leases;
  }
}

/** Stops at the first revocation that keeps failing, and returns what remains. */
async function revokeLeases(
  control: ControlClient['forCleanup'],
  ids: readonly bigint[],
): Promise<LeftLeases | undefined> {
  const failures: unknown[] = [];
  let remaining = [...ids];
  let notFound = 0;
  const revokeInTurn = async (): Promise<void> => {
    while (remaining.length > 0 && failures.length === 0 && notFound < MAX_NOT_FOUND) {
      const id = remaining.pop()!;
      await retried(() => control.leaseRevoke({ id })).catch((error: unknown) => {
        if (error instanceof ApiError && error.name === 'leaseNotFound') notFound++;
        else failures.push(error);
      });
    }
  };
  while (remaining.length > 0 && failures.length === 0) {
    if (notFound > 0) remaining = await dropExpired(control, remaining);
    notFound = 0;
    await Promise.all(Array.from({ length: MAX_REVOCATIONS_IN_FLIGHT }, revokeInTurn));
  }
  return failures.length > 0 ? { count: remaining.length + failures.length, error: failures[0] } : undefined;
}

function leasesLeftWarning({ count, error }: LeftLeases): Warning {
  const text = `cleanup failed (${errorMessage(error)}), so up to ${pluralize(count, 'lease')} without keys may remain until the TTL ends`;
  return { code: 'leases-left', text };
}

/** Keeps all leases if the cluster does not list them, as for a user who may not read every key. */
async function dropExpired(control: ControlClient['forCleanup'], ids: bigint[]): Promise<bigint[]> {
  const listed = await control.leaseLeases({}).catch(() => undefined);
  if (listed === undefined) return ids;
  const existing = new Set(listed.leases.map(({ id }) => id));
  return ids.filter((id) => existing.has(id));
}
