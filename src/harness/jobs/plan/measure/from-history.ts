/** Derives database size, growth, and average and peak request rates from Prometheus data. */
import { OperationError } from '../../../../common/base/errors.ts';
import type { History } from '../../../measure/cluster/metrics/history.ts';
import { changeBetween, type Reading } from '../../../measure/cluster/metrics/readings.ts';
import { heapFromMetrics } from '../../../measure/cluster/running/databases.ts';
import { countVoters, withEarlierReading } from '../../../rules/cluster.ts';
import { compactionAge } from '../../../rules/compaction-age.ts';
import { currentDatabase } from '../../../rules/current-database.ts';
import type { CurrentDatabase } from '../../../rules/sizing.ts';
import { formatSeconds } from '../../../base/format/figures.ts';
import { largest, sum } from '../../../base/stats/index.ts';
import { EVENTS } from '../../../rules/estimate/cluster.ts';
import { MIN_GROWTH_DAYS } from '../../../rules/estimate/growth.ts';
import { type KnownRates, type Requests, scaleRequests } from '../../../rules/estimate/requests.ts';
import type { MemberState } from '../../../results/run/index.ts';
import { type CompactionEvidence, isCompactionStopped } from './compaction-interval.ts';
import { membersFromHistory, recentMembers } from './history-members.ts';
import type { DiskUse } from '../rules/own-disk.ts';
import { diskUseOfLastWeek } from './disk-use.ts';
import { measureSizes, type Sizes } from './history-sizes.ts';
import type { Observed, ObservedKind } from '../../../measure/capacity/sources/observed.ts';

export interface Trend extends Sizes {
  readonly source: string;
  readonly members: readonly MemberState[];
  readonly writesPerS: number;
  readonly peakWritesPerS: number;
  /** Undefined if Prometheus does not store the gRPC metrics. */
  readonly requests?: Requests | undefined;
  /** All members that the history has seen, including removed ones. */
  readonly memberIds: readonly string[];
  readonly diskUse: readonly DiskUse[];
  readonly heap: NonNullable<Observed['heap']>;
  readonly compaction: CompactionEvidence;
  readonly keys: number | undefined;
  readonly bytesPerWrite: number | undefined;
  readonly warnings: readonly string[];
}

export function computeTrend(history: History): Trend {
  const { members, warnings } = history;
  const readings = members.flatMap((member) => member.readings).sort((a, b) => a.atMs - b.atMs);
  const endMs = readings.at(-1)?.atMs ?? 0;
  const latest = recentMembers(history).map((member) => member.readings.at(-1)!.values);
  const steps = members.flatMap((member) => listIntervals(member.readings));
  const total = (name: 'seconds' | 'writes' | 'bytes'): number => sum(steps, (step) => step[name]);
  if (!latest.some(({ dbSizeBytes }) => dbSizeBytes) || steps.length === 0) {
    throw new OperationError(
      '--prometheus: a plan needs at least two samples of etcd_mvcc_db_total_size_in_bytes and etcd_server_proposals_applied_total: try a shorter --since, and check that Prometheus stores these metrics',
    );
  }
  const span = formatSeconds((endMs - readings[0]!.atMs) / 1000);
  const sizes = measureSizes(history, endMs);
  const tooShort = `Prometheus returned only ${span} of data. Measuring growth requires ${MIN_GROWTH_DAYS} days.`;
  const states = membersFromHistory(history);
  return {
    source: `${span} of Prometheus data at ${formatSeconds(total('seconds') / steps.length)} resolution`,
    members: states,
    writesPerS: total('writes') / total('seconds'),
    peakWritesPerS: largest(steps.map(({ writes, seconds }) => writes / seconds)),
    requests: measureRequests(steps, Math.max(1, countVoters(states))),
    ...sizes,
    diskUse: diskUseOfLastWeek(history),
    memberIds: members.flatMap(({ id }) => id ?? []),
    heap: { latestBytes: largestHeapBytes(latest), peakBytes: largestHeapBytes(readings.map(({ values }) => values)) },
    compaction: observeCompactions(history, latest, endMs),
    keys: Math.max(...latest.map(({ keys = 0 }) => keys)) || undefined,
    bytesPerWrite: total('bytes') / Math.max(1, total('writes')) || undefined,
    warnings: [
      ...warnings.map((text) => `Prometheus warning: ${text}`),
      ...(sizes.growthBytesPerMonth === undefined ? [tooShort] : []),
      ...(sizes.staleS ? [`The newest sample in Prometheus is ${formatSeconds(sizes.staleS)} old.`] : []),
    ],
  };
}

/** Source: etcd's periodic auto-compaction runs at least once an hour. */
const MAX_AUTO_COMPACTION_S = 3_600;

/** A history that shows only one compaction may be of an etcd that compacts hourly. */
function observeCompactions(
  { members }: History,
  latest: readonly Reading['values'][],
  endMs: number,
): CompactionEvidence {
  const age = compactionAge(latest, endMs);
  const lastGapsS = members.flatMap(({ readings }) => {
    const times = [...new Set(readings.flatMap(({ values }) => values.compactedAtS || []))];
    return times.length > 1 ? times.at(-1)! - times.at(-2)! : [];
  });
  const everyS = Math.min(MAX_AUTO_COMPACTION_S, ...lastGapsS);
  return {
    everyS: age?.wasCompacted || lastGapsS.length > 0 ? everyS : undefined,
    idleS: age?.ageS,
    uncompactedRevisions: 0,
  };
}

function largestHeapBytes(all: readonly Reading['values'][]): number {
  return largest(
    all.map((values) => heapFromMetrics(values) ?? 0),
    0,
  );
}

interface Interval {
  readonly seconds: number;
  readonly writes: number;
  readonly bytes: number;
  readonly reads: number | undefined;
  readonly sentBytes: number | undefined;
}

/** Each interval is that of one member, and each member serves its own clients. */
function measureRequests(intervals: readonly Interval[], members: number): Requests | undefined {
  const mean: KnownRates = {};
  const peak: KnownRates = {};
  for (const [rate, counter] of [
    ['readsPerS', 'reads'],
    ['readBytesPerS', 'sentBytes'],
  ] as const) {
    const known = intervals.filter((interval) => interval[counter] !== undefined);
    if (known.length === 0) continue;
    mean[rate] = (members * sum(known, (interval) => interval[counter]!)) / sum(known, ({ seconds }) => seconds);
    peak[rate] = members * largest(known.map((interval) => interval[counter]! / interval.seconds));
  }
  return Object.keys(mean).length > 0 ? { mean, peak } : undefined;
}

/** The applied proposals metric is a log index. On startup it jumps from zero to the cluster's index, which must not count as writes. */
function listIntervals(readings: readonly Reading[]): Interval[] {
  return readings.slice(1).flatMap((after, i) => {
    const [from = 0, to = 0] = [readings[i]!, after].map(({ values }) => values.proposalsApplied);
    const { seconds, values, isRestarted } = changeBetween(readings[i]!, after);
    if (isRestarted || from === 0 || to < from) return [];
    return {
      seconds,
      writes: to - from,
      bytes: values.putBytes ?? 0,
      reads: values.ranges,
      sentBytes: values.clientSentBytes,
    };
  });
}

/** etcd's metrics have no resource types. If another source supplies them, its rates are scaled to match the measured total. */
export function withTrend(
  observed: Observed | undefined,
  trend: Trend,
  givenQuotaBytes?: number,
  statedEveryS?: number,
): Observed {
  const { source, writesPerS } = trend;
  const known = observed?.kinds ?? [];
  const hasRates = known.some(({ updatesPerS, createsPerS }) => Boolean(updatesPerS) || Boolean(createsPerS));
  const keys = { name: 'keys', count: observed ? 0 : (trend.keys ?? 0), valueBytes: trend.bytesPerWrite };
  const kinds = hasRates
    ? known
    : [
        ...known.map((kind) => ({ ...kind, updatesPerS: 0, createsPerS: 0 })),
        { ...keys, updatesPerS: writesPerS, createsPerS: 0 },
      ];
  // Each create is followed by a delete, except for events, whose expiry is not a proposal.
  const seenPerS = sum(
    kinds,
    ({ name, updatesPerS = 0, createsPerS = 0 }) => updatesPerS + (name === EVENTS ? 1 : 2) * createsPerS,
  );
  const scaled = (perS: number | undefined): number | undefined => perS && (perS * writesPerS) / seenPerS;
  const latestBytes = Math.max(observed?.heap?.latestBytes ?? 0, trend.heap.latestBytes);
  const isIdle = writesPerS > 0 && isCompactionStopped(trend.compaction, statedEveryS ?? observed?.compactEveryS);
  const totalWeight = sum(kinds, ({ count }) => 1 + count);
  return {
    source: observed === undefined ? source : `${observed.source}, and ${source}`,
    kinds: kinds.map((kind) => ({
      ...kind,
      updatesPerS: scaled(kind.updatesPerS),
      createsPerS: scaled(kind.createsPerS),
      requests: withMeasuredRequests(kind, trend.requests, (1 + kind.count) / totalWeight),
    })),
    sizeSpread: observed?.sizeSpread ?? 2,
    rateSpread: 1.1,
    present: combineDatabases(observed?.present, trend, givenQuotaBytes),
    heap: { latestBytes, peakBytes: Math.max(latestBytes, trend.heap.peakBytes) },
    burstFactor: trend.peakWritesPerS / writesPerS || 1,
    warnings: [...(observed?.warnings ?? []), ...trend.warnings],
    contents: observed?.contents,
    accumulations: observed?.accumulations,
    hasAllTypes: observed?.hasAllTypes,
    otherEtcdBytes: observed?.otherEtcdBytes,
    countedS: trend.compaction.idleS === undefined ? observed?.countedS : undefined,
    compactEveryS: observed?.compactEveryS,
    isCompactionStopped: observed?.isCompactionStopped ?? (observed?.retention === undefined && isIdle),
    isNeverCompacted: observed?.isNeverCompacted,
    settings: observed?.settings,
    ...(observed?.retention && { retention: observed.retention }),
  };
}

/** Gives a resource type its `share` of the measured rates, and keeps the rates that only its own source knows. */
function withMeasuredRequests(
  { requests }: ObservedKind,
  measured: Requests | undefined,
  share: number,
): Requests | undefined {
  if (measured === undefined) return requests;
  const { mean, peak } = scaleRequests(measured, share);
  return { mean: { ...requests?.mean, ...mean }, peak };
}

/**
 * The live members are more current than their history, which adds the peaks of the last week. A backup or kube-apiserver shows no members,
 * but may show a larger file.
 */
function combineDatabases(
  seen: CurrentDatabase | undefined,
  { members, withPeaks, staleS }: Trend,
  givenQuotaBytes: number | undefined,
): CurrentDatabase {
  if (seen?.members !== undefined) {
    const live = withEarlierReading(seen.members, members);
    return currentDatabase(staleS ? live : live.map(withPeaks), givenQuotaBytes);
  }
  const present = currentDatabase(members.map(withPeaks), givenQuotaBytes);
  return {
    ...present,
    fileBytes: Math.max(present.fileBytes ?? 0, seen?.fileBytes ?? 0),
    inUseBytes: Math.max(present.inUseBytes ?? 0, seen?.inUseBytes ?? 0) || undefined,
    alarms: seen?.alarms?.length ? seen.alarms : (present.alarms ?? seen?.alarms),
  };
}
