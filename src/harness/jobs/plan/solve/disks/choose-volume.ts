/** Sizes and judges the candidate disks, and chooses the volume to keep, to upgrade to or to order. */
import { GIB } from '../../../../../common/base/byte-units.ts';
import {
  canAttach,
  findProvider,
  listInstanceTypes,
  parseVolumeName,
  type ProviderName,
  PROVIDERS,
} from '../../../../../common/disk-models/index.ts';
import { STATE_VERDICTS } from '../../rules/answer.ts';
import { applyRules, type Setup, stateOf, type Volume } from '../../rules/check.ts';
import { type JudgedDiskOption, chooseBestDisks } from '../../../../rules/planning/chosen.ts';
import { shortfallsWithNeeds } from '../../../../rules/planning/fit.ts';
import type { DiskLoad } from '../../../../rules/planning/load.ts';
import type { DiskNeed } from '../../../../rules/planning/need.ts';
import { CAPACITY_RULES, VOLUME_RULES } from '../../rules/volume.ts';
import type { ClusterNeeds } from '../../../../results/plan.ts';
import type { Sizing } from '../../../../results/run/index.ts';
import { orderHost, withPrice } from '../choose-host.ts';
import type { Timeline } from '../demand.ts';
import { findScale } from '../search.ts';
import type { Subject } from '../subject.ts';
import { coveringNeed, coveringOffer, coveringVolume, maxBy } from './covering.ts';
import type { PricedLoad, SizedDisk } from './disks.ts';
import { chooseUpgrade } from './upgrade.ts';

export interface PlannedDisk {
  readonly offer: JudgedDiskOption;
  readonly model: SizedDisk;
}

export interface DiskChoice {
  /** The candidates, followed by the upgrade of a current volume that falls short. */
  readonly all: readonly PlannedDisk[];
  /** The cheapest disk that qualifies, and those that rank equally. */
  readonly chosen: JudgedDiskOption | undefined;
  readonly tied: readonly JudgedDiskOption[];
  /** The disk that the rows are for: the user's, the chosen one, or else the one that carries the most. Undefined if there is none. */
  readonly judged: PlannedDisk | undefined;
  readonly upgrade: PlannedDisk | undefined;
  /** The chosen disk, or else the current volume. The needs assume its burst allowance. */
  readonly sizedFor: SizedDisk | undefined;
  readonly diskName: string | undefined;
  /** The one that the user named, or else that of the chosen disk. */
  readonly provider: ProviderName | undefined;
  /** Undefined unless the user has the judged disk. */
  readonly current: Volume | undefined;
  readonly target: Volume | undefined;
  readonly present: ClusterNeeds['order']['present'];
  /** The load of each workload at the horizon. */
  readonly priced: readonly PricedLoad[];
  readonly need: DiskNeed;
}

/** A size counts if it is known, or if the plan tells the user to provision it. */
export function toVolume(model: SizedDisk, isCurrent: boolean): Volume {
  const isProvisioned = !isCurrent && model.confidence !== 'measured' && parseVolumeName(model.name).type;
  const hasSize = model.given?.sizeGiB ?? model.volume?.sizeBytes ?? isProvisioned;
  return {
    model,
    sizeBytes: hasSize ? model.sized.sizeGiB * GIB : Infinity,
    basis: isCurrent ? 'current' : 'recommended',
  };
}

export function chooseVolume(timeline: Timeline, settings: Setup, sizing: Sizing): DiskChoice {
  const { subject } = timeline;
  const { options, hasVolume, judgesDisk, prices, today, horizon } = subject;
  const loads = timeline.demands(settings).map((demand) => ({ ...demand.disk(), sizing }));
  const priced = loads.map((load) => ({ load, members: today.cluster.members, prices }));
  const models = options.disks.map((disk) => coveringVolume(disk, loads, hasVolume));
  const present = hasVolume ? assessVolume(models[0]!, loads) : undefined;
  const larger = present?.lacks.some(({ isAssumed }) => !isAssumed)
    ? chooseUpgrade(models[0]!, priced, listPossibleHosts(subject, models[0]!.name))
    : undefined;
  const all = [...models, ...(larger ? [larger] : [])].map((model, i): PlannedDisk => {
    // Only a probed disk can do worse under today's load than at the horizon.
    const month = model.confidence === 'measured' ? undefined : horizon.months;
    const state = timeline.state(VOLUME_RULES, { ...settings, volume: toVolume(model, hasVolume && i === 0) }, month);
    return { model, offer: { ...coveringOffer(model, priced), verdict: STATE_VERDICTS[state] } };
  });
  const [chosen, ...tied] = chooseBestDisks(
    all.map(({ offer }) => offer),
    (offer) => rankedPrice(timeline, settings, offer),
  );
  const isProduct = chosen !== undefined && chosen.confidence !== 'measured';
  const best = all.find(({ offer }) => offer === chosen);
  const carriedScale = ({ model }: PlannedDisk): number => {
    const setup = { ...settings, volume: toVolume(model, false) };
    const rejects: Parameters<typeof findScale>[2] = (demand) =>
      applyRules(CAPACITY_RULES, setup, [demand]).some((check) => stateOf(check) !== 'fits');
    return findScale(subject, setup, rejects) ?? Infinity;
  };
  const judged = hasVolume || all.length < 2 ? all[0] : (best ?? maxBy(all, carriedScale));
  const upgrade = larger && all[1];
  const sizedFor = (best ?? (hasVolume ? all[0] : undefined))?.model;
  const volume = judgesDisk ? toVolume(judged!.model, hasVolume) : undefined;
  // The plan cannot order a probed disk, a single drive without limits, or one that does not qualify.
  const isOwn =
    hasVolume ||
    !chosen ||
    judged!.model.confidence === 'measured' ||
    (all.length === 1 && judged!.offer.iops === null);
  const current = volume && isOwn ? { ...volume, basis: 'current' as const } : undefined;
  return {
    all,
    chosen,
    tied,
    judged,
    upgrade,
    sizedFor,
    diskName: (sizedFor ?? judged?.model)?.name,
    provider: subject.provider ?? (isProduct ? findProvider([chosen, ...tied].map(({ name }) => name)) : undefined),
    current,
    target: upgrade ? toVolume(upgrade.model, false) : (current ?? volume),
    present,
    priced,
    need: coveringNeed(loads, sizedFor?.savedS),
  };
}

/** The user's instance type, or else every type that can attach the disk. */
function listPossibleHosts({ options }: Subject, diskName: string): string[] {
  const [given, provider] = [options.host?.given?.type, findProvider([diskName])];
  if (given !== undefined) return [given];
  return provider === undefined ? [] : listInstanceTypes(provider, diskName).map(({ type }) => type);
}

/**
 * What ranks a provider's disks. A disk decides which hosts can attach it and how fast they are, so an order compares the sums. Hosts of an
 * unknown type are assumed to attach the provider's first disk, and a disk that some of those cannot attach ranks last.
 */
function rankedPrice(timeline: Timeline, setup: Setup, { name, pricePerMonth }: JudgedDiskOption): number | null {
  const { subject } = timeline;
  const { provider = subject.isOrder ? findProvider([name]) : undefined } = subject.options;
  if (provider === undefined || pricePerMonth === null) return pricePerMonth;
  if (!subject.isOrder) {
    const types = listPossibleHosts(subject, PROVIDERS[provider].disks[0]!);
    return types.every((type) => canAttach(type, name)) ? pricePerMonth : null;
  }
  const host = orderHost(timeline, setup, provider, name);
  return pricePerMonth + (withPrice(host, subject).pricePerMonth ?? UNPRICED_HOSTS_PER_MONTH);
}

/** More than any hosts cost, so that a disk without a priced host ranks last, and still by its own price. */
const UNPRICED_HOSTS_PER_MONTH = 1e12;

function assessVolume(disk: SizedDisk, loads: readonly DiskLoad[]): NonNullable<DiskChoice['present']> {
  // If the disk's name has no size, the recommended size is assumed.
  const all = loads.flatMap((load) => shortfallsWithNeeds(disk, load, disk.sized.sizeGiB * GIB));
  const lacks = [...Map.groupBy(all, ({ resource }) => resource).values()].map((same) => ({
    ...maxBy(same, ({ needs }) => needs),
    isAssumed: same.every(({ isAssumed }) => isAssumed),
  }));
  return { isSizeKnown: (disk.given?.sizeGiB ?? disk.volume?.sizeBytes) !== undefined, lacks };
}
