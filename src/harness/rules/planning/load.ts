/** The write load that a plan sizes for, including bursts. */
import type { Sizing } from '../../results/run/index.ts';
import { sizeDatabase } from '../sizing.ts';
import type { Writes } from './predicted-latency.ts';

export interface DiskLoad {
  readonly writesPerS: number;
  readonly walBytesPerS: number;
  /** The writes that revoke a lease. */
  readonly revocationsPerS?: number | undefined;
  /** The burst rate as a multiple of the average rate. */
  readonly burstFactor: number;
  /** The number of pods, which determines the size of a rollout. Undefined without Kubernetes. */
  readonly pods: number | undefined;
  readonly databaseBytes: number;
  readonly sizing: Sizing;
  /** Treats the warning limit for commits as a failure (--strict-commits). */
  readonly isStrict?: boolean | undefined;
}

/** The fields that determine IOPS and throughput. They are much cheaper to compute than the sizes. */
export type WriteLoad = Omit<DiskLoad, 'databaseBytes' | 'sizing'>;

export const IDLE_CLUSTER: DiskLoad = {
  writesPerS: 0,
  walBytesPerS: 0,
  burstFactor: 1,
  pods: 0,
  databaseBytes: 0,
  sizing: sizeDatabase(0, true),
};

/** The writes of a rollout, whose rate the controllers limit. Source: test/bench/control-plane.mjs; the write size is assumed. */
const ROLLOUT = { writesPerS: 120, walBytesPerS: 0.36e6 };
/**
 * Source: the burst in profiles/kubectl-apply-storm.yaml. Assumed: it applies from 1,500 pods (50 nodes), the smallest example in etcd's
 * guide.
 */
const STORM = { writesPerS: 420, walBytesPerS: 2.5e6, pods: 1500 };

export function writeRatesWithBursts(load: WriteLoad): Writes {
  const inBurst = (figure: keyof typeof ROLLOUT): number => {
    const stormShare = Math.min(1, (load.pods ?? 0) / STORM.pods);
    const rollout = load.pods === undefined ? 0 : ROLLOUT[figure] + stormShare * (STORM[figure] - ROLLOUT[figure]);
    return Math.max(load.burstFactor * load[figure], load[figure] + rollout);
  };
  const { writesPerS, walBytesPerS } = load;
  return {
    writesPerS,
    walBytesPerS,
    burstWritesPerS: inBurst('writesPerS'),
    burstWalBytesPerS: inBurst('walBytesPerS'),
    ...revocationRates(load),
  };
}

export function revocationRates({
  revocationsPerS,
  burstFactor,
}: WriteLoad): Pick<Writes, 'revocationsPerS' | 'burstRevocationsPerS'> {
  return revocationsPerS ? { revocationsPerS, burstRevocationsPerS: burstFactor * revocationsPerS } : {};
}
