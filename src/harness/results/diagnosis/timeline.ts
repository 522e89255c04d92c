/**
 * What a diagnosis is made from: samples and events of every member, and samples of this machine. Every source gives one: a live watch,
 * logs, saved metrics and Prometheus. A timeline is plain data, so that it can be stored and judged again.
 */
import type { Buckets } from '../run/buckets.ts';
import type { MemberEvent } from './events.ts';
import type { MemberInfo, UsedLog } from './schema.ts';

/** What happened in one member since its sample before. A figure that it does not report is absent. */
export interface MemberSample {
  readonly member: string;
  /** Absent if it is live. Saved metrics have no `t`, and count from the start of etcd or from the file before. */
  readonly source?: 'prometheus' | 'saved' | 'saved-again';
  /** Seconds from the start. */
  readonly t: number;
  /** The time since the sample before. */
  readonly seconds: number;
  /** How long the member took for its metrics, which need no disk and no other member; null if it did not answer. */
  readonly answerMs: number | null;
  /** How long it took for its status, which needs no other member. A database commit can delay it. */
  readonly statusMs?: number;
  /** How long a read took that the leader had to confirm, or how long it was waited for. */
  readonly readMs?: number;
  /** Why it did not answer. */
  readonly error?: string;
  /** Why its metrics cannot be read, although it answers. The sample then has only what its status tells. */
  readonly metricsError?: string;
  /** How long it had not answered when the watch ended. */
  readonly silentMs?: number;
  readonly isRestarted?: boolean;
  readonly isLeader?: boolean;
  readonly alarms?: readonly string[];
  /** For each alarm, the id of a member that has it, in hexadecimal. */
  readonly alarmedIds?: Readonly<Record<string, string>>;
  readonly leaderChanges?: number;
  /** Since its process started, with the first. */
  readonly leadersSeen?: number;
  readonly hasLeader?: boolean;
  readonly lateHeartbeats?: number;
  readonly failedProposals?: number;
  readonly slowRequests?: number;
  readonly appliedIndex?: number;
  readonly databaseBytes?: number;
  readonly inUseBytes?: number;
  readonly quotaBytes?: number;
  readonly residentBytes?: number;
  readonly sentBytes?: number;
  readonly ranges?: number;
  /** When its process started, in seconds since 1970. */
  readonly startedAtS?: number;
  /** When it last finished a compaction, in seconds since 1970; 0 if never since its start. */
  readonly compactedAtS?: number;
  readonly slowWatchers?: number;
  readonly pendingEvents?: number;
  readonly syncs?: Buckets;
  readonly commits?: Buckets;
  readonly rangeTimes?: Buckets;
  /** How long unary gRPC calls took, by their method. etcd reports it only with `--metrics extensive`. */
  readonly callTimes?: Readonly<Record<string, Buckets>>;
  /** Round trips to other members, by their id in hexadecimal. etcd reports one every 30 seconds, also of a member that is gone. */
  readonly roundTrips?: Readonly<Record<string, Buckets>>;
  /** Bytes that came from other members, by their id. */
  readonly heardBytes?: Readonly<Record<string, number>>;
  /** What the kernel reports about a member on this machine. */
  readonly process?: {
    readonly isStopped: boolean;
    /** Its CPU time. */
    readonly ranS?: number;
    /** Time that a signal or a debugger kept it from running. */
    readonly stoppedS?: number;
    /** Time that the hypervisor gave to other machines, as the mean of the CPUs. It is not part of `stoppedS`. */
    readonly stolenS?: number;
    /** The CPU time of all programs of this machine but etcdmark and the members. */
    readonly otherProgramsS?: number;
    /** Time that the CPUs on which it may run were free, all together. */
    readonly idleS?: number;
    /** It works in one thread, which was busy all the time. */
    readonly isSaturated?: boolean;
    /** Time that its threads waited for a CPU; several can wait at once. */
    readonly waitedS?: number;
    readonly waits?: number;
    /** Time that a limit of its cgroup kept it from running. */
    readonly throttledS?: number;
    readonly writtenBytes?: number;
    readonly majorFaults?: number;
  };
}

export interface Writer {
  readonly command: string;
  readonly pid: number;
  readonly bytesPerS: number;
}

/** What happened on this machine since the sample before. */
export interface MachineSample {
  readonly t: number;
  readonly seconds: number;
  /** How much later than planned this program itself ran. Answers then seem slow, but are not. */
  readonly lagMs: number;
  readonly disks: readonly {
    readonly name: string;
    readonly readBytes: number;
    readonly writtenBytes: number;
    readonly busyMs: number;
  }[];
  /** Written to disks that no member uses. */
  readonly elsewhereBytes?: number;
  /** The largest first, without etcd. Absent in most seconds, because it takes time to find out. */
  readonly writers?: readonly Writer[];
  /** The share of the time in which some process waited for this resource. */
  readonly pressure?: { readonly cpu?: number; readonly io?: number; readonly memory?: number };
}

/** Something that could not be seen. With one, the answer is never that nothing was wrong. */
export interface Gap {
  readonly text: string;
  readonly next: string;
}

/** A time for which a source would show trouble of this member. */
export interface SeenTime {
  readonly member: string;
  readonly t: number;
  readonly endT: number;
}

export interface Timeline {
  readonly startedAt: string;
  readonly durationS: number;
  readonly members: readonly MemberInfo[];
  readonly samples: readonly MemberSample[];
  readonly machine: readonly MachineSample[];
  readonly events?: readonly MemberEvent[];
  /** Less than the duration if time passed between the sources. */
  readonly observedS?: number;
  /** By default, every member was seen all the time. */
  readonly seen?: readonly SeenTime[];
  /** No source has clock times. */
  readonly isUndated?: boolean;
  readonly logLines?: number;
  readonly usedLogs?: readonly UsedLog[];
  /** What was read besides a live cluster, in words. */
  readonly sources?: readonly string[];
  readonly gaps?: readonly Gap[];
}

/** Without a leader, a read waits this long. */
export const READ_TIMEOUT_MS = 2_000;
