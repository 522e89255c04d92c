/** Detects corrupt data, and disks that are full or failing. Source: etcd documentation, "Data Corruption". */
import { hasDetail, filterByKind, type MemberEvent } from '../../../results/diagnosis/events.ts';
import { resolveMemberName, type DiagnosisContext, type MemberFinding, type ClusterFinding } from '../context.ts';

export type DamageCause =
  | ClusterFinding<'members-differ', { event: MemberEvent | undefined }>
  | MemberFinding<'corrupt-files', { event: MemberEvent; isWal: boolean }>
  | MemberFinding<'full-disk' | 'failing-disk', { event: MemberEvent }>;

export function corruptData({ members, events, timeline }: DiagnosisContext): DamageCause | undefined {
  const alarmed = members.flatMap(
    ({ answered }) => answered.findLast(({ alarms }) => alarms?.includes('CORRUPT')) ?? [],
  )[0];
  const reports = filterByKind(events, 'corrupt');
  const event = reports.find(({ peer }) => peer !== undefined) ?? reports[0];
  // The member that reports a mismatch may not be the corrupt one. ID 0 means that etcd does not know which member it is.
  const id = alarmed?.alarmedIds?.['CORRUPT'] ?? event?.peer ?? '0';
  const member = id === '0' ? undefined : resolveMemberName(timeline, id);
  if (alarmed !== undefined || hasDetail(event, 'members-differ'))
    return { id: 'members-differ', cause: 'corrupt', member, event };
  const isWal = hasDetail(event, 'wal');
  return event && { id: 'corrupt-files', cause: 'corrupt', member: member ?? event.member, event, isWal };
}

export function failingDisk({ events }: DiagnosisContext): DamageCause | undefined {
  const [event] = filterByKind(events, 'disk-error');
  const id = hasDetail(event, 'disk-full') ? 'full-disk' : 'failing-disk';
  return event && { id, cause: 'disk', member: event.member, event };
}
