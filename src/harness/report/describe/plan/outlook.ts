/** Presents a plan's outlook: whether the database fits its quota, and the steps that make it fit. */
import { plannedSize } from '../../../judge/plan/chosen.ts';
import { MANAGED_SERVICES } from '../../../judge/plan/managed.ts';
import { isNearQuota } from '../../../judge/sizing.ts';
import { MAX_MONTHS_PAST_HORIZON } from '../../../results/plan-limits.ts';
import type { Plan, RemedyId } from '../../../results/plan.ts';
import { formatBytes, formatMonth, formatPercent } from '../../../results/run/index.ts';
import { fillTimeText, growthText, uncompactedText } from '../../../wording/sizing.ts';
import { type Blocks, type Fact, list, note, section } from '../../blocks.ts';
import { alertText } from '../../charts/growth.ts';
import { joined } from '../parts.ts';

/** Formats a forecast date as a month. Undefined if it is too far away. */
export function forecastMonth({ horizon }: Plan, day: string | null | undefined): string | undefined {
  const monthOf = (date: string): number => 12 * Number(date.slice(0, 4)) + Number(date.slice(5, 7));
  if (!day || monthOf(day) > monthOf(horizon.until) + MAX_MONTHS_PAST_HORIZON) return undefined;
  return day === horizon.from ? 'now' : formatMonth(day);
}

const ACTIONS: Readonly<Partial<Record<RemedyId, string>>> = {
  compact: 'Compact and defragment',
  defragment: 'Defragment',
  'ask-provider': 'Reclaim the free pages',
  disarm: 'Disarm the alarm',
  repair: 'Repair the cluster',
  'auto-compact': 'Enable auto-compaction',
  'shorter-retention': 'Shorten the history retention',
};

/** The headline of a plan whose database does not simply fit. */
export function outlookText(plan: Plan): string | undefined {
  const { state, quotaBytes, day = plan.horizon.from, steps, assumption = 'size of your objects' } = plan.outlook;
  const { databaseBytes, order } = plannedSize(plan);
  const { currentQuotaBytes, autoCompaction, isMeasured } = order.sizing;
  const quota = currentQuotaBytes ? `the ${formatBytes(quotaBytes)} quota` : `a quota of ${formatBytes(quotaBytes)}`;
  if (state === 'fits') return undefined;
  if (state === 'uncertain') {
    const fullDay = plan.outlook.forecast?.full.low;
    if (databaseBytes.high >= quotaBytes)
      return `Check the ${assumption} first: the database could already fill ${quota}.`;
    return fullDay && fullDay <= plan.horizon.until
      ? `Check the ${assumption} first: the database could fill ${quota} by ${formatMonth(fullDay)}.`
      : `Check the ${assumption} first: the database could become too large for ${quota}.`;
  }
  const actions = { ...ACTIONS, 'raise-quota': `Raise the quota to ${formatBytes(order.sizing.quotaBytes)}` };
  const action = actions[steps[0]?.id ?? 'fewer-objects'] ?? 'Shrink the database';
  const { alarms } = plan.current ?? {};
  if (alarms?.origin === 'observed' && alarms.value.length > 0)
    return `${action} now: etcd has raised a ${alarms.value.includes('CORRUPT') ? 'CORRUPT' : 'NOSPACE'} alarm, and rejects writes.`;
  const caveat = plan.outlook.assumption && `Check the assumed ${assumption}.`;
  if (day !== plan.horizon.from)
    return joined([`${action} by ${formatMonth(day)}, when the database reaches ${alertText(plan)}.`, caveat], ' ');
  const fileBytes = (isMeasured && plan.file?.fileBytes) || 0;
  const isFileFull = isNearQuota(fileBytes, quotaBytes);
  // The estimate assumes the recommended retention, so it does not describe a database that has none.
  if (!isFileFull && autoCompaction?.fillsInS && steps.some(({ id }) => id === 'auto-compact'))
    return `Enable auto-compaction now: without it, the history fills ${quota} in about ${fillTimeText(autoCompaction.fillsInS)}.`;
  const bytes = isFileFull ? fileBytes : databaseBytes.value;
  const [size, share] = [formatBytes(bytes), formatPercent(bytes / quotaBytes)];
  const finding =
    bytes === fileBytes
      ? `${action} now: the ${size} database file is at ${share} of ${quota}.`
      : `${action} now: at this load, the database reaches ${size}, which is ${share} of ${quota}.`;
  return joined([finding, caveat], ' ');
}

/** A full database needs its steps first, so its report leaves out the choice of hardware and its prices. */
export function isEmergency({ outlook }: Plan): boolean {
  return outlook.state === 'full';
}

export function stepsSection(plan: Plan, isSummary = false): Blocks {
  const { outlook, managed, order } = plan;
  const { steps } = outlook;
  const { id: lastFreeing = 'compact' } = steps.findLast(({ savesBytes }) => savesBytes > 0) ?? {};
  const leavesFreePages =
    order.sizing.isMeasured && !isEmergency(plan) && lastFreeing !== 'compact' && lastFreeing !== 'defragment';
  const shrinking = managed
    ? `The reported size drops only when ${MANAGED_SERVICES[managed].title} defragments etcd.`
    : leavesFreePages && 'New data reuses the freed space. To shrink the file itself, defragment after the last step.';
  const fillIn =
    steps.some(({ command }) => command?.includes('HOST:PORT')) &&
    'Replace HOST:PORT with a member’s address, and add its certificates.';
  // For an estimated database, the summary's Database row already shows what the steps achieve.
  const effects = isSummary && !order.sizing.isMeasured ? [] : effectSentences(plan);
  const items = steps.map(({ text, command }) => ({ text, code: command }));
  return steps.length > 0 && section('Steps', list(items, 'steps'), note(joined([fillIn, ...effects, shrinking], ' ')));
}

/** What the steps achieve, and how long that lasts. */
function effectSentences({ outlook, horizon }: Plan): (string | false)[] {
  const { day, beforeBytes = 0, afterBytes = 0, lastsUntil, steps } = outlook;
  if (day === undefined || lastsUntil === undefined || steps.some(({ id }) => id === 'repair' || id === 'split-data'))
    return [];
  const bound = steps.some(({ isUpperBound }) => isUpperBound) ? 'at most ' : '';
  return [
    day !== horizon.from &&
      steps.some(({ savesBytes }) => savesBytes > 0) &&
      `The amounts are for ${formatMonth(day)}.`,
    formatBytes(afterBytes) !== formatBytes(beforeBytes) &&
      `The steps reduce the database from ${formatBytes(beforeBytes)} to ${bound}${formatBytes(afterBytes)}.`,
    `The quota then lasts ${lastsUntil === null ? `through ${formatMonth(horizon.until)}` : `until ${formatMonth(lastsUntil)}`}.`,
  ];
}

/** What the database file consists of. Undefined unless its size was measured. */
export function fileFact({ file, order }: Plan): Fact {
  if (file === undefined || !order.sizing.isMeasured) return ['File', undefined];
  const parts = [
    [file.liveBytes, 'live data'],
    [file.historyBytes, 'history'],
    [file.freeBytes, 'free pages'],
    [file.unexplainedBytes, 'unexplained'],
  ] as const;
  const named = parts.map(([bytes, name]) => bytes >= 1 && `${formatBytes(bytes)} ${name}`);
  return ['File', `${formatBytes(file.fileBytes)}: ${joined(named, ', ')}`];
}

/** When the database, without any step, reaches the alert threshold and fills the quota. */
export function forecastText(plan: Plan): string | undefined {
  const { growthPerMonth, outlook, horizon } = plan;
  const { alert, full } = outlook.forecast ?? {};
  const { sizing } = plannedSize(plan).order;
  if (sizing.isMeasured && sizing.autoCompaction?.fillsInS) return `${uncompactedText(sizing)}.`;
  if (growthPerMonth === 0) return 'The plan assumes no growth.';
  if (alert === undefined || full === undefined || full.value === horizon.from) return undefined;
  const [rate, years] = [growthText(plan), Math.floor((horizon.months + MAX_MONTHS_PAST_HORIZON) / 12)];
  const [alertMonth, fullMonth, earliest] = [alert.value, full.value, full.low].map((day) => forecastMonth(plan, day));
  const worstCase = earliest && earliest !== fullMonth ? ` (worst case: ${earliest})` : '';
  if (fullMonth !== undefined)
    return `Growing at ${rate}, the database fills the ${formatBytes(outlook.quotaBytes)} quota in ${fullMonth}${worstCase}.`;
  return alertMonth === undefined
    ? `Growing at ${rate}, the estimate stays below ${alertText(plan)} for more than ${years} years.`
    : `Growing at ${rate}, the database reaches ${alertText(plan)} ${alertMonth === 'now' ? 'now' : `in ${alertMonth}`}.`;
}
