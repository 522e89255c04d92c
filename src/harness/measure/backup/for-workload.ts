/** Validates a backup for `--snapshot`, and prepares the restored members for a workload. */
import { ApiError, AlarmAction, AlarmType } from '../../../common/api/index.ts';
import { Reader } from '../../../common/api/protobuf.ts';
import { byteStringFrom } from '../../../common/base/bytes.ts';
import { OperationError, UsageError } from '../../../common/base/errors.ts';
import { BoltDamage, readBolt, type BoltReader } from '../../../common/bolt/reader.ts';
import { nodeDisk } from '../../../common/platform/node-disk.ts';
import type { ControlClient } from '../cluster/control/index.ts';
import type { StartedSpec } from '../cluster/index.ts';
import { readEtcdVersion } from '../cluster/member-process.ts';
import { SNAPSHOT_SAVE_HINT, scanBackup, type Scan } from './inspect.ts';
import { findRestoreTool } from './start.ts';
import { unpackBackup, UnpackError } from './unpack.ts';

export interface Backup extends Scan {
  /** Path to the uncompressed database. */
  readonly path: string;
  /** Version of the source cluster, such as `3.5`. */
  readonly version: string | undefined;
  readonly hasNoSpaceAlarm: boolean;
  readonly shortLeases: readonly bigint[];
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
    const bolt = readBolt(file);
    const alarms = storedAlarms(bolt);
    if (alarms.includes('CORRUPT')) {
      throw new BoltDamage('the backup was taken during a CORRUPT alarm; use an earlier backup');
    }
    const hasNoSpaceAlarm = alarms.includes('NOSPACE');
    return { ...scan, path, version: readClusterVersion(bolt), hasNoSpaceAlarm, shortLeases: findShortLeases(bolt) };
  } finally {
    file.close();
  }
}

/** The names of the alarms that were active when the backup was taken. */
export function storedAlarms(bolt: BoltReader): string[] {
  // Bucket source: etcd, server/storage/schema. An alarm's key is an AlarmMember, whose field 2 is the alarm type.
  const types = Array.from(bolt.entries('alarm'), ({ key }) => Number(decodeVarintFields(key).get(2)));
  return (['NOSPACE', 'CORRUPT'] as const).filter((name) => types.includes(AlarmType[name]));
}

/** The version of the oldest member, such as `3.6`. */
export function readClusterVersion(bolt: BoltReader): string | undefined {
  for (const { key, value } of bolt.entries('cluster')) {
    if (byteStringFrom(key) === 'clusterVersion') return /^\d+\.\d+/.exec(byteStringFrom(value))?.[0];
  }
  return undefined;
}

/** In a stored lease, field 1 is the ID and field 2 is the TTL. */
function findShortLeases(bolt: BoltReader): bigint[] {
  const ids: bigint[] = [];
  for (const { value } of bolt.entries('lease')) {
    const fields = decodeVarintFields(value);
    if ((fields.get(2) ?? 0n) < SHORT_LEASE_S) ids.push(fields.get(1) ?? 0n);
  }
  return ids;
}

/** Decodes the varint fields of a protobuf message. */
function decodeVarintFields(message: Uint8Array): Map<number, bigint> {
  const fields = new Map<number, bigint>();
  try {
    for (const reader = new Reader(message); reader.pos < reader.end;) {
      const tag = reader.tag();
      if ((tag & 7) === 0) fields.set(tag >>> 3, reader.bigInt64());
      else reader.skip(tag);
    }
  } catch {
    throw new BoltDamage('a lease or alarm record is corrupt');
  }
  return fields;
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
  const binaryVersion = await readMinorVersion(spec.binary);
  if (
    binaryVersion === undefined ||
    version === undefined ||
    binaryVersion.localeCompare(version, 'en', { numeric: true }) >= 0
  )
    return;
  throw new UsageError(
    `the backup is from etcd ${version}, but ${spec.binary} is ${binaryVersion} and cannot read newer data: use etcd ${version} or later`,
  );
}

async function readMinorVersion(binary: string): Promise<string | undefined> {
  return (await readEtcdVersion(binary))?.match(/^\d+\.\d+/)?.[0];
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
  const waiting = [...backup.shortLeases];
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
