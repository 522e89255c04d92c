/** The recommended resources per member, with room for bursts, lists and maintenance at the horizon. */
import { GIB } from '../../../common/base/byte-units.ts';
import { findProvider, type PriceList, type ProviderName } from '../../../common/disk-models/index.ts';
import type { ComputedNeeds } from '../../judge/plan/computed.ts';
import { isAtLeast, STATE_VERDICTS } from '../../judge/plan/answer.ts';
import { readState } from '../../judge/plan/gauges.ts';
import { capacityGauges } from '../../judge/plan/volume.ts';
import { chooseInstance } from '../../judge/plan/instance.ts';
import { chooseBestDisks, downgradePass } from '../../judge/plan/chosen.ts';
import { diskNeed } from '../../judge/plan/need.ts';
import { exceedsLimit, nearestLimit, type SizeLimit } from '../../judge/plan/limits.ts';
import { shortfallsWithNeeds } from '../../judge/plan/fit.ts';
import { type DiskLoad, revocationRates } from '../../judge/plan/load.ts';
import { combineSizings, maxDatabaseBytes, withVolumeSizes } from '../../judge/sizing.ts';
import { PAGE_BYTES } from '../../judge/disk/writes.ts';
import type { Headroom, Sizing, Verdict } from '../../results/run/index.ts';
import { scaleAll, type Cluster } from '../estimate/cluster.ts';
import { type Candidate, describesExistingVolume, provisionVolume, type SizedDisk, type Demand } from './disks.ts';
import { readValue } from '../estimate/estimate.ts';
import { coveringNeed, coveringOffer, coveringUsage, coveringVolume, maxBy, maxOfEach } from './covering.ts';
import { modelWalWrites, estimateUsage, type Overhead, expectedDatabaseBytes } from '../estimate/needs.ts';
import { gaugesOf, type Hardware } from '../limits/hardware.ts';
import { type Axes, buildAxes, findGrowth } from '../limits/reach.ts';
import { computeDiskLoad, computeWriteLoad, currentBytes, type SizedWorkload } from './sized-workload.ts';
import { ownQuotaBytes } from './sizing.ts';
import { chooseUpgrade } from './upgrade.ts';
import type { ClusterNeeds, WorkloadNeeds } from '../../results/plan.ts';
import { computeIopsSteps } from './iops-steps.ts';
import {
  maintenanceFields,
  modelDatabase,
  type ModeledDatabase,
  planMaintenance,
  volumeSpeed,
} from '../estimate/maintenance.ts';
import { ASSUMED_DISK, maintenanceSeconds } from '../../judge/maintenance.ts';
import type { DiskSpeed } from '../../results/run/maintenance.ts';
import { type HostOptions, instanceSpeed } from '../limits/host.ts';

/** AWS instance sizes from etcd's hardware guide. */
const HARDWARE_GUIDE = [
  { nodes: 50, machine: 'm4.large', cpus: 2, memoryGB: 8, iops: 3600, megabytesPerS: 56.25 },
  { nodes: 250, machine: 'm4.xlarge', cpus: 4, memoryGB: 16, iops: 6000, megabytesPerS: 93.75 },
  { nodes: 1000, machine: 'm4.2xlarge', cpus: 8, memoryGB: 32, iops: 8000, megabytesPerS: 125 },
  { nodes: 3000, machine: 'm4.4xlarge', cpus: 16, memoryGB: 64, iops: 16_000, megabytesPerS: 250 },
];
/** The request rates at which the hardware guide moves to the next size. */
const GUIDE_REQUESTS_PER_S = [200, 1000, 10_000];

const YEAR_S = 365.25 * 86_400;

interface OrderOptions {
  /** The cluster's growth factor at the horizon. */
  readonly growth: number;
  readonly disks: readonly Candidate[];
  readonly prices: PriceList;
  readonly host?: HostOptions | undefined;
  /** Defaults to the provider of the recommended disk. */
  readonly provider?: ProviderName | undefined;
  readonly isStrict?: boolean | undefined;
  /** The cluster of a stored run, and the result of its knee search. */
  readonly tested?: { readonly cluster: Cluster; readonly headroom: Headroom } | undefined;
}

interface WorkloadDemand extends Demand {
  readonly loadToday: DiskLoad;
}

/** `sizing` covers all workloads of the plan. */
function describeDemand(
  workload: SizedWorkload,
  sizing: Sizing,
  { growth, prices, isStrict }: OrderOptions,
): WorkloadDemand {
  const { tuned, stored, overhead } = workload;
  // The quota is set today, so the volume must hold it from today on.
  const grownLoad = (factor: number): DiskLoad => ({
    ...computeDiskLoad(scaleAll(stored, factor), overhead, sizing),
    ...computeWriteLoad(scaleAll(tuned, factor), isStrict),
  });
  return {
    load: { ...grownLoad(growth), databaseBytes: workload.sizing.databaseBytes },
    loadToday: grownLoad(1),
    members: tuned.members,
    prices,
  };
}

/** Sizes each resource for the workload that needs the most of it. */
export function recommendResources(workloads: readonly SizedWorkload[], options: OrderOptions): Hardware {
  const { growth, disks, isStrict } = options;
  const { tuned: cluster } = maxBy(workloads, currentBytes);
  const sizing = workloads.map((workload) => workload.sizing).reduce((a, b) => combineSizings([a, b]));
  const demands = workloads.map((workload) => describeDemand(workload, sizing, options));
  const loads = demands.map(({ load }) => load);
  const hasCurrentVolume = disks.length === 1 && describesExistingVolume(disks[0]!);
  const volumes = disks.map((disk) => coveringVolume(disk, loads, hasCurrentVolume));
  const keptBytes = ownQuotaBytes(cluster);
  const keptSizing =
    hasCurrentVolume && keptBytes < sizing.quotaBytes
      ? withVolumeSizes({ ...sizing, quotaBytes: keptBytes })
      : undefined;
  const axes = buildAxes(workloads, { nodes: cluster.nodes, horizon: growth, sizing, keptSizing, isStrict });
  const present = hasCurrentVolume ? assessCurrentVolume(volumes[0]!, loads, axes) : undefined;
  const larger = present?.lacks.some(({ isAssumed }) => !isAssumed) && chooseUpgrade(volumes[0]!, demands);
  if (larger) volumes.push(larger);
  const database = largestDatabase(workloads, 'tuned');
  const speedOf = (disk: SizedDisk): DiskSpeed =>
    volumeSpeed(disk, instanceSpeed(options.host?.given?.type, disk.name));
  const offers = volumes.map((disk, i) => ({
    ...coveringOffer(disk, demands),
    verdict: judgeVolume(disk, hasCurrentVolume && i === 0, axes),
    ...(!speedOf(disk).isAssumed && {
      defragmentPauseS: maintenanceSeconds(database(readValue), speedOf(disk)).defragmentS,
    }),
  }));
  const [chosen, ...tied] = chooseBestDisks(offers);
  const volume = chosen ? volumes[offers.indexOf(chosen)] : hasCurrentVolume ? volumes[0] : undefined;
  const { sizeBytes, ...need } = coveringNeed(loads, volume?.savedS);
  // The times are those of the volume that the user has or named, even if it falls short.
  const maintained = disks.length === 1 ? volumes[0] : volume;
  const speed = maintained ? speedOf(maintained) : ASSUMED_DISK;
  const usages = workloads.map(({ storedAtHorizon, overhead }) => estimateUsage(storedAtHorizon, overhead));
  const { databaseBytes } = coveringUsage(usages);
  const { machineMemoryBytes, ...memory } = maxOfEach(workloads.map((workload) => workload.memory.sizes));
  const cpus = maxOfEach(workloads.map((workload) => workload.cpus));
  // Each fsync rewrites the last page of the WAL.
  const writtenBytesPerYear =
    YEAR_S * Math.max(...usages.map((uses) => uses.diskBytesPerS.value + uses.walSyncsPerS.value * PAGE_BYTES));
  const provider =
    options.provider ??
    (chosen && chosen.confidence !== 'measured' ? findProvider([chosen, ...tied].map(({ name }) => name)) : undefined);
  const { iops, mibPerS } = need;
  const host = { iops, mibPerS, cpus: cpus.recommended, memoryBytes: machineMemoryBytes };
  const diskName = (volume ?? volumes[0])?.name;
  const machine = provider && chooseInstance(provider, host, { ...demands[0]!, diskName, writtenBytesPerYear });
  const { assumedSizes: sizes } =
    workloads.find(({ assumedSizes }) => assumedSizes.restsOnSizes) ?? maxBy(workloads, currentBytes);
  const headroom = options.tested && scaleHeadroom(cluster, options.tested, growth);
  const isInDoubt =
    workloads.some(({ tuned, overhead }) =>
      exceedsLimit(nearestSizeLimit(scaleAll(tuned, growth), overhead, sizing), 1),
    ) ||
    (sizes.restsOnSizes ?? headroom?.isShort);
  const now = coveringNeed(
    demands.map(({ loadToday }) => loadToday),
    volume?.savedS,
  );
  const needs: ComputedNeeds = {
    nodes: cluster.nodes,
    pods: cluster.pods,
    ...coveringUsage(workloads.map(({ tuned, overhead }) => estimateUsage(tuned, overhead))),
    ...maintenanceFields(planMaintenance(database, speed)),
    ...(workloads.length > 1 && {
      workloads: workloads.map((workload, i) => summarizeWorkload(workload, loads[i]!, volume?.savedS)),
    }),
    diskSizeBytes: sizeBytes,
    machineMemoryBytes,
    disks: isInDoubt ? offers.map(downgradePass) : offers,
    order: {
      ...need,
      ...maxOfEach(loads.map(revocationRates)),
      cpus: cpus.recommended,
      minimum: { ...need.minimum, cpus: cpus.minimum },
      disk: chosen?.name ?? null,
      volume: chosen && volume && (provisionVolume(volume, volume.sized) ?? volume).name,
      sizing,
      today: { sizeBytes: now.sizeBytes, iops: now.iops, mibPerS: now.mibPerS },
      sustained: { iops, mibPerS },
      ...(present && { present }),
      ...sizes,
      ...(headroom && { headroom }),
      ...memory,
      tiedWith: tied.map(({ name }) => name),
      writtenBytesPerYear,
      ...(machine && { machine }),
      databaseBytes,
      ...maintenanceFields(planMaintenance(largestDatabase(workloads, 'storedAtHorizon'), speed)),
      guide: maxBy(
        workloads.map(({ tuned }, i) => guideFor(loads[i]!.writesPerS, scaleAll(tuned, growth).nodes)),
        ({ nodes }) => nodes,
      ),
    },
  };
  const iopsSteps: Hardware['iopsSteps'] = () => computeIopsSteps(volume, demands);
  return { needs, volumes, axes, iopsSteps, members: cluster.members, prices: options.prices };
}

/** The verdict of the disk's rows. Only a probed disk can do worse under today's load than at the horizon. */
function judgeVolume(disk: SizedDisk, isCurrent: boolean, axes: Axes): Verdict {
  const uses = disk.confidence === 'measured' ? axes.ends() : axes.growth(axes.horizon);
  return STATE_VERDICTS[readState(Object.values(gaugesOf(disk, isCurrent)), uses)];
}

function largestDatabase(workloads: readonly SizedWorkload[], state: 'tuned' | 'storedAtHorizon'): ModeledDatabase {
  const databases = workloads.map((workload) => modelDatabase(workload[state], workload.overhead));
  return maxBy(databases, (database) => database(readValue).fileBytes);
}

function summarizeWorkload(
  { cluster, cpus, memory }: SizedWorkload,
  load: DiskLoad,
  savedS: number | undefined,
): WorkloadNeeds {
  const { databaseBytes, walBytesPerS } = load;
  const { iops, mibPerS } = diskNeed(load, savedS);
  const { machineMemoryBytes } = memory.sizes;
  return {
    name: cluster.workload!,
    databaseBytes,
    walBytesPerS,
    iops,
    mibPerS,
    cpus: cpus.recommended,
    machineMemoryBytes,
  };
}

/** Scales a run's headroom to the planned cluster. Without a clear failure above it, a lower bound is no evidence against further growth. */
function scaleHeadroom(
  planned: Cluster,
  { cluster, headroom }: NonNullable<OrderOptions['tested']>,
  growth: number,
): ClusterNeeds['order']['headroom'] {
  const { isLowerBound, missedFactor, failedFactor } = headroom;
  const share = modelWalWrites(cluster).writes(readValue) / modelWalWrites(planned).writes(readValue) || 1;
  const factor = share * headroom.factor;
  return {
    factor,
    missedFactor: missedFactor && share * missedFactor,
    isLowerBound,
    isShort: factor < (isLowerBound && failedFactor === undefined ? 1 : growth),
  };
}

function assessCurrentVolume(
  disk: SizedDisk,
  loads: readonly DiskLoad[],
  axes: Axes,
): NonNullable<ClusterNeeds['order']['present']> {
  // If the disk's name has no size, the recommended size is assumed.
  const sizeBytes = disk.sized.sizeGiB * GIB;
  const all = loads.flatMap((load) => shortfallsWithNeeds(disk, load, sizeBytes));
  const lacks = [...new Set(all.map(({ resource }) => resource))].map((resource) => {
    const same = all.filter((lack) => lack.resource === resource);
    return { ...maxBy(same, ({ needs }) => needs), isAssumed: same.every(({ isAssumed }) => isAssumed) };
  });
  const gauges = capacityGauges(disk, gaugesOf(disk, true));
  // An assumed shortfall does not set an upgrade date.
  const endState = lacks.some(({ isAssumed }) => !isAssumed) ? 'tight' : 'unknown';
  const { size: growthFactor } = findGrowth(axes, (use) => isAtLeast(readState(gauges, [use]), endState));
  return { isSizeKnown: (disk.given?.sizeGiB ?? disk.volume?.sizeBytes) !== undefined, lacks, growthFactor };
}

/** The nearest size limit. The node and pod limits do not apply without Kubernetes, and managed services set their own. */
export function nearestSizeLimit(cluster: Cluster, overhead: Overhead, sizing: Sizing): SizeLimit {
  const { nodes, pods, hasKubernetes = true, present } = cluster;
  const size = hasKubernetes && !present?.managed ? { nodes, pods } : { nodes: 0, pods: 0 };
  return nearestLimit({ ...size, databaseBytes: expectedDatabaseBytes(cluster, overhead) }, maxDatabaseBytes(sizing));
}

function guideFor(writesPerS: number, nodes: number): (typeof HARDWARE_GUIDE)[number] {
  return (
    HARDWARE_GUIDE.find((tier, i) => nodes <= tier.nodes && writesPerS < (GUIDE_REQUESTS_PER_S[i] ?? 0)) ??
    HARDWARE_GUIDE.at(-1)!
  );
}
