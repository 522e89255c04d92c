/** How much memory to reserve for etcd, and when to alert on it. */
import { capitalize, formatBytes } from '../../../format/figures.ts';
import type { AnsweredPlan, Plan } from '../../../results/plan.ts';
import { joined } from '../phrases.ts';
import { findAction, findRow, hasAction, isShrinking, lacksMemory, shrinksNow } from './coverage.ts';
import { isDueNow } from './growth.ts';

/** The amount for a host that lacks memory is that after its steps. Undefined if one is a defragmentation, because it covers today's file. */
function reservedBytes(plan: Plan): number | undefined {
  if (plan.host === undefined || plan.host.fitsDefragmented) return undefined;
  const { reserveBytes, untunedReserveBytes = reserveBytes } = plan.host;
  const step = findAction(plan, 'snapshot-count');
  const isTuned = step !== undefined && (lacksMemory(plan) || isDueNow(plan, step.day));
  return isTuned ? reserveBytes : untunedReserveBytes;
}

/** A host is sufficient only if etcd may use its share. */
export function reservationText(plan: Plan): string | undefined {
  const bytes = reservedBytes(plan);
  if (bytes === undefined) return undefined;
  const other = plan.answer?.guess?.host;
  const less = other && other.memoryBytes <= bytes ? ' (less for a smaller load)' : '';
  return capitalize(`${reserveVerb(plan)} ${leastMemoryText(plan, bytes)} for etcd${less}, with no container limit.`);
}

/** A list of unseen objects would take more. */
export function leastMemoryText({ answer }: Plan, bytes: number): string {
  return `${answer?.unseenMemoryBytes ? 'at least ' : ''}${formatBytes(bytes)}`;
}

/** Names the steps that make room for the reservation. */
function reserveVerb(plan: Plan): string {
  const isSettingEnough = findRow(plan, 'memoryBytes')?.needsOnlySetting && hasAction(plan, 'snapshot-count');
  const conditions = [
    isShrinking(plan) && 'after the change',
    shrinksNow(plan) && 'once the database is smaller',
    isSettingEnough && 'with the lower snapshot count',
    !isSettingEnough && lacksMemory(plan) && hasAction(plan, 'larger-host') && 'after the move',
  ];
  return joined([...conditions, 'reserve'], ', ');
}

/** Hosts are sized for the estimated database, so the quota's alert can come too late. */
export function memoryAlertText(plan: AnsweredPlan): string | undefined {
  return findRow(plan, 'memoryBytes') && 'alert on memory use';
}

/** The saving of the lower snapshot count, if no step sets it. */
export function optionalSettingText(plan: AnsweredPlan): string | undefined {
  const { untunedReserveBytes, reserveBytes = 0 } = plan.host ?? {};
  if (untunedReserveBytes === undefined || hasAction(plan, 'snapshot-count')) return undefined;
  return `an optional lower Raft snapshot count saves ${formatBytes(untunedReserveBytes - reserveBytes)}`;
}
