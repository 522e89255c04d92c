/** Estimates the CPU use of the leader, which is the busiest member, from the requests that the cluster serves. */
import type { RequestRates } from '../../results/run/index.ts';

/** The load on the whole cluster. Each scanned key counts with its `scanWeight`. */
export interface CpuLoad extends RequestRates {
  readonly writesPerS: number;
  readonly writtenBytesPerS: number;
}

export interface CpuUse {
  readonly usedCpus: number;
  /** The same with the recommended margin. */
  readonly targetCpus: number;
  /** The part of `usedCpus` that lists and counts spend on scanning keys. */
  readonly scanCpus: number;
}

/** Source of these two constants: test/bench/plan-cpu.mjs, on three members of etcd 3.6.16 with TLS. */
const BASE_CPUS = 0.078;
/** The CPU time of one write, one byte and so on, in the member that handles it. */
const CPU_SECONDS: Readonly<Record<keyof CpuLoad, number>> = {
  writesPerS: 7.1e-5,
  // The fit on an idle host finds no cost for these bytes. This value is from a busy one.
  writtenBytesPerS: 2.7e-9,
  renewalsPerS: 2.8e-5,
  readsPerS: 8.7e-5,
  scannedKeysPerS: 4.6e-8,
  listedKeysPerS: 4.7e-7,
  watchEventsPerS: 7.9e-6,
  readBytesPerS: 4.8e-10,
};
/** Assumed: the other half is for compaction and the garbage collector. */
const BUSY_SHARE = 0.5;
/** The largest range to which the cost of a scanned key is fitted. */
const SMALL_RANGE_KEYS = 10_000;
/** Source: test/bench/plan-cpu-list.mjs, with etcd 3.6.16. */
const ADDED_SCAN_WEIGHT_PER_DECADE = 1.9;

/** A key takes longer to scan in a larger range. Returns the number of keys in a small range that take as long. */
export function scanWeight(rangeKeys: number): number {
  return 1 + ADDED_SCAN_WEIGHT_PER_DECADE * Math.log10(Math.max(1, rangeKeys / SMALL_RANGE_KEYS));
}

/** Each page of a list counts all keys from its start to the end of the range. */
export function scannedKeys(rangeKeys: number, pages: number): number {
  return (rangeKeys * (pages + 1)) / 2;
}

/** The time that the scans of one list take. Its pages are read one after another, so more CPUs do not shorten it. */
export function listDurationS(rangeKeys: number, pageKeys: number): number {
  const pages = Math.ceil(rangeKeys / pageKeys);
  return scanWeight(rangeKeys) * scannedKeys(rangeKeys, pages) * CPU_SECONDS.scannedKeysPerS;
}

/** Source: test/bench/plan-list-history.mjs, where lists take up to about twice their estimate. */
export const LIST_MARGIN = 2;

/** The leader handles every write and lease renewal. Assumed: the clients that read and watch are spread evenly over the members. */
export function leaderLoad(load: CpuLoad, members: number): CpuLoad {
  return {
    writesPerS: load.writesPerS,
    writtenBytesPerS: load.writtenBytesPerS,
    renewalsPerS: load.renewalsPerS,
    readsPerS: load.readsPerS / members,
    scannedKeysPerS: load.scannedKeysPerS / members,
    listedKeysPerS: load.listedKeysPerS / members,
    watchEventsPerS: load.watchEventsPerS / members,
    readBytesPerS: load.readBytesPerS / members,
  };
}

export function cpuUse(load: CpuLoad, members: number): CpuUse {
  const rates = leaderLoad(load, members);
  const names = Object.keys(CPU_SECONDS) as (keyof CpuLoad)[];
  const usedCpus = names.reduce((cpus, name) => cpus + rates[name] * CPU_SECONDS[name], BASE_CPUS);
  return { usedCpus, targetCpus: usedCpus / BUSY_SHARE, scanCpus: rates.scannedKeysPerS * CPU_SECONDS.scannedKeysPerS };
}
