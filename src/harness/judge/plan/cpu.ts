/** Estimates the CPU use of the leader, which is the busiest member, from the requests that the cluster serves. */
import type { RequestRates } from '../../results/run/index.ts';

/** The load on the whole cluster. */
export interface CpuLoad extends RequestRates {
  readonly writesPerS: number;
  readonly writtenBytesPerS: number;
}

export interface CpuUse {
  readonly usedCpus: number;
  /** The same with the recommended margin. */
  readonly targetCpus: number;
}

/** Source of these two constants: test/bench/plan-cpu.mjs, on three members of etcd 3.6.16 with TLS. */
const BASE_CPUS = 0.085;
/** CPU seconds per write, per byte and so on, in the member that does the work. */
const CPU_SECONDS: Readonly<Record<keyof CpuLoad, number>> = {
  writesPerS: 4.7e-5,
  writtenBytesPerS: 1.8e-9,
  renewalsPerS: 3.5e-5,
  readsPerS: 5.0e-5,
  scannedKeysPerS: 2.5e-8,
  listedKeysPerS: 4.3e-7,
  watchEventsPerS: 7.6e-6,
  sentBytesPerS: 1.7e-10,
};
/** Assumed: the other half is for compaction and the garbage collector. */
const BUSY_SHARE = 0.5;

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
    sentBytesPerS: load.sentBytesPerS / members,
  };
}

export function cpuUse(load: CpuLoad, members: number): CpuUse {
  const rates = leaderLoad(load, members);
  const names = Object.keys(CPU_SECONDS) as (keyof CpuLoad)[];
  const usedCpus = names.reduce((cpus, name) => cpus + rates[name] * CPU_SECONDS[name], BASE_CPUS);
  return { usedCpus, targetCpus: usedCpus / BUSY_SHARE };
}
