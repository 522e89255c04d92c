/** Sentences and formats that several causes share. */
import { listText } from '../look-up.messages.ts';
import { instantMs, instantText } from '../../../common/base/instant.ts';
import type { DiagnosisContext, ObservedMember } from './context.ts';
import type { SlowCalls } from './slow-calls.ts';
import type { MemberEvent } from '../../results/diagnosis/events.ts';
import type { Timeline } from '../../results/diagnosis/timeline.ts';
import { longestMs, quantileLowerBoundMs, quantileUpperBoundMs } from '../../results/run/buckets.ts';
import { capitalize, pluralize, formatCount, formatMs, formatSeconds } from '../../base/format/figures.ts';

type OptionalText = string | false | undefined;

/** The text of one cause. Every field but `because` holds whole sentences. A step that ends in a command has no full stop. */
export interface CauseText {
  /** One sentence that states the cause. */
  readonly summary: string;
  /** The cause without figures, for a run's "because …". */
  readonly because: string;
  /** The measurements behind the summary. */
  readonly detail?: string | undefined;
  /** Context that only a diagnosis prints. */
  readonly remark?: OptionalText;
  /** Set if leader changes are irrelevant to this cause, or its text already counts them. */
  readonly omitsChanges?: boolean;
  /** The limit that was exceeded. A run omits it, because it has its own SLOs. */
  readonly limit?: string;
  readonly evidence?: readonly OptionalText[];
  readonly steps: readonly OptionalText[];
}

export function nonEmptyTexts(texts: readonly OptionalText[] = []): string[] {
  return texts.flatMap((text) => text || []);
}

/** Makes a sentence of a clause, without changing the case of a member's name at its start. */
export function toSentence(clause: string, member: string): string {
  return `${clause.startsWith(member) ? clause : capitalize(clause)}.`;
}

function syncText({ info, syncs }: ObservedMember): string {
  const under = quantileUpperBoundMs(syncs, 0.99);
  const p99 = under === undefined ? `over ${formatMs(quantileLowerBoundMs(syncs, 0.99))}` : `under ${formatMs(under)}`;
  const max = longestMs(syncs) === 0 ? '' : `, max over ${formatMs(longestMs(syncs))}`;
  return `${info.name}: WAL fsync p99 ${p99}${max} (${pluralize(syncs.count, 'fsync')}).`;
}

/** The WAL fsync latency of the named member, or of every member that has any. */
export function syncTexts({ members }: DiagnosisContext, name?: string): string[] {
  return members.filter(({ info, syncs }) => syncs.count > 0 && info.name === (name ?? info.name)).map(syncText);
}

export function slowCallsText({ member, method, slow, count, overMs }: SlowCalls): string {
  return `${formatCount(slow)} of ${pluralize(count, `${method} call`)} on ${member} took over ${formatMs(overMs)}.`;
}

/** Says that `count` of the leader changes followed `event`, such as "a stall". */
export function beforeChangesText({ changes }: DiagnosisContext, count: number, event: string): string | undefined {
  if (count === 0) return undefined;
  if (changes.length === 1) return `The leader change came right after ${event}.`;
  return `${count} of the ${changes.length} leader changes came right after ${event}.`;
}

export function changedText({ timeline, changes }: DiagnosisContext): string | undefined {
  return changes.length === 0 ? undefined : `The leader changed ${timesText(changes.length)} in ${spanText(timeline)}.`;
}

export function spanText({ durationS, observedS = durationS, isUndated }: Timeline): string {
  return observedText(isUndated === true ? undefined : observedS);
}

export function observedText(observedS: number | undefined): string {
  return observedS === undefined ? 'the saved data' : formatSeconds(Math.max(1, Math.round(observedS)));
}

/** Formats a time as `2025-03-04 10:00:14 UTC`. */
export function clockText(startedAt: string, t: number): string {
  return `${dayAndTime(startedAt, t).join(' ')} UTC`;
}

export function dayAndTime(startedAt: string, t: number): [day: string, time: string] {
  const instant = instantText(instantMs(startedAt) + t * 1_000);
  return [instant.slice(0, 10), instant.slice(11, 19)];
}

export function atText({ startedAt, isUndated }: Timeline, t: number | undefined, word = 'at'): string {
  return isUndated === true || t === undefined ? '' : ` ${word} ${clockText(startedAt, t)}`;
}

export function quoteText(timeline: Timeline, event: MemberEvent | undefined): string | undefined {
  return event && `${event.member}${atText(timeline, event.t)}: ${event.text}`;
}

export function timesText(count: number): string {
  return count === 1 ? 'once' : count === 2 ? 'twice' : `${formatCount(count)} times`;
}

/** Lists distinct names as `a, b and c`. */
export function namesText(names: readonly string[]): string {
  return listText([...new Set(names)].sort());
}

/** A run samples a member under its address. */
export function memberName(member: string, { miss }: DiagnosisContext): string {
  return miss?.run.target.memberList?.find(({ sampledAs }) => sampledAs === member)?.name ?? member;
}

/** Undefined if there is only one member. */
export function oneOfSeveral(member: string, context: DiagnosisContext): string | undefined {
  const { length } = context.miss?.run.target.memberList ?? context.timeline.members;
  return length > 1 ? memberName(member, context) : undefined;
}

export function databaseText(member: string, context: DiagnosisContext): string {
  const name = oneOfSeveral(member, context);
  return name ? `The database of ${name}` : 'The database';
}
