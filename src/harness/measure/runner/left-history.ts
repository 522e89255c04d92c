/** Deals with the history that deleted keys leave in a running cluster. */
import { errorMessage } from '../../../common/base/errors.ts';
import { UNINTERRUPTIBLE } from '../../../common/platform/interrupt.ts';
import { withControl } from '../cluster/control/index.ts';
import type { Target } from '../cluster/index.ts';
import { rereadMembers } from '../cluster/running/reread.ts';
import { formatBytes } from '../../base/format/figures.ts';
import { largestInUseBytes } from '../../rules/cluster.ts';
import { etcdmarkCommand } from '../../results/commands.ts';
import type { HistoryLeft } from '../../results/run/index.ts';
import { compactHistory } from './compact-history.ts';

/**
 * Compacts the history if `mayCompact`. Otherwise, or if that fails, returns by how much the data has grown since the command
 * started. Undefined for members that etcdmark started.
 */
export async function settleHistory(
  { cluster, connection, membersAtStart }: Target,
  mayCompact: boolean,
): Promise<HistoryLeft | undefined> {
  if (cluster === undefined) return undefined;
  const forCleanup = { ...connection, signal: UNINTERRUPTIBLE };
  return withControl(forCleanup, async (control) => {
    const failure = mayCompact ? await compactHistory(control).then(() => undefined, errorMessage) : undefined;
    if (mayCompact && failure === undefined) return undefined;
    const now = await rereadMembers({ ...cluster, connection: forCleanup }, control);
    const bytes = largestInUseBytes(now) - largestInUseBytes(membersAtStart ?? cluster.members);
    if (bytes <= 0) return undefined;
    const command = etcdmarkCommand('runbook recover-space', connection.commandTarget);
    const failed = failure === undefined ? '' : `The compaction failed (${failure}). `;
    const text = `${failed}The database grew by ${formatBytes(bytes)}, and keeps that history until a compaction. To compact and defragment it, run: ${command}`;
    return { bytes, text };
  });
}
