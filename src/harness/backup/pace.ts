/** How long work on a backup takes, for the time left. */
import { statSync } from 'node:fs';
import { attempt } from '../host/tree.ts';

/** Source: assumed, from a backup of 96 MiB that restored in 1.8 s. */
const BYTES_PER_S = 50 * 1024 ** 2;

/** One pass over a backup: to read it, to restore it, or to compare its keys. */
export function backupPassS(sizeBytes: number): number {
  return 1 + sizeBytes / BYTES_PER_S;
}

/** Whoever opens the file says what is wrong with it. */
export function filePassS(path: string): number {
  return backupPassS(attempt(() => statSync(path).size) ?? 0);
}
