/** Words that the answers share. */
import { instantMs, instantText } from '../../../common/base/instant.ts';
import type { Case, Observed } from '../../judge/diagnosis/case.ts';
import type { SlowCalls } from '../../judge/diagnosis/slow-calls.ts';
import type { MemberEvent } from '../../results/diagnosis/events.ts';
import type { Timeline } from '../../results/diagnosis/timeline.ts';
import { longestMs, quantileOverMs, quantileUnderMs } from '../../results/run/buckets.ts';
import { countOf, formatCount, formatMs, formatSeconds } from '../../results/run/index.ts';

/** One cause in parts, none with a full stop unless it says so. */
export interface Parts {
  /** A clause without figures: `m1 stood still`. */
  readonly because: string;
  /** Continues it with figures: ` for 2 s`. */
  readonly extent?: string;
  readonly detail?: string;
  /** By default, the text goes on to tell how often the leader changed. */
  readonly omitsChanges?: boolean;
  /** A last sentence, with its full stop. */
  readonly remark?: string | false;
  /** How the text begins. By default it continues a sentence such as "Not the disk: ". */
  readonly opening?: 'capital' | 'name' | 'inconclusive' | undefined;
  /** Sentences. `limit` is apart, because a run has a limit of its own. */
  readonly limit?: string;
  readonly evidence?: readonly (string | false | undefined)[];
  readonly steps: readonly (string | false | undefined)[];
}

export function present(texts: readonly (string | false | undefined)[] = []): string[] {
  return texts.flatMap((text) => text || []);
}

export function syncText({ info, syncs }: Observed): string {
  const under = quantileUnderMs(syncs, 0.99);
  const p99 = under === undefined ? `over ${formatMs(quantileOverMs(syncs, 0.99))}` : `under ${formatMs(under)}`;
  const longest = longestMs(syncs) === 0 ? '' : `, the longest over ${formatMs(longestMs(syncs))}`;
  return `${info.name}: ${formatCount(syncs.count)} WAL syncs, 99% of them ${p99}${longest}.`;
}

/** Of one member, or of all that synced. */
export function syncTexts({ members }: Case, name?: string): string[] {
  return members.filter(({ info, syncs }) => syncs.count > 0 && info.name === (name ?? info.name)).map(syncText);
}

export function slowCallsText({ member, method, slow, count, overMs }: SlowCalls): string {
  return `${formatCount(slow)} of ${countOf(count, `${method} call`)} on ${member} took over ${formatMs(overMs)}`;
}

/** `count` leader changes came with the event. */
export function beforeChangesText({ changes }: Case, count: number, event: string): string | undefined {
  if (count === 0) return undefined;
  if (changes.length === 1) return `Right before the leader changed, ${event}.`;
  return `Before ${count} of the ${changes.length} leader changes, ${event}.`;
}

export function changedText({ timeline, changes }: Case): string {
  return changes.length === 0 ? '' : `, and the leader changed ${timesText(changes.length)} in ${spanText(timeline)}`;
}

export function spanText({ durationS, observedS = durationS, isUndated }: Timeline): string {
  return observedText(isUndated === true ? undefined : observedS);
}

export function observedText(observedS: number | undefined): string {
  return observedS === undefined ? 'what was saved' : formatSeconds(Math.max(1, Math.round(observedS)));
}

/** `2025-03-04 10:00:14 UTC`. */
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

/** `a, b and c`, each once. */
export function namesText(names: readonly string[]): string {
  return new Intl.ListFormat('en-GB').format([...new Set(names)].sort());
}
