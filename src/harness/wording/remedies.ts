/** Instructions for reducing the database size. */
import type { Remedy } from '../judge/plan/index.ts';
import { formatBytes, formatSeconds } from '../results/run/index.ts';
import { lookUpWording, type Wording } from './wording.ts';

const aboutSaving = ({ savesBytes }: Remedy): string => `about ${formatBytes(savesBytes)}`;
const maxSaving = ({ savesBytes }: Remedy): string => `up to ${formatBytes(savesBytes)}`;

/** Source: Argo's manual, "Running at Massive Scale" and "Environment Variables". */
const ARGO_WRITE_ADVICE =
  ' Increase DEFAULT_REQUEUE_TIME in the Argo controller, or set ALWAYS_OFFLOAD_NODE_STATUS if Argo has a database.';

const MIN_INTERVAL_ADVICE = 'Keep it at 1 min or more, so that slow list requests can finish.';

/** The context is the client that writes the resource type, if known. */
const REMEDIES: Wording<Remedy, string, string | undefined> = {
  defragment: (remedy) =>
    `Defragment to reclaim ${aboutSaving(remedy)} until new history reuses the space: etcdmark runbook defragment`,
  compact: (remedy) =>
    `Compact the history to free ${maxSaving(remedy)}. It has never been compacted, so first check that no client reads old revisions.`,
  'compact-sooner': (remedy) =>
    remedy.needed
      ? `Set --etcd-compaction-interval=${remedy.needed}s on kube-apiserver to free ${aboutSaving(remedy)}. ${MIN_INTERVAL_ADVICE}`
      : `Halve --etcd-compaction-interval on kube-apiserver to free ${aboutSaving(remedy)}. ${MIN_INTERVAL_ADVICE}`,
  'fewer-writes': (remedy, writer) =>
    `Halve the update rate of ${remedy.kind}${writer === undefined ? '' : ` (written by ${writer})`} to free ${aboutSaving(remedy)}.${remedy.kind === 'workflows.argoproj.io' ? ARGO_WRITE_ADVICE : ''}`,
  'move-events': (remedy) =>
    `Lower --event-ttl on kube-apiserver, or move events to a separate etcd (--etcd-servers-overrides), to free ${maxSaving(remedy)}.`,
  'prune-tekton': (remedy) =>
    `Delete finished ${remedy.kind} to free ${maxSaving(remedy)}: archive them, and set ttlSecondsAfterFinished in Tekton’s event-based pruner. If you use the Tekton operator, disable its daily pruner first.`,
  'prune-argo': (remedy) =>
    `Delete finished ${remedy.kind} to free ${maxSaving(remedy)}: archive them, and set ttlStrategy and podGC.`,
  'prune-jobs': (remedy) => `Delete finished Jobs to free ${maxSaving(remedy)}: set ttlSecondsAfterFinished.`,
  'fewer-replicasets': (remedy) =>
    `Lower revisionHistoryLimit on Deployments to free ${maxSaving(remedy)} of ReplicaSets. This leaves fewer revisions to roll back to.`,
  'fewer-releases': (remedy) =>
    `Keep fewer Helm release revisions to free ${maxSaving(remedy)} of Secrets. This leaves fewer revisions to roll back to.`,
  'fewer-objects': (remedy) => `Reduce the number or size of ${remedy.kind} to free ${maxSaving(remedy)}.`,
  'free-unexplained': (remedy) =>
    `Compact and defragment to free ${maxSaving(remedy)}, if the unaccounted space is history or free pages.`,
  'shorter-event-ttl': (remedy) => {
    const currentTtl = remedy.measured === undefined ? 'longer' : formatSeconds(remedy.measured);
    return `Set --event-ttl=${remedy.needed! / 60}m on kube-apiserver (eventTTLMinutes on OpenShift) to free ${aboutSaving(remedy)}, assuming the current TTL is ${currentTtl}.`;
  },
  'fewer-images': (remedy) =>
    `Set nodeStatusMaxImages: 10 in the kubelet configuration to free ${aboutSaving(remedy)} of node status.`,
  'smaller-objects': (remedy) =>
    `Reduce the size of ${remedy.kind} by 25% to free ${aboutSaving(remedy)}: look for large annotations and for data that belongs elsewhere.`,
};

export function remedyText(remedy: Remedy, writer: string | undefined): string {
  return lookUpWording(REMEDIES, remedy, writer);
}
