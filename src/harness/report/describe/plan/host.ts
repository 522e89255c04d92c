/** Presents a plan's host: whether it is sufficient, and what the rest of the control plane adds. */
import { plannedSize } from '../../../judge/plan/chosen.ts';
import { nominalBytes } from '../../../judge/plan/host.ts';
import { instanceSize } from '../../../judge/plan/instance.ts';
import type { Host, HostSize } from '../../../results/plan-limits.ts';
import type { Plan } from '../../../results/plan.ts';
import { formatBytes, formatMonth, pluralize, worstFirst } from '../../../results/run/index.ts';
import type { Fact } from '../../blocks.ts';
import { joined } from '../parts.ts';

function sizeText({ cpus, memoryBytes }: HostSize): string {
  return `${pluralize(cpus, 'vCPU')} and ${formatBytes(memoryBytes)}`;
}

/** The headline for a given host that passes, with the assumptions of that pass. */
export function goodHostText({ type = 'Your host', controlPlane }: Host): string {
  const forEtcd = `${type} is large enough for etcd`;
  if (controlPlane === undefined) return `${forEtcd}.`;
  const { apiserverBytes, nodes, published } = controlPlane;
  if (apiserverBytes !== undefined) return `${forEtcd} and kube-apiserver’s measured memory.`;
  if (nodes === 0) return `${forEtcd}. Add --nodes to check it for the rest of the control plane.`;
  return `${forEtcd}, and meets the ${published.length > 1 ? 'smallest ' : ''}published control-plane sizing (${published[0]!.name}).`;
}

/** The headline for a given host that does not pass. */
export function hostProblemText({ host, horizon, target }: Plan): string | undefined {
  if (host === undefined) return undefined;
  const { type: name = 'your host', next, isUnverified } = host;
  const unverified = isUnverified
    ? `No published sizing covers ${pluralize(host.controlPlane!.nodes, 'node')}, so the needs of the rest of the control plane are unknown. Plan with --apiserver to measure its memory.`
    : undefined;
  if (next === undefined) return unverified && `etcd alone fits on ${name}. ${unverified}`;
  const { day } = host.shortfalls[0]!;
  const isLater = day !== horizon.from;
  const when = isLater ? `by ${formatMonth(day)}` : target ? 'before the cluster reaches this size' : 'now';
  const untilThen = isLater && !isUnverified ? `; ${name} is enough ${target ? 'until then' : 'today'}` : '';
  const sentences = [
    `Move to ${next.type ?? `a host with ${sizeText(next)}`} ${when}${untilThen}.`,
    shortfallText(host),
    host.fitsDefragmented && `Alternatively, defragment etcd: ${name} is large enough if the file does not grow back.`,
    unverified,
  ];
  return joined(sentences, ' ');
}

function shortfallText(host: Host): string {
  const { resource, verdict, isForCopy } = worstFirst(host.shortfalls)[0]!;
  const { type: name = 'your host', isShared, controlPlane } = host;
  if (isForCopy)
    return `The sustained disk limits of ${name} cover the writes, but slow down copying the database for a defragmentation or a new member.`;
  if (resource === 'disk')
    return `The sustained disk limits of ${name} are below the ${verdict === 'fail' ? 'minimum' : 'recommendation'} for this load and volume type.`;
  const noun = resource === 'cpu' ? 'CPUs' : 'memory';
  if (verdict === 'fail') return `etcd alone outgrows the ${noun} of ${name}.`;
  if (!isShared) return `etcd’s peaks leave too little margin in the ${noun} of ${name}.`;
  const { apiserverBytes, published } = controlPlane!;
  const { cpus, memoryBytes } = published[0]!;
  const isBelowPublished =
    resource === 'cpu' ? host.cpus < cpus : !apiserverBytes && nominalBytes(host.memoryBytes) < memoryBytes;
  return isBelowPublished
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
  const { cpus, memoryBytes, apiserverBytes } = host.controlPlane;
  const sentences = [
    !host.isGiven &&
      `With kube-apiserver, use at least ${sizeText({ cpus: Math.max(host.cpus, instanceSize(cpus)), memoryBytes: Math.max(host.memoryBytes, instanceSize(memoryBytes)) })}.`,
    apiserverBytes !== undefined &&
      `kube-apiserver uses ${formatBytes(apiserverBytes)} (measured), which is assumed to grow with the cluster.`,
    publishedText(host.controlPlane, host.isGiven),
  ];
  return [host.isGiven ? 'Sizing' : 'If shared', joined(sentences, ' ')];
}

function publishedText(
  { nodes, apiserverBytes, published }: NonNullable<Host['controlPlane']>,
  isGiven: boolean,
): string {
  if (nodes === 0) return 'The node count is unknown, and a large cluster needs more.';
  const [first, last] = [published[0]!, published.findLast(({ isBeyondTable }) => !isBeyondTable)];
  const cite = (sizing: typeof first): string => `${sizeText(sizing)} (${sizing.name})`;
  const count = pluralize(nodes, 'node');
  if (last === undefined) return `Published sizings end below ${count}, at ${cite(first)}.`;
  if (apiserverBytes !== undefined)
    return `Published sizings for ${count} start at ${pluralize(first.cpus, 'vCPU')} (${first.name}).`;
  if (first === last) return `The published sizing for ${count} is ${cite(first)}.`;
  return `Published sizings for ${count} ${isGiven ? `range from ${cite(first)}` : 'go up'} to ${cite(last)}.`;
}

export function reserveText(plan: Plan, { reserveBytes, reserveCoversBytes, hostCoversBytes }: Host): string {
  const { quotaBytes } = plannedSize(plan).order.sizing;
  const covered = (bytes: number): string =>
    bytes >= quotaBytes ? 'a full quota' : `a database of ${formatBytes(bytes)}`;
  const beyond =
    hostCoversBytes >= quotaBytes
      ? 'The host has memory for a full quota.'
      : `Above ${hostCoversBytes === reserveCoversBytes ? 'that' : formatBytes(hostCoversBytes)}, the host needs more memory.`;
  const sentences = [
    `Reserve ${formatBytes(reserveBytes)} for etcd, with no container limit. That covers ${covered(reserveCoversBytes)}.`,
    reserveCoversBytes < quotaBytes && reserveCoversBytes <= hostCoversBytes && beyond,
  ];
  return joined(sentences, ' ');
}
