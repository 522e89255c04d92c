/** How many concurrent CI jobs a plan's whole recommendation supports. */
import { recommendedDisk } from '../judge/plan/chosen.ts';
import type { ComputedNeeds } from '../judge/plan/computed.ts';
import { cpusFor } from '../judge/plan/instance.ts';
import { writeRatesWithBursts } from '../judge/plan/load.ts';
import { judgeMeasuredLimit } from '../judge/plan/measured-limit.ts';
import { diskNeed } from '../judge/plan/need.ts';
import type { Plan } from '../results/plan.ts';
import { firstTrue } from '../results/stats/index.ts';
import { type Cluster, scaleAll, scaleJobs } from './cluster.ts';
import type { Candidate } from './disks.ts';
import { exceedsMemoryLimits, largestListBytes } from './memory.ts';
import { estimateUsage, type Overhead } from './needs.ts';
import { computeDiskLoad, computeWriteLoad, type SizedWorkload } from './sized-workload.ts';

type Allowed = NonNullable<NonNullable<Plan['jobsFit']>['allowed']>;
type Limit = readonly [name: Allowed['limit'], isExceeded: (cluster: Cluster, overhead: Overhead) => boolean];

/** Lowers the `quotaJobs` that the quota supports to the first hardware limit. The count is today's, and still fits after `growth`. */
export function allowedJobs(
  workloads: readonly SizedWorkload[],
  needs: ComputedNeeds,
  quotaJobs: number,
  {
    growth,
    isStrict,
    disks,
  }: { readonly growth: number; readonly disks: readonly Candidate[]; readonly isStrict?: boolean | undefined },
): Allowed {
  let allowed: Allowed = { jobs: quotaJobs, limit: 'quota' };
  const measured = disks.length === 1 && disks[0]!.volume?.limit ? disks[0] : undefined;
  for (const { stored, overhead } of workloads) {
    if (!stored.jobs?.atOnce) continue;
    for (const [limit, isExceeded] of listHardwareLimits(needs, isStrict, measured)) {
      // Other hardware was sized for the planned jobs.
      const plannedJobs = measured && limit === 'volume' ? 0 : Math.floor(stored.jobs.atOnce);
      const areTooMany = (jobs: number): boolean =>
        isExceeded(scaleAll(scaleJobs(stored, jobs / stored.jobs!.atOnce), growth), overhead);
      if (allowed.jobs > plannedJobs && areTooMany(allowed.jobs))
        allowed = { jobs: firstTrue(plannedJobs, allowed.jobs, (jobs) => areTooMany(jobs + 1)), limit };
    }
  }
  return allowed;
}

function listHardwareLimits(
  needs: ComputedNeeds,
  isStrict: boolean | undefined,
  measured: Candidate | undefined,
): Limit[] {
  const { order, diskSizeBytes } = needs;
  const disk = recommendedDisk(needs);
  const exceedsCpus: Limit[1] = (cluster, overhead) => {
    const { burstWritesPerS } = writeRatesWithBursts(computeWriteLoad(cluster));
    const { recommended } = cpusFor(burstWritesPerS, largestListBytes(estimateUsage(cluster, overhead)));
    return recommended > (order.machine?.instance ?? order).cpus;
  };
  const exceedsVolume: Limit[1] = (cluster, overhead) => {
    const byLimit = measured && judgeMeasuredLimit(measured, computeWriteLoad(cluster, isStrict));
    if (byLimit) return byLimit.verdict !== 'pass';
    const { iops, mibPerS, sizeBytes } = diskNeed({ ...computeDiskLoad(cluster, overhead), isStrict }, disk?.savedS);
    return (
      iops > (disk?.iops ?? order.iops) ||
      mibPerS > (disk?.mibPerS ?? order.mibPerS) ||
      sizeBytes > (disk ? disk.sizeGiB * 2 ** 30 : diskSizeBytes)
    );
  };
  return [
    ['memory', (cluster, overhead) => exceedsMemoryLimits(cluster, overhead, order)],
    ['cpu', exceedsCpus],
    ['volume', exceedsVolume],
  ];
}
