/** The caveats of a plan: what was tested, what is assumed or not included, and what is extrapolated. */
import { plannedSize } from '../../../judge/plan/chosen.ts';
import { type ValidatedLimit, exceededValidatedLimit } from '../../../judge/plan/limits.ts';
import type { Plan } from '../../../results/plan.ts';
import {
  pluralize,
  formatBytes,
  formatCount,
  formatMs,
  formatPercent,
  formatSeconds,
} from '../../../format/figures.ts';
import type { Fact } from '../../blocks.ts';
import { lookUpWording, type Wording } from '../../../wording/wording.ts';
import { headroomText } from '../../../wording/load.ts';
import { jobDurationSuffix } from '../../../wording/probe-knee.ts';
import { joined } from '../phrases.ts';
import { growthFactor } from './growth.ts';

const EXTRAPOLATION_TEXTS: Wording<ValidatedLimit, string> = {
  nodes: ({ needed }) => `Estimates above ${pluralize(needed, 'node')} are extrapolated.`,
  databaseBytes: ({ needed }) => `Estimates above a database size of ${formatBytes(needed)} are extrapolated.`,
  writesPerS: ({ needed }) => `Estimates above ${formatCount(needed)} writes/s are extrapolated.`,
};

/** Says that the plan is extrapolated. Undefined if the cluster stays within the validated sizes. */
export function extrapolationText(plan: Plan): string | undefined {
  const { nodes, databaseBytes, writesPerS } = plannedSize(plan);
  // Free pages do not grow with the cluster.
  const largestBytes = Math.max(databaseBytes.value, plan.byMonth.at(-1)!.bytes);
  const today = { nodes, databaseBytes: largestBytes / growthFactor(plan), writesPerS: writesPerS.value };
  const limit = exceededValidatedLimit(today, growthFactor(plan));
  return limit && lookUpWording(EXTRAPOLATION_TEXTS, limit, undefined);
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

/** What the estimate leaves out, and how to include it. An answer has that among its assumptions. */
export function notIncludedText({ answer, leftOut, managed, order }: Plan): string | undefined {
  if (answer !== undefined || leftOut === undefined || order.sizing.isMeasured) return undefined;
  const texts = {
    operators: 'Operators and their custom resources, which can be most of a database.',
    'all-but-load': 'All objects outside this workload, such as custom resources.',
  };
  return `${texts[leftOut]} To measure them, use ${managed ? '--apiserver' : '--snapshot FILE'}.`;
}

/** Only if the user did not give the retention. */
export function retentionFact({ jobs, answer }: Plan): Fact {
  const isAssumed = answer?.assumptions.some(({ id }) => id === 'keep-finished' || id === undefined) ?? true;
  if (!isAssumed) return ['Finished runs', undefined];
  return [
    'Finished runs',
    jobs?.pipeline &&
      `Kept for ${formatSeconds(jobs.pipeline.keptS)}, so check that keep-finished matches your setup. The Tekton operator prunes once a day (keep-finished=24h). Plain Tekton and Argo keep finished runs by default, which eventually fills any quota.`,
  ];
}
