/** What the logs hold, in numbers and in words. */
import { instantMs, instantText } from '../../../common/base/instant.ts';
import { definedOf } from '../../../common/base/defined.ts';
import { countOf, formatMs } from '../../results/run/index.ts';
import type { Case } from './case.ts';
import { atText, clockText } from './causes/phrases.ts';
import { longestOf, ofKind, totalOf, TROUBLES, type TroubleKind } from '../../results/diagnosis/events.ts';
import type { Timeline } from '../../results/diagnosis/timeline.ts';
import type { LogSummary } from '../../results/diagnosis/schema.ts';

/** `logs` is the part of the case that came from logs. */
export function summarizeLogs(logs: Timeline, { events }: Case): LogSummary {
  const { startedAt, durationS, logLines = 0, usedLogs = [], isUndated } = logs;
  const [syncs, requests] = [ofKind(events, 'slow-sync'), ofKind(events, 'slow-request', 'large-read')];
  const slowest = longestOf(requests);
  return {
    lines: logLines,
    ...(isUndated !== true && {
      from: startedAt,
      to: instantText(instantMs(startedAt) + Math.round(durationS * 1_000)),
    }),
    used: [...usedLogs],
    slowSyncs: { count: totalOf(syncs), longestMs: longestOf(syncs)?.ms ?? 0 },
    lateHeartbeats: totalOf(ofKind(events, 'late-heartbeat')),
    elections: ofKind(events, 'election').length,
    slowRequests: { count: totalOf(requests), longestMs: slowest?.ms ?? 0, ...definedOf({ longest: slowest?.text }) },
    clockDrifts: totalOf(ofKind(events, 'clock-drift')),
  };
}

const SHOWN_CHANGES = 6;

/** When the leader changed, and one line for each member that had trouble. */
export function eventEvidence({ members, changes, timeline }: Case): string[] {
  const times = changes.slice(0, SHOWN_CHANGES).map((t) => clockText(timeline.startedAt, t).slice(0, 19));
  const short = times.map((time, i) => (times[i - 1]?.slice(0, 10) === time.slice(0, 10) ? time.slice(11) : time));
  const more = changes.length > times.length ? `, and last${atText(timeline, changes.at(-1)!)}` : '';
  const troubles = members.flatMap(({ info, events }) => {
    const counts = (Object.keys(TROUBLES) as TroubleKind[]).flatMap((kind) => {
      const found = ofKind(events, kind);
      const ms = longestOf(found)?.ms;
      return found.length === 0
        ? []
        : `${countOf(totalOf(found), TROUBLES[kind])}${ms ? ` (up to ${formatMs(ms)})` : ''}`;
    });
    const first = events.find(({ kind }) => kind in TROUBLES);
    return first === undefined ? [] : `${info.name}${atText(timeline, first.t, 'from')}: ${counts.join(', ')}.`;
  });
  return times.length === 0 || timeline.isUndated === true
    ? troubles
    : [`The leader changed at ${short.join(', ')} UTC${more}.`, ...troubles];
}
