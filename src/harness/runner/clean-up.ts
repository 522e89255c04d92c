/** Deletes the keys that a run wrote. */
import type { ByteString } from '../../common/base/bytes.ts';
import { errorMessage } from '../../common/base/errors.ts';
import { shellWord } from '../../common/base/shell.ts';
import { realClock } from '../../common/platform/clock.ts';
import { UNINTERRUPTIBLE } from '../../common/platform/interrupt.ts';
import { type ControlClient, type ControlOptions, isTransient } from '../cluster/control/index.ts';
import { prefixRange } from '../cluster/key-ranges.ts';
import { endpointToUrl } from '../cluster/running/urls.ts';
import { etcdctlCommand } from '../results/commands.ts';
import type { Warning } from '../results/run/index.ts';
import { readPages } from './pages.ts';
import { retryWhile } from './retries.ts';

/** Deleting a hundred thousand keys at once would hold a server's write lock for seconds. */
const DELETE_BATCH_KEYS = 1_000;

/** Deletes the keys that a run wrote, and their leases. Returns a warning if the cluster does not respond. */
export async function cleanUp(
  control: ControlClient,
  prefix: ByteString,
  connection: ControlOptions,
): Promise<Warning | undefined> {
  try {
    await removeKeys(control.forCleanup, prefix);
    return undefined;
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

/** Uses only requests that etcd accepts during a NOSPACE alarm: reads, deletions and revocations. */
async function removeKeys(control: ControlClient['forCleanup'], prefix: ByteString): Promise<void> {
  const clock = realClock();
  const retried = <T>(attempt: () => Promise<T>): Promise<T> =>
    retryWhile(isTransient, attempt, { clock, signal: UNINTERRUPTIBLE });
  const range = prefixRange(`${prefix}/`);
  // A stopped generator's last writes may still wait for the disk. A read would overtake them, but a write queues behind them.
  await retried(() => control.deleteRange({ key: range.key }));
  const leases = new Set<bigint>();
  // The pages have values, because etcd 3.7 omits the leases from a keys-only response.
  for await (const kvs of readPages(control, range, { clock, signal: UNINTERRUPTIBLE, maxKeys: DELETE_BATCH_KEYS })) {
    for (const { lease } of kvs) if (lease !== 0n) leases.add(lease);
    await retried(() => control.deleteRange({ key: range.key, rangeEnd: `${kvs.at(-1)!.key}\0` }));
  }
  // Revoking a lease that has expired in the meantime fails, and that is fine.
  await Promise.all([...leases].map((id) => control.leaseRevoke({ id }).catch(() => undefined)));
}
