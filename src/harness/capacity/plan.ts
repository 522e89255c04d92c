/** Computes a plan in steps: the needs, a row per resource, the actions for those rows, and then the fields of the stored plan. */
import { definedOf } from '../../common/base/defined.ts';
import { answerState, STATE_VERDICTS } from '../judge/plan/answer.ts';
import type { ComputedNeeds, ComputedPlan } from '../judge/plan/computed.ts';
import { DEFAULT_THRESHOLDS } from '../judge/thresholds.ts';
import { buildAnswer } from './answer/answer.ts';
import { findExceededLimit, readNetworkLatency } from './answer/other-rows.ts';
import { presentQuotaBytes } from './answer/quota-row.ts';
import { readRows } from './answer/rows.ts';
import type { Cluster } from './estimate/cluster.ts';
import { assumedQuotaWarnings, currentState } from './estimate/current-state.ts';
import type { Input } from './estimate/estimate.ts';
import { splitFile } from './estimate/file-parts.ts';
import type { Hardware } from './limits/hardware.ts';
import { findMeasuredLimit } from './limits/measured-limit.ts';
import { forecastQuota } from './limits/quota-outlook.ts';
import { recommendSettings } from './order/settings.ts';
import { computeParts, type PlanParts } from './parts.ts';
import { describeHost } from './stored-host.ts';
import { hasFullQuota, type PlanOptions, type WorkloadPlan } from './workload-plan.ts';

const { rttAcrossZones } = DEFAULT_THRESHOLDS;

export function computePlan(options: PlanOptions): { plan: ComputedPlan; parts: PlanParts } {
  const parts = computeParts(options);
  const rows = readRows(parts);
  const host = rows.host && describeHost(parts, rows.host);
  const answer = buildAnswer(parts, rows);
  const { fullest } = parts;
  const plan = {
    verdict: STATE_VERDICTS[answer.state],
    answer,
    ...describeParts(parts),
    outlook: {
      ...fullest.outlook,
      verdict: STATE_VERDICTS[answerState([rows.quota])],
      forecast: forecastQuota(fullest.subject, fullest.forecast),
    },
    ...definedOf({ host }),
  };
  return { plan, parts };
}

/** The fields that describe the inputs and the estimates. */
function describeParts(parts: PlanParts): Omit<ComputedPlan, 'answer' | 'outlook'> {
  const { options, cluster, workloads, forecast, hardware, hardwareNow } = parts;
  const { source, growthPerMonth, target, managed, peerRttMs = rttAcrossZones.value } = options;
  const { planned, assumptions } = workloads[0]!;
  const { needs, axes } = hardware;
  const now = withIopsSteps(hardwareNow);
  const { currency, region, asOf, sources } = hardware.prices;
  return {
    kind: 'plan',
    current: currentState(cluster),
    file: { ...splitFile(cluster, hardwareNow.needs), ...definedOf({ member: fileMember(cluster) }) },
    source,
    members: cluster.members,
    mainAssumption: assumptions[0],
    ...now,
    horizon: { from: forecast.today, until: forecast.horizonDay, months: forecast.horizon.months },
    byMonth: forecast.byMonth(planned.cluster),
    settings: managed ? [] : recommendSettings(cluster, needs, peerRttMs),
    prices: { currency, region, asOf, sources },
    inputs: mergeInputs(workloads),
    warnings: [...assumedQuotaWarnings(cluster), ...listWarnings(parts)],
    growthPerMonth,
    ...definedOf({
      beyond: findExceededLimit(parts),
      isQuotaFull: workloads.some(({ now }) => hasFullQuota(now)) || undefined,
      managed,
      presentQuotaBytes: presentQuotaBytes(parts),
      network: readNetworkLatency(parts),
      measuredLimit: findMeasuredLimit(options, axes, forecast),
      leftOut: cluster.leftOut,
      contents: cluster.contents,
      target: target && withIopsSteps(hardware),
    }),
  };
}

function withIopsSteps({ needs, iopsSteps }: Hardware): ComputedNeeds {
  return { ...needs, order: { ...needs.order, ...iopsSteps() } };
}

/** A size from --database-size, or one that is projected from a run, is no member's. */
function fileMember({ measured, present }: Cluster): string | undefined {
  return measured && !measured.isGiven ? present?.member : undefined;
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

function listWarnings({ workloads, fullest }: PlanParts): string[] {
  return workloads.flatMap(({ now: { cluster }, outlook }) => {
    const warnings = [...(cluster.warnings ?? [])];
    if (outlook !== fullest.outlook && outlook.steps.some(({ savesBytes }) => savesBytes > 0))
      warnings.push('This workload needs its own steps to stay within the quota. Plan it alone to see them.');
    return workloads.length > 1 ? warnings.map((text) => `${cluster.workload}: ${text}`) : warnings;
  });
}
