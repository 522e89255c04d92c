/**
 * Creates a Job, connects to the agents in its pods, and deletes it. An agent exits when its connection closes, and
 * Kubernetes then deletes the finished Job and its pods even if this process is gone.
 */
import { randomBytes } from 'node:crypto';
import type { Clock } from '../../../common/base/clock.ts';
import { errorMessage, OperationError } from '../../../common/base/errors.ts';
import { pause } from '../../../common/platform/clock.ts';
import type { Agent, StartedAgents } from './channel.ts';
import type { Kubectl, KubectlOptions } from './kubectl.ts';
import { podState, type KubernetesPod, type PodState } from './manifest.ts';

export interface KubernetesOptions extends KubectlOptions {
  readonly image: string | undefined;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly onNotice: (text: string) => void;
}

/** Settings common to all agent Jobs. If this process is gone, Kubernetes deletes the finished Job after `keptS`. */
export const AGENT_JOB = { args: ['fleet', 'agent'], stdin: true, keptS: 30 };

export const POLL_MS = 1_000;
/** Source: assumed; long enough to pull the image over a slow network. */
export const START_MS = 180_000;
/** If no pod exists after this long, look for the reason in the events. */
const NO_PODS_MS = 5_000;

export function jobName(): string {
  return `etcdmark-${randomBytes(4).toString('hex')}`;
}

export const jobSelector = (job: string): string => `app.kubernetes.io/instance=${job}`;

const byHost = (a: { readonly host: string }, b: { readonly host: string }): number =>
  a.host.localeCompare(b.host, 'en', { numeric: true });

interface HostPod {
  readonly host: string;
  readonly address?: string | undefined;
  readonly pod: StartedPod | undefined;
}

interface JobSpec {
  readonly name: string;
  readonly job: object;
  readonly count: number;
  /** Cleanup advice for a node that is down when the Job is deleted. */
  readonly leftover: string;
  /** Returns advice for when the cluster rejects the pods with this reason. */
  readonly refusalHint: (why: string) => string;
  /** Polled for each waiting pod. Returning a reason ends the wait and fails the pod. */
  readonly permanentFailure?: (pod: StartedPod, waitedMs: number) => Promise<string | undefined>;
  /** Called just before the Job is deleted, while its resources can still be read. */
  readonly beforeRemoval?: () => Promise<void>;
}

/** Creates the Job and connects to the agents in its pods. `mapPodsToHosts` maps the pods to hosts. */
export async function startJob(
  started: JobSpec,
  options: KubernetesOptions,
  kubectl: Kubectl,
  mapPodsToHosts: (pods: readonly StartedPod[]) => readonly HostPod[],
): Promise<StartedAgents> {
  const { name, job, leftover, beforeRemoval } = started;
  const { signal, clock, onNotice } = options;
  const agents: Agent[] = [];
  const failed: { host: string; error: string }[] = [];
  const close = async (): Promise<void> => {
    await Promise.all(agents.map((agent) => agent.close()));
    await beforeRemoval?.();
    const remove = ['delete', 'job', name, '--ignore-not-found', '--cascade=foreground', '--wait', '--timeout=60s'];
    try {
      await kubectl.run(remove);
    } catch {
      // A node that is down never confirms that its pod terminated.
      const left = await kubectl.list<KubernetesPod>('pods', '--selector', jobSelector(name));
      for (const { metadata, spec } of left) {
        onNotice(`${spec.nodeName ?? metadata.name}: the pod did not terminate. ${leftover}`);
        await kubectl.run(['delete', 'pod', metadata.name, '--ignore-not-found', '--force', '--grace-period=0']);
      }
      await kubectl.run(remove);
    }
  };
  try {
    await kubectl.run(['create', '-f', '-'], JSON.stringify(job));
    const pods = await waitForPods(started, options, kubectl);
    await Promise.all(
      mapPodsToHosts(pods).map(async ({ host, address, pod }) => {
        try {
          if (pod?.state.kind !== 'running') {
            throw new OperationError(
              pod?.state.kind === 'failed' ? pod.state.why : await latestWarning(kubectl, name, pod?.name),
            );
          }
          const agent = kubectl.attach(host, pod.name, clock);
          await agent.call('ping', {});
          agents.push({ ...agent, address });
        } catch (error) {
          signal.throwIfAborted();
          failed.push({ host, error: errorMessage(error) });
          onNotice(`${host}: ${errorMessage(error)}`);
        }
      }),
    );
    agents.sort(byHost);
    failed.sort(byHost);
    return { agents, failed, close };
  } catch (error) {
    await close().catch((left: unknown) => onNotice(`could not delete Job ${name}: ${errorMessage(left)}`));
    throw error;
  }
}

export interface StartedPod {
  readonly name: string;
  /** Undefined until the pod is scheduled. */
  readonly node: string | undefined;
  readonly state: PodState;
}

/** Waits until every pod is running or has failed, or the start times out. */
async function waitForPods(
  { name: job, count, refusalHint, permanentFailure: whyHopeless }: JobSpec,
  { clock, signal, image }: KubernetesOptions,
  kubectl: Kubectl,
): Promise<StartedPod[]> {
  const startMs = clock.nowMs();
  for (;;) {
    signal.throwIfAborted();
    const listed = await kubectl.list<KubernetesPod>('pods', '--selector', jobSelector(job));
    const waitedMs = clock.nowMs() - startMs;
    const pods = await Promise.all(
      listed.map(async (item): Promise<StartedPod> => {
        const pod = { name: item.metadata.name, node: item.spec.nodeName, state: podState(item, image) };
        const why = pod.state.kind === 'waiting' ? await whyHopeless?.(pod, waitedMs) : undefined;
        return why === undefined ? pod : { ...pod, state: { kind: 'failed', why } };
      }),
    );
    const isSettled = pods.length === count && pods.every(({ state }) => state.kind !== 'waiting');
    if (isSettled || waitedMs > START_MS) return pods;
    if (listed.length === 0 && waitedMs > NO_PODS_MS) {
      const why = await latestWarning(kubectl, job);
      if (/forbidden|violates/.test(why)) {
        throw new OperationError(`the cluster rejected the pods: ${why}. ${refusalHint(why)}`);
      }
    }
    await pause(clock, POLL_MS, signal);
  }
}

/** The newest warning about a Job or one of its pods. */
async function latestWarning(kubectl: Kubectl, job: string, pod?: string): Promise<string> {
  const about = (await kubectl.events()).filter(
    ({ involvedObject: { name } }) => name === pod || (pod === undefined && name.startsWith(job)),
  );
  return about.findLast(({ type }) => type === 'Warning')?.message ?? 'the pod did not start in time';
}
