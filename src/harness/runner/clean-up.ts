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

/** Deletes the keys that a run wrote, and their leases. Returns a warning if the cluster does not respond. */
export async function cleanUp(
  control: ControlClient,
  prefix: ByteString,
  connection: ControlOptions,
): Promise<Warning | undefined> {
  try {
    return await revokeLeases(control.forCleanup, await removeKeys(control.forCleanup, prefix));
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

/** Resolves with the leases of the deleted keys. Uses only reads and deletions, which etcd accepts during a NOSPACE alarm. */
async function removeKeys(control: ControlClient['forCleanup'], prefix: ByteString): Promise<bigint[]> {
  const clock = realClock();
  const range = prefixRange(`${prefix}/`);
  // A stopped generator's last writes may still wait for the disk. A read would overtake them, but a write queues behind them.
  await retried(() => control.deleteRange({ key: range.key }));
  const leases = new Set<bigint>();
  // The pages have values, because etcd 3.7 omits the leases from a keys-only response.
  for await (const kvs of readPages(control, range, { clock, signal: UNINTERRUPTIBLE, maxKeys: DELETE_BATCH_KEYS })) {
    for (const { lease } of kvs) if (lease !== 0n) leases.add(lease);
    await retried(() => control.deleteRange({ key: range.key, rangeEnd: `${kvs.at(-1)!.key}\0` }));
  }
  return [...leases];
}

/** Stops at the first revocation that keeps failing, and returns a warning about the remaining leases. */
async function revokeLeases(
  control: ControlClient['forCleanup'],
  ids: readonly bigint[],
): Promise<Warning | undefined> {
  const failures: unknown[] = [];
  let next = 0;
  const revokeInTurn = async (): Promise<void> => {
    while (next < ids.length && failures.length === 0) {
      const id = ids[next++]!;
      await retried(() => control.leaseRevoke({ id })).catch((error: unknown) => {
        const hasExpired = error instanceof ApiError && error.name === 'leaseNotFound';
        if (!hasExpired) failures.push(error);
      });
    }
  };
  await Promise.all(Array.from({ length: MAX_REVOCATIONS_IN_FLIGHT }, revokeInTurn));
  if (failures.length === 0) return undefined;
  const left = pluralize(ids.length - next + failures.length, 'lease');
  const text = `cleanup failed (${errorMessage(failures[0])}), so up to ${left} without keys may remain until the TTL ends`;
  return { code: 'leases-left', text };
}
