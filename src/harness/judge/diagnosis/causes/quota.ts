/** A database that is full, or almost. */
import { isNearQuota } from '../../quota.ts';
import { formatBytes, formatShare } from '../../../results/run/index.ts';
import { quotaShare, type CauseRule } from '../case.ts';
import { ofKind } from '../../../results/diagnosis/events.ts';
import { atText, quoteText } from './phrases.ts';
import type { MemberSample } from '../../../results/diagnosis/timeline.ts';

export const noSpace: CauseRule = {
  id: 'no-space',
  source: 'etcd documentation, "Maintenance"',
  next: 'Free space and clear the alarm: etcdmark runbook recover-space',
  check({ members }) {
    const full = members.find(({ answered }) => answered.at(-1)?.alarms?.includes('NOSPACE'));
    if (full === undefined) return undefined;
    const last = full.answered.at(-1)!;
    return {
      cause: 'quota',
      member: full.info.name,
      text: `The database is full, so etcd refuses all writes. ${full.info.name} raised a NOSPACE alarm.`,
      evidence: quotaEvidence(last),
    };
  },
};

export const wasFull: CauseRule = {
  id: 'was-full',
  source: 'etcd documentation, "Maintenance"',
  check({ events, timeline }) {
    const reports = ofKind(events, 'no-space');
    const [first] = reports;
    if (first === undefined) return undefined;
    const cleared = ofKind(events, 'alarm-cleared').find(({ t }) => t >= reports.at(-1)!.endT);
    return {
      cause: 'quota',
      member: first.member,
      text: `The database was full${atText(timeline, first.t)}, so etcd refused all writes${cleared ? atText(timeline, cleared.t, 'until') : ''}.`,
      evidence: [quoteText(timeline, first)],
      steps: [
        cleared === undefined
          ? 'If the alarm is still raised, free space and clear it: etcdmark runbook recover-space'
          : 'Find the quota that the cluster needs: etcdmark plan',
      ],
    };
  },
};

export const nearQuota: CauseRule = {
  id: 'near-quota',
  limit: 'quotaFullShare',
  next: 'Free space now: etcdmark runbook recover-space',
  check({ members, limits }) {
    const full = members.find(({ answered }) => {
      const { databaseBytes = 0, quotaBytes = 0 } = answered.at(-1) ?? {};
      return isNearQuota(databaseBytes, quotaBytes, limits);
    });
    if (full === undefined) return undefined;
    const last = full.answered.at(-1)!;
    return {
      cause: 'quota',
      member: full.info.name,
      isClause: true,
      text:
        `the database is ${quotaShare(last) < 1 ? 'almost ' : ''}full. It uses ${formatShare(quotaShare(last))} of its quota; at 100% etcd refuses ` +
        'all writes.',
      evidence: quotaEvidence(last),
    };
  },
};

function quotaEvidence({ databaseBytes, quotaBytes, inUseBytes }: MemberSample): string[] {
  if (databaseBytes === undefined || quotaBytes === undefined) return [];
  const used = inUseBytes === undefined ? '' : `, of which ${formatBytes(inUseBytes)} is in use`;
  return [`The database file has ${formatBytes(databaseBytes)} of ${formatBytes(quotaBytes)}${used}.`];
}
