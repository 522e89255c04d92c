/** Combines the figures of workloads that run at different times, so that the result covers each of them. */
import type { JudgedDiskOption } from '../../../../rules/planning/chosen.ts';
import type { DiskLoad } from '../../../../rules/planning/load.ts';
import { type DiskNeed, diskNeed } from '../../../../rules/planning/need.ts';
import type { Estimate, Needs } from '../../../../results/plan.ts';
import { worstFirst } from '../../../../results/run/index.ts';
import {
  type Candidate,
  type PricedLoad,
  evaluateDisk,
  monthlyPrice,
  provisionVolume,
  type SizedDisk,
  sizeDisk,
  upgradeVolume,
} from './disks.ts';

/** The first item with the highest score. `items` must not be empty. */
export function maxBy<T>(items: readonly T[], score: (item: T) => number): T {
  return items.reduce((best, item) => (score(item) > score(best) ? item : best));
}

/** The maximum of each field. */
export function maxOfEach<T extends { readonly [Key in keyof T]: number | undefined }>(records: readonly T[]): T {
  const highest: Record<string, number> = {};
  for (const [key, value] of records.flatMap((record) => Object.entries<number | undefined>(record))) {
    if (value !== undefined) highest[key] = Math.max(value, highest[key] ?? value);
  }
  return highest as T;
}

function coveringEstimate(estimates: readonly Estimate[]): Estimate {
  const range = maxOfEach(estimates.map(({ low, high }) => ({ low, high })));
  return { ...maxBy(estimates, ({ value }) => value), ...range };
}

/** The parts of the database are those of the largest one, so that they still add up. */
export function coveringUsage(usages: readonly Needs[]): Needs {
  const { kinds, liveBytes, historyBytes, ...totals } = maxBy(usages, ({ databaseBytes }) => databaseBytes.value);
  const highest = (Object.keys(totals) as (keyof typeof totals)[]).map((key) => [
    key,
    coveringEstimate(usages.map((usage) => usage[key])),
  ]);
  return { ...usages[0]!, ...(Object.fromEntries(highest) as typeof totals), liveBytes, historyBytes, kinds };
}

export function coveringNeed(loads: readonly DiskLoad[], savedS: number | undefined): DiskNeed {
  const needs = loads.map((load) => diskNeed(load, savedS)).map(({ minimum, ...rest }) => ({ minimum, rest }));
  return { ...maxOfEach(needs.map(({ rest }) => rest)), minimum: maxOfEach(needs.map(({ minimum }) => minimum)) };
}

/** The loads share one sizing, so their volumes can differ only in what is provisioned. */
export function coveringVolume(disk: Candidate, loads: readonly DiskLoad[], isCurrentVolume: boolean): SizedDisk {
  const volumes = loads.map((load) => sizeDisk(disk, load, isCurrentVolume));
  const wanted = maxOfEach(volumes.map(({ sized }) => sized));
  const largest = volumes.find(
    ({ sized }) => sized.sizeGiB >= wanted.sizeGiB && sized.iops >= wanted.iops && sized.mibPerS >= wanted.mibPerS,
  );
  return largest ?? { ...provisionVolume(volumes[0]!, wanted)!, name: disk.name };
}

/** Undefined if the disk cannot be upgraded. */
export function coveringUpgrade(volume: SizedDisk, loads: readonly DiskLoad[]): SizedDisk | undefined {
  return loads.reduce((disk: SizedDisk | undefined, load) => disk && upgradeVolume(disk, load), volume);
}

/** Judges a disk by the workload that it handles worst. */
export function coveringOffer(disk: SizedDisk, priced: readonly PricedLoad[]): JudgedDiskOption {
  const offers = priced.map((each) => evaluateDisk(disk, each));
  const byNeed = offers.toSorted(
    (a, b) => Number(a.meetsOrder) - Number(b.meetsOrder) || b.recommended!.iops - a.recommended!.iops,
  );
  const { withCredits, ...worst } = worstFirst(byNeed)[0]!;
  const recommended = maxOfEach(offers.map((offer) => offer.recommended!));
  return {
    ...worst,
    meetsOrder: offers.every(({ meetsOrder }) => meetsOrder),
    syncP99Ms: Math.max(...offers.map(({ syncP99Ms }) => syncP99Ms)),
    recommended,
    pricePerMonth: monthlyPrice(disk, recommended, priced[0]!),
    ...(offers.every((offer) => offer.withCredits) && { withCredits }),
  };
}
