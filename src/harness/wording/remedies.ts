/** Instructions for reducing the database size. */
import { definedOf } from '../../common/base/defined.ts';
import type { Remedy } from '../judge/plan/remedies.ts';
import type { Outlook } from '../results/plan.ts';
import { formatBytes, formatRetention, formatSeconds } from '../results/run/index.ts';
import { type Wording, lookUpWording } from './wording.ts';

const saving = ({ savesBytes, isUpperBound }: Remedy): string =>
  `${isUpperBound ? 'up to' : 'about'} ${formatBytes(savesBytes)}`;
const share = (remedy: Remedy): string => `${Math.ceil(100 * (remedy.share ?? 1))}%`;

/** Source: Argo's manual, "Running at Massive Scale" and "Environment Variables". */
const ARGO_WRITE_ADVICE =
  ' Increase DEFAULT_REQUEUE_TIME in the Argo controller, or set ALWAYS_OFFLOAD_NODE_STATUS if Argo has a database.';
const TEKTON_ADVICE =
  'archive them, and set ttlSecondsAfterFinished in Tekton’s event-based pruner. If you use the Tekton operator, disable its daily pruner first.';
const EKS_UPDATE = 'aws eks update-cluster-config --name CLUSTER';

function pruneText(remedy: Remedy, how: string): string {
  return remedy.needed === undefined
    ? `Keep ${share(remedy)} fewer ${remedy.kind} to free ${saving(remedy)}: ${how}`
    : `Delete finished runs after ${formatSeconds(remedy.needed)} to free ${saving(remedy)}: ${how}`;
}

function retentionFlags({ needed }: Remedy): string {
  return `--auto-compaction-mode=periodic --auto-compaction-retention=${formatRetention(needed!)}`;
}

/** A step's text, and its command or setting if it has one. */
const REMEDIES: Wording<Remedy, readonly [text: string, command?: string]> = {
  compact: (remedy) => [
    `Compact the history to free ${saving(remedy)} inside the file. Clients can then no longer read or watch old revisions.`,
    'etcdmark runbook recover-space',
  ],
  defragment: (remedy) => [
    `Defragment to shrink the file by ${saving(remedy)}, to ${remedy.isUpperBound ? 'as little as' : 'about'} ${formatBytes(remedy.leavesBytes!)}.`,
    'etcdmark runbook defragment',
  ],
  'auto-compact': (remedy) => [
    'Enable auto-compaction on each member, so that the history stops growing.',
    retentionFlags(remedy),
  ],
  'shorter-retention': (remedy) => [
    `Shorten the retention on each member to save ${saving(remedy)} of history.`,
    retentionFlags(remedy),
  ],
  'shorter-event-ttl': (remedy) => {
    const [current, ttl] = [formatSeconds(remedy.measured ?? 3600), formatRetention(remedy.needed!)];
    return remedy.managed
      ? [
          `Shorten the event TTL to free ${saving(remedy)}, assuming that it is ${current} now.`,
          `${EKS_UPDATE} --kube-api-server-config eventTtl=${ttl}`,
        ]
      : [
          `Shorten kube-apiserver’s event TTL (eventTTLMinutes on OpenShift) to free ${saving(remedy)}, assuming that it is ${current} now.`,
          `--event-ttl=${ttl}`,
        ];
  },
  'compact-sooner': (remedy) => [
    `Let kube-apiserver compact more often to free ${saving(remedy)}.`,
    `--etcd-compaction-interval=${remedy.needed}s`,
  ],
  'fewer-images': (remedy) => [
    `List fewer images in the kubelet’s node status to free ${saving(remedy)}.`,
    'nodeStatusMaxImages: 10',
  ],
  'move-events': (remedy) => [
    `Let kube-apiserver store events in a second etcd cluster to free ${saving(remedy)}.`,
    '--etcd-servers-overrides=/events#https://EVENTS-ETCD:2379',
  ],
  'fewer-writes': (remedy) => [
    `Write ${remedy.kind} ${share(remedy)} less often to free ${saving(remedy)}.${remedy.kind === 'workflows.argoproj.io' ? ARGO_WRITE_ADVICE : ''}`,
  ],
  'prune-tekton': (remedy) => [pruneText(remedy, TEKTON_ADVICE)],
  'prune-argo': (remedy) => [pruneText(remedy, 'archive them, and set ttlStrategy and podGC.')],
  'prune-jobs': (remedy) => [pruneText(remedy, 'set ttlSecondsAfterFinished.')],
  'fewer-replicasets': (remedy) => [
    pruneText(remedy, 'lower revisionHistoryLimit on Deployments. This leaves fewer revisions to roll back to.'),
  ],
  'fewer-releases': (remedy) => [
    pruneText(remedy, 'lower Helm’s --history-max. This leaves fewer revisions to roll back to.'),
  ],
  'fewer-objects': (remedy) => [
    `Reduce the number or size of ${remedy.kind} by ${share(remedy)} to free ${saving(remedy)}.`,
  ],
  'find-objects': (remedy) =>
    remedy.managed
      ? [
          `Find the resource types that are largest or rewritten most often, and remove ${saving(remedy)}.`,
          `etcdmark plan --provider ${remedy.managed} --apiserver ~/.kube/config`,
        ]
      : [
          `${remedy.isConditional ? 'If the file does not shrink, find' : 'Find'} the largest resource types in a backup, and remove ${saving(remedy)}.`,
          'etcdmark plan --snapshot BACKUP --details',
        ],
  'split-data': ({ needed }) => [
    `Split the data across several clusters, or limit its growth. Removing objects cannot keep it below ${formatBytes(needed!)}.`,
  ],
  'raise-quota': ({ needed, isConditional }) => [
    `${isConditional ? 'If the file does not shrink, raise' : 'Raise'} the quota to ${formatBytes(needed!)} on each member. Its volume needs the recommended size first.`,
    `--quota-backend-bytes=${needed}`,
  ],
  'ask-provider': ({ savesBytes }) => [
    `Ask your provider’s support to defragment etcd, which shrinks the file by about ${formatBytes(savesBytes)}.`,
  ],
  'larger-tier': () => [
    'Alternatively, move to an EKS Provisioned Control Plane tier, which has a 16 GB quota and costs $1.65 per hour or more.',
    `${EKS_UPDATE} --control-plane-scaling-config tier=tier-xl`,
  ],
};

export function toStoredRemedy(remedy: Remedy): Outlook['steps'][number] {
  const [text, command] = lookUpWording(REMEDIES, remedy, undefined);
  const { id, savesBytes, leavesBytes, isUpperBound } = remedy;
  return { id, text, savesBytes, ...definedOf({ command, leavesBytes, isUpperBound: isUpperBound || undefined }) };
}
