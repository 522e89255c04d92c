/** Restore and maintenance measurements for the user's backup. */
import { formatBytes, formatCount, formatMs } from '../../base/format/figures.ts';
import type { Snapshot } from '../../results/run/index.ts';
import { type Blocks, note, table } from '../blocks.ts';

const ROWS: Readonly<Record<string, (snapshot: Snapshot) => string>> = {
  Restore: ({ restoreS }) => formatMs(1_000 * restoreS),
  Start: ({ startS }) => formatMs(1_000 * startS),
  Compaction: ({ compactS }) => formatMs(1_000 * compactS),
  Defragmentation: ({ defragmentS }) => formatMs(1_000 * defragmentS),
  'Size after defragmentation': ({ defragmentedBytes }) => formatBytes(defragmentedBytes),
  'Objects read by list requests': ({ listedObjects }) => formatCount(listedObjects),
};

/** A table with one column per key. Empty if no column has a backup. */
export function snapshotTable(byColumn: Readonly<Record<string, Snapshot | undefined>>): Blocks {
  const snapshots = Object.values(byColumn);
  const first = snapshots.find((snapshot) => snapshot !== undefined);
  if (first === undefined) return [];
  return [
    table({
      columns: [`Backup of ${formatBytes(first.sizeBytes)}`, ...Object.keys(byColumn)],
      rows: Object.entries(ROWS).map(([name, of]) => [
        name,
        ...snapshots.map((snapshot) => (snapshot ? of(snapshot) : '–')),
      ]),
      note: 'Each duration was measured once on a single idle member, and does not affect the verdict.',
    }),
    first.hasNoSpaceAlarm && note('The backup has a NOSPACE alarm, which was disarmed in the copy.'),
  ];
}
