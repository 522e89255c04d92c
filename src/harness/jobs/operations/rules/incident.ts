/** Builds the data for the incident chart: which problem each member had, and when. */
import type { DiagnosisContext, ObservedMember } from '../../../rules/diagnosis/context.ts';
import { linkRttOverMs } from '../../../rules/peer-rtt.ts';
import { findStalls } from '../../../rules/diagnosis/causes/pause.ts';
import { longestMs } from '../../../results/run/buckets.ts';
import { filterByKind, type EventKind } from '../../../results/diagnosis/events.ts';
import { type Incident, MARK_KINDS, type Mark, type MarkKind } from '../../../results/diagnosis/schema.ts';

const EVENTS: Readonly<Record<MarkKind, readonly EventKind[]>> = {
  still: ['down', 'no-answer', 'restart', 'crash', 'stopped', 'back-off', 'failed-start', 'exit', 'unit-restart'],
  disk: ['slow-sync', 'disk-error'],
  heartbeat: ['late-heartbeat'],
  peer: ['peer-down', 'peer-lost', 'peer-rejected', 'peer-unreachable', 'dropped'],
  request: ['slow-request', 'slow-answer', 'slow-trace', 'large-read'],
  error: ['corrupt', 'no-space', 'clock-drift', 'start-wait', 'warning'],
};

/** Marks are merged if they are closer than this fraction of the charted period. */
const RESOLUTION = 1 / 300;

export function buildIncident(context: DiagnosisContext): Incident | undefined {
  const { timeline, members, changes, events } = context;
  if (timeline.isUndated === true) return undefined;
  const all = members.flatMap((member) => collectMarks(member, context)).sort((a, b) => a.t - b.t);
  const nearS = RESOLUTION * ((all.at(-1)?.endT ?? 0) - (all[0]?.t ?? 0));
  const marks: Mark[] = [];
  for (const mark of all) {
    const at = marks.findLastIndex(({ member, kind }) => member === mark.member && kind === mark.kind);
    const last = marks[at];
    if (last === undefined || mark.t - last.endT > nearS) marks.push(mark);
    else
      marks[at] = {
        ...last,
        endT: Math.max(last.endT, mark.endT),
        longestMs: Math.max(last.longestMs, mark.longestMs),
      };
  }
  const elections = [
    ...changes.map((t) => ({ t, isPlanned: false })),
    ...filterByKind(events, 'planned-election').map(({ t }) => ({ t, isPlanned: true })),
  ];
  return { startedAt: timeline.startedAt, durationS: timeline.durationS, marks, elections };
}

function collectMarks(observed: ObservedMember, context: DiagnosisContext): Mark[] {
  const { limits } = context;
  const member = observed.info.name;
  const logged = MARK_KINDS.flatMap((kind) =>
    filterByKind(observed.events, ...EVENTS[kind]).map(({ t, endT, ms = 0 }) => {
      // etcd logs a slow operation when it ends.
      const beforeS = kind === 'still' || kind === 'error' ? 0 : ms / 1_000;
      return { member, kind, t: t - beforeS, endT, longestMs: ms };
    }),
  );
  const sampled = observed.samples.flatMap((sample) => {
    const { t, seconds, source, syncs, roundTrips = {}, sentBytes = 0 } = sample;
    if (source?.startsWith('saved') === true) return [];
    const syncMs = syncs === undefined ? 0 : longestMs(syncs);
    const tripMs = Math.max(0, ...Object.values(roundTrips).map(linkRttOverMs));
    const shown: Record<MarkKind, boolean> = {
      still: sample.answerMs === null || (sample.isRestarted === true && source === undefined),
      disk: syncMs >= limits.walFsyncDegradedP99.value,
      heartbeat: Boolean(sample.lateHeartbeats),
      peer: tripMs >= limits.peerRttP99.value,
      request: Boolean(sample.slowRequests) || sentBytes > limits.clientBytesPerS.value * seconds,
      error: Boolean(sample.alarms?.length),
    };
    return MARK_KINDS.filter((kind) => shown[kind]).map((kind) => ({
      member,
      kind,
      t: t - seconds,
      endT: t,
      longestMs: kind === 'disk' ? syncMs : kind === 'peer' ? tripMs : 0,
    }));
  });
  const paused = findStalls(observed, context).map(({ t, ms }): Mark => ({
    member,
    kind: 'still',
    t: t - ms / 1_000,
    endT: t,
    longestMs: ms,
  }));
  return [...logged, ...sampled, ...paused];
}
