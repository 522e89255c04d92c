/** The caveats of a plan: what rules out a pass on any hardware, what is assumed or not included, and what is extrapolated. */
import { plannedSize } from '../../../judge/plan/chosen.ts';
import { type ValidatedLimit, exceededValidatedLimit } from '../../../judge/plan/limits.ts';
import type { Plan } from '../../../results/plan.ts';
import {
  pluralize,
  formatBytes,
  formatCount,
  formatMonth,
  formatMs,
  formatPercent,
  formatSeconds,
} from '../../../results/run/index.ts';
import type { Fact, Item } from '../../blocks.ts';
import { lookUpWording, type Wording } from '../../../wording/wording.ts';
import { headroomText } from '../../../wording/load.ts';
import { jobDurationSuffix } from '../../../wording/probe-knee.ts';
import { joined } from '../parts.ts';
import { growthFactor } from './growth.ts';

const EXTRAPOLATION_TEXTS: Wording<ValidatedLimit, string> = {
  nodes: ({ needed }) => `Estimates above ${pluralize(needed, 'node')} are extrapolated.`,
  databaseBytes: ({ needed }) => `Estimates above a database size of ${formatBytes(needed)} are extrapolated.`,
  writesPerS: ({ needed }) => `Estimates above ${formatCount(needed)} writes/s are extrapolated.`,
};

/** Says that the plan is extrapolated. Undefined if the cluster stays within the validated sizes. */
export function extrapolationText(plan: Plan): string | undefined {
  const { nodes, databaseBytes, writesPerS } = plannedSize(plan);
  const today = { nodes, databaseBytes: databaseBytes.value, writesPerS: writesPerS.value };
  const limit = exceededValidatedLimit(today, growthFactor(plan));
  return limit && lookUpWording(EXTRAPOLATION_TEXTS, limit, undefined);
}

/** The action to take about a Kubernetes limit, or a measured throughput. Undefined if the cluster stays within them. */
export function exceededLimitText(plan: Plan): string | undefined {
  const { beyond, horizon } = plan;
  const { headroom } = plannedSize(plan).order;
  if (beyond === undefined && headroom?.isShort)
    return `Test the new volume first: the run sustained ${headroomText(headroom)}, which does not cover this plan.`;
  if (beyond === undefined || beyond.figure === 'databaseBytes') return undefined;
  const { figure, most, day } = beyond;
  const limit = `the ${formatCount(most)} ${figure} that Kubernetes supports`;
  return day === horizon.from
    ? `Split the cluster: it exceeds ${limit}.`
    : `Split the cluster by ${formatMonth(day)}, when it exceeds ${limit}.`;
}

/** Says how to replace assumed object sizes with real ones. Undefined if they matter little. */
export function assumedSizeText(plan: Plan): string | undefined {
  const { assumedSize, restsOnSizes } = plannedSize(plan).order;
  // A plan for pipelines has its own warning about their sizes.
  if (plan.jobs?.pipeline !== undefined || (assumedSize === undefined && !restsOnSizes)) return undefined;
  const assumption = assumedSize
    ? `${formatPercent(assumedSize.share)} of the database is ${assumedSize.kind}, at an assumed ${formatBytes(assumedSize.valueBytes)} each.`
    : 'Object sizes are assumed.';
  return plan.managed
    ? `${assumption} Set --database-size to the value of apiserver_storage_size_bytes.`
    : `${assumption} Set --database-size to the value of apiserver_storage_size_bytes, or plan from a backup with --snapshot FILE.`;
}

export function slowNetworkText({ network }: Plan): string | undefined {
  if (network === undefined || network.verdict === 'pass') return undefined;
  const { peerRttMs, followerWriteMs, slowestReadMs, limitMs } = network;
  if (network.verdict === 'inconclusive')
    return `With a peer RTT of ${formatMs(peerRttMs)}, a read through a follower can take ${formatMs(slowestReadMs)} (limit ${formatMs(limitMs)}). Place the members closer together, or test your workload with etcdmark run PROFILE --link-rtt-ms ${peerRttMs} first.`;
  return `Place the members closer together: with a peer RTT of ${formatMs(peerRttMs)}, a write through a follower takes at least ${formatMs(followerWriteMs)} (limit ${formatMs(limitMs)}).`;
}

export function testedFact(plan: Plan): Fact {
  const { headroom } = plannedSize(plan).order;
  return ['Tested', headroom ? `The run sustained ${headroomText(headroom)}` : measuredLimitText(plan)];
}

/** Undefined if the disk has no measured limit, or has a fault that the limit does not replace. */
function measuredLimitText({ measuredLimit, disks }: Plan): string | undefined {
  if (!measuredLimit?.growthFactor || disks[0]?.reason === 'objection') return undefined;
  const { jobDurationS, databaseBytes, drainedS } = measuredLimit.conditions ?? {};
  return joined(
    [
      `The volume sustains ${measuredLimit.text}${jobDurationSuffix(jobDurationS)}, which overrides the estimated IOPS and throughput.`,
      databaseBytes !== undefined && `That limit applies to a database of up to about ${formatBytes(databaseBytes)}.`,
      drainedS !== undefined && `Burst credits that last over ${formatSeconds(drainedS)} would make it too high.`,
    ],
    ' ',
  );
}

/** The database size decides the memory, the instance and the volume, so its largest uncertainty is also that of the cost. */
export function mainAssumptionItem({ mainAssumption, managed, order }: Plan): Item | undefined {
  if (mainAssumption === undefined) return undefined;
  const advice = mainAssumption.startsWith('job duration')
    ? ' Longer jobs write less, and may need much smaller hardware. Set yours, as in --set job-duration=8m.'
    : order.sizing.isMeasured
      ? ''
      : ` To measure your cluster, use ${managed ? '--apiserver' : '--apiserver or --snapshot'}.`;
  return { title: 'Main assumption:', text: `the ${mainAssumption}.${advice}` };
}

/** What the estimate leaves out, and how to include it. */
export function notIncludedText({ leftOut, jobs, jobsFit, managed, order }: Plan): string | undefined {
  if (leftOut === undefined || order.sizing.isMeasured) return undefined;
  const isPlainCi = jobsFit !== undefined && jobs?.pipeline === undefined && jobsFit.pruning === undefined;
  const remedy = isPlainCi
    ? 'For CI pipelines, add --set system=tekton or argo.'
    : `To measure them, use ${managed ? '--apiserver' : '--snapshot FILE'}.`;
  const texts = {
    operators: 'Operators and their custom resources, which can be most of a database.',
    'all-but-load': 'All objects outside this workload, such as custom resources.',
  };
  return `${texts[leftOut]} ${remedy}`;
}

/** Warns before an upgrade of which a part may be needless. */
export function assumedShortfallText(plan: Plan): string | undefined {
  const { lacks = [] } = plannedSize(plan).order.present ?? {};
  const assumed = lacks
    .filter(({ isAssumed }) => isAssumed)
    .map(({ resource }) => (resource === 'iops' ? 'IOPS' : 'throughput'));
  if (assumed.length === 0 || assumed.length === lacks.length) return undefined;
  return `The volume needs more ${assumed.join(' and ')} only if it cannot burst, which is unknown. Before you pay for that, measure an identical volume: etcdmark probe DIRECTORY --find-knee`;
}
