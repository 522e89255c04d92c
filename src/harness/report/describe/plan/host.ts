/** Presents a plan's host, and what the rest of the control plane adds. */
import { MIB } from '../../../../common/base/byte-units.ts';
import { isAtLeast } from '../../../judge/plan/answer.ts';
import { plannedSize } from '../../../judge/plan/chosen.ts';
import { DEFAULT_THRESHOLDS } from '../../../judge/thresholds.ts';
import type { AnswerResource } from '../../../results/plan-answer.ts';
import type { Host, HostSize } from '../../../results/plan-limits.ts';
import type { Estimate, Plan } from '../../../results/plan.ts';
import {
  capitalize,
  formatBytes,
  formatCount,
  formatMonth,
  formatSeconds,
  pluralize,
} from '../../../format/figures.ts';
import type { Fact } from '../../blocks.ts';
import { ifKnown, joined, rangeText } from '../phrases.ts';
import {
  findAction,
  findRow,
  findUnchecked,
  hasAction,
  isOrder,
  isRaiseInDoubt,
  isShrinking,
  omitsLists,
  shrinksNow,
} from './coverage.ts';
import { isDueNow } from './growth.ts';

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
  return observed ? `${observed} Before you buy hosts, look for ${MEMORY_CAUSES}.` : keepHostsText(plan);
}

export function observedMemoryText({ answer }: Plan): string | undefined {
  const bytes = answer?.observedMemoryBytes;
  return bytes === undefined
    ? undefined
    : `A member has used ${formatBytes(bytes)} of memory, more than its data and load explain.`;
}

/** What can replace a move to larger hosts. */
export function keepHostsText({ answer, order }: Plan): string | undefined {
  const { id, keptS } = answer?.hostAlternative ?? {};
  const then = order.sizing.isMeasured ? ', then defragment and plan again' : '';
  if (id === 'prune-runs')
    return `To keep your hosts instead, delete finished runs after ${formatSeconds(keptS!)}${then}.`;
  return id && 'Before you buy hosts, compact and defragment, and plan again: yours may then be large enough.';
}

function lacksMemory(plan: Plan): boolean {
  return isAtLeast(findRow(plan, 'memoryBytes')?.state ?? 'fits', 'tight');
}

/** The amount for a host that lacks memory is that after its steps. Undefined if one is a defragmentation, because it covers today's file. */
export function reservedBytes(plan: Plan): number | undefined {
  if (plan.host === undefined || plan.host.fitsDefragmented) return undefined;
  const { reserveBytes, untunedReserveBytes = reserveBytes } = plan.host;
  const step = findAction(plan, 'snapshot-count');
  const isTuned = step !== undefined && (lacksMemory(plan) || isDueNow(plan, step.day));
  return isTuned ? reserveBytes : untunedReserveBytes;
}

/** The memory's row holds only if etcd may use its share of the host. Undefined if the host was not checked. */
export function reservationText(plan: Plan): string | undefined {
  const bytes = reservedBytes(plan);
  if (bytes === undefined || findRow(plan, 'memoryBytes') === undefined) return undefined;
  const others = [plan.answer?.interimHost, plan.answer?.guess?.host];
  const load = others.some((host) => host && host.memoryBytes <= bytes) ? ' (at the full load)' : '';
  return capitalize(
    `${reserveVerb(plan)} ${leastMemoryText(plan, bytes)} of memory for etcd${load}, with no container limit.`,
  );
}

/** A list of unseen objects would take more. */
export function leastMemoryText({ answer }: Plan, bytes: number): string {
  return `${answer?.unseenMemoryBytes ? 'at least ' : ''}${formatBytes(bytes)}`;
}

/** Names the steps that make room for the reservation. */
function reserveVerb(plan: Plan): string {
  const isSettingEnough = findRow(plan, 'memoryBytes')!.needsOnlySetting && hasAction(plan, 'snapshot-count');
  const conditions = [
    isShrinking(plan) && 'after the change',
    shrinksNow(plan) && 'once the database is smaller',
    isSettingEnough && 'with the lower snapshot count',
    !isSettingEnough && lacksMemory(plan) && hasAction(plan, 'larger-host') && 'on the new hosts',
  ];
  return joined([...conditions, 'reserve'], ', ');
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

/** The size of database that the user's host has room for. Undefined unless that is more than it has. */
export function databaseRoomBytes(plan: Plan): number | undefined {
  const bytes = plan.answer?.memoryLimitDatabaseBytes ?? 0;
  return bytes > plannedSize(plan).databaseBytes.value ? bytes : undefined;
}

/** A long Raft log multiplies any large writes, so the room for a database is then that of an unlikely worst case. */
export function keepsLongLog(plan: Plan): boolean {
  const { snapshotCount, replacedSnapshotCount } = plannedSize(plan).order.sizing;
  const isLong = (replacedSnapshotCount?.count ?? snapshotCount) > DEFAULT_THRESHOLDS.snapshotCount.value;
  const step = findAction(plan, 'snapshot-count');
  return isLong && (step === undefined || !isDueNow(plan, step.day));
}

/** Assumed: a few operators can fill a smaller database. */
const MIN_ROOM_BYTES = 512 * MIB;

/** Assumed: a database varies by this factor between compactions, so an alert that is closer to the expected size would be a false alarm. */
const MIN_ALERT_FACTOR = 1.1;

/** The high estimate or a few operators, up to the quota that the cluster has or may get. */
function plausibleDatabaseBytes(plan: Plan, { high }: Estimate): number {
  const mayRaise = hasAction(plan, 'raise-quota') || isRaiseInDoubt(plan) || plan.answer!.earliestFullDay !== undefined;
  return Math.min(Math.max(MIN_ROOM_BYTES, high), mayRaise ? Infinity : findRow(plan, 'quotaBytes')!.has!);
}

/** For a host that fits today, but not with a plausible larger database. The quota's alert would fire too late. */
export function littleRoomText(plan: Plan): string | undefined {
  const { databaseBytes, order } = plannedSize(plan);
  const bytes = plan.answer?.memoryLimitDatabaseBytes;
  const isMoved = hasAction(plan, 'larger-host');
  const expected = isMoved ? databaseBytes : order.databaseBytes;
  if (!bytes || !keepsHostsToday(plan) || bytes >= plausibleDatabaseBytes(plan, expected)) return undefined;
  // Such a size is that of a few large objects that are rewritten all the time, and most databases pass it without harm.
  if (keepsLongLog(plan) && bytes < MIN_ROOM_BYTES)
    return 'frequent large writes could exhaust the memory, so alert on its use';
  const remedy = `more memory${keepsLongLog(plan) ? ' or a lower Raft snapshot count' : ''}`;
  const finding = `a database above ${formatBytes(bytes)} can need ${remedy}`;
  const alert = bytes < MIN_ALERT_FACTOR * expected.value ? 'memory use' : 'that size and on memory use';
  return `${isMoved ? `even before the move, ${finding}` : `at any quota, ${finding}`}, so alert on ${alert}`;
}

function keepsHostsToday(plan: Plan): boolean {
  const move = findAction(plan, 'larger-host');
  const { state, needsOnlySetting } = findRow(plan, 'memoryBytes') ?? {};
  if (move !== undefined) return state !== 'unknown' && !isDueNow(plan, move.day);
  return state === 'fits' || needsOnlySetting === true;
}
