/** Measures how long members were waiting for CPU, and why. The result does not depend on the host's CPU count. */
import type { MemberSample } from '../results/diagnosis/timeline.ts';
import { largest, sum } from '../base/stats/index.ts';
import type { Ruling } from './ruling.ts';
import { DEFAULT_THRESHOLDS } from './thresholds.ts';

const { cpuBusy, cpuDenied, cpuStopped, freeCpus, timeSlice } = DEFAULT_THRESHOLDS;

/**
 * The causes of CPU waits, and where each originates. `crowded`: run-queue waits not caused by other processes. `saturated`: the member's
 * single thread was always busy.
 */
const WAIT_ORIGINS = {
  'cpu-limit': 'member',
  stopped: 'member',
  'steal-time': 'host',
  'other-programs': 'host',
  crowded: 'workload',
  saturated: 'workload',
  paused: 'host',
} as const;
type WaitCause = keyof typeof WAIT_ORIGINS;
const WAIT_CAUSES = Object.keys(WAIT_ORIGINS) as WaitCause[];

export function originOf(shortage: CpuShortage | undefined): (typeof WAIT_ORIGINS)[WaitCause] | undefined {
  return shortage && WAIT_ORIGINS[shortage.id];
}

/** The CPU waits of one member during one sample interval. */
export interface CpuWait {
  readonly member: string;
  readonly fromS: number;
  readonly toS: number;
  readonly ms: Readonly<Partial<Record<WaitCause, number>>>;
  readonly otherProgramsS: number;
  /** The member was never idle, so its backlog carries over to the next sample. */
  readonly isBehind: boolean;
}

/** The main cause of a member's CPU waits. `share` is the fraction of time lost to all causes. */
export type CpuShortage = Ruling<WaitCause, { member: string; share: number; otherCpus: number }>;

/** Extracts CPU waits from samples. Remote members have none. */
export function cpuWaits(samples: readonly MemberSample[]): CpuWait[] {
  return samples.flatMap(({ member, t, seconds, process }) => {
    if (process === undefined || seconds <= 0) return [];
    const { ranS = 0, throttledS = 0, stoppedS = 0, stolenS = 0, otherProgramsS = 0, isSaturated } = process;
    const queuedS = Math.max(0, contendedSeconds(process, seconds) - throttledS);
    const countedS = throttledS + stoppedS + stolenS + queuedS;
    // No kernel counter records that the whole host was paused.
    const lostS = Math.max(countedS, process.pausedS ?? 0);
    const toMs = 1000 * Math.min(1, seconds / lostS);
    const ms = {
      'cpu-limit': toMs * throttledS,
      stopped: toMs * stoppedS,
      'steal-time': toMs * stolenS,
      [otherProgramsS > ranS ? 'other-programs' : 'crowded']: toMs * queuedS,
      paused: toMs * (lostS - countedS),
      saturated: isSaturated ? 1000 * Math.max(0, seconds - lostS) : 0,
    };
    const busyS = lostS + (queuedS + throttledS > 0 ? ranS : 0);
    const isBehind = isSaturated === true || 100 * busyS >= cpuBusy.value * seconds;
    return { member, fromS: t - seconds, toS: t, ms, otherProgramsS, isBehind };
  });
}

/**
 * The threads of a healthy etcd hand work to each other thousands of times a second, and those short waits can add up to most of the
 * time. They delay requests only if no CPU was free, or if each lasts as long as the turn of another program.
 */
function contendedSeconds(process: NonNullable<MemberSample['process']>, seconds: number): number {
  const { ranS = 0, waitedS = 0, waits = Infinity, idleS } = process;
  // Several threads can wait at once.
  const queuedS = waitedS / Math.max(1, (ranS + waitedS) / seconds);
  const isFull = idleS === undefined ? 100 * queuedS >= cpuDenied.value * seconds : idleS < freeCpus.value * seconds;
  return isFull || 1000 * waitedS >= timeSlice.value * waits ? queuedS : 0;
}

function lostMs({ ms }: CpuWait, causes: readonly WaitCause[] = WAIT_CAUSES): number {
  return sum(causes, (cause) => ms[cause] ?? 0);
}

/** Returns the time that one member waited for CPU between `fromS` and `toS`. */
export function waitedMs(waits: readonly CpuWait[], fromS: number, toS: number, causes?: readonly WaitCause[]): number {
  return sum(waits, (wait) => {
    const overlapS = Math.max(0, Math.min(toS, wait.toS) - Math.max(fromS, wait.fromS));
    return (lostMs(wait, causes) * overlapS) / (wait.toS - wait.fromS);
  });
}

/** Returns an upper bound on the CPU wait of a single call. `waits` must be in chronological order. */
export function longestWaitMs(waits: readonly CpuWait[]): number {
  let longestMs = 0;
  let backlogMs = 0;
  for (const wait of waits) {
    const { fromS, toS, isBehind } = wait;
    // In a long run a sample spans many seconds, and its waits are spread over many calls.
    longestMs = Math.max(longestMs, backlogMs + lostMs(wait) / (isBehind ? 1 : Math.max(1, toS - fromS)));
    backlogMs = isBehind ? backlogMs + lostMs(wait) : 0;
  }
  return longestMs;
}

/** Returns the highest fraction of a sample that was lost. The mean would be too low, because most calls can be in that sample. */
export function peakWaitShare(waits: readonly CpuWait[]): number {
  return largest([0, ...waits.map((wait) => lostMs(wait) / (1000 * (wait.toS - wait.fromS)))]);
}

export function waitsByMember(waits: readonly CpuWait[]): CpuWait[][] {
  return [...Map.groupBy(waits, ({ member }) => member).values()];
}

/** Returns the shortage of the member that waited longest, or undefined if it is too small to affect a p99. */
export function cpuShortage(all: readonly CpuWait[]): CpuShortage | undefined {
  const each = waitsByMember(all).map((waits): CpuShortage => {
    const spanS = sum(waits, ({ fromS, toS }) => toS - fromS);
    const share = (causes?: readonly WaitCause[]): number =>
      sum(waits, (wait) => lostMs(wait, causes)) / (1000 * spanS);
    const [id] = WAIT_CAUSES.toSorted((a, b) => share([b]) - share([a]));
    const otherCpus = sum(waits, ({ otherProgramsS }) => otherProgramsS) / spanS;
    return { id: id!, member: waits[0]!.member, share: share(), otherCpus };
  });
  return each.sort((a, b) => b.share - a.share).find(({ share }) => share > cpuStopped.value);
}
