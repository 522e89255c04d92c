/** The rows of the volume: its size, its speed or the load that a probe covers, and any fault that it has under every load. */
import { gaugeState, isAtLeast, sizeKeptQuota, STATE_VERDICTS, worstState } from '../../judge/plan/answer.ts';
import { planDiskVerdict } from '../../judge/plan/chosen.ts';
import { diskState } from '../../judge/plan/disk-state.ts';
import { type FitRuling, isCoveredByProbe, shortfalls } from '../../judge/plan/fit.ts';
import { diskGauge, isDriveClass, type Use } from '../../judge/plan/gauges.ts';
import { instanceDiskGauge } from '../../judge/plan/host.ts';
import { wholeCount } from '../../judge/plan/limits.ts';
import { MAX_BURST_BUCKET_S, isSufficient, speedNeed } from '../../judge/plan/need.ts';
import type { AnswerRow } from '../../results/plan-answer.ts';
import { RESOURCES, type State } from '../../results/plan-terms.ts';
import { worstFirst } from '../../results/run/index.ts';
import { limitedDisk, volumeBytes } from '../limits/hardware.ts';
import { findGrowth } from '../limits/reach.ts';
import type { AnswerContext } from './context.ts';
import { constantFinding, type Finding, highest, type Meter, readMeter } from './meter.ts';

const SPEED_KEYS = ['iops', 'mibPerS'] as const;
type SpeedKey = (typeof SPEED_KEYS)[number];

export interface DiskFindings {
  /** The rows of the volume itself. Each may be hidden behind the instance's limit, which still leaves its action. */
  readonly volume: readonly Finding[];
  readonly instance: readonly Finding[];
  readonly shown: readonly Finding[];
  /** What is wrong with the disk, apart from its size and speed. */
  readonly fault: FitRuling | undefined;
}

type Disk = NonNullable<ReturnType<typeof limitedDisk>> & Pick<AnswerRow, 'basis'>;

export function findDiskRows(context: AnswerContext, quota: AnswerRow): DiskFindings {
  const { hardware, forecast } = context;
  const { axes, needs } = hardware;
  const limited = limitedDisk(hardware)!;
  const isProbed = limited.volume.confidence === 'measured';
  const isOwnDrive = needs.disks.length === 1 && limited.offer.iops === null;
  const isOwned = needs.order.present !== undefined || isProbed || isOwnDrive || needs.order.disk === null;
  const disk: Disk = { ...limited, basis: isOwned ? 'current' : 'recommended' };
  const read = (meters: readonly Meter[]): Finding[] => meters.map((meter) => readMeter(meter, axes, forecast));
  // A probe's model includes the volume's size, which has its own row.
  const { volume: measured } = limited.volume;
  const unsized = measured
    ? { ...disk, volume: { ...disk.volume, volume: { ...measured, sizeBytes: Infinity } } }
    : disk;
  const sized = read([
    ...sizeMeters(context, disk, quota),
    ...(probedMeters(context, unsized) ?? speedMeters(context, unsized)),
  ]);
  const fault = findFault(context, disk, sized);
  // The speed of a disk that is unsuitable under any load does not matter.
  const kept = fault?.verdict === 'fail' ? sized.filter(({ row }) => row.state !== 'fits') : sized;
  const volume = fault ? [...kept, faultFinding(context, fault, disk)] : sized;
  const instance = read(instanceMeters(context, disk));
  const isHidden = ({ row }: Finding, others: readonly Finding[], losesTie: boolean): boolean =>
    others.some(
      (other) =>
        other.row.resource === row.resource &&
        (losesTie ? isAtLeast(other.row.state, row.state) : !isAtLeast(row.state, other.row.state)),
    );
  const shown = [
    ...volume.filter((finding) => !isHidden(finding, instance, true)),
    ...instance.filter(
      (finding) =>
        !isHidden(finding, volume, false) &&
        (finding.row.state !== 'fits' || volume.some(({ row }) => row.resource === finding.row.resource)),
    ),
  ].sort((a, b) => RESOURCES.indexOf(a.row.resource) - RESOURCES.indexOf(b.row.resource));
  return { volume, instance, shown, fault };
}

function sizeMeters({ hardware }: AnswerContext, { volume, basis }: Disk, quota: AnswerRow): Meter[] {
  const { sizing, present } = hardware.needs.order;
  const has = volumeBytes(volume, present !== undefined);
  if (!Number.isFinite(has)) return [];
  // The quota is set today, so the volume must hold it from today on. A probe measures free space, which needs no allowance.
  const key = volume.confidence === 'measured' ? 'minVolumeBytes' : 'volumeBytes';
  const state = has < sizing.minVolumeBytes ? 'short' : has < sizing[key] ? 'tight' : 'fits';
  const needed = state === 'fits' ? (sizeKeptQuota(sizing, quota) ?? sizing) : sizing;
  return [{ resource: 'sizeBytes', has, basis, need: () => needed[key], state: () => state }];
}

function speedMeters({ hardware: { axes } }: AnswerContext, { offer, volume, basis }: Disk): Meter[] {
  const { savedS = MAX_BURST_BUCKET_S } = volume;
  const gauge = diskGauge(volume, Infinity);
  const amounts = (key: SpeedKey): Pick<Meter, 'resource' | 'need' | 'worstCase'> => ({
    resource: key,
    need: highest(axes, (use) => speedNeed(use.disk(), savedS)[key]),
    worstCase: volume.savedS === undefined ? highest(axes, (use) => speedNeed(use.disk(), 0)[key]) : undefined,
  });
  // A drive class stands for many products.
  if (isDriveClass({ ...offer, reason: offer.ruling.id }) && offer.verdict !== 'fail')
    return [{ ...amounts('iops'), has: null, basis, state: () => 'unknown' }];
  return SPEED_KEYS.flatMap((key) => {
    const has = offer.withCredits?.[key] ?? offer[key];
    const state = (use: Use): State => {
      const lack = shortfalls(volume, use.disk(), Infinity).find(({ resource }) => resource === key);
      if (lack === undefined) return 'fits';
      // A probe that was inconclusive may have measured too little.
      const isInDoubt = volume.confidence === 'measured' && gauge.findLack(use)?.isUnknown;
      if (lack.isAssumed || (isInDoubt && offer.verdict !== 'fail')) return 'unknown';
      return offer.verdict !== 'fail' || isSufficient(key, lack.has, use.disk(), savedS, false) ? 'tight' : 'short';
    };
    if (has === null) return [];
    const meter = amounts(key);
    // Burst credits can carry a lighter load than the horizon's, at a rate that `has` does not show.
    const isOnCredits = (factor: number): boolean =>
      has < meter.need(factor)! && axes.growth(factor).every((use) => !isAtLeast(state(use), 'tight'));
    const need = (factor: number): number | null =>
      volume.confidence !== 'measured' && isOnCredits(factor) ? null : meter.need(factor);
    return { ...meter, need, has, basis: has === offer[key] ? basis : 'burst', state };
  });
}

/** A measurement replaces the estimates of the volume's speed. Undefined if none decides at today's or the horizon's load. */
function probedMeters({ hardware: { axes }, question }: AnswerContext, { volume }: Disk): Meter[] | undefined {
  const gauge = diskGauge(volume, Infinity);
  const isCovered = (use: Use): boolean => isCoveredByProbe(volume, use.disk());
  const later = axes.growth(axes.horizon);
  const rulings = later.map((use) => diskState(volume, use.disk()).ruling);
  const state = (use: Use): State =>
    diskState(volume, use.disk()).ruling.verdict === 'fail' ? 'short' : gaugeState(gauge, use);
  const testedBytes = rulings.find(({ id }) => id === 'larger-database')?.measured;
  if (testedBytes !== undefined) {
    const need = highest(axes, (use) => use.disk().databaseBytes);
    return [{ resource: 'diskDatabaseBytes', has: testedBytes, basis: 'probed', need, state }];
  }
  const isSearched = rulings.some(({ id }) => id === 'measured-limit' || id === 'unconfirmed-limit');
  const fits = later.every((use) => state(use) === 'fits');
  if (!isSearched && !(fits ? later : axes.growth(1)).every(isCovered)) return undefined;
  const { size } = findGrowth(axes, (use) => (fits ? !isCovered(use) : state(use) !== 'fits'));
  // An older model does not say which load its probe ran, only that it covers this one.
  const factor = fits && !isSearched && volume.volume?.passedLoad === undefined ? axes.horizon : size;
  const count = question.jobs ?? question.nodes;
  const need = (by: number): number => (count === undefined ? by : wholeCount(by * count));
  // Rounding must not make a disk that falls short look sufficient.
  const has = factor ? (fits || !count ? need(factor) : Math.min(need(factor), need(axes.horizon) - 1)) : null;
  return [{ resource: 'diskLoad', has, basis: 'probed', need, state }];
}

/** The instance's limits, where they are below the volume's. */
function instanceMeters({ hardware: { axes }, host }: AnswerContext, { offer }: Disk): Meter[] {
  return SPEED_KEYS.flatMap((key) => {
    const has = host.speed[key];
    if (has === undefined) return [];
    const gauge = instanceDiskGauge({ [key]: has });
    const state = (use: Use): State => gaugeState(gauge, use);
    const isLower = has < (offer.withCredits?.[key] ?? offer[key] ?? Infinity);
    if (!isLower && axes.growth(axes.horizon).every((use) => state(use) === 'fits')) return [];
    const need = highest(axes, (use) => speedNeed(use.disk(), MAX_BURST_BUCKET_S)[key]);
    return { resource: key, has, basis: 'instance', need, state };
  });
}

/** The model's own fault, or else any ruling against the disk that the other rows do not show. */
function findFault(
  { hardware }: AnswerContext,
  { offer, volume }: Disk,
  rows: readonly Finding[],
): FitRuling | undefined {
  const { axes, needs } = hardware;
  const own = [...axes.growth(1), ...axes.growth(axes.horizon)]
    .map((use) => diskState(volume, use.disk()))
    .filter(({ basis, ruling }) => (basis === 'estimated' || ruling.id === 'sleeps') && ruling.verdict !== 'pass');
  const isShown = rows.some(({ row }) => row.has === null && row.resource === 'iops');
  if (own.length > 0 && !isShown) return worstFirst(own.map(({ ruling }) => ruling))[0];
  // A cluster that is too large for any disk has its own row.
  const verdict = offer.ruling.id === 'beyond-limits' ? 'pass' : planDiskVerdict(needs);
  const shownVerdict = STATE_VERDICTS[worstState(rows.map(({ row }) => row.state))];
  const isUnexplained =
    verdict !== 'pass' && (shownVerdict === 'pass' || (verdict === 'fail' && shownVerdict !== 'fail'));
  return isUnexplained || offer.ruling.id === 'slow-revocations' ? offer.ruling : undefined;
}

function faultFinding({ forecast }: AnswerContext, fault: FitRuling, { offer }: Disk): Finding {
  const state = fault.verdict === 'fail' ? 'short' : 'unknown';
  if (fault.id === 'assumed')
    return constantFinding(
      { resource: 'fsyncMs', state, has: offer.syncP99Ms, basis: 'assumed' },
      fault.needed,
      forecast,
    );
  if (fault.id === 'p99' && state === 'short')
    return constantFinding(
      { resource: 'fsyncMs', state, has: offer.syncP99Ms, basis: 'current' },
      fault.needed,
      forecast,
    );
  return constantFinding({ resource: 'disk', state, has: null, basis: 'current' }, null, forecast);
}
