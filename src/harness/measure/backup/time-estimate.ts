/** Estimates how long backup operations take, for the progress display. */
import { statSync } from 'node:fs';
import { MIB } from '../../../common/base/byte-units.ts';
import { attempt } from '../host/tree.ts';

/** Source: assumed, from a backup of 96 MiB that restored in 1.8 s. */
const BYTES_PER_S = 50 * MIB;

/** Estimated duration of one pass over a backup: reading, restoring or comparing keys. */
export function estimateBackupPassS(sizeBytes: number): number {
  return 1 + sizeBytes / BYTES_PER_S;
}

/** Ignores an unreadable file, because the code that opens it reports the error. */
export function estimateFilePassS(path: string): number {
  return estimateBackupPassS(attempt(() => statSync(path).size) ?? 0);
}
