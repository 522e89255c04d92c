/** Computes a plan: resource requirements, suitable disks, scaling limits, and ways to free space. */
import { UsageError } from '../../common/base/errors.ts';
import { findProvider, PROVIDERS, type PriceList, type ProviderName } from '../../common/disk-models/index.ts';
import { equalizedQuota } from '../judge/sizing.ts';
import { DEFAULT_THRESHOLDS } from '../judge/thresholds.ts';
import type { ComputedPlan } from '../judge/plan/computed.ts';
import { exceedsLimit } from '../judge/plan/limits.ts';
import { type Headroom, worstFirst } from '../results/run/index.ts';
import { scaleAll, type Cluster, isWorkloadOnly } from './estimate/cluster.ts';
import type { Input } from './estimate/estimate.ts';
import { recommendResources } from './order/order.ts';
import { maxBy } from './order/covering.ts';
import { recommendSettings } from './order/settings.ts';
import { currentBytes } from './order/sized-workload.ts';
import { DEFAULT_HORIZON } from './defaults.ts';
import type { Plan } from '../results/plan.ts';
import { assumedQuotaWarnings, currentState } from './estimate/current-state.ts';
import { judgeNetwork } from '../judge/plan/network.ts';
import { splitFile } from './estimate/file-parts.ts';
import { type Hardware, volumeBytes } from './limits/hardware.ts';
import { assessHost, resolveHost, type PlannedHost } from './limits/host.ts';
import { definedOf } from '../../common/base/defined.ts';

import { computeAnswer } from './answer/answer.ts';
import { STATE_VERDICTS } from '../judge/plan/answer.ts';
import { isBefore36 } from '../judge/wal.ts';
import { findMeasuredLimit } from './limits/measured-limit.ts';
import { hasFullQuota, type PlanOptions, planWorkload, untilSizeLimit, type WorkloadPlan } from './workload-plan.ts';

const { rttAcrossZones } = DEFAULT_THRESHOLDS;

/** What a plan was computed from. The replaced fields need it too. */
export interface PlanParts {
  /** Largest database first. */
  readonly workloads: readonly WorkloadPlan[];
  readonly hardwareNow: Hardware;
  /** After --what-if. */
  readonly hardware: Hardware;
  readonly host: PlannedHost;
  readonly headroom: Headroom | undefined;
}

function sizeParts(options: PlanOptions): PlanParts {
  const { source, growthPerMonth, target, headroom, otherWorkloads = [], months = DEFAULT_HORIZON.months } = options;
  const growth = (1 + growthPerMonth) ** months;
  const bytesAtHorizon = ({ planned }: WorkloadPlan): number =>
    currentBytes({ ...planned, cluster: scaleAll(planned.cluster, growth) });
  const workloads = [options.cluster, ...otherWorkloads]
    .flatMap((cluster) => planWorkload({ ...options, cluster }, months, growth) ?? [])
    .sort((a, b) => bytesAtHorizon(b) - bytesAtHorizon(a));
  if (workloads.length === 0) throw new UsageError(`${source}: no objects or writes to plan for`);

  const allNow = workloads.map(({ now }) => now);
  const allPlanned = workloads.map(({ planned }) => planned);
  const tested = headroom && { cluster: maxBy(allNow, currentBytes).cluster, headroom };
  const ordering = { ...options, ...selectPrices(options), growth, tested };
  const hardwareNow = recommendResources(allNow, ordering);
  const hardware = target ? recommendResources(allPlanned, ordering) : hardwareNow;
  return { workloads, hardwareNow, hardware, host: resolveHost(hardware, hardwareNow.needs, options.host), headroom };
}

/** Settings are free, so a lower snapshot count comes before more memory, and the user's own quota before a larger volume. */
function withFreeSettings(parts: PlanParts, options: PlanOptions): PlanParts {
  const { workloads, hardware, host } = parts;
  const { sizing, present } = hardware.needs.order;
  const canSave = ({ planned: { cluster, sizing } }: WorkloadPlan): boolean =>
    isBefore36(cluster.version) && sizing.snapshotCount > DEFAULT_THRESHOLDS.snapshotCount.value;
  const lacks = {
    lacksMemory:
      host.isGiven &&
      workloads.some(canSave) &&
      hardware.axes.growth(hardware.axes.horizon).some((use) => host.gauges.memory.share!(use) > 1),
    lacksSpace:
      sizing.quotaBytes > (equalizedQuota(sizing) ?? Infinity) &&
      hardware.volumes.some((volume) => volumeBytes(volume, present !== undefined) < sizing.volumeBytes),
  };
  if (!lacks.lacksMemory && !lacks.lacksSpace) return parts;
  const otherWorkloads = (options.otherWorkloads ?? []).map((cluster) => ({ ...cluster, ...lacks }));
  return sizeParts({ ...options, cluster: { ...options.cluster, ...lacks }, otherWorkloads });
}

export function computePlan(options: PlanOptions): { plan: ComputedPlan; parts: PlanParts } {
  const parts = withFreeSettings(sizeParts(options), options);
  const { workloads, hardware, host } = parts;
  const { forecast, planned } = workloads[0]!;
  const plan = describeParts(parts, options);
  const jobs = workloads.find((each) => each.planned.cluster.jobs)?.planned.cluster.jobs?.atOnce;
  const hasNodes =
    planned.cluster.hasKubernetes !== false && workloads.some((each) => !isWorkloadOnly(each.planned.cluster));
  const question = definedOf({
    nodes: (hasNodes && Math.round(hardware.needs.nodes)) || undefined,
    jobs: jobs && Math.round(jobs),
  });
  const { givenParameters = [], arePodsGiven = false, isGrowthAssumed = true } = options;
  const allPlanned = workloads.map((workload) => workload.planned);
  const context = { plan, question, workloads: allPlanned, hardware, host, forecast, givenParameters, arePodsGiven };
  const answer = computeAnswer(context, isGrowthAssumed);
  return { plan: { verdict: STATE_VERDICTS[answer.state], answer, ...plan }, parts };
}

function describeParts(parts: PlanParts, options: PlanOptions): Omit<ComputedPlan, 'answer'> {
  const { workloads, hardware, hardwareNow } = parts;
  const { source, growthPerMonth, target, managed, peerRttMs = rttAcrossZones.value } = options;
  const { planned, forecast, assumptions } = workloads[0]!;
  const { cluster } = maxBy(workloads, ({ now }) => currentBytes(now)).now;
  const { needs, axes } = hardware;
  const { currentQuotaBytes } = needs.order.sizing;
  const outlook = worstFirst(workloads.map((workload) => workload.outlook))[0]!;
  const allPlanned = workloads.map((workload) => workload.planned);
  const { currency, region, asOf, sources } = hardware.prices;
  return {
    schemaVersion: 1,
    kind: 'plan',
    outlook,
    current: currentState(cluster),
    file: { ...splitFile(cluster, hardwareNow.needs), ...definedOf({ member: fileMember(cluster) }) },
    source,
    members: cluster.members,
    mainAssumption: assumptions[0],
    ...hardwareNow.needs,
    horizon: { from: forecast.today, until: forecast.horizonDay, months: forecast.horizon.months },
    byMonth: forecast.byMonth(planned.cluster),
    settings: managed ? [] : recommendSettings(cluster, needs, peerRttMs),
    prices: { currency, region, asOf, sources },
    inputs: mergeInputs(workloads),
    warnings: [...assumedQuotaWarnings(cluster), ...listWarnings(workloads, outlook)],
    growthPerMonth,
    ...definedOf({
      beyond: findExceededLimit(parts),
      isQuotaFull: workloads.some(({ now }) => hasFullQuota(now)) || undefined,
      managed,
      presentQuotaBytes: currentQuotaBytes === undefined ? cluster.testedQuotaBytes : currentQuotaBytes,
      network: managed ? undefined : judgeNetwork(options.peerRttMs, cluster.members),
      host: needs.disks[0] && assessHost(hardware, parts.host, allPlanned, forecast),
      measuredLimit: findMeasuredLimit(options, axes, forecast),
      leftOut: cluster.leftOut,
      contents: cluster.contents,
      target: target && needs,
    }),
  };
}

/** A size from --database-size, or one that is projected from a run, is no member's. */
function fileMember({ measured, present }: Cluster): string | undefined {
  return measured && !measured.isGiven ? present?.member : undefined;
}

/** The Kubernetes or etcd limit that any workload exceeds first within the horizon. */
function findExceededLimit({ workloads, hardware: { needs, axes } }: PlanParts): Plan['beyond'] {
  return workloads
    .flatMap((workload) => {
      const { limit, factor } = untilSizeLimit(workload, needs.order.sizing, axes.horizon);
      return exceedsLimit(limit, 1)
        ? { figure: limit.id, most: limit.needed, day: workload.forecast.dueDay(factor) }
        : [];
    })
    .sort((a, b) => a.day.localeCompare(b.day))[0];
}

/** An input that only some workloads have is marked with their names. */
function mergeInputs(workloads: readonly WorkloadPlan[]): Input[] {
  const key = ({ name, origin }: Input): string => `${origin} ${name}`;
  const distinct = new Map(workloads.flatMap(({ inputs }) => inputs).map((input) => [key(input), input]));
  return [...distinct].map(([id, input]) => {
    const users = workloads.filter(({ inputs }) => inputs.map(key).includes(id)).map(({ now }) => now.cluster.workload);
    return users.length === workloads.length ? input : { ...input, name: `${input.name} (${users.join(', ')})` };
  });
}

function listWarnings(workloads: readonly WorkloadPlan[], shown: ComputedPlan['outlook']): string[] {
  return workloads.flatMap(({ now: { cluster }, outlook }) => {
    const warnings = [...(cluster.warnings ?? [])];
    if (outlook !== shown && outlook.steps.some(({ savesBytes }) => savesBytes > 0))
      warnings.push('This workload needs its own steps to stay within the quota. Plan it alone to see them.');
    return workloads.length > 1 ? warnings.map((text) => `${cluster.workload}: ${text}`) : warnings;
  });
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
