/** Timestamped events: log messages and failed scrapes. */
import { sum } from '../../base/stats/index.ts';
import type { TraceStep } from './trace-steps.ts';

/** The display name of each kind of problem, most significant first. */
export const PROBLEM_LABELS = {
  corrupt: 'corruption error',
  'disk-error': 'disk error',
  'no-space': 'quota error',
  'failed-start': 'startup error',
  'start-wait': 'startup wait',
  crash: 'fatal error',
  exit: 'unit failure',
  'unit-restart': 'systemd restart',
  stopped: 'shutdown',
  'back-off': 'restart back-off',
  restart: 'restart',
  'unfinished-start': 'incomplete startup',
  down: 'outage',
  'no-answer': 'scrape timeout',
  'slow-sync': 'slow WAL fsync',
  'peer-rejected': 'rejected peer connection',
  'peer-unreachable': 'peer timeout',
  'peer-down': 'refused peer connection',
  'clock-drift': 'clock drift warning',
  'late-heartbeat': 'late heartbeat',
  'large-read': 'large read',
  'peer-lost': 'lost peer connection',
  dropped: 'dropped Raft message',
  'no-leader': 'no-leader warning',
  'slow-request': 'slow request',
  'slow-answer': 'slow response',
  'slow-trace': 'slow trace',
  warning: 'other warning',
} as const;

export type ProblemKind = keyof typeof PROBLEM_LABELS;
/**
 * `starting`: the log begins mid-startup. `unit-start`: systemd starts the member. `log-end`: a member's last line in a
 * file, with the time for which the journal continues. `launch`: k3s or RKE2 begins its startup. `waiting`, `ready`:
 * k3s, RKE2 or Talos is waiting for something, or has it. `state-end`: the last Talos line, up to which the last state
 * holds. `cache-check`: a fast large read that kube-apiserver sends by itself. `election-timeout`: the value that a member
 * logs at its start. `fsync-off`: a member starts with --unsafe-no-fsync. `compaction`, `database-open`, `snapshot`: the
 * end of that operation. `database-opening`, `snapshot-receiving`: the operation is under way.
 */
type OrdinaryKind =
  | 'start'
  | 'election-timeout'
  | 'fsync-off'
  | 'starting'
  | 'unit-start'
  | 'stop'
  | 'log-end'
  | 'launch'
  | 'waiting'
  | 'ready'
  | 'state-end'
  | 'transfer'
  | 'planned-election'
  | 'peer-up'
  | 'alarm-cleared'
  | 'cache-check'
  | 'compaction'
  | 'database-opening'
  | 'database-open'
  | 'snapshot-receiving'
  | 'snapshot'
  | 'defragment'
  | 'non-blocking-defragment';
export type EventKind = ProblemKind | OrdinaryKind | 'election';

/** Why a start failed. */
export type StartFailure =
  | 'removed'
  | 'unit'
  | 'settings'
  | 'no-data'
  | 'member-list'
  | 'join'
  | 'version'
  | 'in-use'
  | 'address'
  | 'certificate'
  | 'access';

/** `copy` is the temporary etcd at startup, `pod` is RKE2's etcd pod, and `kubernetes` is anything other than etcd. */
export type WaitTarget = 'copy' | 'pod' | 'etcd' | 'kubernetes';

/** Why a wait continues. */
export type Obstacle =
  | 'other-address'
  | 'not-member'
  | 'defragment'
  | 'learner'
  | 'join'
  | 'no-container'
  | 'bootstrap'
  | 'given-up'
  | 'exits'
  | 'unhealthy';

/** What k3s, RKE2 or Talos is waiting for. */
export interface Wait {
  readonly awaited: WaitTarget;
  readonly obstacle?: Obstacle | undefined;
  /** The line only says that the wait continues. */
  readonly isReminder?: boolean;
  /** The obstacle occurred often enough to be the reason for the failed start. */
  readonly isDecisive?: boolean;
  /** The host, or else the file. `line` is the line number in the file. */
  readonly host: string;
  readonly line: number;
}

/** `closed-itself` means a shutdown without a signal. */
export type Detail =
  | 'timeout'
  | 'expired-certificate'
  | 'tls'
  | 'open-files'
  | 'other-cluster'
  | 'members-differ'
  | 'wal'
  | 'disk-full'
  | 'from-systemd'
  | 'closed-itself';

export interface LogEvent {
  readonly kind: EventKind;
  /** The duration. For a heartbeat, how late it was. */
  readonly ms?: number | undefined;
  readonly bytes?: number | undefined;
  /** The Kubernetes resource type of a request. */
  readonly resource?: string | undefined;
  /** Set for a large read that looks like a page of kube-apiserver's cache check. */
  readonly cachePage?: 'first' | 'later' | undefined;
  /** The step in which a trace spent most of its time. */
  readonly step?: TraceStep | undefined;
  /** The ID of the member that the event is about, such as the new leader. */
  readonly peer?: string | undefined;
  readonly term?: number | undefined;
  readonly refusal?: StartFailure | undefined;
  readonly wait?: Wait | undefined;
  /** Marks a warning that k3s could not reach its etcd, which is normal during startup. */
  readonly isUnreached?: boolean;
  readonly details?: readonly Detail[];
  /** systemd's restart counter. */
  readonly restarts?: number;
  /** The error, request or message as logged. It is only quoted; no rule parses it. */
  readonly text?: string | undefined;
}

/** Occurrences of one kind that were close in time, with the values of the longest. */
export interface MemberEvent extends LogEvent {
  readonly member: string;
  /** The times of the first and last occurrence, in seconds from the start. */
  readonly t: number;
  readonly endT: number;
  readonly count: number;
  /** For failed scrapes: a later scrape succeeded. For a stop: the member started again. */
  readonly isOver?: boolean;
}

export function filterByKind(events: readonly MemberEvent[], ...kinds: readonly EventKind[]): MemberEvent[] {
  return events.filter(({ kind }) => kinds.includes(kind));
}

export function countOccurrences(events: readonly MemberEvent[]): number {
  return sum(events.map(({ count }) => count));
}

export function longestEvent(events: readonly MemberEvent[]): MemberEvent | undefined {
  return events.reduce((longest, event) => ((event.ms ?? 0) > (longest?.ms ?? 0) ? event : longest), events[0]);
}

export function isNear(event: MemberEvent, t: number, withinS: number): boolean {
  return t >= event.t - withinS && t <= event.endT + withinS;
}

/** Groups events by key, largest group first. */
export function groupEvents(events: readonly MemberEvent[], keyOf: (event: MemberEvent) => unknown): MemberEvent[][] {
  return [...Map.groupBy(events, keyOf).values()].sort((a, b) => countOccurrences(b) - countOccurrences(a));
}

export function hasDetail(event: LogEvent | undefined, detail: Detail): boolean {
  return event?.details?.includes(detail) ?? false;
}
