/** Presents a plan's host, and what the rest of the control plane adds. */
import type { Host, HostSize } from '../../../results/plan-limits.ts';
import type { Plan } from '../../../results/plan.ts';
import { formatBytes, formatMonth, pluralize } from '../../../format/figures.ts';
import type { Fact } from '../../blocks.ts';
import { joined } from '../phrases.ts';

export function sizeText({ cpus, memoryBytes }: HostSize): string {
  return `${pluralize(cpus, 'vCPU')} and ${formatBytes(memoryBytes)}`;
}

export function givenHostFact(host: Host): Fact {
  const name = host.type ? `${host.type} (${sizeText(host)})` : sizeText(host);
  return ['Host', `${name}, ${host.isShared ? 'shared with the control plane' : 'for etcd alone'}`];
}

/** The size that a host needs, for a plan that has a volume but no host. */
export function hostToOrderFact({ host, answer }: Plan): Fact {
  if (host === undefined || host.isGiven) return ['Host', undefined];
  const shared = answer?.sharedHost;
  const isLarger = shared && sizeText(shared) !== sizeText(host);
  const needs = isLarger ? `${sizeText(shared)}, or ${sizeText(host)} for etcd alone` : sizeText(host);
  return ['Host', `Not given. Needs ${needs}${!shared && host.controlPlane ? ' for etcd alone' : ''}.`];
}

/** Where the needs of a shared host come from. */
export function controlPlaneFact({ host, horizon, answer }: Plan): Fact {
  if (host?.controlPlane === undefined) return ['If shared', undefined];
  const { apiserverBytes, nodes, published } = host.controlPlane;
  const sentences = [
    `By ${formatMonth(horizon.until)}, etcd and the rest of the control plane need ${sizeText(host.controlPlane)}.`,
    apiserverBytes !== undefined &&
      `kube-apiserver uses ${formatBytes(apiserverBytes)} (measured), which is assumed to grow with the cluster.`,
    nodes === 0
      ? 'The node count is unknown, and a large cluster needs more.'
      : answer &&
        `The vCPUs derive from the sizing that ${published[0]!.name} publishes for ${pluralize(nodes, 'node')}.`,
  ];
  return [host.isGiven ? 'Sizing' : 'If shared', joined(sentences, ' ')];
}
