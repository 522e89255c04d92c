/** Presents a plan's outlook: the state of the database file, what the steps achieve, and the forecast. */
import { plannedSize } from '../../../judge/plan/chosen.ts';
import { MANAGED_SERVICES } from '../../../judge/plan/managed.ts';
import { isNearQuota } from '../../../judge/sizing.ts';
import { MAX_MONTHS_PAST_HORIZON } from '../../../results/plan-terms.ts';
import type { Plan } from '../../../results/plan.ts';
import { formatBytes, formatMonth, formatPercent } from '../../../format/figures.ts';
import { fillTimeText, growthText, uncompactedText } from '../../../wording/sizing.ts';
import type { Fact } from '../../blocks.ts';
import { alertText, chartedQuotaBytes } from '../../charts/growth.ts';
import { joined } from '../phrases.ts';
import { isQuotaOptional, hasAction, hasAssumedCounts } from './coverage.ts';

/** Formats a forecast date as a month. Undefined if it is too far away. */
export function forecastMonth({ horizon }: Plan, day: string | null | undefined): string | undefined {
  const monthOf = (date: string): number => 12 * Number(date.slice(0, 4)) + Number(date.slice(5, 7));
  if (!day || monthOf(day) > monthOf(horizon.until) + MAX_MONTHS_PAST_HORIZON) return undefined;
  return day === horizon.from ? 'now' : formatMonth(day);
}

/** The headline for a database that is in trouble already. Undefined if only its estimate is too large. */
export function emergencyText(plan: Plan): string | undefined {
  const { quotaBytes, steps, day } = plan.outlook;
  const { autoCompaction, currentQuotaBytes, isMeasured } = plannedSize(plan).order.sizing;
  const { alarms } = plan.current ?? {};
  const { member } = plan.file ?? {};
  if (alarms?.origin === 'observed' && alarms.value.length > 0) {
    if (alarms.value.includes('CORRUPT')) return 'etcd has raised a CORRUPT alarm, and rejects writes.';
    return member
      ? `etcd rejects writes, because ${member} has raised a NOSPACE alarm.`
      : 'etcd has raised a NOSPACE alarm, and rejects writes.';
  }
  const quota = `the ${formatBytes(quotaBytes)} quota`;
  const fileBytes = (isMeasured && plan.file?.fileBytes) || 0;
  if (isNearQuota(fileBytes, quotaBytes)) {
    const size = formatBytes(fileBytes);
    const share = `${formatPercent(fileBytes / quotaBytes)} of ${quota}`;
    return plan.file!.isProjected
      ? `At this load, the database would grow to ${size}, or ${share}.`
      : `The ${size} database file${member ? ` of ${member}` : ''} is at ${share}.`;
  }
  // The estimate assumes the recommended retention, so it does not describe a database that has none.
  const mustCompactNow = day === plan.horizon.from && steps.some(({ id }) => id === 'auto-compact');
  if (!mustCompactNow || !autoCompaction?.fillsInS) return undefined;
  const fillTime = fillTimeText(autoCompaction.fillsInS);
  const mayBeSmaller = !currentQuotaBytes && quotaBytes > (plan.answer?.rows[0]?.has ?? Infinity);
  return mayBeSmaller
    ? `Without compaction, the history fills even the recommended ${formatBytes(quotaBytes)} quota in about ${fillTime}.`
    : `Without compaction, the history fills ${quota} in about ${fillTime}.`;
}

/** Whether the estimated objects account for less than half of the data. Without any objects, nothing could have explained it. */
export function isMostlyUnexplained({ file }: Plan): boolean {
  const { unexplainedBytes = 0, liveBytes = 0, historyBytes = 0 } = file ?? {};
  return liveBytes > 0 && unexplainedBytes > liveBytes + historyBytes;
}

/** A full database needs its steps first, so its report leaves out the choice of hardware and its prices. */
export function isEmergency({ outlook }: Plan): boolean {
  return outlook.state === 'full';
}

/** What applies to all steps that free space. */
export function stepsNote(plan: Plan, isSummary = false): string {
  const { outlook, managed, order, answer } = plan;
  const { id: lastFreeing = 'compact' } = outlook.steps.findLast(({ savesBytes }) => savesBytes > 0) ?? {};
  const leavesFreePages =
    order.sizing.isMeasured && !isEmergency(plan) && lastFreeing !== 'compact' && lastFreeing !== 'defragment';
  const shrinking = managed
    ? outlook.steps.length > 0 &&
      `The reported size drops only when ${MANAGED_SERVICES[managed].title} defragments etcd.`
    : leavesFreePages && 'New data reuses the freed space. To shrink the file itself, defragment after the last step.';
  const uses = (text: string): boolean =>
    (answer?.actions ?? outlook.steps).some(({ command }) => command?.includes(text));
  const sentences = [
    uses('HOST:PORT') && 'Replace HOST:PORT with a member’s address, and add its certificates.',
    uses('plan.json') && 'To save the plan, repeat this command with --json > plan.json.',
    ...(outlook.byMonth ? effectSentences(plan).slice(isSummary ? -1 : 0) : []),
    (!isSummary || managed !== undefined) && shrinking,
  ];
  return joined(sentences, ' ');
}

/** What the steps achieve, and how long that lasts. */
function effectSentences(plan: Plan): (string | false)[] {
  const { outlook, horizon } = plan;
  const { day, beforeBytes = 0, afterBytes = 0, lastsUntil, steps } = outlook;
  if (day === undefined || lastsUntil === undefined || steps.some(({ id }) => id === 'repair' || id === 'split-data'))
    return [];
  const isInDoubt = outlook.assumption !== undefined || hasAction(plan, 'measure-database');
  const bound = steps.some(({ isUpperBound }) => isUpperBound) ? 'at most ' : '';
  return [
    day !== horizon.from &&
      steps.some(({ savesBytes }) => savesBytes > 0) &&
      `The amounts are for ${formatMonth(day)}.`,
    formatBytes(afterBytes) !== formatBytes(beforeBytes) &&
      `The steps reduce the database from ${formatBytes(beforeBytes)} to ${bound}${formatBytes(afterBytes)}.`,
    `${isInDoubt ? 'If the assumptions hold, the steps make' : 'The steps make'} the quota last ${lastsUntil === null ? `through ${formatMonth(horizon.until)}` : `until ${formatMonth(lastsUntil)}`}.`,
  ];
}

/** What the database file consists of. Undefined unless its size was measured. */
export function fileFact(plan: Plan): Fact {
  const { file, order } = plan;
  if (file === undefined || !order.sizing.isMeasured) return ['File', undefined];
  const parts = [
    [file.liveBytes, 'live data'],
    [file.historyBytes, 'history'],
    [file.freeBytes, 'free pages'],
    [file.unexplainedBytes, 'unexplained'],
  ] as const;
  const named = parts.map(([bytes, name]) => bytes >= 1 && `${formatBytes(bytes)} ${name}`);
  return [
    'File',
    `${formatBytes(file.fileBytes)}${file.isProjected ? ' at this load' : ''}${file.member ? ` on ${file.member}` : ''}: ${hasAssumedCounts(plan) ? 'an estimated ' : ''}${joined(named, ', ')}`,
  ];
}

/** When the database, without any step, reaches the alert threshold and fills the quota. */
export function forecastText(plan: Plan): string | undefined {
  const { growthPerMonth, outlook, horizon } = plan;
  const { alert, full } = outlook.forecast ?? {};
  const { sizing } = plannedSize(plan).order;
  if (sizing.isMeasured && sizing.autoCompaction?.fillsInS) return `${uncompactedText(sizing)}.`;
  if (growthPerMonth === 0) return 'The plan assumes no growth.';
  // The forecast reuses free pages, which an etcd that rejects writes cannot do.
  const isFull = full?.value === horizon.from || plan.current?.alarms.value.includes('NOSPACE');
  if (alert === undefined || full === undefined || isFull) return undefined;
  const rate = growthText(plan);
  const years = Math.floor((horizon.months + MAX_MONTHS_PAST_HORIZON) / 12);
  const [alertMonth, fullMonth, earliest] = [alert.value, full.value, full.low].map((day) => forecastMonth(plan, day));
  const isRecommended = chartedQuotaBytes(plan) !== outlook.quotaBytes;
  if (isRecommended && isQuotaOptional(plan))
    return `Growing at ${rate}, the estimate stays below ${alertText(plan, chartedQuotaBytes(plan))} through ${formatMonth(horizon.until)}.`;
  const growing = isRecommended ? `With the recommended quota and growth of ${rate}` : `Growing at ${rate}`;
  const worstCase = earliest && earliest !== fullMonth ? ` (worst case: ${earliest})` : '';
  const alerts =
    alertMonth !== undefined && alertMonth !== 'now' ? `reaches the alert threshold in ${alertMonth}, and ` : '';
  if (fullMonth !== undefined)
    return `${growing}, the database ${alerts}fills the ${formatBytes(outlook.quotaBytes)} quota in ${fullMonth}${worstCase}.`;
  return alertMonth === undefined
    ? `${growing}, the estimate stays below ${alertText(plan)} for more than ${years} years.`
    : `${growing}, the database reaches ${alertText(plan)} ${alertMonth === 'now' ? 'now' : `in ${alertMonth}`}.`;
}
