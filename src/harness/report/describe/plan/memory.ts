/** How much memory to reserve for etcd, and when to alert on it. */
import { capitalize, formatBytes } from '../../../format/figures.ts';
import { plannedSize } from '../../../judge/plan/chosen.ts';
import type { AnsweredPlan, Plan } from '../../../results/plan.ts';
import { joined } from '../phrases.ts';
import { findAction, findRow, hasAction, isShrinking, lacksMemory, mayRaiseQuota, shrinksNow } from './coverage.ts';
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
  const others = [plan.answer?.interimHost, plan.answer?.guess?.host];
  const less = others.some((host) => host && host.memoryBytes <= bytes) ? ' (less for a smaller load)' : '';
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

/** The size of database that the user's host has room for in the worst case. Undefined unless that is more than it has. */
export function databaseRoomBytes(plan: Plan): number | undefined {
  const bytes = plan.answer?.memoryLimitDatabaseBytes ?? 0;
  return bytes > plannedSize(plan).databaseBytes.value ? bytes : undefined;
}

/** Hosts are sized for the estimated database, so the quota's alert can come too late. */
export function memoryAlertText(plan: AnsweredPlan): string | undefined {
  return findRow(plan, 'memoryBytes') && joined(['alert on memory use', littleRoomText(plan)], ': ');
}

/** Undefined if the quota limits the database first. */
function littleRoomText(plan: AnsweredPlan): string | undefined {
  const bytes = databaseRoomBytes(plan);
  const quotaBytes = mayRaiseQuota(plan) ? Infinity : findRow(plan, 'quotaBytes')!.has!;
  if (bytes === undefined || bytes >= quotaBytes) return undefined;
  return `at worst, a database above ${formatBytes(bytes)} outgrows the ${hasAction(plan, 'larger-host') ? 'current ' : ''}hosts`;
}

/** The saving of the lower snapshot count, if no step sets it. */
export function optionalSettingText(plan: AnsweredPlan): string | undefined {
  const { untunedReserveBytes, reserveBytes = 0 } = plan.host ?? {};
  if (untunedReserveBytes === undefined || hasAction(plan, 'snapshot-count')) return undefined;
  return `an optional lower Raft snapshot count saves ${formatBytes(untunedReserveBytes - reserveBytes)}`;
}
