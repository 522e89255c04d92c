/** Presents a plan's host, and what the rest of the control plane adds. */
import type { AnswerResource } from '../../../results/plan-answer.ts';
import type { Host, HostSize } from '../../../results/plan-limits.ts';
import type { Plan } from '../../../results/plan.ts';
import { formatBytes, formatCount, formatMonth, pluralize } from '../../../format/figures.ts';
import type { Fact } from '../../blocks.ts';
import { ifKnown, joined, rangeText } from '../phrases.ts';
import { findRow, findUnchecked, hasAction, isOrder, lacksMemory, omitsLists, shrinksNow } from './coverage.ts';

const MEMORY_CAUSES = 'large lists, slow watchers or, before etcd 3.6, large writes with a high Raft snapshot count';

export function sizeText({ cpus, memoryBytes }: HostSize): string {
  return `${pluralize(cpus, 'vCPU')} and ${formatBytes(memoryBytes)}`;
}

export function givenHostFact(host: Host): Fact {
  const name = host.type ? `${host.type} (${sizeText(host)})` : sizeText(host);
  return ['Host', `${name}, ${host.isShared ? 'shared with the control plane' : 'for etcd alone'}`];
}

/** Follows a size that assumes the recommended snapshot count. Empty if that saves no memory. */
export function withSettingText({ host }: Plan): string {
  return host?.untunedReserveBytes === undefined ? '' : ' with the lower snapshot count';
}

export function beforeBuyingText(plan: Plan): string | undefined {
  if (!isOrder(plan) && !hasAction(plan, 'larger-host')) return undefined;
  if (omitsLists(plan)) return 'Before you buy hosts, fix the lists and plan again.';
  const observed = lacksMemory(plan) && observedMemoryText(plan);
  return observed ? `${observed} Before you buy hosts, look for ${MEMORY_CAUSES}.` : undefined;
}

export function observedMemoryText({ answer }: Plan): string | undefined {
  const bytes = answer?.observedMemoryBytes;
  return bytes === undefined
    ? undefined
    : `A member has used ${formatBytes(bytes)} of memory, more than its data and load explain.`;
}

/** What the disk and the host need, if the user did not describe them. */
export function uncheckedNeeds(plan: Plan): Record<'disk' | 'host', string | undefined> {
  const needOf = (resource: AnswerResource): number | undefined => findUnchecked(plan, resource)?.need;
  return {
    disk: ifKnown(needOf('iops'), (iops) => `${formatCount(iops)} IOPS`),
    host: ifKnown(needOf('cpus'), (cpus) => sizeRangeText(plan, { cpus, memoryBytes: needOf('memoryBytes')! })),
  };
}

/** The upper end covers a list of unseen objects. */
function sizeRangeText({ answer }: Plan, { cpus, memoryBytes }: HostSize): string {
  const worstBytes = memoryBytes + (answer?.unseenMemoryBytes ?? 0);
  return `${pluralize(cpus, 'vCPU')} and ${rangeText(formatBytes(memoryBytes), formatBytes(worstBytes))}`;
}

export function notCheckedFact(plan: Plan): Fact {
  const { disk, host } = uncheckedNeeds(plan);
  const sentences = [disk && `The disk needs ${disk} (--disk).`, host && `The host needs ${host} (--instance).`];
  return ['Not checked', joined(sentences, ' ') || undefined];
}

/** Where the needs of a shared host come from. */
export function controlPlaneFact(plan: Plan): Fact {
  const { host, horizon, answer } = plan;
  if (host?.controlPlane === undefined) return ['If shared', undefined];
  const { apiserverBytes, nodes, published } = host.controlPlane;
  const isInRows = findRow(plan, 'memoryBytes') !== undefined && (host.isGiven || answer?.sharedHost !== undefined);
  const sentences = [
    isInRows
      ? 'The host’s needs include the rest of the control plane.'
      : `By ${formatMonth(horizon.until)}, etcd and the rest of the control plane need ${sizeRangeText(plan, host.controlPlane)}${withSettingText(plan)}${shrinksNow(plan) ? ', once the database is smaller' : ''}.`,
    apiserverBytes !== undefined &&
      `kube-apiserver uses ${formatBytes(apiserverBytes)} (measured), which is assumed to grow with the cluster.`,
    nodes === 0
      ? 'The node count is unknown, and a large cluster needs more.'
      : answer &&
        `The vCPUs cover its writes, and at least the sizing that ${published[0]!.name} publishes for ${pluralize(nodes, 'node')}.`,
  ];
  return [host.isGiven || isInRows ? 'Sizing' : 'If shared', joined(sentences, ' ')];
}
