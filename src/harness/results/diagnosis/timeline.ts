/**
 * The input of a diagnosis: samples and events for each member, and samples of this host. Each source (live watch,
 * logs, saved metrics, Prometheus) produces one timeline. A timeline is plain data, so it can be stored and evaluated
 * again.
 */
import type { Buckets } from '../run/buckets.ts';
import type { MemberEvent } from './events.ts';
import type { MemberInfo, UsedLog } from './schema.ts';
import type { CommandTarget } from '../commands.ts';

/** A member's activity since its previous sample. Values that the member does not report are absent. */
export interface MemberSample {
  readonly member: string;
  /** Absent for live samples. Saved metrics have no `t`, and are cumulative since etcd started or since the previous file. */
  readonly source?: 'prometheus' | 'saved' | 'saved-again';
  /** Seconds from the start. */
  readonly t: number;
  /** The time since the previous sample. */
  readonly seconds: number;
  /** The response time of /metrics, which needs no disk I/O and no other member. Null if the member did not respond. */
  readonly answerMs: number | null;
  /** The response time of the Status call, which needs no other member. A backend commit can delay it. */
  readonly statusMs?: number;
  /** The latency of a linearizable read, or the time until it timed out. */
  readonly readMs?: number;
  /** The longest wait for a linearizable read while the member was watched as the leader. */
  readonly leaderSilentMs?: number;
  /** The part of that wait that delays of etcdmark's own process may have caused. */
  readonly lagMs?: number;
  /** An upper bound for the longest WAL fsync, in a sample without `syncs`. */
  readonly longestSyncMs?: number;
  /** Why the member did not respond. */
  readonly error?: string;
  /** Why /metrics failed although the member responded. The sample then has only the values from its status. */
  readonly metricsError?: string;
  /** How long the member had been unresponsive when the watch ended. */
  readonly silentMs?: number;
  readonly isRestarted?: boolean;
  readonly isLeader?: boolean;
  readonly alarms?: readonly string[];
  /** For each alarm, the hexadecimal ID of a member that raised it. */
  readonly alarmedIds?: Readonly<Record<string, string>>;
  readonly leaderChanges?: number;
  /** Requests to move the leadership, such as `etcdctl move-leader`. */
  readonly handovers?: number;
  /** The number of leaders seen since the process started, including the first. */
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
  readonly puts?: number;
  /** The process start time, as Unix time. */
  readonly startedAtS?: number;
  /** The end of the last compaction, as Unix time. 0 if there has been none since the process started. */
  readonly compactedAtS?: number;
  readonly slowWatchers?: number;
  readonly pendingEvents?: number;
  readonly syncs?: Buckets;
  readonly commits?: Buckets;
  readonly rangeTimes?: Buckets;
  /** Unary gRPC latency by method. etcd reports it only with `--metrics extensive`. */
  readonly callTimes?: Readonly<Record<string, Buckets>>;
  /** Peer RTT by hexadecimal member ID. etcd records a value every 30 seconds, even for a peer that is down. */
  readonly roundTrips?: Readonly<Record<string, Buckets>>;
  /** Bytes received from peers, by member ID. */
  readonly heardBytes?: Readonly<Record<string, number>>;
  /** The kernel's statistics for a member on this host. */
  readonly process?: {
    readonly isStopped: boolean;
    /** The CPU time used by the member. */
    readonly ranS?: number;
    /** The time for which a signal or a debugger stopped the member. */
    readonly stoppedS?: number;
    /** Time for which the control did not run, for any reason. */
    readonly pausedS?: number;
    /** Steal time, averaged over the CPUs. Not included in `stoppedS`. */
    readonly stolenS?: number;
    /** The CPU time of all processes on this host other than etcdmark and the members. */
    readonly otherProgramsS?: number;
    /** The total idle time of the CPUs that the member may run on. */
    readonly idleS?: number;
    /** The member is single-threaded, and that thread was busy the whole time. */
    readonly isSaturated?: boolean;
    /** The total time that the member's threads waited for CPU. Several threads can wait at once. */
    readonly waitedS?: number;
    readonly waits?: number;
    /** The time for which the member's cgroup throttled it. */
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

/** This host's activity since the previous sample. */
export interface MachineSample {
  readonly t: number;
  readonly seconds: number;
  /** etcdmark's own scheduling lag, which makes responses look slower than they were. */
  readonly lagMs: number;
  readonly disks: readonly {
    readonly name: string;
    readonly readBytes: number;
    readonly writtenBytes: number;
    readonly busyMs: number;
  }[];
  /** Bytes written to disks that no member uses. */
  readonly elsewhereBytes?: number;
  /** Processes other than etcd that write to disk, busiest first. Absent in most samples, because it is expensive to collect. */
  readonly writers?: readonly Writer[];
  /** The fraction of the time in which some process was waiting for each resource (PSI). */
  readonly pressure?: { readonly cpu?: number; readonly io?: number; readonly memory?: number };
}

/** Missing data. A diagnosis with a gap never passes. */
export interface Gap {
  readonly text: string;
  readonly next: string;
}

/** A period in which a source would reveal problems on this member. */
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
  /** The time covered by data. Less than `durationS` if there are gaps between the sources. */
  readonly observedS?: number;
  /** By default, every member is covered for the whole period. */
  readonly seen?: readonly SeenTime[];
  /** No source has timestamps. */
  readonly isUndated?: boolean;
  readonly logLines?: number;
  readonly usedLogs?: readonly UsedLog[];
  /** Descriptions of the sources other than the live cluster. */
  readonly sources?: readonly string[];
  /** The current timeouts, as the user stated them. */
  readonly givenTimeouts?: Pick<MemberInfo, 'heartbeatMs' | 'electionMs'> | undefined;
  readonly gaps?: readonly Gap[];
  /** What was wrong with the given endpoints at the start. */
  readonly skipped?: readonly string[];
  /** The voting members that were added but never started. They are not in `members`. */
  readonly notStarted?: readonly string[];
  /** The target of suggested commands. Undefined if it is unknown, as with a log. */
  readonly target?: CommandTarget | undefined;
}

/** The timeout of the linearizable read, which hangs while there is no leader. */
export const READ_TIMEOUT_MS = 2_000;

/** The interval of the reads that watch the leader. A measured silence can be this much too short. */
export const LEADER_READ_EVERY_MS = 250;

/** A longer silence is an outage, which needs an election. Source: Kubernetes controllers give up their leases after 10 s. */
export const MAX_SILENCE_MS = 10_000;
