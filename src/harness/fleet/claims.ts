/** Why a claim gets no volume, and what is left of a volume when its claim is gone. */
import { shellWord } from '../../common/base/shell.ts';
import type { Leftover } from '../results/fleet.ts';
import { quantityOf } from './class-manifest.ts';
import type { KubernetesEvent } from './kubectl.ts';

/** What `kubectl get pvc -o json` tells about one claim, as far as it is used. */
export interface KubernetesClaim {
  readonly spec: { readonly volumeName?: string };
  readonly status?: { readonly capacity?: { readonly storage?: string } };
}

/** The same for `kubectl get pv -o json`. */
export interface KubernetesVolume {
  readonly metadata: { readonly name: string; readonly annotations?: Readonly<Record<string, string>> };
  readonly spec: { readonly persistentVolumeReclaimPolicy?: string; readonly claimRef?: { readonly name: string } };
  readonly status?: { readonly phase?: string; readonly message?: string };
}

export interface WaitingPod {
  readonly isScheduled: boolean;
  /** The oldest first. */
  readonly podEvents: readonly KubernetesEvent[];
  readonly claimEvents: readonly KubernetesEvent[];
  /** Undefined if there is none yet, or it may not be read. */
  readonly claim: KubernetesClaim | undefined;
  readonly volumeBytes: number;
  /** Undefined if they may not be listed. */
  readonly knownClasses: readonly string[] | undefined;
}

export interface PendingReason {
  readonly text: string;
  /** Waiting does not help. */
  readonly isFinal: boolean;
}

/** Source of the messages: Kubernetes 1.34, the controllers of persistent and ephemeral volumes, and the scheduler's volume binding. */
export function pendingReason(waiting: WaitingPod): PendingReason | undefined {
  const { isScheduled, podEvents, claim, claimEvents } = waiting;
  const warnings = podEvents.filter(({ type }) => type === 'Warning');
  const newest = (reason: string): string | undefined => warnings.findLast((one) => one.reason === reason)?.message;
  if (isScheduled) {
    const trouble = warnings.findLast(({ reason }) => reason !== 'FailedScheduling' && reason !== 'FailedBinding');
    return trouble && { text: `the pod is not starting (${trouble.message})`, isFinal: false };
  }
  const refusal = claim === undefined && claimEvents.length === 0 ? newest('FailedBinding') : undefined;
  if (refusal?.includes('forbidden') === true) {
    const next = refusal.includes('quota')
      ? 'raise the quota, or use a smaller --volume-size'
      : 'use a different --volume-size or --namespace';
    return {
      text: `the PVC was rejected (${refusal.replace(/^.*forbidden: /, '')}): ${next}`,
      isFinal: true,
    };
  }
  const scheduling = newest('FailedScheduling')?.replace(/\.? (no new claims|preemption:).*$/, '');
  const unbound = claim?.spec.volumeName === undefined ? unboundReason(waiting, scheduling ?? '') : undefined;
  if (unbound !== undefined || scheduling === undefined) return unbound;
  return { text: `the pod cannot be scheduled (${scheduling}): check --node-selector and --tolerate`, isFinal: false };
}

function unboundReason(
  { claimEvents, knownClasses, volumeBytes }: WaitingPod,
  scheduling: string,
): PendingReason | undefined {
  const pending = (why: string, isFinal: boolean): PendingReason => ({
    text: `the PVC is Pending because ${why}`,
    isFinal,
  });
  const failure = claimEvents.findLast(({ type }) => type === 'Warning')?.message ?? '';
  if (/^storageclass\S* ".*" not found/.test(failure)) {
    if (knownClasses === undefined)
      return pending('the StorageClass does not exist: ask your administrator which classes are available', true);
    const next = knownClasses.length === 0 ? 'create one first' : `use one of ${knownClasses.join(', ')}`;
    return pending(`the StorageClass does not exist: ${next}`, true);
  }
  const size = quantityOf(volumeBytes);
  const next = 'add a PersistentVolume, or use a smaller --volume-size';
  if (failure.includes('no volume plugin matched')) {
    return pending(`the StorageClass has no provisioner and no available ${size} volume: ${next}`, true);
  }
  if (scheduling.includes('find available persistent volumes')) {
    const why = `the StorageClass has no available ${size} volume and provisions none on the eligible nodes (${scheduling}): ${next}`;
    // A full node may have the volume, and get room.
    return pending(why, !scheduling.includes('Insufficient'));
  }
  if (failure !== '') return pending(`provisioning failed (${failure})`, false);
  const asked = claimEvents.findLast(({ reason }) => reason === 'ExternalProvisioning')?.message;
  if (asked === undefined) return undefined;
  const provisioner = /provisioner ['"]([^'"]+)/.exec(asked)?.[1] ?? 'of the StorageClass';
  return pending(
    `the provisioner ${provisioner} has not created a volume: check that it is installed and running`,
    false,
  );
}

/** Whether Kubernetes is about to delete this volume, or to offer it again. */
export function isBeingReclaimed({ spec, status }: KubernetesVolume): boolean {
  return spec.persistentVolumeReclaimPolicy !== 'Retain' && status?.phase !== 'Failed';
}

/** A command for the user to type. */
export function kubectlCommand(flags: readonly string[], ...args: readonly string[]): string {
  return ['kubectl', ...flags, ...args].map(shellWord).join(' ');
}

/** `flags` name the cluster. */
export function volumeLeftover({ metadata, spec, status }: KubernetesVolume, flags: readonly string[]): Leftover {
  const { name, annotations } = metadata;
  const patch = (change: object): string =>
    kubectlCommand(flags, 'patch', 'pv', name, '-p', JSON.stringify({ spec: change }));
  if (spec.persistentVolumeReclaimPolicy !== 'Retain') {
    const why = status?.message === undefined ? '' : ` (${status.message})`;
    return {
      text: `Kubernetes has not deleted volume ${name}${why}. If the volume remains, delete it with this command, then delete the backing storage manually:`,
      command: kubectlCommand(flags, 'delete', 'pv', name),
    };
  }
  const stays = `Volume ${name} was kept because its reclaim policy is Retain.`;
  // Deleting only the object would leave the storage behind it, and its bill.
  if (annotations?.['pv.kubernetes.io/provisioned-by'] !== undefined) {
    return {
      text: `${stays} To delete the volume and its backing storage:`,
      command: patch({ persistentVolumeReclaimPolicy: 'Delete' }),
    };
  }
  return {
    text: `${stays} The volume existed before the probe. To make it available again:`,
    command: patch({ claimRef: null }),
  };
}

/**
 * For a user who may not list volumes. Without the right to read claims, the name is unknown too. The volume may have been there
 * before, so the command only looks, and it is for an administrator's own kubeconfig.
 */
export function unseenLeftover(name: string | undefined, job: string): Leftover {
  const volume = name === undefined ? `the volume of PVC ${job}-*` : `volume ${name}`;
  return {
    text: `Could not verify that ${volume} was deleted. With the Retain reclaim policy, it remains in the Released state. An administrator can check with:`,
    command: kubectlCommand([], 'get', 'pv', ...(name === undefined ? [] : [name])),
  };
}
