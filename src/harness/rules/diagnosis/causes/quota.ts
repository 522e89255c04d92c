/** Detects a database that is full or almost full. Source: etcd documentation, "Maintenance". */
import { isFreedByDefragmenting, isNearQuota } from '../../sizing.ts';
import { quotaShare, type DiagnosisContext, type MemberFinding } from '../context.ts';
import { filterByKind, type MemberEvent } from '../../../results/diagnosis/events.ts';
import type { MemberSample } from '../../../results/diagnosis/timeline.ts';

/** `members` are those with the smallest quota. */
export type UnequalQuotas = Readonly<{ members: string[]; smallestBytes: number; largestBytes: number }>;

export function unequalQuotas({ members }: DiagnosisContext): UnequalQuotas | undefined {
  const known = members.flatMap(({ answered }) => answered.slice(-1)).filter(({ quotaBytes = 0 }) => quotaBytes > 0);
  const smallestBytes = Math.min(...known.map(({ quotaBytes }) => quotaBytes!));
  const largestBytes = Math.max(...known.map(({ quotaBytes }) => quotaBytes!));
  const smallest = known.filter(({ quotaBytes }) => quotaBytes === smallestBytes).map(({ member }) => member);
  return smallestBytes < largestBytes ? { members: smallest, smallestBytes, largestBytes } : undefined;
}

/** Detects a database that would fit within the other members' quota. */
function smallerQuota(context: DiagnosisContext, last: MemberSample): QuotaCause | undefined {
  const unequal = unequalQuotas(context);
  const { databaseBytes = 0 } = last;
  if (!unequal?.members.includes(last.member) || databaseBytes >= unequal.largestBytes) return undefined;
  if (isFragmented(last)) return undefined;
  if (!isNearQuota(databaseBytes, unequal.smallestBytes, context.limits)) return undefined;
  return { id: 'smaller-quota', cause: 'quota', member: last.member, ...unequal, last };
}

export type QuotaCause =
  | MemberFinding<'smaller-quota', UnequalQuotas & { last: MemberSample }>
  | MemberFinding<'no-space', { last: MemberSample }>
  | MemberFinding<'was-full', { event: MemberEvent; fromS: number; remedy: 'clear-alarm' | 'plan-quota' }>
  | MemberFinding<'near-quota', { last: MemberSample; measured: number; isFull: boolean; isFragmented: boolean }>;

function isFragmented({ databaseBytes = 0, inUseBytes, quotaBytes }: MemberSample): boolean {
  return isFreedByDefragmenting({ fileBytes: databaseBytes, inUseBytes, quotaBytes });
}

/** The last sample of each member, fullest first. */
function lastSamples({ members }: DiagnosisContext): MemberSample[] {
  return members.flatMap(({ answered }) => answered.slice(-1)).sort((a, b) => quotaShare(b) - quotaShare(a));
}

/** Every member reports the alarm. The sizes must be those of the member that raised it. */
export function noSpace(context: DiagnosisContext): QuotaCause | undefined {
  const reported = lastSamples(context).find(({ alarms }) => alarms?.includes('NOSPACE'));
  if (reported === undefined) return undefined;
  const raisedId = reported.alarmedIds?.['NOSPACE'];
  const raiser = context.members.find(({ info }) => raisedId !== undefined && info.id === raisedId);
  const withoutSizes = { member: raiser?.info.name ?? '', t: reported.t, seconds: 0, answerMs: null };
  const last = raiser === undefined ? reported : (raiser.answered.at(-1) ?? withoutSizes);
  return smallerQuota(context, last) ?? { id: 'no-space', cause: 'quota', member: last.member, last };
}

export function wasFull({ events }: DiagnosisContext): QuotaCause | undefined {
  const reports = filterByKind(events, 'no-space');
  const [event] = reports;
  if (event === undefined) return undefined;
  const toS = filterByKind(events, 'alarm-cleared').find(({ t }) => t >= reports.at(-1)!.endT)?.t;
  const remedy = toS === undefined ? 'clear-alarm' : 'plan-quota';
  return { id: 'was-full', cause: 'quota', member: event.member, fromS: event.t, toS, event, remedy };
}

/** A database that still accepts writes slows nothing down, so it is a run's cause only if the run stopped at the quota. */
export function nearQuota(context: DiagnosisContext): QuotaCause | undefined {
  const { limits, miss } = context;
  if (miss?.isStoppedAtQuota === false) return undefined;
  const last = lastSamples(context).find(({ databaseBytes = 0, quotaBytes = 0 }) =>
    isNearQuota(databaseBytes, quotaBytes, limits),
  );
  if (last === undefined) return undefined;
  const measured = quotaShare(last);
  const needed = limits.quotaFullShare.value;
  return (
    smallerQuota(context, last) ?? {
      id: 'near-quota',
      cause: 'quota',
      member: last.member,
      measured,
      needed,
      last,
      isFull: measured >= 1,
      isFragmented: isFragmented(last),
    }
  );
}
