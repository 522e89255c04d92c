/**
 * Probes a new volume of each StorageClass. Each volume is deleted before the next is requested, because classes may
 * share a backend and the namespace quota may allow only one PVC.
 */
import { definedOf } from '../../../../common/base/defined.ts';
import { errorMessage } from '../../../../common/base/errors.ts';
import { pause } from '../../../../common/platform/clock.ts';
import { UNINTERRUPTIBLE } from '../../../../common/platform/interrupt.ts';
import { expectedProbeS } from '../../../measure/probe/index.ts';
import type { Leftover, MeasuredHost } from '../../../results/fleet.ts';
import type { Step } from '../../../base/progress/progress.ts';
import type { HostProbeOptions } from '../../../measure/remote/agent.ts';
import type { FleetEnvironment } from '../../../measure/remote/channel.ts';
import {
  isBeingReclaimed,
  kubectlCommand,
  pendingReason,
  unverifiedLeftover,
  volumeLeftover,
  type KubernetesClaim,
  type KubernetesVolume,
} from './claims.ts';
import { pvcName, classJob, podDeadlineS, type ClaimOptions } from './class-manifest.ts';
import {
  AGENT_JOB,
  jobName,
  POLL_MS,
  jobSelector,
  START_MS,
  startJob,
  type KubernetesOptions,
  type StartedPod,
} from '../../../measure/remote/job.ts';
import { createKubectl, scopeFlags, type Kubectl, type KubernetesEvent } from '../../../measure/remote/kubectl.ts';
import { MOUNT } from '../../../measure/remote/manifest.ts';
import { probeHost } from './probe-fleet.ts';

/** Source: assumed; by then, the controllers have processed the new PVC and the quota no longer counts the previous one. */
const SETTLE_MS = 10_000;
/** Source: assumed; enough for a provisioner to detach and delete a volume. */
const RECLAIM_MS = 60_000;
/** Estimated time to create, attach and delete a volume, for the progress display. Source: assumed. */
const CLAIM_S = 30;

interface Cluster extends KubernetesOptions, ClaimOptions {
  readonly kubectl: Kubectl;
  readonly isOpenShift: boolean;
  /** Undefined without permission to list StorageClasses. */
  readonly knownClasses: readonly string[] | undefined;
}

/** Throws OperationError if the cluster cannot be reached. */
export async function probeClasses(
  options: KubernetesOptions & ClaimOptions,
  probe: HostProbeOptions,
  environment: FleetEnvironment,
  kubectl: Kubectl = createKubectl(options),
): Promise<MeasuredHost[]> {
  const isOpenShift = (await kubectl.run(['api-versions'])).includes('security.openshift.io/');
  // The list is used only in messages, because manually created volumes can have a class with no StorageClass object.
  const known = await kubectl.list<{ metadata: { name: string } }>('storageclasses').catch(() => undefined);
  const cluster = { ...options, kubectl, isOpenShift, knownClasses: known?.map(({ metadata }) => metadata.name) };
  const measured: MeasuredHost[] = [];
  const aboutS = CLAIM_S + expectedProbeS(probe);
  const steps = options.classes.map((name) => ({ phase: `probing ${name}`, aboutS }));
  environment.progress.plan(steps);
  for (const [i, storageClass] of options.classes.entries()) {
    measured.push(
      options.signal.aborted
        ? { host: storageClass, error: 'interrupted before the probe started' }
        : await probeClass(storageClass, cluster, { ...probe, path: MOUNT }, environment, steps[i]!),
    );
  }
  return measured;
}

async function probeClass(
  storageClass: string,
  cluster: Cluster,
  probe: HostProbeOptions,
  environment: FleetEnvironment,
  step: Step,
): Promise<MeasuredHost> {
  const { kubectl, signal } = cluster;
  const { progress } = environment;
  const name = jobName();
  const job = classJob({ ...cluster, ...AGENT_JOB, name, storageClass, deadlineS: podDeadlineS(probe.durationS) });
  const seen: { node?: string | undefined; claim?: KubernetesClaim | undefined; unremoved?: Leftover } = {};
  let measured: MeasuredHost;
  progress.begin(step);
  progress.update({ phase: `${storageClass}: waiting for a volume`, elapsedS: 0 });
  try {
    const { agents, failed, close } = await startJob(
      {
        name,
        job,
        count: 1,
        leftover: 'The volume may remain attached to the node',
        refusalHint: () => 'Use --namespace to choose a namespace that allows them',
        permanentFailure: watchPendingPod(storageClass, name, cluster),
        beforeRemoval: async () => {
          progress.update({ phase: `${storageClass}: deleting the PVC`, elapsedS: 0 });
          seen.claim = await findClaim(name, kubectl);
        },
      },
      cluster,
      kubectl,
      ([pod]) => {
        seen.node = pod?.node;
        return [{ host: storageClass, pod }];
      },
    );
    measured = agents[0] === undefined ? failed[0]! : await probeHost(agents[0], { probe }, environment, step);
    await close().catch((error: unknown) => {
      seen.unremoved = {
        text: `Could not delete Job ${name} and its PVC (${errorMessage(error)}). Kubernetes will delete them later. To delete them now:`,
        command: kubectlCommand(scopeFlags(cluster), 'delete', 'job', name),
      };
    });
  } catch (error) {
    measured = {
      host: storageClass,
      error: signal.aborted ? 'interrupted before the probe started' : errorMessage(error),
    };
  }
  const { node, claim, unremoved: undeletedJob } = seen;
  const volume = claim?.spec.volumeName;
  const leftover = undeletedJob ?? (await findLeftover(name, volume, node !== undefined, cluster));
  const facts = definedOf({ node, volume, capacity: claim?.status?.capacity?.storage });
  return { ...measured, claim: facts, ...definedOf({ leftover }) };
}

/** Returns undefined if the PVC does not exist or is not readable. */
async function findClaim(job: string, kubectl: Kubectl): Promise<KubernetesClaim | undefined> {
  const claims = await kubectl.list<KubernetesClaim>('pvc', '--selector', jobSelector(job)).catch(() => []);
  return claims[0];
}

/** Reports each new reason why the pod is waiting, and gives up on a permanent error or a timeout. */
function watchPendingPod(
  storageClass: string,
  job: string,
  { kubectl, knownClasses, volumeBytes, onNotice }: Cluster,
): (pod: StartedPod, waitedMs: number) => Promise<string | undefined> {
  const fetchEvents = (name: string): Promise<KubernetesEvent[]> =>
    kubectl.events('--field-selector', `involvedObject.name=${name}`);
  let lastReported: string | undefined;
  return async ({ name, node }, waitedMs) => {
    if (waitedMs < SETTLE_MS) return undefined;
    const [podEvents, claimEvents, claim] = await Promise.all([
      fetchEvents(name),
      fetchEvents(pvcName(name)),
      findClaim(job, kubectl),
    ]);
    const reason = pendingReason({
      isScheduled: node !== undefined,
      podEvents,
      claimEvents,
      claim,
      knownClasses,
      volumeBytes,
    });
    if (reason?.isFinal === true) return reason.text;
    if (waitedMs > START_MS) {
      return reason?.text ?? 'the pod did not start in time, and no visible event explains why: see kubectl get events';
    }
    if (reason !== undefined && reason.text !== lastReported) {
      lastReported = reason.text;
      onNotice(`${storageClass}: waiting up to ${START_MS / 60_000} minutes; ${lastReported}`);
    }
    return undefined;
  };
}

/**
 * Checks whether the volume of a deleted Job remains. `wasScheduled` implies that a volume existed, even if its name is
 * unknown.
 */
async function findLeftover(
  job: string,
  name: string | undefined,
  wasScheduled: boolean,
  { kubectl, clock, flags }: Cluster,
): Promise<Leftover | undefined> {
  // A volume that was still being provisioned references its PVC, although the PVC was never bound to it.
  const which = name === undefined ? [] : ['--field-selector', `metadata.name=${name}`];
  const startMs = clock.nowMs();
  for (;;) {
    const volumes = await kubectl.list<KubernetesVolume>('pv', ...which).catch(() => undefined);
    if (volumes === undefined) return name !== undefined || wasScheduled ? unverifiedLeftover(name, job) : undefined;
    const volume = volumes.find(({ spec }) => spec.claimRef?.name.startsWith(`${job}-`));
    if (volume === undefined) return undefined;
    if (!isBeingReclaimed(volume) || clock.nowMs() - startMs > RECLAIM_MS) return volumeLeftover(volume, flags);
    await pause(clock, POLL_MS, UNINTERRUPTIBLE);
  }
}
