/** The database size at which a host's memory runs short. */
import { GIB, MIB } from '../../../common/base/byte-units.ts';
import { maxDatabaseBytes } from '../../judge/sizing.ts';
import { DEFAULT_THRESHOLDS } from '../../judge/thresholds.ts';
import type { Gauge, MemoryUse } from '../../judge/plan/gauges.ts';
import { withUnseenData } from '../../judge/plan/instance.ts';
import { firstTrue, roundNumbers } from '../../stats/index.ts';
import { withMeasuredFile } from '../estimate/file-parts.ts';
import { memoryUsage } from '../estimate/memory.ts';
import type { Axes, WorkloadUse } from './reach.ts';
import type { SizedWorkload } from '../order/sized-workload.ts';

/**
 * The largest --database-size with which the host has its margin today, whatever the added data is, and if need be with a lower snapshot
 * count. Infinity if the largest database fits, and 0 if even the current one does not.
 */
export function findMemoryLimit(workloads: readonly SizedWorkload[], axes: Axes, gauge: Gauge): number {
  const uses = axes.growth(1);
  const lacksWith = (fileBytes: number, adjust = withUnseenData): boolean =>
    uses.some((use, i) => {
      const { sizing } = workloads[i]!;
      const lacks = (memory: MemoryUse): boolean => gauge.need!({ ...use, memory: () => memory }) > gauge.has;
      const own = memoryWith(use, fileBytes, sizing.replacedSnapshotCount?.count ?? sizing.snapshotCount);
      if (!lacks(own) || use.cluster.isSnapshotCountFixed) return lacks(adjust(own));
      const lowerCount = Math.min(sizing.snapshotCount, DEFAULT_THRESHOLDS.snapshotCount.value);
      return lacks(adjust(memoryWith(use, fileBytes, lowerCount)));
    });
  const todayBytes = Math.max(...uses.map((use) => use.disk().databaseBytes));
  const maxBytes = Math.max(...workloads.map(({ sizing }) => maxDatabaseBytes(sizing)));
  const sizes = [
    ...roundNumbers(1, 999).map((count) => count * MIB),
    ...roundNumbers(10, (10 * maxBytes) / GIB).map((count) => (count * GIB) / 10),
    maxBytes,
  ].filter((bytes) => bytes > todayBytes);
  if (sizes.length === 0 || lacksWith(todayBytes, (memory) => memory)) return 0;
  if (!lacksWith(sizes.at(-1)!)) return Infinity;
  return sizes[firstTrue(0, sizes.length - 1, (i) => lacksWith(sizes[i]!)) - 1] ?? todayBytes;
}

/** As if `fileBytes` were given with --database-size. */
function memoryWith({ cluster, overhead }: WorkloadUse, fileBytes: number, snapshotCount: number): MemoryUse {
  const measured = { fileBytes, hasSizes: true, isGiven: true };
  const plain = { ...cluster, fileBytes: 0, unexplained: undefined, sizeFactor: () => 1, settings: { snapshotCount } };
  return memoryUsage(withMeasuredFile({ ...plain, measured }, overhead), overhead);
}
