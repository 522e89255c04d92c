/** Derives chart samples, timeline events and run totals from the differences between member readings. */
import type { ValueName, HistogramName } from '../../cluster/metrics/names.ts';
import { longestMs } from '../../../rules/disk/bounds.ts';
import { diskTimes } from '../../../rules/disk/members.ts';
import { isStall } from '../../../rules/disk/stalls.ts';
import {
  type Latency,
  type RunSample,
  type RunEvent,
  type ServerStats,
  slowestByP99,
} from '../../../results/run/index.ts';
import {
  addBuckets,
  latencyFromBuckets,
  longestMs as longestOverMs,
  quantileMs,
} from '../../../results/run/buckets.ts';
import { changeBetween, type Change, type Reading } from '../../cluster/metrics/readings.ts';
import { shareOfTime, sum, sumIfKnown } from '../../../base/stats/index.ts';

/** Gauges, which are reported unchanged. */
const GAUGES: readonly ValueName[] = [
  'hasLeader',
  'isLeader',
  'proposalsPending',
  'dbSizeBytes',
  'dbInUseBytes',
  'rssBytes',
  'slowWatchers',
  'pendingEvents',
  'defragging',
];

/** Counters, reported as a rate per second under these names. */
const RATES: Readonly<Partial<Record<ValueName, string>>> = {
  proposalsApplied: 'appliesPerS',
  proposalsFailed: 'proposalsFailedPerS',
  heartbeatFailures: 'heartbeatFailuresPerS',
  slowApplies: 'slowAppliesPerS',
  ranges: 'readsPerS',
  clientSentBytes: 'clientSentBytesPerS',
  clientReceivedBytes: 'clientReceivedBytesPerS',
  peerSentBytes: 'peerSentBytesPerS',
};

/**
 * Builds a chart sample from two readings. CPU time is reported as a share of `processors`, the CPUs available to the
 * member.
 */
export function sampleBetween(before: Reading, after: Reading, t: number, processors: number | undefined): RunSample {
  const metrics: Record<string, number> = { ...after.answers };
  const change = changeBetween(before, after);
  const { seconds, values } = change;
  for (const name of GAUGES) {
    const value = values[name];
    if (value !== undefined) metrics[name] = value;
  }
  for (const [name, rateName] of Object.entries(RATES) as [ValueName, string][]) {
    const counted = values[name];
    if (counted !== undefined && seconds > 0) metrics[rateName] = counted / seconds;
  }
  if (values.handovers) metrics['handovers'] = values.handovers;
  if (change.isRestarted) metrics['restarts'] = 1;
  const cpu = values.cpuSeconds;
  if (cpu !== undefined && processors !== undefined && after.isRemote !== true && seconds > 0) {
    metrics['cpuPercent'] = 100 * shareOfTime(cpu / processors, seconds);
  }
  for (const name of ['walFsync', 'walWrite', 'backendCommit', 'apply', 'range', 'peerRtt'] as const) {
    addDurations(metrics, name, change);
  }
  return { t, member: after.member, metrics: { ...metrics, ...cpuContentionMetrics(before, after) } };
}

/** Computes CPU contention and throttling metrics. Returns none if they are unknown, for example after a restart. */
function cpuContentionMetrics(before: Reading, after: Reading): Record<string, number> {
  const then = before.kernel;
  const now = after.kernel;
  const seconds = (after.atMs - before.atMs) / 1_000;
  if (then?.waitedS === undefined || now?.waitedS === undefined || now.waitedS < then.waitedS || seconds <= 0)
    return {};
  const growth = (name: Exclude<keyof typeof now, 'isStopped'>): number =>
    Math.max(0, (now[name] ?? 0) - (then[name] ?? 0));
  const haltedS = growth('stoppedS') + growth('stolenS');
  const ranS = growth('cpuMs') / 1_000;
  const queuedS = growth('waitedS');
  // Several threads can wait at once, so divide the wait time by the CPUs that the member needed, not by the host's CPUs.
  const wantedCpus = Math.max(1, (ranS + queuedS) / seconds);
  // A throttled thread is also in the run queue for a part of that time.
  const deniedS = haltedS + Math.max(growth('throttledS'), queuedS / wantedCpus);
  return {
    cpuDeniedPercent: 100 * shareOfTime(deniedS, seconds),
    cpuStolenPercent: 100 * shareOfTime(growth('stolenS'), seconds),
    ...(now.pausedS !== undefined && { cpuPausedPercent: 100 * shareOfTime(growth('pausedS'), seconds) }),
    usedCpus: ranS / seconds,
    otherProgramsCpus: growth('otherProgramsS') / seconds,
    ...(now.idleS !== undefined && { idleCpus: growth('idleS') / seconds }),
    majorFaultsPerS: growth('majorFaults') / seconds,
    cpuStoppedPercent: 100 * shareOfTime(haltedS, seconds),
    cpuThrottledPercent: 100 * shareOfTime(growth('throttledS'), seconds),
    cpuWaitMeanMs: (1_000 * queuedS) / Math.max(1, growth('waits')),
    cpuWaitsPerS: growth('waits') / seconds,
  };
}

function addDurations(metrics: Record<string, number>, name: HistogramName, change: Change): void {
  const { [name]: between, seconds } = change;
  if (between === undefined || between.count === 0 || seconds <= 0) return;
  metrics[`${name}P99Ms`] = quantileMs(between, 0.99)!;
  metrics[`${name}MeanMs`] = (between.sumS / between.count) * 1_000;
  metrics[`${name}LongestOverMs`] = longestOverMs(between);
  metrics[`${name}sPerS`] = between.count / seconds;
  // The share of the interval that these operations took.
  metrics[`${name}BusyPercent`] = 100 * shareOfTime(between.sumS, seconds);
}

export function eventsBetween(before: Reading, after: Reading, t: number): RunEvent[] {
  const events: RunEvent[] = [];
  const { member } = after;
  const add = (kind: RunEvent['kind'], text: string): void => void events.push({ t, kind, member, text });
  const { values, walFsync, backendCommit } = changeBetween(before, after);
  if ((values.leaderChanges ?? 0) > 0) add('leader-change', 'leader changed');
  if (before.values.hasLeader === 1 && after.values.hasLeader === 0) add('leader-change', 'no leader');
  const compacted = after.values.compactedRevision;
  if (compacted !== undefined && compacted > (before.values.compactedRevision ?? -1)) {
    add('compaction', `compacted to revision ${compacted}`);
  }
  if (before.values.defragging !== 1 && after.values.defragging === 1) add('defrag', 'defragmentation started');
  for (const [times, call] of [
    [walFsync, undefined],
    [backendCommit, 'commit'],
  ] as const) {
    const [, durationMs] = longestMs(times && latencyFromBuckets(times)) ?? [0, 0];
    const text = `${call === 'commit' ? 'a backend commit' : 'a WAL fsync'} took up to ${Math.round(durationMs)} ms`;
    if (isStall(durationMs)) events.push({ t, kind: 'slow-fsync', member, text, durationMs, ...(call && { call }) });
  }
  return events;
}

/**
 * Totals the members' metrics over the whole run. `operations` is the number of completed requests, for CPU time per
 * request. Counters are summed from reading to reading, because a restart resets them.
 */
export function serverStats(readings: Iterable<readonly Reading[]>, operations: number): ServerStats {
  const members = [...readings].filter((list) => list.length > 0);
  const steps = members.map((list) => list.slice(1).map((after, i) => changeBetween(list[i]!, after)));
  const between = (name: HistogramName, some: readonly Change[]): Latency =>
    latencyFromBuckets(addBuckets(some.flatMap((step) => step[name] ?? [])));
  // Keep members separate: a slow disk does fewer fsyncs, so it would be hidden in a combined histogram.
  const disks = members.map((list, i) => {
    const secondOf = (at: number): number => (list[at]!.atMs - list[0]!.atMs) / 1_000;
    const slices = steps[i]!.map(({ walFsync, backendCommit }, at) => ({
      fromS: secondOf(at),
      toS: secondOf(at + 1),
      syncs: walFsync,
      commits: backendCommit,
    }));
    const { windows, ...whole } = diskTimes(slices, [{ isStrict: false }, { isStrict: true }]);
    return { name: list[0]!.member, ...whole, ...(windows.length > 0 && { windows }) };
  });
  const changes = (name: ValueName): number[] =>
    steps.flatMap((memberSteps) => sumIfKnown(memberSteps.flatMap(({ values }) => values[name] ?? [])) ?? []);
  const change = (name: ValueName): number | null => sumIfKnown(changes(name)) ?? null;
  const highest = (name: ValueName, at: 0 | -1): number | null => {
    const values = members.flatMap((list) => list.at(at)!.values[name] ?? []);
    return values.length === 0 ? null : Math.max(...values);
  };
  const cpuSeconds = change('cpuSeconds');
  const peerRttMs = between('peerRtt', steps.flat());
  return {
    walFsyncMs: slowestByP99(disks.map(({ walFsyncMs }) => walFsyncMs)),
    backendCommitMs: slowestByP99(disks.map(({ backendCommitMs }) => backendCommitMs)),
    members: disks,
    leaderChanges: changes('leaderChanges').length === 0 ? null : countLeaderChanges(members),
    proposalsFailed: change('proposalsFailed'),
    dbSizeBytes: highest('dbSizeBytes', -1),
    dbInUseBytes: highest('dbInUseBytes', -1),
    dbSizeStartBytes: highest('dbSizeBytes', 0),
    ...(peerRttMs.count > 0 ? { peerRttMs } : {}),
    walFsyncs: sum(disks.map(({ walFsyncMs }) => walFsyncMs.count)) || null,
    cpuUsPerOp: cpuSeconds === null || operations === 0 ? null : (cpuSeconds * 1e6) / operations,
    rssBytes: highest('rssBytes', -1),
  };
}

/**
 * Counts leader changes. Every member sees the same changes, so the highest count is the total. A member misses those
 * that happen while it is down, so after a restart it continues from the other members' count.
 */
function countLeaderChanges(members: readonly (readonly Reading[])[]): number {
  const counts = members.map(() => 0);
  const steps = members.flatMap((list, member) =>
    list.slice(1).map((after, i) => ({ member, atMs: after.atMs, ...changeBetween(list[i]!, after) })),
  );
  for (const { member, values, isRestarted } of steps.sort((a, b) => a.atMs - b.atMs)) {
    const own = counts[member]! + (values.leaderChanges ?? 0);
    counts[member] = isRestarted ? Math.max(own, ...counts) : own;
  }
  return Math.max(...counts);
}
