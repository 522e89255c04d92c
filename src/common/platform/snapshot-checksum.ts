/** The checksum at the end of a snapshot. `etcdctl snapshot save` writes it; the database of a stopped etcd has none. */
import { createHash } from 'node:crypto';
import { MIB } from '../base/byte-units.ts';
import type { DiskFile } from '../base/disk.ts';

const CHECKSUM_BYTES = 32;
/** A database's size is a multiple of this, so the remainder of the file size shows whether a checksum is appended. */
const SECTOR_BYTES = 512;
const CHUNK_BYTES = MIB;

/**
 * Verifies a snapshot's SHA-256 checksum. Resolves to undefined if the file has none. Calls `turn` after each MiB, so
 * that other work can run.
 */
export async function checksumMatches(
  file: Pick<DiskFile, 'read' | 'sizeBytes'>,
  turn: () => Promise<void>,
): Promise<boolean | undefined> {
  const sizeBytes = file.sizeBytes();
  if (sizeBytes % SECTOR_BYTES !== CHECKSUM_BYTES) return undefined;
  const hash = createHash('sha256');
  const chunk = new Uint8Array(CHUNK_BYTES);
  const end = sizeBytes - CHECKSUM_BYTES;
  for (let at = 0; at < end; at += CHUNK_BYTES) {
    const part = chunk.subarray(0, Math.min(CHUNK_BYTES, end - at));
    file.read(part, at);
    hash.update(part);
    await turn();
  }
  const stated = new Uint8Array(CHECKSUM_BYTES);
  file.read(stated, end);
  return hash.digest().equals(stated);
}
