/** Puts the measurement and the facts about the volume together, without a verdict. */
import { definedOf } from '../../common/base/defined.ts';
import { type MeasuredProbe, slowestPeriod } from '../judge/index.ts';
import { clusterField, PROBE_SCHEMA_VERSION, type Probe } from '../results/run/index.ts';
import type { DiskCounters, VolumeFacts, Writer } from '../host/index.ts';
import type { Preparation } from './load/load.ts';
import type { RecipeResult } from './recipes/recipe.ts';
import type { ProbeSetup } from './setup.ts';

export interface Outcome {
  readonly result: RecipeResult;
  readonly cpuWaitShare: number;
  readonly stolenShare: number;
  readonly excessShare: number;
  readonly longestSync?: Probe['longestSync'];
  readonly unfinishedStep?: string;
}

interface DocumentParts extends ProbeSetup, Outcome {
  readonly startedAt: string;
  readonly freeBytes: number;
  /** What etcd can have of the volume. */
  readonly roomBytes: number;
  readonly clockStepUs: number;
  readonly during: DiskCounters | undefined;
  readonly countsFlushes: boolean;
  readonly before: { readonly busyShare: number; readonly writesPerS: number } | undefined;
  readonly writers: readonly Writer[];
  readonly preparation: Preparation | undefined;
}

export function probeDocument(parts: DocumentParts): MeasuredProbe {
  const { result, budget, facts, liveEtcd } = parts;
  const { main } = result;
  const bounded = main.interval !== undefined && Number.isFinite(main.interval.high);
  const { method, ...rest } = result.probe;
  const { databaseBytes, peerRttMs } = parts.options.cluster ?? {};
  // Beside a running etcd, the probe neither sends the load of the cluster nor compacts its database.
  const cluster = {
    ...(rest.load?.name === undefined ? { peerRttMs } : parts.options.cluster),
    databaseBytes: rest.compaction && databaseBytes,
  };
  const { plan } = parts.options;
  const sizeBytes = plan?.databaseBytes ?? databaseBytes;
  const database = sizeBytes === undefined ? rest.database : { sizeBytes, isGiven: true };
  const preallocation = parts.preparation?.how === 'fallocate' ? 'fallocate' : 'none';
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
    ...definedOf({ plan }),
    ...(database && { database: { ...database, roomBytes: parts.roomBytes } }),
    p99IntervalMs: bounded ? [Math.max(0, main.interval.low), main.interval.high] : null,
    confidence: parts.confidence,
    budgetMs: budget.p99Ms,
    budget,
    ...(main.interval === undefined ? {} : { effectiveSamples: main.interval.effectiveSamples }),
    overBudget: main.overBudget,
    ...(liveEtcd === undefined ? {} : { liveEtcd }),
    ...(method && { method: { ...method, ...(parts.preparation && { preallocation }) } }),
    stalls: main.stalls,
    ...definedOf({ longestSync: parts.longestSync, slowestPeriod: slowestPeriod(main, rest.sustained, budget.p99Ms) }),
    series: [...main.seconds],
    ...deviceUse(parts),
    host: {
      swapBytes: facts.host.swapBytes,
      swappiness: facts.host.swappiness ?? null,
      transparentHugePages: facts.host.transparentHugePages ?? null,
      cpuGovernor: facts.host.cpuGovernor ?? null,
    },
    volume: volumeOf(facts, parts.freeBytes),
    warnings: [...(rest.warnings ?? []), ...parts.warnings],
  };
  const observations = {
    ...parts,
    samples: main.samples,
    syncs: result.syncs,
    bounded,
    medianUs: (main.syncMs.p50 ?? Infinity) * 1000,
    truncated: parts.preparation?.how === 'truncate',
    platform: process.platform,
    live: liveEtcd,
  };
  return {
    document,
    observations,
    main,
    hasOwnBudget: parts.recipe.budget !== undefined,
    isLikeFio: parts.recipe.fioFlags !== undefined,
  };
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

/** Shows the first disk only: the disks of a RAID are usually alike, and otherwise the class is 'mixed'. */
export function volumeOf(facts: VolumeFacts, freeBytes: number | null): Probe['volume'] {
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
