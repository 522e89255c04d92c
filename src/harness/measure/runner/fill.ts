/**
 * Fills a database with objects, history and free pages. Each revision is a separate request, as in Kubernetes. Large
 * transactions would be faster, but members keep thousands of recent requests in memory, and would then hold the whole
 * database there.
 */
import type { ByteString } from '../../../common/base/bytes.ts';
import type { Clock } from '../../../common/base/clock.ts';
import { OperationError, UsageError } from '../../../common/base/errors.ts';
import { seededRandom } from '../../../common/base/random.ts';
import { connectControl, type ControlClient } from '../cluster/control/index.ts';
import { parseMemberSettings, type Target } from '../cluster/index.ts';
import { DEFAULT_THRESHOLDS } from '../../rules/thresholds.ts';
import { isNearQuota } from '../../rules/sizing.ts';
import { formatBytes } from '../../base/format/figures.ts';
import { buildKeyspace, measuredMs, type Profile } from '../../workload/index.ts';
import { connectLoadClient } from './client/index.ts';
import { buildConnectOptions } from './generators.ts';
import { Allowance } from './quota/allowance.ts';
import { type PlannedWrites, planWrites } from './quota/cost.ts';
import type { QuotaGuard } from './quota/guard.ts';
import { callWhenAllowed } from './quota/wait.ts';

/** The objects to fill with. Source: the pods in the steady-state profile. */
const POD = { resource: 'pods', namespaces: 50, preload: 0, size: 10_240, entropy: 0.35, growth: 0 } as const;
/** Database space per pod revision: three 4 KiB pages. */
const BYTES_PER_REVISION = 12_288;
/** Assumed: a quarter of the database is current objects. */
const REVISIONS_PER_KEY = 4;
/** Assumed: enough concurrency to batch fsyncs on a slow disk. etcd rejects requests once 5,000 are pending. */
const WRITERS = 256;
/** Assumed: a member can stall for seconds while it grows its database on a slow disk, and a put is safe to retry. */
const ATTEMPTS = 3;
/** Timeout for the compaction after the fill. Assumed: enough for 8 GiB on a slow disk. */
const COMPACT_TIMEOUT_MS = 1_800_000;

interface FillOptions {
  readonly sizeBytes: number;
  readonly prefix: ByteString;
  /** Required for a running cluster. */
  readonly guard?: QuotaGuard | undefined;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly onProgress?: (share: number) => void;
}

/**
 * Fills the target's database. A given size always produces the same writes. Throws OperationError if the target
 * rejects them.
 */
export async function fillDatabase(target: Target, options: FillOptions): Promise<void> {
  const control = connectControl(target.connection);
  try {
    const from = (await control.status({}, { signal: options.signal })).header?.revision ?? 0;
    await writeGuarded(target, control, options);
    // Never compact an external cluster's history.
    if (target.kind !== 'endpoints') await compactOlderHalf(control, from, options.signal);
  } finally {
    control.close();
  }
}

/** Compacts the older half of the history, as kube-apiserver would. This leaves free pages scattered across the file. */
async function compactOlderHalf(control: ControlClient, from: number, signal: AbortSignal): Promise<void> {
  const to = (await control.status({}, { signal })).header?.revision ?? 0;
  await control.compact(
    { revision: Math.ceil((from + to) / 2), physical: true },
    { timeoutMs: COMPACT_TIMEOUT_MS, signal },
  );
}

export function planFill(sizeBytes: number, prefix: ByteString): PlannedWrites {
  const preload = Math.ceil(sizeBytes / BYTES_PER_REVISION);
  return planWrites({ objects: { pod: { ...POD, count: preload, preload } }, sources: [] }, prefix, 1);
}

async function writeGuarded(target: Target, control: ControlClient, options: FillOptions): Promise<void> {
  const { guard, sizeBytes, prefix, signal } = options;
  if (guard === undefined) return writeRevisions(target, control, options);
  const allowance = new Allowance(0);
  const writer = { allow: (bytes: number) => Promise.resolve(allowance.renew(bytes)) };
  const writes = await guard.start(planFill(sizeBytes, prefix), [writer]);
  allowance.renew(writes.allowedBytes);
  try {
    await writeRevisions(target, control, { ...options, signal: AbortSignal.any([signal, writes.signal]) }, allowance);
  } finally {
    writes.end();
  }
}

async function writeRevisions(
  target: Target,
  control: ControlClient,
  options: FillOptions,
  allowance?: Allowance,
): Promise<void> {
  const { sizeBytes, prefix, clock, signal, onProgress } = options;
  const revisions = Math.ceil(sizeBytes / BYTES_PER_REVISION);
  const count = Math.ceil(revisions / REVISIONS_PER_KEY);
  const space = buildKeyspace({ objects: { pod: { ...POD, count } }, sources: [] }, prefix, 1).of('pod');
  const random = seededRandom(1);
  const client = await connectLoadClient(await buildConnectOptions(target, control), clock);
  let next = 0;
  let failure: string | undefined;
  const put = async (object: number, sequence: number, connection: number): Promise<string | undefined> => {
    const value = space.values.make({ intendedMs: 0, object, sequence, source: 0, step: 0, writes: 0 });
    const call = { method: 'put', request: { key: space.keyOf(object), value } } as const;
    return (await callWhenAllowed(client, call, connection, { clock, signal, allowance })).error?.message;
  };
  const write = async (connection: number): Promise<void> => {
    while (next < revisions && failure === undefined && !signal.aborted) {
      const sequence = next++;
      // Pick randomly, so that old and current revisions share pages, as they do in a real cluster.
      const object = random.below(count);
      let error = await put(object, sequence, connection);
      for (let i = 1; i < ATTEMPTS && error !== undefined && !signal.aborted; i++)
        error = await put(object, sequence, connection);
      failure ??= error;
      if (connection === 0) onProgress?.(next / revisions);
    }
  };
  // Closing the client fails the pending writes.
  const close = (): void => client.close();
  signal.addEventListener('abort', close);
  try {
    await Promise.all(Array.from({ length: WRITERS }, (_, connection) => write(connection)));
  } finally {
    signal.removeEventListener('abort', close);
    client.close();
  }
  signal.throwIfAborted();
  if (failure !== undefined) throw new OperationError(`filling the database failed: ${target.failure() ?? failure}`);
}

/**
 * Adds a compaction to a workload on a filled database. It starts early, because it is slow and a profile can end with
 * a pause.
 */
export function withCompaction(profile: Profile, sizeBytes: number): Profile {
  if (sizeBytes === 0) return profile;
  return {
    ...profile,
    description: `${profile.description} (database size ${formatBytes(sizeBytes)}, with a compaction)`,
    actions: [...profile.actions, { at: measuredMs(profile) / 4, do: 'compact', for: 0 }],
  };
}

/**
 * Returns member flags with a quota that fits `sizeBytes` plus the default quota for the workload. Throws UsageError if
 * the given flags set too small a quota. `smaller` tells the user how to ask for less data.
 */
export function withQuotaFor(
  sizeBytes: number,
  flags: readonly string[],
  smaller = 'a smaller --database-size',
): readonly string[] {
  if (sizeBytes === 0) return flags;
  const quotaFromFlags = (of: readonly string[]): number => parseMemberSettings(of, '').quotaBackendBytes!;
  const raised = [`--quota-backend-bytes=${quotaFromFlags([]) + Math.ceil(2 * sizeBytes)}`, ...flags];
  if (!isNearQuota(sizeBytes, quotaFromFlags(raised), DEFAULT_THRESHOLDS)) return raised;
  throw new UsageError(
    `the database (${formatBytes(sizeBytes)}) would be too close to or over the quota (${formatBytes(quotaFromFlags(raised))}): ` +
      `use ${smaller} or a larger --quota-backend-bytes`,
  );
}
