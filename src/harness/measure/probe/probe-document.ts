/** Combines the measurements and the volume's metadata into a probe document. */
import { definedOf } from '../../../common/base/defined.ts';
import type { Preallocation } from '../../../common/base/disk.ts';
import type { Observations } from '../../rules/disk/warnings.ts';
import { reachedLimits } from '../../rules/disk/activity.ts';
import { slowWakeUpMs } from '../../rules/disk/cause.ts';
import { canBeNamedVolume } from '../../rules/disk/credits.ts';
import { isCompactionThrottled } from '../../rules/disk/hidden-slowness.ts';
import { worstStealShare } from '../../rules/disk/host.ts';
import { judgeP99 } from '../../rules/disk/percentile.ts';
import type { MeasuredProbe } from '../../rules/disk/probe.ts';
import type { Window } from '../../rules/disk/windows.ts';
import { sizeDatabase } from '../../rules/sizing.ts';
import { clusterField, isMeasured, type Latency, PROBE_SCHEMA_VERSION, type Probe } from '../../results/run/index.ts';
import { byTiming } from '../../results/run/timings.ts';
import type { DiskCounters, VolumeFacts, Writer } from '../host/index.ts';
import type { RecipeResult } from './recipes/recipe.ts';
import type { ProbeSetup } from './setup.ts';
import type { Surroundings } from './surroundings.ts';

export interface Outcome extends Pick<Observations, 'unfinishedStep' | 'bulkHangMs'> {
  readonly result: RecipeResult;
  readonly longestSync?: Probe['longestSync'];
}

interface DocumentParts
  extends
    ProbeSetup,
    Outcome,
    Pick<Observations, 'clockStepUs' | 'countsFlushes' | 'before' | 'suspendedMs'>,
    Surroundings {
  readonly startedAt: string;
  readonly freeBytes: number;
  /** The space available to etcd. */
  readonly roomBytes: number;
  readonly during: DiskCounters | undefined;
  readonly writers: readonly Writer[];
  readonly preparation: Preallocation | undefined;
}

export function probeDocument(parts: DocumentParts): MeasuredProbe {
  const { result, budget, facts, liveEtcd } = parts;
  const { main } = result;
  // The control cannot tell the host's delays from a suspension.
  const hostDelays = parts.suspendedMs ? undefined : parts.hostDelays;
  const { method, ...rest } = result.probe;
  const { databaseBytes, peerRttMs } = parts.options.cluster ?? {};
  // Next to a running etcd, the probe neither runs the cluster's workload nor simulates a compaction.
  const cluster = {
    ...(rest.load?.name === undefined ? { peerRttMs } : parts.options.cluster),
    databaseBytes: rest.compaction && databaseBytes,
  };
  const { plan, isStrict, isStrictHost, durationS: givenS, durationFlag: flag = '--duration' } = parts.options;
  const database = parts.options.database ?? rest.database;
  const { plannedDatabase: planned } = parts.options;
  const sizing = database && (parts.options.sizing ?? sizeDatabase(database.sizeBytes, false));
  const isLikeFio = parts.recipe.fioFlags !== undefined;
  const windows = collectWindows(result, isLikeFio);
  const preallocation = parts.preparation === 'fallocate' ? 'fallocate' : 'none';
  const volume = describeVolume(facts, parts.freeBytes);
  const { namedVolume } = parts.options;
  const document: MeasuredProbe['document'] = {
    schemaVersion: PROBE_SCHEMA_VERSION,
    kind: 'probe',
    path: parts.path,
    startedAt: parts.startedAt,
    durationS: main.durationS,
    partial: main.partial,
    recipe: parts.recipe.name,
    ...rest,
    ...clusterField(cluster, main.syncMs.p50),
    ...(plan?.minimum && { plan: { ...plan, minimum: plan.minimum } }),
    ...(namedVolume && canBeNamedVolume(namedVolume, volume) && { namedVolume }),
    ...(sizing && {
      database: {
        ...database,
        advisedQuotaBytes: sizing.quotaBytes,
        roomBytes: parts.roomBytes,
        ...(planned && { planned }),
      },
      sizing,
    }),
    ...(isStrict && { isStrict }),
    ...(isStrictHost && { isStrictHost }),
    ...definedOf({ hostDelays }),
    p99IntervalMs: main.p99IntervalMs,
    confidence: parts.confidence,
    budgetMs: budget.p99Ms,
    budget,
    effectiveSamples: main.judgedMs.count,
    overBudget: countOverBudget(main.judgedMs, budget.p99Ms),
    ...(liveEtcd === undefined ? {} : { liveEtcd }),
    ...(method && { method: { ...method, ...(parts.preparation && { preallocation }) } }),
    stalls: main.stalls,
    ...definedOf({ longestSync: parts.longestSync, slowestPeriod: slowestPeriod(windows) }),
    series: [...main.seconds],
    ...deviceUse(parts),
    host: {
      swapBytes: facts.host.swapBytes,
      swappiness: facts.host.swappiness ?? null,
      transparentHugePages: facts.host.transparentHugePages ?? null,
      cpuGovernor: facts.host.cpuGovernor ?? null,
    },
    volume,
    warnings: [...(rest.warnings ?? []), ...parts.warnings],
  };
  const observations = {
    ...parts,
    samples: main.samples,
    syncs: result.syncs,
    bounded: main.p99IntervalMs !== null,
    medianUs: (main.syncMs.p50 ?? Infinity) * 1000,
    truncated: parts.preparation === 'truncate',
    platform: process.platform,
    live: liveEtcd,
    needsCompactionWeight: main.unweightedMisses.length > 0 && !isCompactionThrottled(document, main.unweightedMisses),
    // Without a workload, fsyncs follow each other at once, so their share of the time says nothing about etcd's writes.
    slowTimeShare: rest.load && main.slowTimeShare,
    durationFlag: flag,
    wakeUpMs: slowWakeUpMs(rest.traits, budget.p99Ms),
    cpuWaitShare: hostDelays?.lateShare ?? 0,
    stolenShare: worstStealShare(hostDelays),
    reachedLimits: reachedLimits(facts.limits, rest.traits, parts.activity),
  };
  return {
    document,
    observations,
    windows,
    hostWindows: parts.hostWindows,
    duration: { givenS, flag },
    hasOwnBudget: parts.recipe.budget !== undefined,
    isLikeFio,
  };
}

/**
 * Builds the windows to check. Only the judged latency counts in a fio recipe, because fio reports no other, and without a WAL, where it
 * is that of the commits.
 */
function collectWindows({ main, probe, windows = [] }: RecipeResult, isLikeFio: boolean): Window[] {
  // Only the recipe knows whether commits ran, and it may have timed them itself.
  const whole = { ...main.timings, backendCommitMs: probe.backendCommitMs, hostSplit: main.hostSplit };
  const all: Window[] = [...main.windows, ...windows, whole];
  if (isMeasured(probe.walFsyncMs) && !isLikeFio) return all;
  return all.map((window) => ({ ...window, ...byTiming(() => undefined), walFsyncMs: window.walFsyncMs }));
}

function slowestPeriod(windows: readonly Window[]): Probe['slowestPeriod'] {
  const periods = windows.flatMap(({ fromS, toS = 0, walFsyncMs }) =>
    fromS !== undefined && walFsyncMs ? { fromS, toS, latencyMs: walFsyncMs } : [],
  );
  return periods.sort((a, b) => b.latencyMs.p99! - a.latencyMs.p99! || b.latencyMs.mean! - a.latencyMs.mean!)[0];
}

function countOverBudget(latency: Latency, budgetMs: number): NonNullable<Probe['overBudget']> {
  const { surely, passConfidence } = judgeP99(latency, budgetMs);
  return { samples: surely, passConfidence };
}

function deviceUse({ during, before, writers, result: { syncs } }: DocumentParts): Pick<Probe, 'deviceUse'> {
  if (during === undefined || syncs === 0) return {};
  return {
    deviceUse: {
      writesPerSync: during.writes / syncs,
      writtenBytesPerSync: during.writtenBytes / syncs,
      flushesPerSync: during.flushes === undefined ? null : during.flushes / syncs,
      reads: during.reads,
      busyShareBefore: before?.busyShare ?? null,
      writesPerSBefore: before?.writesPerS ?? null,
      otherWriters: [...writers],
    },
  };
}

/** Describes only the first disk. The disks of a RAID are usually identical; otherwise the class is 'mixed'. */
export function describeVolume(facts: VolumeFacts, freeBytes: number | null): Probe['volume'] {
  const { mount, device, stack, class: volume, limits } = facts;
  const [disk] = facts.disks;
  const name = [disk?.vendor, disk?.model].filter((part) => part !== undefined && !/^0x/.test(part)).join(' ');
  return {
    device: device?.name ?? mount?.source ?? null,
    model: name === '' ? null : name,
    filesystem: mount?.filesystem ?? null,
    mountPoint: mount?.mountPoint ?? null,
    mountOptions: mount?.options.join(',') ?? null,
    rotational: disk?.rotational ?? null,
    class: volume.name,
    storage: volume.storage,
    ...(volume.note === undefined ? {} : { classNote: volume.note }),
    sizeBytes: disk?.sizeBytes ?? null,
    freeBytes,
    scheduler: disk?.scheduler ?? null,
    writeCache: disk?.writeCache ?? null,
    fua: disk?.fua ?? null,
    stack: [...stack],
    ioLimits: limits.map((limit) => ({ ...limit })),
  };
}
