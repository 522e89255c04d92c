/** Tells a graceful restart from a crash, in samples that were taken once per second. */
import type { MemberSample, Timeline } from '../results/diagnosis/timeline.ts';
import { DEFAULT_THRESHOLDS } from './thresholds.ts';
import { stallLimitMs } from './disk/stalls.ts';

/** One sampling interval, plus the longest wait for a sample's read. */
const SETTLE_S = 3;
/** Assumed: on a busy host, a read takes up to this many times the median or the previous read. */
const USUAL_READ_SPREAD = 2;
/** A longer read may have waited for an election, however busy the host is. */
const MAX_READ_MS = stallLimitMs();

/** A member stopped responding after `fromT`. `backT` is the time of the first sample of its new process. */
export interface Departure {
  readonly member: string;
  readonly fromT: number;
  readonly backT: number | undefined;
  /** Undefined for a follower, whose shutdown looks like a crash. */
  readonly hasHandedOver: boolean | undefined;
}

export function findDepartures(samples: readonly MemberSample[]): Departure[] {
  const live = samples.filter(({ source }) => source === undefined);
  const members = [...Map.groupBy(live, ({ member }) => member).values()];
  return members.flatMap((own) => {
    const answered = own.filter(({ answerMs, metricsError }) => answerMs !== null && metricsError === undefined);
    return answered.flatMap(({ member, t: fromT, isLeader }, i) => {
      const next = answered[i + 1];
      if (next ? next.isRestarted !== true : own.at(-1)!.answerMs !== null) return [];
      const wasLeader = isLeader === true || answered[i - 1]?.isLeader === true;
      const hasHandedOver = wasLeader ? members.some((other) => other !== own && keptServing(other, fromT)) : undefined;
      return { member, fromT, backT: next?.t, hasHandedOver };
    });
  });
}

/** After a leader crashes, reads wait for an election. A leader that shuts down hands over first, so they do not. */
function keptServing(samples: readonly MemberSample[], fromT: number): boolean {
  const during = samples.filter(({ t }) => t >= fromT && t <= fromT + SETTLE_S);
  const readsMs = samples.flatMap(({ readMs }) => readMs ?? []).sort((a, b) => a - b);
  const usualMs = Math.max(readsMs[readsMs.length >> 1] ?? 0, samples.findLast(({ t }) => t < fromT)?.readMs ?? 0);
  const maxMs = USUAL_READ_SPREAD * usualMs + DEFAULT_THRESHOLDS.heartbeatDefault.value;
  const isServing = ({ answerMs, hasLeader, readMs = Infinity }: MemberSample): boolean =>
    answerMs !== null && hasLeader === true && readMs < Math.min(maxMs, MAX_READ_MS);
  return during.some(({ t }) => t > fromT + SETTLE_S / 2) && during.every(isServing);
}

/** Finds a rolling restart: several members restarted once, one after the other, and the leader handed over. */
export function findPlannedRestarts({ samples }: Timeline): Departure[] {
  const restarts = findDepartures(samples)
    .filter(({ backT }) => backT !== undefined)
    .sort((a, b) => a.fromT - b.fromT);
  if (new Set(restarts.map(({ member }) => member)).size < restarts.length) return [];
  const handovers = restarts.flatMap(({ hasHandedOver }) => hasHandedOver ?? []);
  // A member can be back for up to one sampling interval before that is seen, and stop up to one after it was last seen.
  const isInTurn = restarts.slice(1).every(({ fromT }, i) => fromT > restarts[i]!.backT! - SETTLE_S / 2);
  return restarts.length > 1 && isInTurn && handovers.length > 0 && handovers.every(Boolean) ? restarts : [];
}

/** Drops a member's samples from its shutdown until it has rejoined, and turns one leader change per leader into a handover. */
export function withoutRestart(
  samples: readonly MemberSample[],
  { member, fromT, backT = fromT, hasHandedOver }: Departure,
): MemberSample[] {
  const excused = new Set<string>();
  return samples.flatMap((sample) => {
    const { t, source, leaderChanges = 0 } = sample;
    if (source !== undefined || t < fromT - 1 || t > backT + SETTLE_S / 2) return sample;
    if (sample.member === member) return [];
    if (hasHandedOver === undefined || leaderChanges === 0 || excused.has(sample.member)) return sample;
    excused.add(sample.member);
    return { ...sample, leaderChanges: leaderChanges - 1, handovers: 1 };
  });
}
