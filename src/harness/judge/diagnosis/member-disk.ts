/** The disk of one member, judged once for the cause, the check and the words "Not the disk". */
import { addBuckets, countOver, latencyOfBuckets, longestMs } from '../../results/run/buckets.ts';
import { type Buckets, quantileOverMs, quantileUnderMs } from '../../results/run/buckets.ts';
import { type Check, type Verdict, worstFirst } from '../../results/run/index.ts';
import { judgeDisk } from '../disk/checks.ts';
import { isStall } from '../disk/stalls.ts';
import { type Window, windowsOf } from '../disk/windows.ts';
import type { Ruling } from '../ruling.ts';
import { DEFAULT_THRESHOLDS, type Thresholds } from '../thresholds.ts';
import type { Case, Observed } from './case.ts';
import { PAUSE_MS } from './causes/absence.ts';
import type { MemberSample } from '../../results/diagnosis/timeline.ts';
import { isNear, longestOf, type MemberEvent, ofKind, totalOf } from '../../results/diagnosis/events.ts';

type Percentile = 'slow-mean' | 'slow-p99' | 'quick-p99' | 'few-slow' | 'same-bucket';

/** What the deciding check found. `boundsMs` are the first and the last bound that stalls exceeded. */
export type DiskFinding =
  | Ruling<Percentile, { readonly figure: 'syncs' | 'commits'; readonly times: Buckets; readonly needed: number }>
  | Ruling<'long-sync', { readonly measured: number; readonly needed: number }>
  | Ruling<'stalls', { readonly times: Buckets; readonly boundsMs: readonly number[] }>
  | Ruling<'logged-syncs', { readonly count: number }>;

export interface MemberDisk {
  readonly member: Observed;
  readonly verdict: Verdict;
  /** The checks with that verdict. */
  readonly deciding: readonly string[];
  readonly finding: DiskFinding;
  readonly worstMs: number;
  /** Slow commits that do not fail it. */
  readonly warning?: Check | undefined;
}

/** Fewer slow syncs can be a coincidence. */
const LEAST_SLOW_SYNCS = 3;

/** The worst first. A member of which no sync and no commit was seen is left out. */
export function memberDisks(context: Case): MemberDisk[] {
  const disks = context.members.flatMap((member) => diskOf(member, context) ?? []);
  return worstFirst(disks.sort((a, b) => b.worstMs - a.worstMs));
}

/** Of the first member whose commits are slow, but do not fail it. */
export function commitWarning(context: Case): Check | undefined {
  return memberDisks(context).find(({ warning }) => warning)?.warning;
}

/** Logs alone never show that: they have only the syncs of over a second. */
export function allDisksPassed(context: Case): boolean {
  const passed = memberDisks(context).filter(({ member, verdict }) => verdict === 'pass' && member.syncs.count > 0);
  return passed.length === context.members.length;
}

/** Whether the cluster itself noticed a delay. */
export function wasDisturbed({ answered }: Observed, { changes, events }: Case): boolean {
  const isLate = answered.some(({ lateHeartbeats }) => lateHeartbeats) || ofKind(events, 'late-heartbeat').length > 0;
  return isLate || changes.length > 0;
}

function diskOf(member: Observed, context: Case): MemberDisk | undefined {
  const { syncs, answered, info } = member;
  const isDisturbed = wasDisturbed(member, context);
  const limits = {
    thresholds: isDisturbed ? context.limits : withTolerance(context.limits),
    isStrict: context.limits.slowApply.value <= context.limits.backendCommitP99.value,
    // Too short a timeout is a cause of its own, and no fault of the disk.
    timeouts: { electionTimeoutMs: Math.max(PAUSE_MS, info.local?.electionMs ?? info.electionMs ?? 0) },
  };
  const slices = answered.map((sample) => ({ ...sample, fromS: sample.t - sample.seconds, toS: sample.t }));
  // One of a night's many windows is near a limit by chance, so only those that fail count beside the whole time.
  const failed = windowsOf(slices)
    .map(({ slices, ...period }) => ({ ...period, ...timingsOf(slices), longestMs: null }))
    .filter((window) => judgeDisk([window], limits)[0]?.verdict === 'fail');
  const wholeTime = { ...timingsOf(answered), member: info.name };
  const whole = judgeDisk([wholeTime], limits);
  const found = (whole[0]?.verdict === 'fail' ? whole : judgeDisk([wholeTime, ...failed], limits)).map(
    (check): Check => {
      if (check.id !== 'stall' || check.verdict !== 'inconclusive') return check;
      // The limit lies within a bucket. Of several syncs in there, one was at least close to it.
      const isLikely = isDisturbed || countOver(syncs, check.measured!) >= LEAST_SLOW_SYNCS;
      return isLikely && isStall(check.measured!) ? { ...check, verdict: 'fail' } : check;
    },
  );
  const worstMs = Math.max(0, ...found.map(({ measured = 0 }) => measured));
  const logged = loggedSyncs(member);
  if (logged.length > 0) {
    // A cut line has no duration.
    const { ms } = longestOf(logged)!;
    const finding = { id: 'logged-syncs', count: totalOf(logged), measured: ms } as const;
    return { member, verdict: 'fail', deciding: ['stall'], finding, worstMs: Math.max(ms ?? PAUSE_MS, worstMs) };
  }
  const verdict = worstFirst(found)[0]?.verdict;
  if (verdict === undefined) return undefined;
  const deciding = found.filter((check) => check.verdict === verdict);
  const told = deciding.find(({ id }) => id === 'wal-fsync') ?? deciding[0]!;
  const { fromS, toS, needed = 0 } = told;
  const during = slices.filter((one) => one.fromS >= (fromS ?? -Infinity) && one.toS <= (toS ?? Infinity));
  const figure = told.id === 'wal-fsync' ? 'syncs' : 'commits';
  const times = addBuckets(during.map((one) => one[figure]));
  const finding: DiskFinding =
    told.id === 'stall'
      ? stallFinding(syncs, verdict, needed)
      : { id: percentileFinding(times, verdict, needed), figure, times, needed, fromS, toS };
  const warning = found.find(
    ({ id, isWarning, measured }) => id === 'backend-commit' && isWarning && measured !== undefined,
  );
  return { member, verdict, deciding: deciding.map(({ id }) => id), finding, worstMs, warning };
}

function timingsOf(samples: readonly MemberSample[]): Window {
  const [walFsyncMs, backendCommitMs] = (['syncs', 'commits'] as const).map((figure) => {
    const buckets = addBuckets(samples.map((sample) => sample[figure]));
    return buckets.count > 0 ? latencyOfBuckets(buckets) : undefined;
  });
  return { walFsyncMs, backendCommitMs };
}

/** `--limit walFsyncDegradedP99=…` allows slower syncs as long as they do no harm. */
function withTolerance(limits: Thresholds): Thresholds {
  const isGiven = limits.walFsyncDegradedP99 !== DEFAULT_THRESHOLDS.walFsyncDegradedP99;
  return isGiven ? { ...limits, walFsyncHealthyP99: limits.walFsyncDegradedP99 } : limits;
}

function percentileFinding(times: Buckets, verdict: Verdict, limitMs: number): Percentile {
  const isOver = quantileOverMs(times, 0.99) >= limitMs;
  if (verdict === 'fail') return isOver ? 'slow-p99' : 'slow-mean';
  if ((quantileUnderMs(times, 0.99) ?? Infinity) <= limitMs) return 'quick-p99';
  return verdict === 'pass' || isOver ? 'few-slow' : 'same-bucket';
}

function stallFinding(times: Buckets, verdict: Verdict, needed: number): DiskFinding {
  const longMs = times.bounds
    .filter(({ count }) => count < times.count)
    .map(({ leS }) => leS * 1_000)
    .filter((ms) => ms >= DEFAULT_THRESHOLDS.heartbeatDefault.value);
  if (verdict !== 'fail' || longMs.length === 0) return { id: 'long-sync', measured: longestMs(times), needed };
  return { id: 'stalls', times, boundsMs: [...new Set([longMs[0]!, longMs.at(-1)!])] };
}

/** Heartbeats that were over a second late. etcd would have logged a sync that took so long, and did not. */
export function stillHeartbeats({ events }: Observed): MemberEvent[] {
  const syncs = ofKind(events, 'slow-sync');
  return ofKind(events, 'late-heartbeat').filter(
    ({ t, ms = 0 }) => ms >= PAUSE_MS && !syncs.some((sync) => isNear(sync, t, ms / 1_000)),
  );
}

/** Empty if the member as often stood still outside its syncs: then it did so in these too. */
export function loggedSyncs(member: Observed): MemberEvent[] {
  const syncs = ofKind(member.events, 'slow-sync');
  // Its probes of the other members need no disk. If they are late too, a few slow syncs are a consequence.
  const isCrawling =
    totalOf(syncs) < LEAST_SLOW_SYNCS &&
    ofKind(member.events, 'late-heartbeat').length > 3 * syncs.length &&
    ofKind(member.events, 'clock-drift', 'peer-lost').length > 0;
  return isCrawling || stillHeartbeats(member).length >= syncs.length ? [] : syncs;
}
