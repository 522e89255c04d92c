/** The recommended resources per member, with room for bursts, lists and maintenance at the horizon. */
import { findProvider, type PriceList, type ProviderName, type Speed } from '../../common/disk-models/index.ts';
import type { ComputedNeeds } from '../judge/plan/computed.ts';
import { cpusFor, chooseInstance } from '../judge/plan/instance.ts';
import { chooseBestDisks, downgradePass } from '../judge/plan/chosen.ts';
import { diskNeed, MAX_BURST_BUCKET_S } from '../judge/plan/need.ts';
import { exceedsLimit, nearestLimit, type SizeLimit } from '../judge/plan/limits.ts';
import { shortfallsWithNeeds, maxGrowthFactor, shortfalls } from '../judge/plan/fit.ts';
import { type WriteLoad, type DiskLoad, revocationRates, writeRatesWithBursts } from '../judge/plan/load.ts';
import { maxDatabaseBytes, withVolumeSizes } from '../judge/sizing.ts';
import { PAGE_BYTES } from '../judge/disk/writes.ts';
import type { Headroom, Sizing } from '../results/run/index.ts';
import { checkAssumedSizes } from './assumed-size.ts';
import { scaleAll, scaleNodes, type Cluster } from './cluster.ts';
import {
  type Candidate,
  describesExistingVolume,
  evaluateDisk,
  provisionVolume,
  upgradeVolume,
  type SizedDisk,
  sizeDisk,
  type Demand,
  monthlyPrice,
} from './disks.ts';
import { readValue } from './estimate.ts';
import { largestListBytes, planMemory } from './memory.ts';
import {
  databaseSize,
  modelWalWrites,
  revocationRate,
  estimateUsage,
  type Overhead,
  expectedDatabaseBytes,
} from './needs.ts';
import { legacyOrderQuota, legacyQuotaEstimate } from './legacy-quota.ts';
import { sizeCluster } from './sizing.ts';
import type { ClusterNeeds } from '../results/plan.ts';
import { growthUntil } from './scaling.ts';
import { predictLatency } from '../judge/plan/predicted-latency.ts';

/** The minimum burst factor, used because bursts are shorter than any scrape interval. Source: profiles/kubectl-apply-storm.yaml. */
export const MIN_BURST_FACTOR = 3;

/** AWS instance sizes from etcd's hardware guide. */
const HARDWARE_GUIDE = [
  { nodes: 50, machine: 'm4.large', cpus: 2, memoryGB: 8, iops: 3600, megabytesPerS: 56.25 },
  { nodes: 250, machine: 'm4.xlarge', cpus: 4, memoryGB: 16, iops: 6000, megabytesPerS: 93.75 },
  { nodes: 1000, machine: 'm4.2xlarge', cpus: 8, memoryGB: 32, iops: 8000, megabytesPerS: 125 },
  { nodes: 3000, machine: 'm4.4xlarge', cpus: 16, memoryGB: 64, iops: 16_000, megabytesPerS: 250 },
];
/** The request rates at which the hardware guide moves to the next size. */
const GUIDE_REQUESTS_PER_S = [200, 1000, 10_000];

const GIB = 2 ** 30;
const YEAR_S = 365.25 * 86_400;

interface OrderOptions {
  /** The cluster's growth factor at the horizon. */
  readonly growth: number;
  readonly disks: readonly Candidate[];
  readonly prices: PriceList;
  /** Defaults to the provider of the recommended disk. */
  readonly provider?: ProviderName | undefined;
  readonly isStrict?: boolean | undefined;
  /** The cluster of a stored run, and the result of its knee search. */
  readonly tested?: { readonly cluster: Cluster; readonly headroom: Headroom } | undefined;
}

/** `after` is the cluster after the plan's steps. The sizes are for that database, and the disk's speed for the write load as it is. */
export function recommendResources(
  given: Cluster,
  after: Cluster,
  overhead: Overhead,
  options: OrderOptions,
): ComputedNeeds {
  const { growth, disks, prices, isStrict } = options;
  const needed = sizeCluster(after, overhead, growth);
  // The estimates assume that the recommended settings are applied.
  const settings = { ...given.settings, snapshotCount: needed.snapshotCount };
  const cluster = { ...given, settings };
  const stored = { ...after, settings };
  // etcd rejects writes at the quota, so the database never grows beyond it.
  const storedAtHorizon = scaleAll(
    stored,
    Math.min(growth, growthUntil(stored, overhead, needed.quotaBytes, scaleAll).value),
  );
  const databaseBytes = databaseSize(storedAtHorizon, overhead);
  const sizing = withVolumeSizes({ ...needed, databaseBytes: databaseBytes.value });
  const atHorizon = scaleAll(cluster, growth);
  const loadOf = (resize: (base: Cluster) => Cluster, fixed?: Sizing): DiskLoad => ({
    ...computeDiskLoad(resize(stored), overhead, fixed),
    ...computeWriteLoad(resize(cluster), isStrict),
  });
  // The quota is set today, so the volume must hold it from today on.
  const grownLoad = (factor: number): DiskLoad =>
    loadOf((base) => scaleAll(base, factor), factor <= growth ? sizing : undefined);
  const load = { ...grownLoad(growth), databaseBytes: databaseBytes.value };
  const resizedLoad = (factor: number): DiskLoad => loadOf((base) => scaleNodes(base, factor));
  const resizedWrites = (factor: number): WriteLoad => computeWriteLoad(scaleNodes(cluster, factor), isStrict);
  const demand = { resizedWrites, load, members: cluster.members, prices };
  const hasCurrentVolume = disks.length === 1 && describesExistingVolume(disks[0]!);
  const volumes = disks.map((disk) => sizeDisk(disk, load, hasCurrentVolume));
  const present = hasCurrentVolume ? assessCurrentVolume(volumes[0]!, grownLoad, load) : undefined;
  const larger = present?.lacks.some(({ isAssumed }) => !isAssumed) ? upgradeVolume(volumes[0]!, load) : undefined;
  if (larger) volumes.push(larger);
  const offers = volumes.map((disk) => evaluateDisk(disk, demand));
  const [chosen, ...tied] = chooseBestDisks(offers);
  const volume = chosen ? volumes[offers.indexOf(chosen)] : hasCurrentVolume ? volumes[0] : undefined;
  const { sizeBytes, ...need } = diskNeed(load, volume?.savedS);
  const diskBytesPerS = (chosen?.mibPerS ?? need.mibPerS) * 2 ** 20;
  const uses = estimateUsage(storedAtHorizon, overhead, diskBytesPerS);
  const { machineMemoryBytes, maxDatabaseBytesWith, ...memory } = planMemory(storedAtHorizon, overhead);
  const cpus = cpusFor(need.burstWritesPerS, largestListBytes(uses));
  // Each fsync rewrites the last page of the WAL.
  const writtenBytesPerYear = (uses.diskBytesPerS.value + uses.walSyncsPerS.value * PAGE_BYTES) * YEAR_S;
  const provider =
    options.provider ??
    (chosen && chosen.confidence !== 'measured' ? findProvider([chosen, ...tied].map(({ name }) => name)) : undefined);
  // The instance does not need to sustain the volume's sub-second peaks.
  const { iops, mibPerS } = diskNeed(load, MAX_BURST_BUCKET_S);
  const host = { iops, mibPerS, cpus: cpus.recommended, memoryBytes: machineMemoryBytes };
  const diskName = (volume ?? volumes[0])?.name;
  const machine = provider && chooseInstance(provider, host, { ...demand, diskName, writtenBytesPerYear });
  const addMemoryAtBytes = maxDatabaseBytesWith(machine?.instance?.memoryBytes ?? machineMemoryBytes);
  const volumeLimit = disks.length === 1 ? findVolumeLimit(volumes[0]!, cluster.nodes, resizedLoad) : undefined;
  const quotaVolume = hasCurrentVolume ? volumes[0] : volume;
  const sizes = checkAssumedSizes(
    cluster,
    after === given ? uses : estimateUsage(atHorizon, overhead),
    maxDatabaseBytes(sizing),
  );
  const headroom = options.tested && scaleHeadroom(cluster, options.tested, growth);
  const isInDoubt =
    exceedsLimit(nearestSizeLimit(atHorizon, overhead, sizing), 1) || (sizes.restsOnSizes ?? headroom?.isShort);
  const now = diskNeed(grownLoad(1), volume?.savedS);
  return {
    nodes: cluster.nodes,
    pods: cluster.pods,
    ...estimateUsage(cluster, overhead, diskBytesPerS),
    quotaBytes: legacyQuotaEstimate(sizing, databaseBytes, cluster),
    diskSizeBytes: sizeBytes,
    machineMemoryBytes,
    disks: isInDoubt ? offers.map(downgradePass) : offers,
    order: {
      ...need,
      ...revocationRates(load),
      cpus: cpus.recommended,
      minimum: { ...need.minimum, cpus: cpus.minimum },
      disk: chosen?.name ?? null,
      volume: chosen && volume && (provisionVolume(volume, volume.sized) ?? volume).name,
      sizing,
      quota: legacyOrderQuota(sizing, cluster, quotaVolume && quotaVolume.sized.sizeGiB * GIB),
      today: { sizeBytes: now.sizeBytes, iops: now.iops, mibPerS: now.mibPerS },
      sustained: { iops, mibPerS },
      ...(present && { present }),
      ...sizes,
      ...(headroom && { headroom }),
      ...(volumeLimit && { volumeLimit }),
      ...memory,
      ...(addMemoryAtBytes < sizing.quotaBytes && { addMemoryAtBytes }),
      ...computeIopsSteps(volume, demand),
      tiedWith: tied.map(({ name }) => name),
      writtenBytesPerYear,
      ...(machine && { machine }),
      databaseBytes,
      defragmentS: uses.defragmentS,
      restoreS: uses.restoreS,
      catchUpS: uses.catchUpS,
      guide: guideFor(load.writesPerS, atHorizon.nodes),
    },
  };
}

/** Scales a run's headroom to the planned cluster. A lower bound is no evidence against further growth. */
function scaleHeadroom(
  planned: Cluster,
  { cluster, headroom }: NonNullable<OrderOptions['tested']>,
  growth: number,
): ClusterNeeds['order']['headroom'] {
  const { isLowerBound, missedFactor } = headroom;
  const share = modelWalWrites(cluster).writes(readValue) / modelWalWrites(planned).writes(readValue) || 1;
  const factor = share * headroom.factor;
  return {
    factor,
    missedFactor: missedFactor && share * missedFactor,
    isLowerBound,
    isShort: factor < (isLowerBound ? 1 : growth),
  };
}

function computeWriteLoad(cluster: Cluster, isStrict?: boolean): WriteLoad {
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

export function computeDiskLoad(
  cluster: Cluster,
  overhead: Overhead,
  sizing = sizeCluster(cluster, overhead, 1),
): DiskLoad {
  return { sizing, databaseBytes: expectedDatabaseBytes(cluster, overhead), ...computeWriteLoad(cluster) };
}

function assessCurrentVolume(
  disk: SizedDisk,
  loadAt: (factor: number) => DiskLoad,
  load: DiskLoad,
): NonNullable<ClusterNeeds['order']['present']> {
  // If the disk's name has no size, the recommended size is assumed.
  const sizeBytes = disk.sized.sizeGiB * GIB;
  const lacks = shortfallsWithNeeds(disk, load, sizeBytes);
  // An assumed shortfall does not set an upgrade date.
  const mustChange = lacks.some(({ isAssumed }) => !isAssumed);
  return {
    isSizeKnown: (disk.given?.sizeGiB ?? disk.volume?.sizeBytes) !== undefined,
    lacks,
    growthFactor: maxGrowthFactor((factor) =>
      shortfalls(disk, loadAt(factor), sizeBytes).every(({ isAssumed }) => isAssumed && mustChange),
    ),
  };
}

/** The nearest size limit. The node and pod limits do not apply without Kubernetes, and managed services set their own. */
export function nearestSizeLimit(cluster: Cluster, overhead: Overhead, sizing: Sizing): SizeLimit {
  const { nodes, pods, hasKubernetes = true, present } = cluster;
  const size = hasKubernetes && !present?.managed ? { nodes, pods } : { nodes: 0, pods: 0 };
  return nearestLimit({ ...size, databaseBytes: expectedDatabaseBytes(cluster, overhead) }, maxDatabaseBytes(sizing));
}

/**
 * The first volume limit that a growing cluster reaches. An unspecified size is no limit. The search is over node counts, so that the
 * result does not depend on the starting size.
 */
function findVolumeLimit(
  disk: SizedDisk,
  nodes: number,
  resizedLoad: (factor: number) => DiskLoad,
): ClusterNeeds['order']['volumeLimit'] {
  const unit = nodes || 1;
  let first: ReturnType<typeof shortfalls>[number] | undefined;
  // The binary search ends next to the last failing size, so `first` holds the limiting resource.
  const maxNodes = maxGrowthFactor((size) => {
    const [lack] = shortfalls(disk, resizedLoad(size / unit), (disk.given?.sizeGiB ?? Infinity) * GIB);
    first = lack ?? first;
    return lack === undefined;
  });
  return maxNodes === null ? undefined : { resource: first!.resource, growthFactor: maxNodes / unit };
}

function guideFor(writesPerS: number, nodes: number): (typeof HARDWARE_GUIDE)[number] {
  return (
    HARDWARE_GUIDE.find((tier, i) => nodes <= tier.nodes && writesPerS < (GUIDE_REQUESTS_PER_S[i] ?? 0)) ??
    HARDWARE_GUIDE.at(-1)!
  );
}

type Order = ClusterNeeds['order'];

const STEPS = 4;
const CURVE_POINTS = 40;

/**
 * IOPS vs. cost: the predicted latency and price of one disk type at increasing IOPS. Varies only the IOPS. Size and throughput stay
 * as recommended, unless the provider requires more for those IOPS.
 */
function computeIopsSteps(disk: SizedDisk | undefined, demand: Demand): Pick<Order, 'steps' | 'byIops'> {
  const { load } = demand;
  const savedS = disk?.savedS ?? 0;
  const need = diskNeed(load, disk?.savedS);
  const provisioned = disk && provisionVolume(disk, disk.sized)?.sized;
  const order = { iops: (provisioned ?? need).iops, mibPerS: (provisioned ?? need).mibPerS };
  const latencyAt = (speed: Speed): NonNullable<Order['byIops']>[number] => {
    const latency = predictLatency({ ...speed, savedS }, writeRatesWithBursts(load));
    return {
      iops: speed.iops,
      burstSyncMs: latency.burst().walFsyncMs.p99!,
      compactionCommitMs: latency.compactionCommitMs,
    };
  };
  const stepAt = (iops: number): NonNullable<Order['steps']>[number] => {
    const mibPerS = Math.max(need.mibPerS, disk?.given?.mibPerS ?? 0);
    const volume = disk && provisionVolume(disk, { sizeGiB: disk.sized.sizeGiB, iops, mibPerS });
    const pricePerMonth = volume ? monthlyPrice(volume, order, demand) : null;
    return { ...latencyAt(volume?.sized ?? { ...order, iops }), pricePerMonth };
  };
  // The current volume can have fewer IOPS than recommended.
  const highest = stepAt(Math.max(order.iops, need.iops));
  const larger = [2, 4, 8].map((factor) => stepAt(factor * highest.iops));
  const all = [stepAt(need.minimum.iops), stepAt(order.iops), highest, ...larger];
  const steps = all.filter(({ iops }, i) => iops !== all[i - 1]?.iops).slice(0, STEPS);
  const [from, to] = [need.minimum.iops / 2, steps.at(-1)!.iops];
  return {
    steps,
    byIops: Array.from({ length: CURVE_POINTS + 1 }, (_, i) =>
      latencyAt({ ...order, iops: Math.round(from * (to / from) ** (i / CURVE_POINTS)) }),
    ),
  };
}
