/** Starts the agents in a Kubernetes cluster: a Job with one pod on each control-plane node, or with any number of load generators. */
import { OperationError } from '../../../common/base/errors.ts';
import type { DistributionId } from '../host/distributions.ts';
import type { StartedAgents } from './channel.ts';
import { AGENT_JOB, jobName, startJob, type KubernetesOptions } from './job.ts';
import { createKubectl, type Kubectl } from './kubectl.ts';
import { admissionText, directoryOnNodes, generatorJob, HOST_NAME, probeJob } from './manifest.ts';
import { nodeDistribution, ROLE_LABELS, unschedulableReason, type KubernetesNode } from './nodes.ts';

export interface NodeOptions extends KubernetesOptions {
  /** A node label selector. Defaults to the nodes that run etcd. */
  readonly selector: string | undefined;
  readonly distribution: DistributionId | undefined;
  readonly path: string | undefined;
  readonly tolerated: readonly string[];
}

/** Kubernetes terminates any pods that are still running after this time. */
const DEADLINE_S = 86_400;

/** Throws OperationError if there is no node to measure or the cluster refuses the Job. */
export async function startOnNodes(options: NodeOptions): Promise<StartedAgents> {
  const { image, tolerated, selector, onNotice } = options;
  const kubectl = createKubectl(options);
  const nodes = await firstNodes(kubectl, selector === undefined ? ROLE_LABELS : [selector]);
  const distribution = options.distribution ?? nodeDistribution(nodes[0]!);
  const path = directoryOnNodes({ ...options, distribution });
  if (options.path === undefined)
    onNotice(`assuming the etcd data directory is ${path}; to override, run etcdmark fleet probe PATH`);
  const failed = nodes.flatMap((node) => {
    const error = unschedulableReason(node, tolerated);
    return error === undefined ? [] : [{ host: node.metadata.name, error }];
  });
  for (const { host, error } of failed) onNotice(`${host}: ${error}`);
  const usable = nodes.filter(({ metadata }) => !failed.some(({ host }) => host === metadata.name));
  if (usable.length === 0) return { agents: [], failed, close: () => Promise.resolve() };

  const name = jobName();
  const values = usable.map(({ metadata }) => metadata.labels?.[HOST_NAME] ?? metadata.name);
  const job = probeJob({
    ...AGENT_JOB,
    name,
    nodes: [{ key: HOST_NAME, operator: 'In', values }],
    completions: usable.length,
    distribution,
    image,
    path,
    tolerated,
    deadlineS: DEADLINE_S,
  });
  const leftover = `When the node is back, delete ${path}/${name} on it`;
  const refusalHint = admissionHint(options);
  const started = await startJob({ name, job, count: usable.length, leftover, refusalHint }, options, kubectl, (pods) =>
    usable.map(({ metadata, status }) => ({
      host: metadata.name,
      address: status.addresses?.find(({ type }) => type === 'InternalIP')?.address,
      pod: pods.find(({ node }) => node === metadata.name),
    })),
  );
  return { ...started, failed: [...failed, ...started.failed] };
}

/** Returns the nodes of the first selector that matches any. */
async function firstNodes(kubectl: Kubectl, selectors: readonly string[]): Promise<KubernetesNode[]> {
  for (const selector of selectors) {
    const nodes = await kubectl.list<KubernetesNode>('nodes', '--selector', selector);
    if (nodes.length > 0) return nodes;
  }
  throw new OperationError(
    `no node has the label ${selectors.join(' or ')}: select nodes with --node-selector LABEL (see kubectl get nodes --show-labels)`,
  );
}

/** Starts load generator pods on any nodes. Throws OperationError if the cluster rejects the Job. */
export async function startGeneratorPods(count: number, options: KubernetesOptions): Promise<StartedAgents> {
  const name = jobName();
  const job = generatorJob({ ...AGENT_JOB, name, completions: count, image: options.image, deadlineS: DEADLINE_S });
  const leftover = 'No files were left on the node';
  const refusalHint = admissionHint(options);
  return startJob({ name, job, count, leftover, refusalHint }, options, createKubectl(options), (pods) =>
    Array.from({ length: count }, (_, i) => {
      const pod = pods[i];
      return { host: pod?.node === undefined ? `pod ${i + 1}` : `${pod.node} (${pod.name})`, pod };
    }),
  );
}

function admissionHint({ namespace = 'NAMESPACE' }: KubernetesOptions): (why: string) => string {
  return (why) => admissionText(namespace, why.includes('security context constraint'));
}
