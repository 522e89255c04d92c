/** Identifies etcd nodes and their distribution, and checks whether a pod can run on them. */
import { UsageError } from '../../../common/base/errors.ts';
import type { DistributionId } from '../host/distributions.ts';

/** The fields of `kubectl get nodes -o json` that etcdmark uses. */
export interface KubernetesNode {
  readonly metadata: { readonly name: string; readonly labels?: Readonly<Record<string, string>> };
  readonly spec: {
    readonly unschedulable?: boolean;
    readonly taints?: readonly { readonly key: string; readonly value?: string; readonly effect: string }[];
  };
  readonly status: {
    readonly nodeInfo?: { readonly kubeletVersion?: string; readonly osImage?: string };
    readonly addresses?: readonly { readonly type: string; readonly address: string }[];
    readonly conditions?: readonly { readonly type: string; readonly status: string; readonly message?: string }[];
  };
}

export const roleLabel = (role: string): string => `node-role.kubernetes.io/${role}`;

/**
 * Most specific first, because k3s and RKE2 can have control-plane nodes without etcd. `master` predates Kubernetes
 * 1.24.
 */
export const ROLE_LABELS = ['etcd', 'control-plane', 'master'].map(roleLabel);
/** Source: the RKE2 and k3s high availability guides, which taint servers with CriticalAddonsOnly. */
export const SERVER_TAINTS = [...ROLE_LABELS, 'CriticalAddonsOnly'];

/** k3s and RKE2 append their name to the version, as in v1.31.4+k3s1. Returns undefined for kubeadm-like nodes. */
export function nodeDistribution({ metadata, status }: KubernetesNode): DistributionId | undefined {
  if (metadata.labels?.['node.openshift.io/os_id'] !== undefined) return 'openshift';
  if (status.nodeInfo?.osImage?.startsWith('Talos') === true) return 'talos';
  return (['k3s', 'rke2'] as const).find((id) => status.nodeInfo?.kubeletVersion?.includes(`+${id}`));
}

/** Returns why a pod cannot run on this node, with a remedy, or undefined if it can. */
export function unschedulableReason(
  { metadata: { name }, spec, status }: KubernetesNode,
  tolerated: readonly string[],
): string | undefined {
  const ready = status.conditions?.find(({ type }) => type === 'Ready');
  if (ready?.status !== 'True') {
    return `the node is not ready (${ready?.message ?? 'no status from the kubelet'}): see kubectl describe node ${name}`;
  }
  if (spec.unschedulable === true) return `the node is cordoned: run kubectl uncordon ${name}`;
  const allowed = [...SERVER_TAINTS, ...tolerated];
  const taint = spec.taints?.find(({ key, effect }) => effect !== 'PreferNoSchedule' && !allowed.includes(key));
  return taint && `the node has the taint ${taint.key}: add --tolerate ${taint.key}`;
}

export interface NodeRequirement {
  readonly key: string;
  readonly operator: 'In' | 'NotIn' | 'Exists' | 'DoesNotExist';
  readonly values?: readonly string[];
}

/**
 * Converts a kubectl selector to node affinity, so that listing nodes is not required. Source: Kubernetes, "Labels and
 * Selectors".
 */
export function parseNodeSelector(selector: string): NodeRequirement[] {
  return selector.split(/,(?![^(]*\))/).map((part): NodeRequirement => {
    const [, not, bare] = /^\s*(!?)\s*([\w./-]+)\s*$/.exec(part) ?? [];
    if (bare !== undefined) return { key: bare, operator: not === '' ? 'Exists' : 'DoesNotExist' };
    const [, key, operator = '', values = ''] =
      /^\s*([\w./-]+)\s*(==?|!=)\s*([\w.-]*)\s*$/.exec(part) ??
      /^\s*([\w./-]+)\s+(in|notin)\s*\(([\w.,\s-]+)\)\s*$/.exec(part) ??
      [];
    if (key === undefined) {
      throw new UsageError(
        `--node-selector: ${JSON.stringify(selector)} is not a valid selector: use a value such as pool=etcd`,
      );
    }
    const isNegated = ['!=', 'notin'].includes(operator);
    return { key, operator: isNegated ? 'NotIn' : 'In', values: values.split(',').map((value) => value.trim()) };
  });
}
