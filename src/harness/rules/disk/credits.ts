/** The baseline of a volume with burst credits, which applies whatever a probe measures while they last. */
import { MIB } from '../../../common/base/byte-units.ts';
import { findProvider, type LimitModel, type Speed } from '../../../common/disk-models/index.ts';
import { CREDIT_CLASSES } from '../../../common/disk-models/probe-facts.ts';
import type { NamedVolume, Probe, Volume } from '../../results/run/index.ts';
import { MIN_MEASURED_SHARE } from './volume.ts';

export function creditLimits(limits: readonly LimitModel[]): LimitModel[] {
  return limits.filter(({ credits }) => credits > 0);
}

/** A value is Infinity if none of the limits applies to it. */
export function baselineSpeed(limits: readonly LimitModel[]): Speed {
  const baselinePerS = (unit: LimitModel['unit']): number =>
    Math.min(...limits.filter((limit) => limit.unit === unit).map((limit) => limit.baselinePerS));
  return { iops: baselinePerS('writes'), mibPerS: baselinePerS('bytes') / MIB };
}

/** How long a saturated volume takes to fall to a baseline. gp2 has one balance for both limits, and Azure's two last equally long. */
export function burstDurationS(limits: readonly LimitModel[]): number {
  return Math.min(...limits.map(({ credits, burstPerS, baselinePerS }) => credits / (burstPerS - baselinePerS)));
}

/** Whether a probe that measured this speed can have run above the limit's baseline. */
export function hasUsedCredits({ unit, baselinePerS, burstPerS }: LimitModel, measured: Partial<Speed>): boolean {
  const { iops = Infinity, mibPerS = Infinity } = measured;
  const measuredPerS = unit === 'writes' ? iops : mibPerS * MIB;
  return measuredPerS > Math.min(baselinePerS, MIN_MEASURED_SHARE * burstPerS);
}

/** Whether the probed volume can be the one that a plan names. A probe sees only the class and the size. */
export function canBeNamedVolume({ name, upgradedBytes }: NamedVolume, volume: Volume): boolean {
  const probedProvider = CREDIT_CLASSES.get(volume.class ?? '');
  const namedProvider = findProvider([name]);
  const isOtherProvider =
    probedProvider !== undefined && namedProvider !== undefined && probedProvider !== namedProvider;
  const isUpgraded = upgradedBytes !== undefined && volume.sizeBytes === upgradedBytes;
  return volume.storage !== 'local' && !isOtherProvider && !isUpgraded;
}

/** Whether a measured speed can be that of a burst, because neither the storage nor the volume's name rules that out. */
export function canBurst({ volume, namedVolume }: Pick<Probe, 'volume' | 'namedVolume'>): boolean {
  if (namedVolume !== undefined) return namedVolume.creditLimits.length > 0;
  return volume.storage !== 'local' && volume.storage !== 'memory';
}

/** Whether the measured IOPS and throughput may be those of a burst. Credits that last for minutes outlast a probe unnoticed. */
export function mayBeBurst(probe: Pick<Probe, 'volume' | 'namedVolume' | 'traits'>): boolean {
  const { volume, namedVolume, traits } = probe;
  if (traits === undefined || !canBurst(probe)) return false;
  return traits.mayBeBurst === true || namedVolume !== undefined || CREDIT_CLASSES.has(volume.class ?? '');
}
