/** Instructions for reducing the database size. */
import type { Remedy } from '../judge/plan/index.ts';
import { formatBytes, formatSeconds } from '../results/run/index.ts';
import { worded, type Wording } from './wording.ts';

const about = ({ savesBytes }: Remedy): string => `about ${formatBytes(savesBytes)}`;
const upTo = ({ savesBytes }: Remedy): string => `up to ${formatBytes(savesBytes)}`;

/** Source: Argo's manual, "Running at Massive Scale" and "Environment Variables". */
const ARGO_WRITES =
  ' Increase DEFAULT_REQUEUE_TIME in the Argo controller, or set ALWAYS_OFFLOAD_NODE_STATUS if Argo has a database.';

const MIN_INTERVAL_ADVICE = 'Keep it at 1 min or more, so that slow list requests can finish.';

/** The context is the client that writes the resource type, if known. */
const REMEDIES: Wording<Remedy, string, string | undefined> = {
  defragment: (remedy) =>
    `Defragment to reclaim ${about(remedy)} until new history reuses the space: etcdmark runbook defragment`,
  compact: (remedy) =>
    `Compact the history to free ${upTo(remedy)}. It has never been compacted, so first check that no client reads old revisions.`,
  'compact-sooner': (remedy) =>
    remedy.needed
      ? `Set --etcd-compaction-interval=${remedy.needed}s on kube-apiserver to free ${about(remedy)}. ${MIN_INTERVAL_ADVICE}`
      : `Halve --etcd-compaction-interval on kube-apiserver to free ${about(remedy)}. ${MIN_INTERVAL_ADVICE}`,
  'fewer-writes': (remedy, writer) =>
    `Halve the update rate of ${remedy.kind}${writer === undefined ? '' : ` (written by ${writer})`} to free ${about(remedy)}.${remedy.kind === 'workflows.argoproj.io' ? ARGO_WRITES : ''}`,
  'move-events': (remedy) =>
    `Lower --event-ttl on kube-apiserver, or move events to a separate etcd (--etcd-servers-overrides), to free ${upTo(remedy)}.`,
  'prune-tekton': (remedy) =>
    `Delete finished ${remedy.kind} to free ${upTo(remedy)}: archive them, and set ttlSecondsAfterFinished in Tekton’s event-based pruner. If you use the Tekton operator, disable its daily pruner first.`,
  'prune-argo': (remedy) =>
    `Delete finished ${remedy.kind} to free ${upTo(remedy)}: archive them, and set ttlStrategy and podGC.`,
  'prune-jobs': (remedy) => `Delete finished Jobs to free ${upTo(remedy)}: set ttlSecondsAfterFinished.`,
  'fewer-replicasets': (remedy) =>
    `Lower revisionHistoryLimit on Deployments to free ${upTo(remedy)} of ReplicaSets. This leaves fewer revisions to roll back to.`,
  'fewer-releases': (remedy) =>
    `Keep fewer Helm release revisions to free ${upTo(remedy)} of Secrets. This leaves fewer revisions to roll back to.`,
  'fewer-objects': (remedy) => `Reduce the number or size of ${remedy.kind} to free ${upTo(remedy)}.`,
  'free-unexplained': (remedy) =>
    `Compact and defragment to free ${upTo(remedy)}, if the unaccounted space is history or free pages.`,
  'shorter-event-ttl': (remedy) => {
    const currentTtl = remedy.measured === undefined ? 'longer' : formatSeconds(remedy.measured);
    return `Set --event-ttl=${remedy.needed! / 60}m on kube-apiserver (eventTTLMinutes on OpenShift) to free ${about(remedy)}, assuming the current TTL is ${currentTtl}.`;
  },
  'fewer-images': (remedy) =>
    `Set nodeStatusMaxImages: 10 in the kubelet configuration to free ${about(remedy)} of node status.`,
  'smaller-objects': (remedy) =>
    `Reduce the size of ${remedy.kind} by 25% to free ${about(remedy)}: look for large annotations and for data that belongs elsewhere.`,
};

export function remedyText(remedy: Remedy, writer: string | undefined): string {
  return worded(REMEDIES, remedy, writer);
}
