/** Builds a timeline from Prometheus data. */
import { definedOf } from '../../../../common/base/defined.ts';
import type { History, MemberHistory } from '../../../measure/cluster/metrics/history.ts';
import { quantile } from '../../../rules/diagnosis/context.ts';
import type { MemberEvent } from '../../../results/diagnosis/events.ts';
import type { Gap, MemberSample, Timeline } from '../../../results/diagnosis/timeline.ts';
import { formatSeconds } from '../../../base/format/figures.ts';
import { unseenPeers } from '../../../rules/diagnosis/without-cause.ts';
import { sampleBetween } from './changes.ts';

/** A scrape that fails faster than this was refused, because scrape timeouts are not set below 1 s. */
const TIMED_OUT_MS = 900;
/** Prometheus itself treats a series as stale after five minutes. */
const LOOKBACK_S = 300;

export function historyToTimeline(history: History): Timeline {
  const { members, toMs, warnings } = history;
  // The diagnosis must not cover the time before Prometheus first scraped the cluster.
  const firsts = members.flatMap(({ readings, scrapes }) => [readings[0]?.atMs ?? toMs, scrapes[0]?.atMs ?? toMs]);
  const startMs = Math.floor(Math.min(...firsts));
  const toSeconds = (ms: number): number => (ms - startMs) / 1_000;
  const samples = members.flatMap((member) => buildSamples(member, toSeconds));
  const restarts = samples.flatMap(({ member, t, isRestarted, startedAtS = 0 }): MemberEvent[] => {
    const startT = Math.min(t, Math.max(0, toSeconds(startedAtS * 1_000) + 1));
    return isRestarted === true ? [{ kind: 'restart', member, t: startT, endT: startT, count: 1 }] : [];
  });
  const everyS = Math.max(
    history.stepS,
    Math.round(
      quantile(
        samples.map(({ seconds }) => seconds),
        0.5,
      ),
    ),
  );
  return {
    startedAt: new Date(startMs).toISOString(),
    durationS: toSeconds(toMs),
    members: members.map(({ name, id }) => ({ name, endpoint: '', ...definedOf({ id }) })),
    samples,
    machine: [],
    events: [...restarts, ...members.flatMap((member) => failedScrapes(member, toSeconds))],
    sources: [
      `${formatSeconds(Math.round(toSeconds(toMs)))} of Prometheus data at ${formatSeconds(everyS)} resolution`,
    ],
    gaps: [
      ...warnings.map((warning) => ({
        text: `Prometheus returned a warning: ${warning}`,
        next: 'Try again when Prometheus has complete data.',
      })),
      ...members.flatMap((member) => findTrailingGap(member, history)),
      ...findMissingMembers(history, samples),
    ],
  };
}

function buildSamples({ name, readings, scrapes }: MemberHistory, toSeconds: (ms: number) => number): MemberSample[] {
  return readings.slice(1).map((reading, i) => {
    const scrape = scrapes.find(({ atMs }) => atMs >= reading.atMs);
    return {
      ...sampleBetween(readings[i]!, reading),
      source: 'prometheus',
      member: name,
      t: toSeconds(reading.atMs),
      answerMs: scrape?.isUp === true ? scrape.tookMs : 0,
    };
  });
}

/** Creates one event for each run of consecutive failed scrapes. */
function failedScrapes({ name, scrapes }: MemberHistory, toSeconds: (ms: number) => number): MemberEvent[] {
  const events: MemberEvent[] = [];
  for (const [i, { atMs, isUp, tookMs }] of scrapes.entries()) {
    if (isUp) continue;
    const endT = toSeconds(atMs);
    const begun = scrapes[i - 1]?.isUp === false ? events.pop() : undefined;
    const { t = endT, kind = tookMs < TIMED_OUT_MS ? 'down' : 'no-answer' } = begun ?? {};
    events.push({
      kind,
      member: name,
      t,
      endT,
      count: 1,
      ms: (endT - t) * 1_000 + tookMs,
      isOver: i + 1 < scrapes.length,
    });
  }
  return events;
}

/** Counters bridge a gap in the middle of the range, but not one at the end. */
function findTrailingGap({ name, readings }: MemberHistory, { toMs, stepS }: History): Gap[] {
  if (readings.length < 2)
    return [{ text: `Prometheus has fewer than two scrapes of ${name}`, next: 'Increase --since.' }];
  const missingS = Math.round((toMs - readings.at(-1)!.atMs) / 1_000);
  if (missingS <= stepS + LOOKBACK_S) return [];
  return [
    {
      text: `Prometheus has no data for ${name} in the last ${formatSeconds(missingS)}`,
      next: `Add the log of ${name}: --log FILE`,
    },
  ];
}

/** Members report the RTT to all peers, including peers that are down, which reveals members that Prometheus lacks. */
function findMissingMembers({ members }: History, samples: readonly MemberSample[]): Gap[] {
  const missing = unseenPeers({ members, samples });
  if (missing.length === 0) return [];
  return [
    {
      text: `Prometheus has no metrics for member ${missing.join(' and ')}`,
      next: 'Check that all members are running, and that --selector matches them.',
    },
  ];
}
