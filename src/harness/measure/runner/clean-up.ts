/** Deletes the keys and revokes the leases of a run. */
import { ApiError } from '../../../common/api/index.ts';
import type { ByteString } from '../../../common/base/bytes.ts';
import { errorMessage } from '../../../common/base/errors.ts';
import { shellWord } from '../../../common/base/shell.ts';
import { realClock } from '../../../common/platform/clock.ts';
import { UNINTERRUPTIBLE } from '../../../common/platform/interrupt.ts';
import { type ControlClient, type ControlOptions, EndpointError, isTransient } from '../cluster/control/index.ts';
import { prefixRange } from '../cluster/key-ranges.ts';
import { endpointToUrl } from '../cluster/running/urls.ts';
import { type CommandTarget, etcdctlCommand } from '../../results/commands.ts';
import type { Warning } from '../../results/run/index.ts';
import { leaseTagFor, leaseTagOf } from './lease-ids.ts';
import { readPages } from '../cluster/pages.ts';
import { retryWhile } from '../cluster/retries.ts';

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

/** Asks once, because etcdctl would ask for each lease, and would write its prompt into the pipe. */
const ASK_FOR_PASSWORD =
  "printf 'Password: '; stty -echo; IFS= read -r ETCDCTL_PASSWORD; stty echo; echo; export ETCDCTL_PASSWORD";

/** Deletes the keys under `prefix`, and revokes its run's leases. If that fails, returns a warning with a command that does it. */
export async function cleanUp(
  client: ControlClient,
  prefix: ByteString,
  connection: ControlOptions,
): Promise<Warning | undefined> {
  const control = client.forCleanup;
  const tag = leaseTagFor(prefix);
  let silent: readonly string[];
  let attached: readonly bigint[];
  try {
    silent = await waitForWrites(client, prefix);
    attached = await removeKeys(control, prefix);
  } catch (error) {
    const text =
      `cleanup failed (${errorMessage(error)}), so keys under ${prefix}/ and their leases may remain. ` +
      `Delete them with: ${buildCleanupCommand(prefix, connection)}`;
    return { code: 'keys-left', text };
  }
  try {
    // If etcd does not list the leases, those that the keys named are all that this user can find.
    const known = (await retried(() => listLeases(control))) ?? attached;
    const own = known.filter((id) => leaseTagOf(id) === tag);
    await revokeLeases(control, own);
  } catch (error) {
    const text =
      `cleanup failed (${errorMessage(error)}), so leases may remain. ` +
      `Revoke them with: ${buildCleanupCommand(prefix, connection)}`;
    return { code: 'leases-left', text };
  }
  if (silent.length === 0) return undefined;
  const text =
    `${silent.join(' and ')} did not respond during the cleanup, and may still apply the run's last writes and lease grants. ` +
    `When the cluster has recovered, remove them with: ${buildCleanupCommand(prefix, connection)}`;
  return { code: 'keys-left', text };
}

/**
 * Builds a POSIX shell command that does what `cleanUp` does. It deletes the keys last, and stops at the first error, because a user
 * who may not list the leases can find them only through the keys.
 */
export function buildCleanupCommand(prefix: ByteString, connection: ControlOptions, mayListLeases = true): string {
  const target = explicitTarget(connection);
  const withKeys = (command: string): string =>
    // etcdctl would take a leading dash for a flag.
    prefix.startsWith('-')
      ? `${etcdctlCommand(`${command} --prefix`, target)} -- ${shellWord(`${prefix}/`)}`
      : etcdctlCommand(`${command} --prefix ${shellWord(`${prefix}/`)}`, target);
  const tag = leaseTagFor(prefix);
  // Only a successful response has a count. The fields are decimal.
  const attached = `${withoutFormat(target)}${withKeys('get -w fields')} | grep -E '^"(Lease|Count)"'`;
  const revoke = mayListLeases
    ? revokeListed(tag, target)
    : `ids=$(${attached}) && ${revokeEach(`printf '%x\\n' $(echo "$ids" | cut -d: -f2 | sort -u)`, tag, target)}`;
  return inSubshell(`${revoke} && ${withKeys('del')}`, target);
}

/** Builds a POSIX shell command that revokes the leases with this tag. */
export function buildRevokeCommand(tag: bigint, connection: ControlOptions): string {
  const target = explicitTarget(connection);
  return inSubshell(revokeListed(tag, target), target);
}

function revokeListed(tag: bigint, target: CommandTarget): string {
  const list = `${withoutFormat(target)}${etcdctlCommand('lease list', target)}`;
  return `ids=$(${list}) && ${revokeEach('echo "$ids"', tag, target)}`;
}

/** Revokes the IDs with this tag that `printIds` prints. A lease may have expired since it was listed. */
function revokeEach(printIds: string, tag: bigint, target: CommandTarget): string {
  const revoke = `out=$(${etcdctlCommand('lease revoke "$id"', target)} 2>&1)`;
  const unlessExpired = `case $out in *'lease not found'*) ;; *) echo "$out" >&2; exit 1;; esac`;
  return `for id in $(${printIds} | grep '^${tag.toString(16)}'); do ${revoke} || ${unlessExpired}; done`;
}

/** The start of a command whose output must not depend on the variables in the user's shell. */
function withoutFormat({ variables = [] }: CommandTarget): string {
  const set = variables.filter((name) => name === 'ETCDCTL_WRITE_OUT' || name === 'ETCDCTL_HEX');
  return set.map((name) => `env -u ${name} `).join('');
}

/** A subshell keeps `exit` and the password away from the user's shell. */
function inSubshell(command: string, { userName, variables = [] }: CommandTarget): string {
  const hasPassword = userName === undefined || variables.includes('ETCDCTL_PASSWORD');
  return hasPassword ? `(${command})` : `(${ASK_FOR_PASSWORD}; ${command})`;
}

/** The endpoints are explicit, because the shell's environment may point to another cluster. */
function explicitTarget({ endpoints, tls, commandTarget }: ControlOptions): CommandTarget {
  const urls = endpoints.map((endpoint) =>
    endpointToUrl(typeof endpoint === 'string' ? endpoint : endpoint.text, tls !== undefined),
  );
  return { ...commandTarget, endpoints: urls };
}

/** Resolves with undefined if the user may not read every key that has a lease. Source: etcd v3.6.16, checkLeaseLeases. */
export async function listLeases(control: Pick<ControlClient, 'leaseLeases'>): Promise<bigint[] | undefined> {
  try {
    return (await control.leaseLeases({})).leases.map(({ id }) => id);
  } catch (error) {
    if (error instanceof ApiError && error.name === 'permissionDenied') return undefined;
    throw error;
  }
}

function retried<T>(attempt: () => Promise<T>): Promise<T> {
  return retryWhile(isTransient, attempt, { clock: realClock(), signal: UNINTERRUPTIBLE });
}

/**
 * Waits for a stopped generator's last writes and grants. A read would overtake them, but a write queues behind them.
 * Resolves with the endpoints that hang: a paused member applies what it has received when it resumes, unlike one that has exited.
 */
async function waitForWrites({ forCleanup: control, endpoints }: ControlClient, prefix: ByteString): Promise<string[]> {
  const request = { key: `${prefix}/` };
  await retried(() => control.deleteRange(request));
  if (endpoints.length === 1) return [];
  const outcomes = await Promise.allSettled(endpoints.map((endpoint) => control.at(endpoint).deleteRange(request)));
  const hangs = (outcome: PromiseSettledResult<unknown>): boolean =>
    outcome.status === 'rejected' && outcome.reason instanceof EndpointError && isTransient(outcome.reason);
  return endpoints.filter((_, i) => hangs(outcomes[i]!)).map(({ text }) => text);
}

/** Resolves with the leases of the deleted keys. Uses only reads and deletions, which etcd accepts during a NOSPACE alarm. */
async function removeKeys(control: ControlClient['forCleanup'], prefix: ByteString): Promise<bigint[]> {
  const clock = realClock();
  const range = prefixRange(`${prefix}/`);
  const leases = new Set<bigint>();
  // The pages have values, because etcd 3.7 omits the leases from a keys-only response.
  const pages = readPages(control, range, { clock, signal: UNINTERRUPTIBLE, maxKeys: DELETE_BATCH_KEYS });
  for (let page = await pages.next(); page.done !== true;) {
    const kvs = page.value;
    for (const { lease } of kvs) leases.add(lease);
    const deleted = { key: kvs[0]!.key, rangeEnd: `${kvs.at(-1)!.key}\0` };
    // The next page is read while this one is deleted.
    [page] = await Promise.all([pages.next(), retried(() => control.deleteRange(deleted))]);
  }
  // A write may have arrived behind the pages. Only one request covers them all, because etcd visits deleted keys too.
  await retried(() => control.deleteRange(range));
  return [...leases];
}

/** Rejects after the first revocation that keeps failing. */
async function revokeLeases(control: ControlClient['forCleanup'], ids: readonly bigint[]): Promise<void> {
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
  while (remaining.length > 0) {
    if (notFound > 0) remaining = await dropExpired(control, remaining);
    notFound = 0;
    await Promise.all(Array.from({ length: MAX_REVOCATIONS_IN_FLIGHT }, revokeInTurn));
    if (failures.length > 0) throw failures[0];
  }
}

async function dropExpired(control: ControlClient['forCleanup'], ids: bigint[]): Promise<bigint[]> {
  const existing = new Set((await retried(() => listLeases(control))) ?? ids);
  return ids.filter((id) => existing.has(id));
}
