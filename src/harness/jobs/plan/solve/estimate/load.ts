/** The writes and the CPU use of a cluster, with its bursts. */
import { type CpuUse, cpuUse } from '../../../../rules/planning/cpu.ts';
import { type WriteLoad, writeRatesWithBursts } from '../../../../rules/planning/load.ts';
import { burstRequestRates } from './burst-requests.ts';
import type { Cluster } from '../../../../rules/estimate/cluster.ts';
import { readValue } from '../../../../rules/estimate/estimate.ts';
import { modelWalWrites, revocationRate } from '../../../../rules/estimate/needs.ts';

/** The minimum burst factor, used because bursts are shorter than any scrape interval. Source: profiles/kubectl-apply-storm.yaml. */
export const MIN_BURST_FACTOR = 3;

export function computeWriteLoad(cluster: Cluster, isStrict?: boolean): WriteLoad {
  const { writes, bytes } = modelWalWrites(cluster);
  return {
    writesPerS: writes(readValue),
    walBytesPerS: bytes(readValue),
    revocationsPerS: revocationRate(cluster.kinds, readValue),
    pods: cluster.hasKubernetes === false ? undefined : cluster.pods,
    burstFactor: Math.max(MIN_BURST_FACTOR, cluster.burstFactor ?? 0),
    isStrict,
  };
}

/** The CPU use of the leader in a burst. */
export function computeCpuUse(cluster: Cluster): CpuUse {
  const load = computeWriteLoad(cluster);
  const { burstWritesPerS, burstWalBytesPerS, burstRevocationsPerS = 0 } = writeRatesWithBursts(load);
  const factors = { ofWrites: burstWritesPerS / (load.writesPerS || 1), min: MIN_BURST_FACTOR };
  return cpuUse(
    {
      ...burstRequestRates(cluster, factors),
      // Each lease that is revoked was granted with one more write.
      writesPerS: burstWritesPerS + burstRevocationsPerS,
      writtenBytesPerS: burstWalBytesPerS,
    },
    cluster.members,
  );
}
