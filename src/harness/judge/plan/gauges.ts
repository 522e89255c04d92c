/** Decides whether fixed hardware carries a cluster: with the recommended margin, without it, or not at all. */
import { type DiskModel, isUnlisted, modelQuantileMs } from '../../../common/disk-models/index.ts';
import type { Headroom, Resources } from '../../results/run/index.ts';
import type { ModelRuling } from '../disk-models.ts';
import { maxDatabaseBytes } from '../sizing.ts';
import { diskSpeed, isProbablySlow, isTooSlow, judgeRevocations, shortfalls } from './fit.ts';
import type { cpuUse } from './instance.ts';
import type { DiskLoad } from './load.ts';
import { diskState } from './disk-state.ts';

/** What a cluster of one size asks of a member. A search needs only some of the figures, so each is computed on demand. */
export interface Use {
  /** Whole nodes. Zero if unknown. */
  readonly nodes: number;
  readonly pods: number;
  readonly databaseBytes: () => number;
  readonly disk: () => DiskLoad;
  readonly memory: () => Record<'usedBytes' | 'databaseBytes' | 'liveBytes' | 'listBytes', number>;
  readonly cpu: () => ReturnType<typeof cpuUse>;
}

/** Why the margin is missing. `isUnknown` means that only the evidence for it is. */
export interface Lack {
  readonly resource?: keyof Resources | undefined;
  readonly isUnknown?: boolean;
  readonly isMeasured?: boolean;
}

export interface Gauge {
  readonly findLack: (use: Use) => Lack | undefined;
  /** Undefined if a search found the limit, but no clear failure. */
  readonly fails: ((use: Use) => boolean) | undefined;
  /** The use as a share of the limit. Absent if no single figure describes it. */
  readonly share?: (use: Use) => number;
}

export function quotaGauge(quotaBytes: number, alertBytes: number): Gauge {
  return {
    share: (use) => use.databaseBytes() / alertBytes,
    findLack: (use) => (use.databaseBytes() > alertBytes ? {} : undefined),
    fails: (use) => use.databaseBytes() > quotaBytes,
  };
}

/** Whichever of the two is reached first. */
export function cappedGauge({ findLack, fails }: Gauge, cap: Gauge): Gauge {
  return {
    findLack: (use) => findLack(use) ?? cap.findLack(use),
    fails: fails && ((use) => fails(use) || cap.fails!(use)),
  };
}

/** `sizeBytes` is Infinity if the size is unknown. */
export function diskGauge(model: DiskModel, sizeBytes: number): Gauge {
  const hasIopsLimit = Number.isFinite(diskSpeed(model).iops);
  const { limit } = model.volume ?? {};
  const fails = (use: Use): boolean => sizeBytes < use.disk().sizing.minVolumeBytes || isTooSlow(model, use.disk());
  return {
    findLack(use) {
      const load = use.disk();
      const { basis, ruling } = diskState(model, load);
      if (basis === 'estimated' && ruling.verdict === 'fail') return {};
      const lacks = shortfalls(model, load, sizeBytes);
      const { resource, isAssumed = false } = lacks.find((lack) => !lack.isAssumed) ?? lacks[0] ?? {};
      if (resource === 'sizeBytes') return { resource };
      if (basis === 'untested') return { isUnknown: true };
      if (basis === 'measured') return resource && { resource: ruling.limit.resource, isMeasured: true };
      const ownLack = findOwnLack(model, ruling);
      // Above a search that ended early, the disk may carry more than its estimate.
      const isAboveSearch = limit?.isStrict === Boolean(load.isStrict);
      // More speed does not help a disk whose latency is in doubt.
      if (resource) return { resource: ownLack ? undefined : resource, isUnknown: isAssumed || isAboveSearch };
      if (judgeRevocations(model, load).length > 0) return {};
      // A drive class has no IOPS limit to reach, so its estimate ends at the largest database.
      return (
        ownLack ??
        (hasIopsLimit || load.databaseBytes <= maxDatabaseBytes(load.sizing) ? undefined : { isUnknown: true })
      );
    },
    fails: limit && limit.failedFactor === undefined && !limit.isLowerBound ? undefined : fails,
  };
}

/** What is in doubt about a disk that did not fail, whatever its speed. */
function findOwnLack(model: DiskModel, { id: reason, verdict }: ModelRuling): Lack | undefined {
  // A plan never recommends these without a probe.
  if (model.confidence !== 'measured' && isUnlisted(model.name)) return { isUnknown: true };
  const isInDoubt =
    reason === 'assumed'
      ? isProbablySlow({ ...model, syncP99Ms: modelQuantileMs(model, 0.99) })
      : verdict !== 'pass' && !isDriveClass({ ...model, ...diskSpeed(model), reason });
  return isInDoubt ? { isUnknown: true } : undefined;
}

/** Whether the only doubt about a disk is that its model stands for many products. */
export function isDriveClass(
  disk: Pick<DiskModel, 'confidence'> & { readonly reason?: string | undefined; readonly iops: number | null },
): boolean {
  return disk.reason === 'objection' && disk.confidence !== 'measured' && !Number.isFinite(disk.iops);
}

/** Adds the limit that a run's search found. Its factors apply to `writesPerS`. */
export function withTestedLimit(gauge: Gauge, headroom: Headroom, writesPerS: number): Gauge {
  const { factor, failedFactor, isLowerBound } = headroom;
  if (isLowerBound && failedFactor === undefined) return gauge;
  const tested = { isMeasured: true, isUnknown: isLowerBound };
  return {
    findLack: (use) => (use.disk().writesPerS > factor * writesPerS ? tested : gauge.findLack(use)),
    fails: failedFactor === undefined ? undefined : (use) => use.disk().writesPerS >= failedFactor * writesPerS,
  };
}
