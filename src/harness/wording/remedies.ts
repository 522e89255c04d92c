/** What makes a database smaller, in words. */
import type { Remedy } from '../judge/plan/index.ts';
import { formatBytes, formatSeconds } from '../results/run/index.ts';
import { worded, type Wording } from './wording.ts';

const about = ({ savesBytes }: Remedy): string => `about ${formatBytes(savesBytes)}`;
const upTo = ({ savesBytes }: Remedy): string => `up to ${formatBytes(savesBytes)}`;

/** Source: Argo's manual, "Running at Massive Scale" and "Environment Variables". */
const ARGO_WRITES =
  ' Raise DEFAULT_REQUEUE_TIME of its controller, or set ALWAYS_OFFLOAD_NODE_STATUS if Argo has a database.';

/** The context is the writer of the kind. */
const REMEDIES: Wording<Remedy, string, string | undefined> = {
  defragment: (remedy) =>
    `A defragmentation gives back ${about(remedy)}, until new history needs them again: etcdmark runbook defragment`,
  compact: (remedy) =>
    `Nothing has compacted the history. A compaction frees ${upTo(remedy)}, if no client reads old revisions.`,
  'compact-sooner': (remedy) =>
    `${remedy.needed ? `kube-apiserver --etcd-compaction-interval=${remedy.needed}s` : 'Half the --etcd-compaction-interval of kube-apiserver'} frees ${about(remedy)}. Keep at least a minute, for slow lists.`,
  'fewer-writes': (remedy, writer = 'their writer') =>
    `If ${writer} rewrites the ${remedy.kind} half as often, that frees ${about(remedy)}.${remedy.kind === 'workflows.argoproj.io' ? ARGO_WRITES : ''}`,
  'move-events': (remedy) =>
    `A shorter --event-ttl of kube-apiserver, or a second etcd for events (--etcd-servers-overrides), frees ${upTo(remedy)}.`,
  'prune-tekton': (remedy) =>
    `Deleting finished ${remedy.kind} frees ${upTo(remedy)}: archive them, and set ttlSecondsAfterFinished in Tekton’s event-based pruner. With Tekton’s operator, first turn off its daily pruner.`,
  'prune-argo': (remedy) =>
    `Deleting finished ${remedy.kind} frees ${upTo(remedy)}: archive them, and set their ttlStrategy and podGC.`,
  'prune-jobs': (remedy) => `Deleting finished jobs frees ${upTo(remedy)}: set their ttlSecondsAfterFinished.`,
  'fewer-replicasets': (remedy) =>
    `A lower revisionHistoryLimit of the Deployments frees ${upTo(remedy)} of replicasets, and allows fewer rollbacks.`,
  'fewer-releases': (remedy) =>
    `A shorter history of Helm’s releases frees ${upTo(remedy)} of secrets, and allows fewer rollbacks.`,
  'fewer-objects': (remedy) => `Fewer or smaller objects of the kind ${remedy.kind} free ${upTo(remedy)}.`,
  'free-unexplained': (remedy) =>
    `A compaction and a defragmentation free ${upTo(remedy)}, if what the objects do not explain is history or free pages.`,
  'shorter-event-ttl': (remedy) => {
    const now =
      remedy.measured === undefined
        ? 'if events are kept longer'
        : `if events are kept for ${formatSeconds(remedy.measured)}`;
    return `kube-apiserver --event-ttl=${remedy.needed! / 60}m frees ${about(remedy)}, ${now} today. OpenShift calls it eventTTLMinutes.`;
  },
  'fewer-images': (remedy) =>
    `Fewer images in the status of each node free ${about(remedy)}: set nodeStatusMaxImages: 10 in the kubelets.`,
  'smaller-objects': (remedy) =>
    `Trimming the ${remedy.kind} by a quarter frees ${about(remedy)}: look for long annotations, and for data that belongs elsewhere.`,
};

export function remedyText(remedy: Remedy, writer: string | undefined): string {
  return worded(REMEDIES, remedy, writer);
}
