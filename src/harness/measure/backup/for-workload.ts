/** Validates a backup for `--snapshot`, and prepares the restored members for a workload. */
import { ApiError, AlarmAction } from '../../../common/api/index.ts';
import { OperationError, UsageError } from '../../../common/base/errors.ts';
import { BoltDamage } from '../../../common/bolt/reader.ts';
import { nodeDisk } from '../../../common/platform/node-disk.ts';
import type { ControlClient } from '../cluster/control/index.ts';
import type { StartedSpec } from '../cluster/index.ts';
import { SNAPSHOT_SAVE_HINT, scanBackup, type Scan } from './inspect.ts';
import { explainOlderEtcd, findRestoreTool } from './start.ts';
import { unpackBackup, UnpackError } from './unpack.ts';

export interface Backup extends Scan {
  /** Path to the uncompressed database. */
  readonly path: string;
  readonly hasNoSpaceAlarm: boolean;
}

/**
 * Nothing renews the leases of a restored copy, and a restore resets their TTLs. Leases shorter than this would expire
 * and delete their keys during the workload. Longer leases belong to events, which also expire in production.
 *
 * Source: assumed; kube-apiserver's --event-ttl is one hour.
 */
const SHORT_LEASE_S = 600;

/**
 * Calls `use` with the validated backup, then removes any decompressed copy. Rejects with OperationError if the backup
 * is corrupt.
 */
export async function withBackup<T>(
  file: string,
  options: { readonly signal: AbortSignal; readonly dataRoot: string | undefined },
  use: (backup: Backup) => Promise<T>,
): Promise<T> {
  try {
    await using unpacked = await unpackBackup(file, options);
    return await use(await validateBackup(unpacked.path, options.signal));
  } catch (error) {
    if (!(error instanceof BoltDamage || error instanceof UnpackError)) throw error;
    throw new OperationError(`cannot use --snapshot ${file}: ${error.message}`);
  }
}

async function validateBackup(path: string, signal: AbortSignal): Promise<Backup> {
  const file = nodeDisk().open(path, 'read');
  try {
    const scan = await scanBackup(file, { signal, withoutChecksum: SNAPSHOT_SAVE_HINT });
    if (scan.revision === 0) throw new BoltDamage('the backup contains no keys');
    return { ...scan, path, hasNoSpaceAlarm: scan.alarms.includes('NOSPACE') };
  } finally {
    file.close();
  }
}

/** Flags that could open a port without client certificate authentication, or write keys outside the private directory. */
const UNSAFE_FLAG =
  /^--?(listen-(client|client-http|peer)-urls|(peer-)?(client-cert-auth|trusted-ca-file|cert-file|key-file|auto-tls)|config-file|data-dir|wal-dir|log-outputs?|(experimental-)?enable-distributed-tracing)(=|$)/;

/** Throws if these members cannot start from the backup, or could expose its contents. */
export async function assertRestorable(spec: StartedSpec, { version }: Backup): Promise<void> {
  const unsafe = spec.flags?.find((flag) => UNSAFE_FLAG.test(flag))?.split('=')[0];
  if (unsafe !== undefined) {
    throw new UsageError(
      `${unsafe} could expose the Secrets in the backup to other users: remove the flag or --snapshot`,
    );
  }
  if (spec.kind !== 'etcd') return;
  findRestoreTool(spec.binary);
  const tooOld = await explainOlderEtcd(spec.binary, version);
  if (tooOld !== undefined) throw new UsageError(tooOld);
}

/** Source: assumed; enough concurrency to batch fsyncs, so that thousands of leases take seconds. */
const LEASE_CONCURRENCY = 64;

/** Disarms the NOSPACE alarm, and detaches keys from short leases so that they do not expire. */
export async function prepareRestoredCluster(
  control: ControlClient,
  backup: Backup,
  signal: AbortSignal,
): Promise<void> {
  const alarms = backup.hasNoSpaceAlarm ? (await control.alarm({ action: AlarmAction.GET })).alarms : [];
  for (const { memberId, alarm } of alarms) await control.alarm({ action: AlarmAction.DEACTIVATE, memberId, alarm });
  const waiting = backup.leases.filter(({ ttlS }) => ttlS < SHORT_LEASE_S).map(({ id }) => id);
  const detach = async (): Promise<void> => {
    for (let id = waiting.pop(); id !== undefined; id = waiting.pop()) {
      signal.throwIfAborted();
      const { keys } = await control.leaseTimeToLive({ id, keys: true }).catch(ignoreExpired({ keys: [] }));
      for (const key of keys) await control.put({ key, ignoreValue: true }).catch(ignoreExpired(undefined));
      await control.leaseRevoke({ id }).catch(ignoreExpired(undefined));
    }
  };
  await Promise.all(Array.from({ length: LEASE_CONCURRENCY }, detach));
}

function ignoreExpired<T>(fallback: T): (error: unknown) => T {
  return (error) => {
    if (error instanceof ApiError && ['leaseNotFound', 'keyNotFound'].includes(error.name)) return fallback;
    throw error;
  };
}
