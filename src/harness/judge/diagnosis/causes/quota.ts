/** A database that is full, or almost. Source: etcd documentation, "Maintenance". */
import { isNearQuota } from '../../quota.ts';
import { quotaShare, type Case, type Found } from '../case.ts';
import { ofKind, type MemberEvent } from '../../../results/diagnosis/events.ts';
import type { MemberSample } from '../../../results/diagnosis/timeline.ts';

export type QuotaCause =
  | Found<'no-space', { last: MemberSample }>
  | Found<'was-full', { event: MemberEvent; fromS: number; remedy: 'clear-alarm' | 'plan-quota' }>
  | Found<'near-quota', { last: MemberSample; measured: number; isFull: boolean }>;

export function noSpace({ members }: Case): QuotaCause | undefined {
  const last = members.map(({ answered }) => answered.at(-1)).find((one) => one?.alarms?.includes('NOSPACE'));
  return last && { id: 'no-space', cause: 'quota', member: last.member, last };
}

export function wasFull({ events }: Case): QuotaCause | undefined {
  const reports = ofKind(events, 'no-space');
  const [event] = reports;
  if (event === undefined) return undefined;
  const toS = ofKind(events, 'alarm-cleared').find(({ t }) => t >= reports.at(-1)!.endT)?.t;
  const remedy = toS === undefined ? 'clear-alarm' : 'plan-quota';
  return { id: 'was-full', cause: 'quota', member: event.member, fromS: event.t, toS, event, remedy };
}

/** A database that still takes writes makes nothing slow, so it is the cause of a run only if it ended that. */
export function nearQuota({ members, limits, miss }: Case): QuotaCause | undefined {
  if (miss?.isStoppedAtQuota === false) return undefined;
  const last = members
    .map(({ answered }) => answered.at(-1))
    .find((one) => isNearQuota(one?.databaseBytes ?? 0, one?.quotaBytes ?? 0, limits));
  if (last === undefined) return undefined;
  const [measured, needed] = [quotaShare(last), limits.quotaFullShare.value];
  return { id: 'near-quota', cause: 'quota', member: last.member, measured, needed, last, isFull: measured >= 1 };
}
