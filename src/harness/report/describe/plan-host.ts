/** Presents a plan's host: whether it is sufficient, and what the rest of the control plane adds. */
import { plannedSize } from '../../judge/plan/chosen.ts';
import { instanceSize } from '../../judge/plan/instance.ts';
import type { Host, HostSize } from '../../results/plan-limits.ts';
import type { Plan } from '../../results/plan.ts';
import { formatBytes, formatMonth, pluralize, worstFirst } from '../../results/run/index.ts';
import type { Fact } from '../blocks.ts';
import { joined } from './parts.ts';

function sizeText({ cpus, memoryBytes }: HostSize): string {
  return `${pluralize(cpus, 'vCPU')} and ${formatBytes(memoryBytes)}`;
}

/** The headline for a given host that is too small. */
export function smallHostText({ host, horizon, target }: Plan): string | undefined {
  if (host?.next === undefined) return undefined;
  const { day } = host.shortfalls[0]!;
  const when =
    day !== horizon.from ? `by ${formatMonth(day)}` : target ? 'before the cluster reaches this size' : 'now';
  return `Move to ${host.next.type ?? `a host with ${sizeText(host.next)}`} ${when}. ${shortfallText(host)}`;
}

function shortfallText(host: Host): string {
  const { resource, verdict } = worstFirst(host.shortfalls)[0]!;
  const { type: name = 'your host', isShared, controlPlane } = host;
  if (resource === 'disk') return `The sustained disk limits of ${name} are a bottleneck, whatever the volume.`;
  const [noun, key] = resource === 'cpu' ? (['CPUs', 'cpus'] as const) : (['memory', 'memoryBytes'] as const);
  if (verdict === 'fail') return `etcd alone outgrows the ${noun} of ${name}.`;
  if (!isShared) return `etcd’s peaks leave too little margin in the ${noun} of ${name}.`;
  return host[key] < (controlPlane!.published[0]?.[key] ?? 0)
    ? `Published control-plane sizings call for more ${noun} than ${name} has.`
    : `etcd would leave too little of ${name}’s ${noun} for the rest of the control plane.`;
}

export function givenHostFact(host: Host): Fact {
  const name = host.type ? `${host.type} (${sizeText(host)})` : sizeText(host);
  return [
    'Host',
    host.isShared ? `${name}, shared with kube-apiserver unless you set --dedicated-host` : `${name}, for etcd alone`,
  ];
}

export function controlPlaneFact({ host }: Plan): Fact {
  if (host?.controlPlane === undefined) return ['If shared', undefined];
  const { cpus, memoryBytes, nodes, apiserverBytes, published } = host.controlPlane;
  const [first, last] = [published[0], published.findLast(({ isBeyondTable }) => !isBeyondTable)];
  const cite = (sizing: (typeof published)[number]): string => `${sizeText(sizing)} (${sizing.name})`;
  const sentences = [
    !host.isGiven &&
      `With kube-apiserver, use at least ${sizeText({ cpus: Math.max(host.cpus, instanceSize(cpus)), memoryBytes: Math.max(host.memoryBytes, instanceSize(memoryBytes)) })}.`,
    apiserverBytes !== undefined &&
      `kube-apiserver uses ${formatBytes(apiserverBytes)} (measured), which is assumed to grow with the nodes.`,
    nodes === 0
      ? 'The node count is unknown, and a large cluster needs more.'
      : first &&
        (last === undefined
          ? `Published sizings end below this cluster, at ${cite(first)}.`
          : first === last
            ? `The published sizing is ${cite(first)}.`
            : !host.isGiven
              ? `Published sizings go up to ${cite(last)}.`
              : `Published sizings range from ${cite(first)} to ${cite(last)}.`),
  ];
  return [host.isGiven ? 'Sizing' : 'If shared', joined(sentences, ' ')];
}

export function reserveText(plan: Plan, { reserveBytes, reserveCoversBytes, hostCoversBytes }: Host): string {
  const { quotaBytes } = plannedSize(plan).order.sizing;
  const covered = (bytes: number): string =>
    bytes >= quotaBytes ? 'a full quota' : `a database of ${formatBytes(bytes)}`;
  const hasMore = reserveCoversBytes < Math.min(quotaBytes, hostCoversBytes);
  return `Reserve ${formatBytes(reserveBytes)} for etcd, with no container limit. That covers ${covered(reserveCoversBytes)}${hasMore ? `; the host covers ${hostCoversBytes >= quotaBytes ? 'a full quota' : formatBytes(hostCoversBytes)}` : ''}.`;
}
