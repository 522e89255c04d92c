/** What a reader of a plan's headline must know before taking a step for the quota. */
import { formatBytes, formatMonth, formatPercent } from '../../../format/figures.ts';
import { isAtLeast } from '../../../judge/plan/answer.ts';
import { plannedSize } from '../../../judge/plan/chosen.ts';
import { isLargePart } from '../../../judge/plan/quota.ts';
import { DEFAULT_THRESHOLDS } from '../../../judge/thresholds.ts';
import type { AnsweredPlan } from '../../../results/plan.ts';
import { fillTimeText } from '../../../wording/sizing.ts';
import { joined } from '../phrases.ts';
import { estimatesExistingCluster, findRow, hasAction, hasPurchase, isOrder, isRaiseInDoubt } from './coverage.ts';
import { doesTierLast, precedesOtherChanges } from './needs.ts';
import { emergencyText } from './outlook.ts';

export function listQuotaNotes(plan: AnsweredPlan): (string | undefined)[] {
  return [
    firstCheckText(plan) ?? confirmationText(plan),
    fallbackText(plan),
    uncompactedText(plan),
    unexplainedText(plan),
    raiseText(plan),
    tierText(plan),
  ];
}

/** An existing cluster shows its real size in a minute, and that can be far from the estimate. */
export function firstCheckText(plan: AnsweredPlan): string | undefined {
  if (hasAction(plan, 'measure-database')) return undefined;
  const { state } = findRow(plan, 'quotaBytes')!;
  const { isMeasured, isKubernetes } = plan.order.sizing;
  if (isAtLeast(state, 'tight') && isKubernetes && !isMeasured && !isOrder(plan) && !plan.target)
    return `first check the database’s size (estimated at ${formatBytes(plan.databaseBytes.value)} today)`;
  return hasPurchase(plan) && estimatesExistingCluster(plan)
    ? 'before you buy, plan from the cluster’s own data'
    : undefined;
}

function confirmationText(plan: AnsweredPlan): string | undefined {
  const isUnconfirmed = estimatesExistingCluster(plan) && !hasAction(plan, 'measure-database');
  return isUnconfirmed ? 'to confirm, plan from the cluster’s own data' : undefined;
}

/** What the measurement decides. */
function fallbackText(plan: AnsweredPlan): string | undefined {
  if (!isRaiseInDoubt(plan)) return undefined;
  const { quotaBytes, volumeBytes } = plannedSize(plan).order.sizing;
  return `then plan again; if the database needs it, raise the quota to ${formatBytes(quotaBytes)}, on volumes of ${formatBytes(volumeBytes)} or more`;
}

/** The quota is only tight if the plan cannot see whether anything compacts, but it may then fill within hours. */
function uncompactedText(plan: AnsweredPlan): string | undefined {
  const { fillsInS } = plannedSize(plan).order.sizing.autoCompaction ?? {};
  if (!fillsInS || !hasAction(plan, 'auto-compact') || isOrder(plan) || emergencyText(plan)) return undefined;
  return `if nothing compacts the history, it fills the quota in about ${fillTimeText(fillsInS)}`;
}

/** Unexplained data that exceeds the quota's margin can upset a pass, and the steps may not remove its cause. */
function unexplainedText(plan: AnsweredPlan): string | undefined {
  const { unexplainedBytes = 0, liveBytes = 0, fileBytes = 0 } = plan.file ?? {};
  // Without any objects, nothing could have explained it.
  const isLarge = liveBytes > 0 && isLargePart(unexplainedBytes, fileBytes);
  const finding = isLarge && `${formatPercent(unexplainedBytes / fileBytes)} of the database is unexplained`;
  if (hasAction(plan, 'measure-contents')) return joined([finding, unseenObjectsText(plan)], ', so ');
  if (!finding) return undefined;
  const marginBytes = (1 - DEFAULT_THRESHOLDS.quotaFullShare.value) * findRow(plan, 'quotaBytes')!.has!;
  return `${finding}, ${unexplainedBytes > marginBytes ? 'so find out what it holds' : 'but the estimate includes it'}`;
}

function unseenObjectsText({ answer: { unseenMemoryBytes } }: AnsweredPlan): string {
  const amount = unseenMemoryBytes ? `${formatBytes(unseenMemoryBytes)} more` : 'more';
  return `plan again from a backup: objects or writes that this plan has not seen could take ${amount} memory`;
}

/** A larger quota is harmful on a volume that cannot hold it, and should not wait for the other changes. */
function raiseText(plan: AnsweredPlan): string | undefined {
  if (!hasAction(plan, 'raise-quota') || isOrder(plan)) return undefined;
  const isFirst = precedesOtherChanges(plan, 'raise-quota');
  if (findRow(plan, 'sizeBytes')?.state === 'fits')
    return isFirst ? 'raise the quota before the other changes' : undefined;
  const volumes = `only on volumes of ${formatBytes(plannedSize(plan).order.sizing.volumeBytes)} or more`;
  return isFirst ? `raise the quota before the other changes, but ${volumes}` : `raise the quota ${volumes}`;
}

/** The first sentence names a larger tier only if it replaces the other steps. */
function tierText(plan: AnsweredPlan): string | undefined {
  const { lastsUntil } = plan.outlook.steps.find(({ id }) => id === 'larger-tier') ?? {};
  const postpones = hasAction(plan, 'larger-tier') && lastsUntil && !doesTierLast(plan);
  return postpones ? `a larger tier only postpones this, until ${formatMonth(lastsUntil)}` : undefined;
}
