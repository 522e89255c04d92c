/** What frees a large item of a database file, in words. */
import type { Remedy } from '../../judge/plan/index.ts';
import { formatBytes } from '../../results/run/index.ts';
import { worded, type Wording } from './wording.ts';

const about = ({ savesBytes }: Remedy): string => `about ${formatBytes(savesBytes)}`;
const upTo = ({ savesBytes }: Remedy): string => `up to ${formatBytes(savesBytes)}`;

/** The context is the writer of the kind. */
const REMEDIES: Wording<Remedy, string, string | undefined> = {
  defragment: (remedy) =>
    `A defragmentation gives back ${about(remedy)}, until new history needs them again: etcdmark runbook defragment`,
  compact: (remedy) =>
    `Nothing has compacted the history. A compaction frees ${upTo(remedy)}, if no client reads old revisions.`,
  'compact-sooner': (remedy) =>
    `Half the --etcd-compaction-interval of kube-apiserver frees ${about(remedy)}. Keep at least a minute, for slow lists.`,
  'fewer-writes': (remedy, writer = 'their writer') =>
    `If ${writer} rewrites the ${remedy.kind} half as often, that frees ${about(remedy)}.`,
  'move-events': (remedy) =>
    `A shorter --event-ttl of kube-apiserver, or a second etcd for events, frees ${upTo(remedy)}.`,
  'prune-tekton': (remedy) =>
    `Deleting finished ${remedy.kind} frees ${upTo(remedy)}: archive them, and set ttlSecondsAfterFinished in Tekton’s pruner.`,
  'prune-argo': (remedy) =>
    `Deleting finished ${remedy.kind} frees ${upTo(remedy)}: archive them, and set their ttlStrategy.`,
  'prune-jobs': (remedy) => `Deleting finished jobs frees ${upTo(remedy)}: set their ttlSecondsAfterFinished.`,
  'fewer-replicasets': (remedy) =>
    `A lower revisionHistoryLimit of the Deployments frees ${upTo(remedy)} of replicasets, and allows fewer rollbacks.`,
  'fewer-releases': (remedy) =>
    `A shorter history of Helm’s releases frees ${upTo(remedy)} of secrets, and allows fewer rollbacks.`,
  'fewer-objects': (remedy) => `Fewer or smaller objects of the kind ${remedy.kind} free ${upTo(remedy)}.`,
};

export function remedyText(remedy: Remedy, writer: string | undefined): string {
  return worded(REMEDIES, remedy, writer);
}
