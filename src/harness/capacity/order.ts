/** The recommended resources per member, with room for bursts, lists and maintenance at the horizon. */
import { providerOf, type PriceList, type ProviderName } from '../../common/disk-models/index.ts';
import type { ComputedNeeds } from '../judge/plan/computed.ts';
import { cpusFor, machineOf } from '../judge/plan/machine.ts';
import {
  bestOf,
  type DiskLoad,
  diskNeed,
  isBeyond,
  lacksOf,
  MOST_SAVED_S,
  mostGrowth,
  nearestLimit,
  shortfalls,
  type SizeLimit,
  withoutPass,
} from '../judge/plan/index.ts';
import type { WriteLoad } from '../judge/plan/load.ts';
import { maxDatabaseBytes, withVolume } from '../judge/sizing.ts';
import { PAGE_BYTES } from '../judge/disk/writes.ts';
import type { Headroom, Sizing } from '../results/run/index.ts';
import { checkAssumedSizes } from './assumed-size.ts';
import { grown, scaled, type Cluster } from './cluster.ts';
import { type Candidate, isVolume, offerOf, orderable, raised, type Sized, sizedFor } from './disks.ts';
import { readValue } from './estimate.ts';
import { largestListBytes, planMemory } from './memory.ts';
import { databaseOf, databaseSize, logOf, needsOf, type Overhead } from './needs.ts';
import { releasedOrderQuota, releasedQuotaBytes } from './released-quota.ts';
import { sizeCluster } from './sizing.ts';
import { stepsOf } from './steps.ts';
import type { ClusterNeeds } from '../results/plan.ts';

/** The minimum burst factor, used because bursts are shorter than any scrape interval. Source: profiles/kubectl-apply-storm.yaml. */
export const USUAL_BURST_FACTOR = 3;

/** AWS instance sizes from etcd's hardware guide. */
const GUIDE = [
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

export function orderFor(given: Cluster, overhead: Overhead, options: OrderOptions): ComputedNeeds {
  const { growth, disks, prices, isStrict } = options;
  const databaseBytes = databaseSize(grown(given, growth), overhead);
  const sizing = withVolume({ ...sizeCluster(given, overhead, growth), databaseBytes: databaseBytes.value });
  // The estimates assume that the recommended settings are applied.
  const cluster = { ...given, settings: { ...given.settings, snapshotCount: sizing.snapshotCount } };
  const last = grown(cluster, growth);
  // The quota is set today, so the volume must hold it from today on.
  const grownLoad = (factor: number): DiskLoad =>
    diskLoadOf(grown(cluster, factor), overhead, isStrict, factor <= growth ? sizing : undefined);
  const load = grownLoad(growth);
  const resizedLoad = (factor: number): DiskLoad => diskLoadOf(scaled(cluster, factor), overhead, isStrict);
  const resizedWrites = (factor: number): WriteLoad => writeLoadOf(scaled(cluster, factor), isStrict);
  const demand = { resizedWrites, load, members: cluster.members, prices };
  const hasPresent = disks.length === 1 && isVolume(disks[0]!);
  const volumes = disks.map((disk) => sizedFor(disk, load, hasPresent));
  const present = hasPresent ? presentOf(volumes[0]!, grownLoad, load) : undefined;
  const larger = present?.lacks.some(({ isAssumed }) => !isAssumed) ? raised(volumes[0]!, load) : undefined;
  if (larger) volumes.push(larger);
  const offers = volumes.map((disk) => offerOf(disk, demand));
  const [chosen, ...tied] = bestOf(offers);
  const volume = chosen ? volumes[offers.indexOf(chosen)] : hasPresent ? volumes[0] : undefined;
  const { sizeBytes, ...need } = diskNeed(load, volume?.savedS);
  const diskBytesPerS = (chosen?.mibPerS ?? need.mibPerS) * 2 ** 20;
  const uses = needsOf(last, overhead, diskBytesPerS);
  const { machineMemoryBytes, maxDatabaseBytesWith, ...memory } = planMemory(last, overhead);
  const cpus = cpusFor(need.burstWritesPerS, largestListBytes(uses));
  // Each fsync rewrites the last page of the WAL.
  const writtenBytesPerYear = (uses.diskBytesPerS.value + uses.walSyncsPerS.value * PAGE_BYTES) * YEAR_S;
  const provider =
    options.provider ??
    (chosen && chosen.confidence !== 'measured' ? providerOf([chosen, ...tied].map(({ name }) => name)) : undefined);
  // The instance does not need to sustain the volume's sub-second peaks.
  const { iops, mibPerS } = diskNeed(load, MOST_SAVED_S);
  const host = { iops, mibPerS, cpus: cpus.recommended, memoryBytes: machineMemoryBytes };
  const diskName = (volume ?? volumes[0])?.name;
  const machine = provider && machineOf(provider, host, { ...demand, diskName, writtenBytesPerYear });
  const addMemoryAtBytes = maxDatabaseBytesWith(machine?.instance?.memoryBytes ?? machineMemoryBytes);
  const volumeLimit = disks.length === 1 ? volumeLimitOf(volumes[0]!, cluster.nodes, resizedLoad) : undefined;
  const holder = hasPresent ? volumes[0] : volume;
  const sizes = checkAssumedSizes(cluster, uses, maxDatabaseBytes(sizing));
  const headroom = options.tested && headroomOf(cluster, options.tested, growth);
  const isInDoubt = isBeyond(limitOf(last, sizing), 1) || (sizes.restsOnSizes ?? headroom?.isShort);
  const now = diskNeed(grownLoad(1), volume?.savedS);
  return {
    nodes: cluster.nodes,
    pods: cluster.pods,
    ...needsOf(cluster, overhead, diskBytesPerS),
    quotaBytes: releasedQuotaBytes(sizing, databaseBytes, cluster),
    diskSizeBytes: sizeBytes,
    machineMemoryBytes,
    disks: isInDoubt ? offers.map(withoutPass) : offers,
    order: {
      ...need,
      cpus: cpus.recommended,
      minimum: { ...need.minimum, cpus: cpus.minimum },
      disk: chosen?.name ?? null,
      volume: chosen && volume && (orderable(volume, volume.sized) ?? volume).name,
      sizing,
      quota: releasedOrderQuota(sizing, cluster, holder && holder.sized.sizeGiB * GIB),
      today: { sizeBytes: now.sizeBytes, iops: now.iops, mibPerS: now.mibPerS },
      sustained: { iops, mibPerS },
      ...(present && { present }),
      ...sizes,
      ...(headroom && { headroom }),
      ...(volumeLimit && { volumeLimit }),
      ...memory,
      ...(addMemoryAtBytes < sizing.quotaBytes && { addMemoryAtBytes }),
      ...stepsOf(volume, demand),
      tiedWith: tied.map(({ name }) => name),
      writtenBytesPerYear,
      ...(machine && { machine }),
      databaseBytes,
      defragmentS: uses.defragmentS,
      restoreS: uses.restoreS,
      catchUpS: uses.catchUpS,
      guide: guideFor(load.writesPerS, last.nodes),
    },
  };
}

/** Scales a run's headroom to the planned cluster. A lower bound is no evidence against further growth. */
function headroomOf(
  planned: Cluster,
  { cluster, headroom }: NonNullable<OrderOptions['tested']>,
  growth: number,
): ClusterNeeds['order']['headroom'] {
  const { isLowerBound, missedFactor } = headroom;
  const share = logOf(cluster).writes(readValue) / logOf(planned).writes(readValue) || 1;
  const factor = share * headroom.factor;
  return {
    factor,
    missedFactor: missedFactor && share * missedFactor,
    isLowerBound,
    isShort: factor < (isLowerBound ? 1 : growth),
  };
}

function writeLoadOf(cluster: Cluster, isStrict?: boolean): WriteLoad {
  const { writes, bytes } = logOf(cluster);
  return {
    writesPerS: writes(readValue),
    walBytesPerS: bytes(readValue),
    pods: cluster.pods,
    burstFactor: Math.max(USUAL_BURST_FACTOR, cluster.burstFactor ?? 0),
    isStrict,
  };
}

export function diskLoadOf(
  cluster: Cluster,
  overhead: Overhead,
  isStrict?: boolean,
  sizing: Sizing = sizeCluster(cluster, overhead, 1),
): DiskLoad {
  return { sizing, databaseBytes: databaseOf(cluster, overhead)(readValue), ...writeLoadOf(cluster, isStrict) };
}

function presentOf(
  disk: Sized,
  loadAt: (factor: number) => DiskLoad,
  load: DiskLoad,
): NonNullable<ClusterNeeds['order']['present']> {
  // If the disk's name has no size, the recommended size is assumed.
  const sizeBytes = disk.sized.sizeGiB * GIB;
  const lacks = lacksOf(disk, load, sizeBytes);
  // An assumed shortfall does not set an upgrade date.
  const mustChange = lacks.some(({ isAssumed }) => !isAssumed);
  return {
    isSizeKnown: (disk.given?.sizeGiB ?? disk.volume?.sizeBytes) !== undefined,
    lacks,
    growthFactor: mostGrowth((factor) =>
      shortfalls(disk, loadAt(factor), sizeBytes).every(({ isAssumed }) => isAssumed && mustChange),
    ),
  };
}

/** The nearest size limit. The node and pod limits do not apply without Kubernetes, and managed services set their own. */
export function limitOf({ nodes, pods, hasKubernetes = true, present }: Cluster, sizing: Sizing): SizeLimit {
  const size = hasKubernetes && !present?.isManaged ? { nodes, pods } : { nodes: 0, pods: 0 };
  return nearestLimit({ ...size, databaseBytes: sizing.databaseBytes }, maxDatabaseBytes(sizing));
}

/**
 * The first volume limit that a growing cluster reaches. An unspecified size is no limit. The search is over node counts, so that the
 * result does not depend on the starting size.
 */
function volumeLimitOf(
  disk: Sized,
  nodes: number,
  resizedLoad: (factor: number) => DiskLoad,
): ClusterNeeds['order']['volumeLimit'] {
  const unit = nodes || 1;
  let first: ReturnType<typeof shortfalls>[number] | undefined;
  // The binary search ends next to the last failing size, so `first` holds the limiting resource.
  const most = mostGrowth((size) => {
    const [lack] = shortfalls(disk, resizedLoad(size / unit), (disk.given?.sizeGiB ?? Infinity) * GIB);
    first = lack ?? first;
    return lack === undefined;
  });
  return most === null ? undefined : { resource: first!.resource, growthFactor: most / unit };
}

function guideFor(writesPerS: number, nodes: number): (typeof GUIDE)[number] {
  return GUIDE.find((one, i) => nodes <= one.nodes && writesPerS < (GUIDE_REQUESTS_PER_S[i] ?? 0)) ?? GUIDE.at(-1)!;
}
