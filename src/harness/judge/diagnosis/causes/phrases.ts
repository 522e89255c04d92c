/** Words that the answers share. */
import { type OptionChanges, withOptions } from '../../../../common/base/shell.ts';
import { instantMs, instantText } from '../../../../common/base/instant.ts';
import { formatCount, formatMs, formatSeconds } from '../../../results/run/index.ts';
import type { Observed, Case } from '../case.ts';
import { longestMs, quantileOverMs, quantileUnderMs } from '../../../results/run/buckets.ts';
import { ofKind, totalOf, type MemberEvent } from '../../../results/diagnosis/events.ts';
import type { MemberInfo } from '../../../results/diagnosis/schema.ts';
import type { Timeline } from '../../../results/diagnosis/timeline.ts';

export function syncText({ info, syncs }: Observed): string {
  const under = quantileUnderMs(syncs, 0.99);
  const p99 = under === undefined ? `over ${formatMs(quantileOverMs(syncs, 0.99))}` : `under ${formatMs(under)}`;
  const longest = longestMs(syncs) === 0 ? '' : `, the longest over ${formatMs(longestMs(syncs))}`;
  return `${info.name}: ${formatCount(syncs.count)} WAL syncs, 99% of them ${p99}${longest}.`;
}

/** How long before a leader change its cause can lie: an election takes up to two timeouts. */
export const BEFORE_CHANGE_S = 4;

/** How many leader changes came with the event. */
export function besideText({ changes }: Case, times: readonly number[], event: string): string[] {
  const beside = changes.filter((change) =>
    times.some((t) => t <= change + 1.5 && t >= change - BEFORE_CHANGE_S),
  ).length;
  if (beside === 0) return [];
  if (changes.length === 1) return [`Right before the leader changed, ${event}.`];
  return [`Before ${beside} of the ${changes.length} leader changes, ${event}.`];
}

export function changedText(timeline: Timeline, changes: readonly number[]): string {
  if (changes.length === 0) return '';
  return `, and the leader changed ${timesText(changes.length)} in ${spanText(timeline)}`;
}

export function spanText({ durationS, observedS = durationS, isUndated }: Timeline): string {
  return isUndated === true ? 'what was saved' : formatSeconds(Math.max(1, Math.round(observedS)));
}

/** `2025-03-04 10:00:14 UTC`. */
export function clockText(startedAt: string, t: number): string {
  const time = instantText(instantMs(startedAt) + t * 1_000);
  return `${time.slice(0, 19).replace('T', ' ')} UTC`;
}

export function atText({ startedAt, isUndated }: Timeline, t: number, word = 'at'): string {
  return isUndated === true ? '' : ` ${word} ${clockText(startedAt, t)}`;
}

export function quoteText(timeline: Timeline, { member, t, text }: MemberEvent): string {
  return `${member}${atText(timeline, t)}: ${text}`;
}

/** A sentence after another, or nothing. `events` are those of one member. */
export function systemdText(events: readonly MemberEvent[]): string {
  const restarts = ofKind(events, 'unit-restart');
  const counted = Number(/counter is at (\d+)/.exec(restarts.at(-1)?.text ?? '')?.[1] ?? 0);
  return restarts.length === 0 ? '' : ` systemd has restarted it ${timesText(Math.max(counted, totalOf(restarts)))}.`;
}

export function directoryText({ local, dataDirectory }: Partial<MemberInfo>): string {
  return local?.dataDirectory ?? dataDirectory ?? 'its data directory';
}

/** On another machine, `runbook` cannot see the distribution by itself. */
export function runbookText(name: string, { distribution }: Partial<MemberInfo>, options: OptionChanges = {}): string {
  return withOptions(`etcdmark runbook ${name}`, { ...options, '--distribution': distribution ?? false });
}

export function timesText(count: number): string {
  return count === 1 ? 'once' : count === 2 ? 'twice' : `${formatCount(count)} times`;
}

/** `a, b and c`, each once. */
export function namesText(names: readonly string[]): string {
  return new Intl.ListFormat('en-GB').format([...new Set(names)].sort());
}
