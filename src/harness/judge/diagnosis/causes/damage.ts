/** Data that is corrupt, or a disk that refuses it. Source: etcd documentation, "Data Corruption". */
import { nameOfId, type Case, type Found, type FoundInCluster } from '../case.ts';
import { ofKind, type MemberEvent } from '../../../results/diagnosis/events.ts';

export type DamageCause =
  | FoundInCluster<'members-differ', { event: MemberEvent | undefined }>
  | Found<'corrupt-files', { event: MemberEvent; isWal: boolean }>
  | Found<'full-disk' | 'failing-disk', { event: MemberEvent }>;

export function corruptData({ members, events, timeline }: Case): DamageCause | undefined {
  const alarmed = members.flatMap(
    ({ answered }) => answered.findLast(({ alarms }) => alarms?.includes('CORRUPT')) ?? [],
  )[0];
  const reports = ofKind(events, 'corrupt');
  const event = reports.find(({ peer }) => peer !== undefined) ?? reports[0];
  // The member that reports a difference need not be the one that is wrong. The id 0 means that etcd does not know which.
  const id = alarmed?.alarmedIds?.['CORRUPT'] ?? event?.peer ?? '0';
  const member = id === '0' ? undefined : nameOfId(timeline, id);
  if (alarmed !== undefined || /alarm|hash|corrupt cluster/i.test(event?.text ?? ''))
    return { id: 'members-differ', cause: 'corrupt', member, event };
  const isWal = /\bwal(?:pb)?\b/i.test(event?.text ?? '');
  return event && { id: 'corrupt-files', cause: 'corrupt', member: member ?? event.member, event, isWal };
}

export function failingDisk({ events }: Case): DamageCause | undefined {
  const [event] = ofKind(events, 'disk-error');
  const id = /no space left|quota/.test(event?.text ?? '') ? 'full-disk' : 'failing-disk';
  return event && { id, cause: 'disk', member: event.member, event };
}
