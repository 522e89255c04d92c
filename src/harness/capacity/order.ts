/** What to order for each member: room for bursts, lists and maintenance at the end of the plan. */
import { providerOf, type PriceList, type ProviderName } from '../../common/disk-models/index.ts';
import { DEFAULT_THRESHOLDS, quotaFor } from '../judge/index.ts';
import { cpusFor, machineOf, memoryBytesFor } from '../judge/plan/machine.ts';
import {
  bestOf,
  type DiskLoad,
  diskNeed,
  grownLoad,
  isBeyond,
  lacksOf,
  MOST_DATABASE_BYTES,
  MOST_SAVED_S,
  mostGrowth,
  nearestLimit,
  type SizeLimit,
} from '../judge/plan/index.ts';
import { PAGE_BYTES } from '../judge/disk/writes.ts';
import { BEYOND_LIMITS } from '../report/wording/disk-models.ts';
import { formatShare } from '../results/run/index.ts';
import { LOG_ENTRIES, logEntriesOf, scaled, type Cluster } from './cluster.ts';
import { type Candidate, isVolume, offerOf, raised, type Sized, sizedFor } from './disks.ts';
import { estimate, readValue, times } from './estimate.ts';
import { hasAssumedSizes } from './jobs-fit.ts';
import { databaseOf, logOf, needsOf, type Overhead } from './needs.ts';
import { stepsOf } from './steps.ts';
import type { ClusterNeeds, Estimate, Offer } from './document.ts';

export const USUAL_HORIZON = { months: 24, growthPerMonth: 0.02 };
/** The least that is planned for, because bursts are shorter than any scrape interval. Source: profiles/kubectl-apply-storm.yaml. */
export const USUAL_BURST_FACTOR = 3;

export const GUIDE_SOURCE =
  'etcd, hardware recommendations: https://github.com/etcd-io/website/blob/f45bc9589983/content/en/docs/v3.5/op-guide/hardware.md';

/** Its examples for AWS. */
const GUIDE = [
  { nodes: 50, machine: 'm4.large', cpus: 2, memoryGB: 8, iops: 3600, megabytesPerS: 56.25 },
  { nodes: 250, machine: 'm4.xlarge', cpus: 4, memoryGB: 16, iops: 6000, megabytesPerS: 93.75 },
  { nodes: 1000, machine: 'm4.2xlarge', cpus: 8, memoryGB: 32, iops: 8000, megabytesPerS: 125 },
  { nodes: 3000, machine: 'm4.4xlarge', cpus: 16, memoryGB: 64, iops: 16_000, megabytesPerS: 250 },
];
/** From these rates on, the guide names its next example. */
const GUIDE_REQUESTS_PER_S = [200, 1000, 10_000];

const GIB = 2 ** 30;
const YEAR_S = 365.25 * 86_400;
const { quotaFullShare } = DEFAULT_THRESHOLDS;

interface OrderOptions {
  /** How many times larger the cluster is at the end of the plan. */
  readonly growth: number;
  readonly disks: readonly Candidate[];
  readonly prices: PriceList;
  /** By default that of the disk to take. */
  readonly provider?: ProviderName | undefined;
  readonly isStrict?: boolean | undefined;
}

export function orderFor(cluster: Cluster, overhead: Overhead, options: OrderOptions): ClusterNeeds {
  const { growth, disks, prices } = options;
  // Memory is ordered for the version that needs most, unless the version is known.
  const logEntries = cluster.logEntries ?? logEntriesOf('3.5');
  const uses = needsOf({ ...cluster, logEntries }, overhead);
  const databaseBytes = times(uses.databaseBytes, growth);
  const quotaBytes = quotaRange(databaseBytes, cluster);
  const today = diskLoadOf(cluster, uses, options.isStrict);
  const loadAt = (factor: number): DiskLoad => ({
    ...grownLoad(today, factor),
    quotaBytes: quotaRange(times(uses.databaseBytes, factor), cluster).value,
  });
  const load = loadAt(growth);
  const demand = { resizedLoad: resizedLoads(cluster, overhead, today), load, members: cluster.members, prices };
  const hasPresent = disks.length === 1 && isVolume(disks[0]!);
  const volumes = disks.map((disk) => sizedFor(disk, load, hasPresent));
  const present = hasPresent ? presentOf(volumes[0]!, loadAt, load) : undefined;
  if (present?.lacks.some(({ isAssumed }) => !isAssumed)) volumes.push(...[raised(volumes[0]!, load) ?? []].flat());
  const offers = volumes.map((disk) => offerOf(disk, demand));
  const [chosen, ...tied] = bestOf(offers);
  const volume = chosen ? volumes[offers.indexOf(chosen)] : hasPresent ? volumes[0] : undefined;
  const { sizeBytes, ...need } = diskNeed(load, volume?.savedS);
  const needs = needsOf(cluster, overhead, (chosen?.mibPerS ?? need.mibPerS) * 2 ** 20);
  const listBytes = growth * Math.max(...uses.kinds.map(({ count, valueBytes }) => count * valueBytes));
  // The log in memory has a fixed number of entries, so it does not grow with the cluster.
  const growingBytes = needsOf({ ...cluster, logEntries: 0 }, overhead).memoryBytes.value;
  const memoryFor = ({ memoryBytes }: typeof uses): number =>
    memoryBytesFor(memoryBytes.value + (growth - 1) * growingBytes, databaseBytes.value, listBytes);
  const machineMemoryBytes = memoryFor(uses);
  const newerMemoryBytes = memoryFor(needsOf({ ...cluster, logEntries: LOG_ENTRIES }, overhead));
  const cpus = cpusFor(need.burstWritesPerS, listBytes);
  // Each sync writes the last page of the WAL again.
  const writtenBytesPerYear = growth * (uses.diskBytesPerS.value + uses.walSyncsPerS.value * PAGE_BYTES) * YEAR_S;
  const provider =
    options.provider ??
    (chosen && chosen.confidence !== 'measured' ? providerOf([chosen, ...tied].map(({ name }) => name)) : undefined);
  // What a volume must do within milliseconds, a machine need not sustain.
  const { iops, mibPerS } = diskNeed(load, MOST_SAVED_S);
  const machine = { iops, mibPerS, cpus: cpus.recommended, memoryBytes: machineMemoryBytes };
  const limit = limitOf(cluster, uses.databaseBytes);
  const volumeLimit =
    disks.length === 1 ? volumeLimitOf(volumes[0]!, cluster, overhead, demand.resizedLoad) : undefined;
  const restsOnSizes = hasAssumedSizes(cluster) && databaseBytes.high > MOST_DATABASE_BYTES;
  const now = diskNeed(loadAt(1), volume?.savedS);
  return {
    nodes: cluster.nodes,
    pods: cluster.pods,
    ...needs,
    quotaBytes,
    diskSizeBytes: sizeBytes,
    machineMemoryBytes,
    disks: isBeyond(limit, growth) || restsOnSizes ? offers.map(withoutPass) : offers,
    order: {
      ...need,
      cpus: cpus.recommended,
      minimum: { ...need.minimum, cpus: cpus.minimum },
      disk: chosen?.name ?? null,
      today: { sizeBytes: now.sizeBytes, iops: now.iops, mibPerS: now.mibPerS },
      sustained: { iops, mibPerS },
      ...(present && { present }),
      ...(restsOnSizes && { restsOnSizes }),
      ...(volumeLimit && { volumeLimit }),
      ...(newerMemoryBytes < machineMemoryBytes && { newerMemoryBytes }),
      ...stepsOf(volume, demand),
      tiedWith: tied.map(({ name }) => name),
      writtenBytesPerYear,
      ...(provider && { machine: machineOf(provider, machine, writtenBytesPerYear, chosen?.name) }),
      databaseBytes,
      defragmentS: times(needs.defragmentS, growth),
      restoreS: times(needs.restoreS, growth),
      catchUpS: times(needs.catchUpS, growth),
      guide: guideFor(load.writesPerS, growth * cluster.nodes),
    },
  };
}

export function diskLoadOf(cluster: Cluster, uses: ReturnType<typeof needsOf>, isStrict?: boolean): DiskLoad {
  return {
    writesPerS: uses.writesPerS.value,
    walBytesPerS: uses.walBytesPerS.value,
    pods: cluster.pods,
    quotaBytes: quotaRange(uses.databaseBytes, cluster).value,
    burstFactor: Math.max(USUAL_BURST_FACTOR, cluster.burstFactor ?? 0),
    databaseBytes: uses.databaseBytes.value,
    isStrict,
  };
}

function presentOf(
  disk: Sized,
  loadAt: (factor: number) => DiskLoad,
  load: DiskLoad,
): NonNullable<ClusterNeeds['order']['present']> {
  // A size that the name leaves open is the recommended one.
  const sizeBytes = disk.sized.sizeGiB * GIB;
  const lacks = lacksOf(disk, load, sizeBytes);
  // An assumption sets no date by which a volume must be changed.
  const mustChange = lacks.some(({ isAssumed }) => !isAssumed);
  return {
    isSizeKnown: (disk.given?.sizeGiB ?? disk.volume?.sizeBytes) !== undefined,
    lacks,
    growthFactor: mostGrowth((factor) =>
      lacksOf(disk, loadAt(factor), sizeBytes).every(({ isAssumed }) => isAssumed && mustChange),
    ),
  };
}

/** The "nodes" of another program are not those of Kubernetes. */
export function limitOf({ nodes, pods, hasKubernetes = true }: Cluster, { value: databaseBytes }: Estimate): SizeLimit {
  return nearestLimit(hasKubernetes ? { nodes, pods, databaseBytes } : { nodes: 0, pods: 0, databaseBytes });
}

function withoutPass(offer: Offer): Offer {
  return offer.verdict === 'pass' ? { ...offer, verdict: 'inconclusive', text: BEYOND_LIMITS } : offer;
}

/** Only the quota stays that of today. The disks of a plan ask for the same sizes. */
function resizedLoads(cluster: Cluster, overhead: Overhead, today: DiskLoad): (factor: number) => DiskLoad {
  const known = new Map<number, DiskLoad>();
  const loadAt = (factor: number): DiskLoad => {
    const other = scaled(cluster, factor);
    const { writes, bytes } = logOf(other);
    const databaseBytes = databaseOf(other, overhead)(readValue);
    return { ...today, writesPerS: writes(readValue), walBytesPerS: bytes(readValue), pods: other.pods, databaseBytes };
  };
  return (factor) => known.get(factor) ?? known.set(factor, loadAt(factor)).get(factor)!;
}

/** A size that the name leaves open is no limit. It searches among numbers of nodes, so that every start tries the same clusters. */
function volumeLimitOf(
  disk: Sized,
  cluster: Cluster,
  overhead: Overhead,
  resizedLoad: (factor: number) => DiskLoad,
): ClusterNeeds['order']['volumeLimit'] {
  const unit = cluster.nodes || 1;
  const lacksAt = (size: number): ReturnType<typeof lacksOf> => {
    const quota = quotaRange(estimate(databaseOf(scaled(cluster, size / unit), overhead)), cluster);
    return lacksOf(
      disk,
      { ...resizedLoad(size / unit), quotaBytes: quota.value },
      (disk.given?.sizeGiB ?? Infinity) * GIB,
    );
  };
  let first: ReturnType<typeof lacksOf>[number] | undefined;
  // The search ends between the last size that is carried and the last that is not.
  const most = mostGrowth((size) => {
    const [lack] = lacksAt(size);
    first = lack ?? first;
    return lack === undefined;
  });
  return most === null ? undefined : { resource: first!.resource, growthFactor: most / unit };
}

function guideFor(writesPerS: number, nodes: number): (typeof GUIDE)[number] {
  return GUIDE.find((one, i) => nodes <= one.nodes && writesPerS < (GUIDE_REQUESTS_PER_S[i] ?? 0)) ?? GUIDE.at(-1)!;
}

/** A quota costs nothing until it is used, so it covers the high end of the estimate, as far as etcd's recommended maximum does. */
export function bytesUnderQuota({ value, high }: Estimate): number {
  return Math.max(value, Math.min(high, MOST_DATABASE_BYTES - 1));
}

export function quotaRange(database: Estimate, { present }: Cluster): Estimate {
  return {
    value: quotaFor(bytesUnderQuota(database), present),
    low: quotaFor(database.low, present),
    high: quotaFor(database.high, present),
    because: [
      `The database should use at most ${formatShare(quotaFullShare.value)} of the quota (${quotaFullShare.source})`,
    ],
  };
}
