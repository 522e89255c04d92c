/** What a plan's rows are computed from: the needs of its workloads, and the hardware that the user has or should order. */
import { UsageError } from '../../common/base/errors.ts';
import { findProvider, PROVIDERS, type PriceList, type ProviderName } from '../../common/disk-models/index.ts';
import { definedOf } from '../../common/base/defined.ts';
import type { Sharing } from '../judge/plan/host.ts';
import { isFull, needsAtMostRaise } from '../judge/plan/quota.ts';
import { DEFAULT_THRESHOLDS } from '../judge/thresholds.ts';
import { isBefore36 } from '../judge/wal.ts';
import type { Answer } from '../results/plan-answer.ts';
import { DEFAULT_HORIZON } from './defaults.ts';
import { type Cluster, isWorkloadOnly, scaleAll } from './estimate/cluster.ts';
import type { Forecast } from './limits/forecast.ts';
import { type Hardware, volumeBytes } from './limits/hardware.ts';
import { type PlannedHost, resolveHost, savesHostSize } from './limits/host.ts';
import { maxBy } from './order/covering.ts';
import { recommendResources } from './order/order.ts';
import { fitsOwnQuota, ownQuotaBytes } from './order/sizing.ts';
import type { Sizing } from '../results/run/index.ts';
import { currentBytes } from './order/sized-workload.ts';
import { type PlanOptions, planWorkload, type WorkloadPlan } from './workload-plan.ts';

export interface PlanParts {
  readonly options: PlanOptions;
  readonly question: Answer['question'];
  /** Today's cluster, under the workload with the largest database. */
  readonly cluster: Cluster;
  /** Largest database at the horizon first. */
  readonly workloads: readonly WorkloadPlan[];
  /** The workload that is hardest on the quota. */
  readonly fullest: WorkloadPlan;
  readonly forecast: Forecast;
  readonly hardwareNow: Hardware;
  /** After --what-if. */
  readonly hardware: Hardware;
  readonly host: PlannedHost;
  /** The sizing with the recommended quota, even if the user's volume has no room for that. */
  readonly advisedSizing: Sizing;
  /** The plan chooses the hosts and the volumes, and the cluster gets its settings from the start. */
  readonly isOrder: boolean;
  /** The user has described a disk, or has asked for one. */
  readonly judgesDisk: boolean;
}

/** What shares a host that the plan names. Without the number of nodes, an order is for etcd alone. */
function boughtSharing({ isOrder, host, question }: PlanParts): Sharing | undefined {
  return isOrder && question.nodes === undefined ? undefined : host.controlPlane;
}

function hasSmallVolume({ hardware }: PlanParts): boolean {
  const { sizing, present } = hardware.needs.order;
  return hardware.volumes.some((volume) => volumeBytes(volume, present !== undefined) < sizing.volumeBytes);
}

function withClusterFields(options: PlanOptions, fields: Partial<Cluster>): PlanOptions {
  const otherWorkloads = (options.otherWorkloads ?? []).map((cluster) => ({ ...cluster, ...fields }));
  return { ...options, cluster: { ...options.cluster, ...fields }, otherWorkloads };
}

/** Settings are free, so a lower snapshot count comes before more memory, and the user's own quota before a larger volume. */
export function computeParts(options: PlanOptions): PlanParts {
  const parts = sizeParts(options);
  const lacks = { lacksMemory: lacksMemory(parts), lacksSpace: lacksSpace(parts) };
  if (!lacks.lacksMemory && !lacks.lacksSpace) return parts;
  const resized = sizeParts(withClusterFields(options, lacks));
  return { ...resized, advisedSizing: lacks.lacksSpace ? parts.advisedSizing : resized.advisedSizing };
}

function lacksMemory(parts: PlanParts): boolean {
  const { workloads, hardware, isOrder } = parts;
  const canSave = ({ planned: { cluster, sizing } }: WorkloadPlan): boolean =>
    isBefore36(cluster.version) && sizing.snapshotCount > DEFAULT_THRESHOLDS.snapshotCount.value;
  if (!workloads.some(canSave)) return false;
  const uses = hardware.axes.growth(hardware.axes.horizon);
  if (isOrder) return savesHostSize(uses, boughtSharing(parts));
  return needsMoreMemory(parts);
}

function needsMoreMemory({ host, hardware: { axes } }: PlanParts): boolean {
  const { has, need } = host.gauges.memory;
  return host.isGiven && axes.growth(axes.horizon).some((use) => need!(use) > has);
}

/** Whether a volume is too small only for a quota that the database does not need. */
function lacksSpace(parts: PlanParts): boolean {
  const { cluster, workloads, hardware } = parts;
  const { sizing } = hardware.needs.order;
  const keepsQuota = ({ planned }: WorkloadPlan): boolean => fitsOwnQuota(planned.storedAtHorizon, planned.overhead);
  return sizing.quotaBytes > ownQuotaBytes(cluster) && hasSmallVolume(parts) && workloads.every(keepsQuota);
}

function sizeParts(options: PlanOptions): PlanParts {
  const { source, growthPerMonth, target, headroom, otherWorkloads = [], months = DEFAULT_HORIZON.months } = options;
  const growth = (1 + growthPerMonth) ** months;
  const bytesAtHorizon = ({ planned }: WorkloadPlan): number =>
    currentBytes({ ...planned, cluster: scaleAll(planned.cluster, growth) });
  const workloads = [options.cluster, ...otherWorkloads]
    .flatMap((cluster) => planWorkload({ ...options, cluster }, months, growth) ?? [])
    .sort((a, b) => bytesAtHorizon(b) - bytesAtHorizon(a));
  const [largest] = workloads;
  if (largest === undefined) throw new UsageError(`${source}: no objects or writes to plan for`);

  const allNow = workloads.map(({ now }) => now);
  const allPlanned = workloads.map(({ planned }) => planned);
  const { cluster } = maxBy(allNow, currentBytes);
  const ordering = { ...options, ...selectPrices(options), growth, tested: headroom && { cluster, headroom } };
  const hardwareNow = recommendResources(allNow, ordering);
  const hardware = target ? recommendResources(allPlanned, ordering) : hardwareNow;
  return {
    options,
    question: describeQuestion(workloads, hardware),
    cluster,
    workloads,
    fullest:
      workloads.find(({ quota }) => isFull(quota)) ??
      workloads.find(({ quota }) => !needsAtMostRaise(quota)) ??
      largest,
    forecast: largest.forecast,
    hardwareNow,
    hardware,
    host: resolveHost(hardware, hardwareNow.needs, options.host),
    advisedSizing: hardware.needs.order.sizing,
    ...chooseScope(options, hardware),
  };
}

/** A plan judges what the user has, and shops only for a new cluster or if it is asked to. */
function chooseScope(options: PlanOptions, { needs }: Hardware): Pick<PlanParts, 'isOrder' | 'judgesDisk'> {
  const { sizing, present, disk } = needs.order;
  const hasHost = options.host?.given !== undefined;
  const exists = hasHost || sizing.isMeasured || sizing.currentQuotaBytes !== undefined;
  const judgesDisk = needs.disks.length > 0 && !(exists && options.areDisksAssumed);
  return { judgesDisk, isOrder: judgesDisk && !hasHost && !sizing.isMeasured && !present && disk !== null };
}

function describeQuestion(workloads: readonly WorkloadPlan[], { needs }: Hardware): Answer['question'] {
  const clusters = workloads.map(({ planned }) => planned.cluster);
  const jobs = clusters.find((cluster) => cluster.jobs)?.jobs?.atOnce;
  const hasNodes = clusters[0]!.hasKubernetes !== false && !clusters.every(isWorkloadOnly);
  return definedOf({ nodes: (hasNodes && Math.round(needs.nodes)) || undefined, jobs: jobs && Math.round(jobs) });
}

function selectPrices(options: PlanOptions): { provider: ProviderName | undefined; prices: PriceList } {
  const named = options.disks.flatMap(({ name, confidence }) => (confidence === 'measured' ? [] : name));
  const provider = options.provider ?? findProvider(named);
  if (options.prices !== undefined) return { provider, prices: options.prices };
  const { prices } = PROVIDERS[provider ?? 'aws'];
  // For compatibility, a plan for named disks always has a price list's region and date, even if none of the disks is on that list.
  const lacksRegion = !prices.region && options.provider === undefined;
  return { provider, prices: lacksRegion ? PROVIDERS.aws.prices : prices };
}
