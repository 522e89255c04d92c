/** Evaluates each member's disk once, for the cause, the health check, and the statement that the disk is not the cause. */
import {
  addBuckets,
  type Buckets,
  latencyFromBuckets,
  quantileLowerBoundMs,
  quantileUpperBoundMs,
} from '../../results/run/buckets.ts';
import { type Verdict, worstFirst } from '../../results/run/index.ts';
import { byTiming } from '../../results/run/timings.ts';
import { cpuWaits } from '../cpu-waits.ts';
import { longestMs } from '../disk/bounds.ts';
import { thresholdsFor } from '../disk/checks.ts';
import { diskTimes, judgeMemberDisk } from '../disk/members.ts';
import type { DiskCheck } from '../disk/types.ts';
import type { Ruling } from '../ruling.ts';
import { DEFAULT_THRESHOLDS, type Thresholds } from '../thresholds.ts';
import type { DiagnosisContext, ObservedMember } from './context.ts';
import { STALL_MS } from './causes/absence.ts';
import { skipsFsyncs } from './skipped-fsyncs.ts';
import {
  isNear,
  longestEvent,
  type MemberEvent,
  filterByKind,
  countOccurrences,
} from '../../results/diagnosis/events.ts';

type Percentile = 'slow-mean' | 'slow-p99' | 'quick-p99' | 'few-slow' | 'same-bucket';

/** What the deciding check found. */
export type DiskFinding =
  | Ruling<Percentile, { readonly figure: 'syncs' | 'commits'; readonly times: Buckets; readonly needed: number }>
  | Ruling<'long-call' | 'write-wait' | 'other-check', { readonly check: DiskCheck }>
  | Ruling<'logged-syncs', { readonly count: number }>;

export interface MemberDisk {
  readonly member: ObservedMember;
  readonly verdict: Verdict;
  /** The disk failed a check, or would have if it were not shared with other members. */
  readonly isFault: boolean;
  /** The IDs of the checks with this verdict. `check` is the first of them, and is undefined for log evidence. */
  readonly deciding: readonly string[];
  readonly check: DiskCheck | undefined;
  readonly finding: DiskFinding;
  readonly worstMs: number;
  /** A warning about backend commits that are slow, but not slow enough to fail. */
  readonly warning?: DiskCheck | undefined;
}

/** Fewer slow fsyncs can be a coincidence. */
const MIN_SLOW_FSYNCS = 3;

/** Caches the result, because many rules need it. */
const diskCache = new WeakMap<DiagnosisContext, MemberDisk[]>();

/** Returns the disks, worst first. Members without any fsync or commit data are omitted. */
export function memberDisks(context: DiagnosisContext): MemberDisk[] {
  const disks = diskCache.get(context) ?? context.members.flatMap((member) => summarize(member, context) ?? []);
  diskCache.set(context, disks);
  return worstFirst(disks.sort((a, b) => b.worstMs - a.worstMs));
}

/** Returns the first warning about backend commits that are slow, but not slow enough to fail. */
export function commitWarning(context: DiagnosisContext): DiskCheck | undefined {
  return memberDisks(context).find(({ warning }) => warning)?.warning;
}

/** Never true for logs alone, which record only fsyncs over 1 s. */
export function allDisksPassed(context: DiagnosisContext): boolean {
  const passed = memberDisks(context).filter(({ member, verdict }) => verdict === 'pass' && member.syncs.count > 0);
  return passed.length === context.members.length;
}

/** Whether the cluster had late heartbeats or leader changes. */
export function wasDisturbed({ answered }: ObservedMember, { changes, events }: DiagnosisContext): boolean {
  const isLate =
    answered.some(({ lateHeartbeats }) => lateHeartbeats) || filterByKind(events, 'late-heartbeat').length > 0;
  return isLate || changes.length > 0;
}

function runDiskChecks(member: ObservedMember, context: DiagnosisContext): readonly DiskCheck[] {
  const { answered, info } = member;
  if (context.miss) return context.miss.diskChecks.get(info.name) ?? [];
  const limits = {
    thresholds: withTolerance(context.limits, wasDisturbed(member, context)),
    isStrict: context.limits.slowApply.value <= context.limits.backendCommitP99.value,
    // An election timeout that is too short is a separate cause, not a disk problem.
    timeouts: {
      electionTimeoutMs: Math.max(
        STALL_MS,
        context.timeline.givenTimeouts?.electionMs ?? info.local?.electionMs ?? info.electionMs ?? 0,
      ),
    },
  };
  const slices = answered.map(({ t, seconds, syncs, commits }) => ({ fromS: t - seconds, toS: t, syncs, commits }));
  const { windows, ...whole } = diskTimes(slices, [limits]);
  const counted = [whole, ...windows].map((window) => ({
    ...window,
    ...byTiming((timing) => (window[timing]?.count ? window[timing] : undefined)),
    heldUp: window.walFsyncMs.count > 0 ? window.heldUp : undefined,
  }));
  const longCalls = slices.flatMap(({ syncs, commits, fromS, toS }) => {
    const ms = longestMs(...[syncs, commits].map((times) => times && latencyFromBuckets(times)));
    return ms ? { fromS, toS, ms } : [];
  });
  return judgeMemberDisk({ member: info.name, windows: counted, longCalls, waits: cpuWaits(answered) }, limits);
}

function summarize(member: ObservedMember, context: DiagnosisContext): MemberDisk | undefined {
  const checks = runDiskChecks(member, context);
  const worstMs = Math.max(0, ...checks.map(({ measured = 0 }) => measured));
  const logged = loggedSyncs(member);
  if (logged.length > 0) {
    // A truncated line has no duration.
    const { ms } = longestEvent(logged)!;
    const finding = { id: 'logged-syncs', count: countOccurrences(logged), measured: ms } as const;
    const found = { verdict: 'fail', isFault: true, deciding: ['stall'], check: undefined } as const;
    return { member, ...found, finding, worstMs: Math.max(ms ?? STALL_MS, worstMs) };
  }
  const fault = checks.find(({ verdict, doubt }) => verdict === 'fail' || doubt === 'shared');
  const check = fault ?? checks[0];
  // The few fsyncs of a member that skips them say nothing about its disk.
  if (check === undefined || skipsFsyncs(member)) return undefined;
  const deciding = checks.filter(({ verdict }) => verdict === check.verdict);
  const reportedCheck = deciding.find(({ id }) => id === 'wal-fsync') ?? check;
  return {
    member,
    verdict: check.verdict,
    isFault: fault !== undefined,
    deciding: deciding.map(({ id }) => id),
    check,
    finding: findingFor(reportedCheck, member),
    worstMs,
    warning: checks.find(
      ({ id, isWarning, measured }) => id === 'backend-commit' && isWarning && measured !== undefined,
    ),
  };
}

const HISTOGRAMS: Partial<Record<DiskCheck['id'], 'syncs' | 'commits'>> = {
  'wal-fsync': 'syncs',
  'backend-commit': 'commits',
};

function findingFor(check: DiskCheck, { answered }: ObservedMember): DiskFinding {
  const { id, verdict, fromS, toS, needed = 0 } = check;
  if (id === 'stall' || id === 'write-wait') return { id: id === 'stall' ? 'long-call' : id, check, fromS, toS };
  const during = answered.filter(({ t, seconds }) => t - seconds >= (fromS ?? -Infinity) && t <= (toS ?? Infinity));
  const figure = HISTOGRAMS[id];
  if (figure === undefined) return { id: 'other-check', check, fromS, toS };
  const times = addBuckets(during.map((slice) => slice[figure]));
  return {
    id: percentileFinding(times, verdict, needed, check.outside !== undefined),
    figure,
    times,
    needed,
    fromS,
    toS,
  };
}

/** `--limit walFsyncDegradedP99=…` tolerates slower fsyncs as long as they do no harm. The write latency limit is raised to match. */
function withTolerance(limits: Thresholds, isHarmed: boolean): Thresholds {
  const isGiven = !isHarmed && limits.walFsyncDegradedP99 !== DEFAULT_THRESHOLDS.walFsyncDegradedP99;
  const allowed = isGiven ? limits.walFsyncDegradedP99 : limits.walFsyncHealthyP99;
  if (allowed === DEFAULT_THRESHOLDS.walFsyncHealthyP99) return limits;
  return { ...limits, walFsyncHealthyP99: allowed, writeWait: thresholdsFor(allowed.value).writeWait };
}

function percentileFinding(times: Buckets, verdict: Verdict, limitMs: number, isExplained: boolean): Percentile {
  const isOver = quantileLowerBoundMs(times, 0.99) >= limitMs;
  if (isOver && (verdict === 'fail' || isExplained)) return 'slow-p99';
  if (verdict === 'fail' || (isExplained && 1_000 * times.sumS > limitMs * times.count)) return 'slow-mean';
  if ((quantileUpperBoundMs(times, 0.99) ?? Infinity) <= limitMs) return 'quick-p99';
  return verdict === 'pass' || isOver ? 'few-slow' : 'same-bucket';
}

/** Finds heartbeats that were over 1 s late without a slow fsync nearby. etcd would have logged an fsync that took so long. */
export function stalledHeartbeats({ events }: ObservedMember): MemberEvent[] {
  const syncs = filterByKind(events, 'slow-sync');
  return filterByKind(events, 'late-heartbeat').filter(
    ({ t, ms = 0 }) => ms >= STALL_MS && !syncs.some((sync) => isNear(sync, t, ms / 1_000)),
  );
}

/** Returns the logged slow fsyncs. Empty if the member stalled just as often outside fsyncs, because stalls then explain these too. */
export function loggedSyncs(member: ObservedMember): MemberEvent[] {
  const syncs = filterByKind(member.events, 'slow-sync');
  // Peer probes need no disk I/O. If they are late too, a few slow fsyncs are a side effect.
  const isCpuStarved =
    countOccurrences(syncs) < MIN_SLOW_FSYNCS &&
    filterByKind(member.events, 'late-heartbeat').length > 3 * syncs.length &&
    filterByKind(member.events, 'clock-drift', 'peer-lost').length > 0;
  return isCpuStarved || stalledHeartbeats(member).length >= syncs.length ? [] : syncs;
}
