/** Measures the disk usage of the members' WALs. etcd has no metric for it. */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { attempt } from '../host/tree.ts';
import { largest, sum } from '../../base/stats/index.ts';
import type { Member } from './member.ts';

/**
 * Size of the largest WAL directory, including preallocated files. Undefined unless every member's WAL is in a known
 * data directory.
 */
export function walSizeBytes(members: readonly Member[]): number | undefined {
  const sizes = members.flatMap(({ dataDir }) => {
    if (dataDir === undefined) return [];
    const directory = join(dataDir, 'member', 'wal');
    // etcd can purge a file at any time.
    const fileBytes = (name: string): number => statSync(join(directory, name), { throwIfNoEntry: false })?.size ?? 0;
    return attempt(() => sum(readdirSync(directory), fileBytes)) ?? [];
  });
  return sizes.length === members.length ? largest(sizes) : undefined;
}
