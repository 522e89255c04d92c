/** What more IOPS cost, and how they change the latency. */
import type { Speed } from '../../../common/disk-models/index.ts';
import { writeRatesWithBursts } from '../../judge/plan/load.ts';
import { predictLatency } from '../../judge/plan/predicted-latency.ts';
import type { ClusterNeeds } from '../../results/plan.ts';
import { coveringNeed } from './covering.ts';
import { type Demand, monthlyPrice, provisionVolume, type SizedDisk } from './disks.ts';

type Order = ClusterNeeds['order'];

const STEPS = 4;
const CURVE_POINTS = 40;

/**
 * IOPS vs. cost: the predicted latency and price of one disk type at increasing IOPS. Varies only the IOPS. Size and throughput stay
 * as recommended, unless the provider requires more for those IOPS.
 */
export function computeIopsSteps(
  disk: SizedDisk | undefined,
  demands: readonly Demand[],
): Pick<Order, 'steps' | 'byIops'> {
  const loads = demands.map(({ load }) => load);
  const savedS = disk?.savedS ?? 0;
  const need = coveringNeed(loads, disk?.savedS);
  const provisioned = disk && provisionVolume(disk, disk.sized)?.sized;
  const order = { iops: (provisioned ?? need).iops, mibPerS: (provisioned ?? need).mibPerS };
  const latencyAt = (speed: Speed): NonNullable<Order['byIops']>[number] => {
    const latencies = loads.map((load) => predictLatency({ ...speed, savedS }, writeRatesWithBursts(load)));
    return {
      iops: speed.iops,
      burstSyncMs: Math.max(...latencies.map((latency) => latency.burst().walFsyncMs.p99!)),
      compactionCommitMs: Math.max(...latencies.map((latency) => latency.compactionCommitMs)),
    };
  };
  const stepAt = (iops: number): NonNullable<Order['steps']>[number] => {
    const mibPerS = Math.max(need.mibPerS, disk?.given?.mibPerS ?? 0);
    const volume = disk && provisionVolume(disk, { sizeGiB: disk.sized.sizeGiB, iops, mibPerS });
    const pricePerMonth = volume ? monthlyPrice(volume, order, demands[0]!) : null;
    return { ...latencyAt(volume?.sized ?? { ...order, iops }), pricePerMonth };
  };
  // The current volume can have fewer IOPS than recommended.
  const highest = stepAt(Math.max(order.iops, need.iops));
  const larger = [2, 4, 8].map((factor) => stepAt(factor * highest.iops));
  const all = [stepAt(need.minimum.iops), stepAt(order.iops), highest, ...larger];
  const steps = all.filter(({ iops }, i) => iops !== all[i - 1]?.iops).slice(0, STEPS);
  const from = need.minimum.iops / 2;
  const to = steps.at(-1)!.iops;
  return {
    steps,
    byIops: Array.from({ length: CURVE_POINTS + 1 }, (_, i) =>
      latencyAt({ ...order, iops: Math.round(from * (to / from) ** (i / CURVE_POINTS)) }),
    ),
  };
}
