/** Explains why a PVC stays Pending, and reports volumes that remain after their PVC is deleted. */
import { shellWord } from '../../../../common/base/shell.ts';
import type { Leftover } from '../../../results/fleet.ts';
import { formatQuantity } from './class-manifest.ts';
import type { KubernetesEvent } from '../../../measure/remote/kubectl.ts';

/** The fields of `kubectl get pvc -o json` that etcdmark uses. */
export interface KubernetesClaim {
  readonly spec: { readonly volumeName?: string };
  readonly status?: { readonly capacity?: { readonly storage?: string } };
}

/** The fields of `kubectl get pv -o json` that etcdmark uses. */
export interface KubernetesVolume {
  readonly metadata: { readonly name: string; readonly annotations?: Readonly<Record<string, string>> };
  readonly spec: { readonly persistentVolumeReclaimPolicy?: string; readonly claimRef?: { readonly name: string } };
  readonly status?: { readonly phase?: string; readonly message?: string };
}

export interface WaitingPod {
  readonly isScheduled: boolean;
  /** Events are sorted oldest first. */
  readonly podEvents: readonly KubernetesEvent[];
  readonly claimEvents: readonly KubernetesEvent[];
  /** Undefined if the PVC does not exist yet or is not readable. */
  readonly claim: KubernetesClaim | undefined;
  readonly volumeBytes: number;
  /** Undefined without permission to list StorageClasses. */
  readonly knownClasses: readonly string[] | undefined;
}

export interface PendingReason {
  readonly text: string;
  /** True if waiting longer cannot help. */
  readonly isFinal: boolean;
}

/** Message source: Kubernetes 1.34, the persistent and ephemeral volume controllers and the scheduler's volume binding. */
export function pendingReason(waiting: WaitingPod): PendingReason | undefined {
  const { isScheduled, podEvents, claim, claimEvents } = waiting;
  const warnings = podEvents.filter(({ type }) => type === 'Warning');
  const newest = (reason: string): string | undefined =>
    warnings.findLast((warning) => warning.reason === reason)?.message;
  if (isScheduled) {
    const podWarning = warnings.findLast(({ reason }) => reason !== 'FailedScheduling' && reason !== 'FailedBinding');
    return podWarning && { text: `the pod is not starting (${podWarning.message})`, isFinal: false };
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
  const size = formatQuantity(volumeBytes);
  const next = 'add a PersistentVolume, or use a smaller --volume-size';
  if (failure.includes('no volume plugin matched')) {
    return pending(`the StorageClass has no provisioner and no available ${size} volume: ${next}`, true);
  }
  if (scheduling.includes('find available persistent volumes')) {
    const why = `the StorageClass has no available ${size} volume and provisions none on the eligible nodes (${scheduling}): ${next}`;
    // A node that lacks resources may have the volume, and resources may free up.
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

/** Whether Kubernetes is about to delete or recycle this volume. */
export function isBeingReclaimed({ spec, status }: KubernetesVolume): boolean {
  return spec.persistentVolumeReclaimPolicy !== 'Retain' && status?.phase !== 'Failed';
}

/** Formats a kubectl command for the user to run. */
export function kubectlCommand(flags: readonly string[], ...args: readonly string[]): string {
  return ['kubectl', ...flags, ...args].map(shellWord).join(' ');
}

/** `flags` select the cluster. */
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
  const retainedText = `Volume ${name} was kept because its reclaim policy is Retain.`;
  // Deleting only the PV object would leave the backing storage, which is still billed.
  if (annotations?.['pv.kubernetes.io/provisioned-by'] !== undefined) {
    return {
      text: `${retainedText} To delete the volume and its backing storage:`,
      command: patch({ persistentVolumeReclaimPolicy: 'Delete' }),
    };
  }
  return {
    text: `${retainedText} The volume existed before the probe. To make it available again:`,
    command: patch({ claimRef: null }),
  };
}

/**
 * Used when the user cannot list volumes. If PVCs are unreadable too, `name` is unknown. The volume may predate the
 * probe, so the command is read-only, and it omits the user's flags because an administrator runs it.
 */
export function unverifiedLeftover(name: string | undefined, job: string): Leftover {
  const volume = name === undefined ? `the volume of PVC ${job}-*` : `volume ${name}`;
  return {
    text: `Could not verify that ${volume} was deleted. With the Retain reclaim policy, it remains in the Released state. An administrator can check with:`,
    command: kubectlCommand([], 'get', 'pv', ...(name === undefined ? [] : [name])),
  };
}
