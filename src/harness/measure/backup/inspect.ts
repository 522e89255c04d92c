/** Validates a whole etcd backup, for `backup check` and `--snapshot`. */
import { decodeKeyValue } from '../../../common/api/key-value.ts';
import { bytesFrom, type ByteString } from '../../../common/base/bytes.ts';
import { crc32c } from '../../../common/base/crc32c.ts';
import { joinCrc32c } from '../../../common/base/crc32c-join.ts';
import type { DiskFile } from '../../../common/base/disk.ts';
import { checksumMatches } from '../../../common/platform/snapshot-checksum.ts';
import { BoltDamage, readBolt } from '../../../common/bolt/reader.ts';
import { REVISION_BUCKET, storedRevision } from '../../../common/bolt/revisions.ts';
import { inferKubernetesPrefix, objectRoots } from '../cluster/key-prefix.ts';
import { areKubernetesPaths, decodeKey } from '../cluster/resources.ts';
import { resourceTypePrefix } from '../cluster/resource-counts.ts';
import { Contents, type Write } from './contents.ts';
import { readRecords, type Records } from './records.ts';

export interface Scan extends Records {
  /** The file size without its checksum. */
  readonly bytes: number;
  /** The hash that `etcdutl snapshot status` reports. */
  readonly hash: number;
  readonly revision: number;
  /** False if the file has no checksum. */
  readonly isChecksumVerified: boolean;
}

export interface Inspection extends Scan {
  readonly keys: Contents;
  /** Kubernetes object counts by resource type, largest first. */
  readonly kinds: readonly { readonly name: string; readonly count: number }[];
}

type File = Pick<DiskFile, 'read' | 'sizeBytes'>;

/** Entries to read before yielding to the event loop. */
const ENTRIES_PER_YIELD = 20_000;

/**
 * Rejects with BoltDamage if the file is corrupt. With `needsChecksum`, also rejects a database copied from a data
 * directory.
 */
export async function inspectBackup(file: File, needsChecksum: boolean, signal: AbortSignal): Promise<Inspection> {
  const keys = new Contents();
  const scan = await scanBackup(file, {
    signal,
    withoutChecksum: needsChecksum
      ? `${SNAPSHOT_SAVE_HINT}, or pass --skip-hash-check to check a copied database`
      : undefined,
    onWrite: (write) => keys.add(write),
  });
  return { ...scan, keys, kinds: countResourceTypes([...keys.keys()]) };
}

export const SNAPSHOT_SAVE_HINT = 'create the backup with etcdctl snapshot save';

interface ScanOptions {
  readonly signal: AbortSignal;
  /** The hint to show if the file has no checksum. If undefined, such a file is accepted. */
  readonly withoutChecksum: string | undefined;
  readonly onWrite?: (write: Write) => void;
}

/**
 * Verifies a backup without collecting its keys, so memory use stays low for any file size. Rejects with BoltDamage if
 * the backup is unusable.
 */
export async function scanBackup(file: File, { signal, withoutChecksum, onWrite }: ScanOptions): Promise<Scan> {
  const yieldToEventLoop = async (): Promise<void> => {
    await new Promise((resolve) => setImmediate(resolve));
    signal.throwIfAborted();
  };
  const bolt = readBolt(file);
  const isChecksumValid = await checksumMatches(file, yieldToEventLoop);
  if (isChecksumValid === false) throw new BoltDamage('the checksum does not match, so the file is corrupt');
  if (isChecksumValid === undefined && withoutChecksum !== undefined) {
    throw new BoltDamage(
      `the file has no checksum, so it is truncated or was copied from a data directory; ${withoutChecksum}`,
    );
  }
  const missing = [REVISION_BUCKET, 'meta'].find((name) => !bolt.buckets.includes(name));
  if (missing !== undefined) throw new BoltDamage(`the file has no ${missing} bucket, so it is not an etcd database`);
  const records = readRecords(bolt);
  if (records.alarms.includes('CORRUPT')) {
    throw new BoltDamage('the backup was taken during a CORRUPT alarm; use an earlier backup');
  }

  let hash = 0;
  let revision = 0;
  let entriesRead = 0;
  for (const { name, entries } of bolt.all()) {
    hash = crc32c(bytesFrom(name), hash);
    for (const { key, value } of entries) {
      const valueCrc = crc32c(value);
      const entryCrc = joinCrc32c(crc32c(key), valueCrc, value.length);
      const entryBytes = key.length + value.length;
      hash = joinCrc32c(hash, entryCrc, entryBytes);
      if (name === REVISION_BUCKET) {
        const { main, isTombstone } = storedRevision(key, value);
        revision = main;
        // An empty value only marks the revision. etcdutl writes it with --bump-revision.
        const written = isTombstone || value.length > 0 ? storedKey(value, main) : undefined;
        onWrite?.({ key: written, isTombstone, revision, valueCrc, entryCrc, entryBytes });
      }
      if (++entriesRead % ENTRIES_PER_YIELD === 0) await yieldToEventLoop();
    }
  }
  return { ...records, bytes: bolt.sizeBytes, hash, revision, isChecksumVerified: isChecksumValid === true };
}

function storedKey(encoded: Uint8Array, revision: number): ByteString {
  try {
    return decodeKeyValue(encoded).key;
  } catch {
    throw new BoltDamage(`the entry for revision ${revision} is corrupt`);
  }
}

function countResourceTypes(keys: readonly ByteString[]): Inspection['kinds'] {
  const kubernetesKey = keys.find((key) => inferKubernetesPrefix(key) !== undefined);
  if (kubernetesKey === undefined) return [];
  const roots = objectRoots(inferKubernetesPrefix(kubernetesKey)!);
  const counts = new Map<string, number>();
  for (const key of keys) {
    const root = roots.find((root) => key.startsWith(root));
    const name = root && resourceTypePrefix(key, root)?.slice(root.length, -1);
    if (name === undefined) continue;
    counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  if (!areKubernetesPaths([...counts.keys()])) return [];
  return [...counts].map(([name, count]) => ({ name: decodeKey(name), count })).sort((a, b) => b.count - a.count);
}
