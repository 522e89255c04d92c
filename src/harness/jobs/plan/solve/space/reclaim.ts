/** What a compaction and a defragmentation free in an existing file. */
import { isWorthwhile } from '../../../../rules/planning/compaction.ts';
import type { Remedy } from '../../rules/remedies.ts';
import type { Cluster } from '../../../../rules/estimate/cluster.ts';
import { splitFile } from '../../../../rules/estimate/file-parts.ts';
import { grow, type Horizon, scaleAt } from '../../../../rules/estimate/growth.ts';
import { estimateUsage, expectedDatabaseBytes, type Overhead } from '../../../../rules/estimate/needs.ts';

export interface Reclaimable {
  /** Zero if there is no file yet. */
  readonly fileBytes: number;
  readonly freeBytes: number;
  /** History that regular compactions would not have kept. */
  readonly historyBytes: number;
  /** Space that is freed only if it is not live data. */
  readonly unexplainedBytes: number;
}

/** The file when the steps are `due`. `dropsHistory` is true if the steps replace its compaction. */
export function findReclaimable(
  cluster: Cluster,
  overhead: Overhead,
  due: Horizon,
  dropsHistory: boolean,
): Reclaimable {
  if (cluster.measured === undefined) return { fileBytes: 0, freeBytes: 0, historyBytes: 0, unexplainedBytes: 0 };
  const usage = estimateUsage(cluster, overhead);
  const parts = splitFile(cluster, usage);
  // Users of a managed service cannot compact.
  const compactable = (bytes: number): number =>
    !cluster.present?.managed && isWorthwhile(bytes, parts.fileBytes) ? bytes : 0;
  const unexplainedBytes = scaleAt(due) * compactable(parts.unexplainedBytes);
  if (due.months > 0) {
    // A file grows only after it has reused its free space.
    const fileBytes = expectedDatabaseBytes(grow(cluster, due), overhead);
    return { fileBytes, freeBytes: 0, historyBytes: 0, unexplainedBytes };
  }
  const historyBytes = compactable(parts.historyBytes - (dropsHistory ? 0 : usage.historyBytes.value));
  return { fileBytes: parts.fileBytes, freeBytes: parts.freeBytes, historyBytes, unexplainedBytes };
}

/** The one step that shrinks the file. */
export function reclaimStep(
  file: Reclaimable,
  { managed, member, disarms }: Required<Pick<Remedy, 'managed' | 'disarms'>> & Pick<Remedy, 'member'>,
): Remedy & { leavesBytes: number } {
  const compactedBytes = file.historyBytes + file.unexplainedBytes;
  const savesBytes = compactedBytes + file.freeBytes;
  const sizes = { savesBytes, leavesBytes: file.fileBytes - savesBytes };
  if (managed) return { id: 'ask-provider', managed, ...sizes };
  return {
    id: compactedBytes > 0 || disarms ? 'compact' : 'defragment',
    isUpperBound: file.unexplainedBytes > 0,
    unexplainedBytes: file.unexplainedBytes,
    disarms,
    member,
    ...sizes,
  };
}
