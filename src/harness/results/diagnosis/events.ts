/** What happened at a known time: what a member logged, or a scrape that failed. */
import { sum } from '../stats/index.ts';

/** Each kind of trouble with the words for one of it, the most telling first. */
export const TROUBLES = {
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

export type TroubleKind = keyof typeof TROUBLES;
/**
 * `starting`: a log begins during a start. `unit-start`: systemd starts the member. `log-end`: its last line in a file, with the time
 * for which a journal goes on without it. `launch`: k3s or RKE2 begins its start. `waiting`, `ready`: they or Talos wait for something,
 * or have it. `state-end`: the last line of Talos, up to which its last state holds. `cache-check`: a large
 * read that kube-apiserver sends by itself, and that was quick.
 */
type OrdinaryKind =
  | 'start'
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
  | 'defragment';
export type EventKind = TroubleKind | OrdinaryKind | 'election';

/** Why a start failed. */
export type Refusal =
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

/** `copy` is the temporary etcd of a start, `pod` that of etcd in RKE2, and `kubernetes` all that is not etcd. */
export type Goal = 'copy' | 'pod' | 'etcd' | 'kubernetes';

/** Why a wait goes on. */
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

/** What k3s, RKE2 or Talos wait for. */
export interface Wait {
  readonly awaited: Goal;
  readonly obstacle?: Obstacle | undefined;
  /** The line only says that the wait goes on. */
  readonly isReminder?: boolean;
  /** Its obstacle showed often enough to be why the start fails. */
  readonly isDecisive?: boolean;
  /** The machine, or else the file, and the number of the line in it. */
  readonly host: string;
  readonly line: number;
}

/** `closed-itself`: a stop without a signal. */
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

export interface Happening {
  readonly kind: EventKind;
  /** How long it took. For a heartbeat: how late it was. */
  readonly ms?: number | undefined;
  readonly bytes?: number | undefined;
  /** The kind of Kubernetes object that a request is for. */
  readonly resource?: string | undefined;
  /** Set for a large read that has the form of a page of kube-apiserver's cache check. */
  readonly cachePage?: 'first' | 'later' | undefined;
  /** The id of the member that it is about, such as the new leader. */
  readonly peer?: string | undefined;
  readonly term?: number | undefined;
  readonly refusal?: Refusal | undefined;
  readonly wait?: Wait | undefined;
  /** Of a warning: k3s could not reach its etcd, which is normal during a start. */
  readonly isUnreached?: boolean;
  readonly details?: readonly Detail[];
  /** systemd's counter. */
  readonly restarts?: number;
  /** The error, the request or the message, in etcd's words. It is only quoted: no rule reads it. */
  readonly text?: string | undefined;
}

/** Happenings of one kind that were close in time, with the figures of the longest. */
export interface MemberEvent extends Happening {
  readonly member: string;
  /** The first and the last, in seconds from the start. */
  readonly t: number;
  readonly endT: number;
  readonly count: number;
  /** Of failed scrapes: a later one succeeded. Of a stop: the member started again. */
  readonly isOver?: boolean;
}

export function ofKind(events: readonly MemberEvent[], ...kinds: readonly EventKind[]): MemberEvent[] {
  return events.filter(({ kind }) => kinds.includes(kind));
}

export function totalOf(events: readonly MemberEvent[]): number {
  return sum(events.map(({ count }) => count));
}

export function longestOf(events: readonly MemberEvent[]): MemberEvent | undefined {
  return events.reduce((most, one) => ((one.ms ?? 0) > (most?.ms ?? 0) ? one : most), events[0]);
}

export function isNear(event: MemberEvent, t: number, withinS: number): boolean {
  return t >= event.t - withinS && t <= event.endT + withinS;
}

/** The events with the same key, the largest group first. */
export function groupedBy(events: readonly MemberEvent[], keyOf: (event: MemberEvent) => unknown): MemberEvent[][] {
  const groups = new Map<unknown, MemberEvent[]>();
  for (const event of events) {
    const key = keyOf(event);
    if (!groups.has(key)) groups.set(key, []);
    groups.get(key)!.push(event);
  }
  return [...groups.values()].sort((a, b) => totalOf(b) - totalOf(a));
}

export function hasDetail(event: Happening | undefined, detail: Detail): boolean {
  return event?.details?.includes(detail) ?? false;
}
