/** Presents a plan's outlook: whether the database fits its quota, and the steps that make it fit. */
import { plannedSize } from '../../judge/plan/chosen.ts';
import { MANAGED_SERVICES } from '../../judge/plan/managed.ts';
import type { Plan, RemedyId } from '../../results/plan.ts';
import { formatBytes, formatMonth, formatPercent } from '../../results/run/index.ts';
import { growthText } from '../../wording/sizing.ts';
import { type Blocks, type Fact, list, note, section } from '../blocks.ts';
import { alertText } from '../charts/growth.ts';
import { joined } from './parts.ts';

/** A forecast beyond this many months after the horizon means little, so it gets no date. */
const MAX_MONTHS_PAST_HORIZON = 36;

/** Formats a forecast date as a month. Undefined if it is too far away. */
export function forecastMonth({ horizon }: Plan, day: string | null | undefined): string | undefined {
  const monthOf = (date: string): number => 12 * Number(date.slice(0, 4)) + Number(date.slice(5, 7));
  if (!day || monthOf(day) > monthOf(horizon.until) + MAX_MONTHS_PAST_HORIZON) return undefined;
  return day === horizon.from ? 'now' : formatMonth(day);
}

const ACTIONS: Readonly<Partial<Record<RemedyId, string>>> = {
  compact: 'Compact and defragment',
  defragment: 'Defragment',
  'auto-compact': 'Enable auto-compaction',
  'shorter-retention': 'Shorten the history retention',
};

/** The headline of a plan whose database does not simply fit. */
export function outlookText(plan: Plan): string | undefined {
  const { state, quotaBytes, day, steps, assumption = 'size of your objects' } = plan.outlook;
  const { databaseBytes, order } = plannedSize(plan);
  const { currentQuotaBytes } = order.sizing;
  const quota = currentQuotaBytes ? `the ${formatBytes(quotaBytes)} quota` : `a quota of ${formatBytes(quotaBytes)}`;
  if (state === 'fits') return undefined;
  if (state === 'uncertain') return `Check the ${assumption} first: the database could already fill ${quota}.`;
  const actions = { ...ACTIONS, 'raise-quota': `Raise the quota to ${formatBytes(order.sizing.quotaBytes)}` };
  const action = actions[steps[0]?.id ?? 'fewer-objects'] ?? 'Shrink the database';
  const caveat = plan.outlook.assumption && `Check the assumed ${assumption}.`;
  if (day !== plan.horizon.from)
    return joined([`${action} by ${formatMonth(day!)}, when the database reaches ${alertText(plan)}.`, caveat], ' ');
  const [size, share] = [formatBytes(databaseBytes.value), formatPercent(databaseBytes.value / quotaBytes)];
  const finding =
    order.sizing.isMeasured && plan.file?.fileBytes === databaseBytes.value
      ? `${action} now: the ${size} database file is at ${share} of ${quota}.`
      : `${action} now: at this load, the database reaches ${size}, which is ${share} of ${quota}.`;
  return joined([finding, caveat], ' ');
}

export function stepsSection({ outlook: { steps }, managed, order }: Plan): Blocks {
  const deletes =
    order.sizing.isMeasured &&
    steps.some(({ savesBytes, id = 'compact' }) => savesBytes > 0 && id !== 'compact' && id !== 'defragment');
  const shrinking = managed
    ? `The reported size drops only when ${MANAGED_SERVICES[managed].title} defragments etcd.`
    : deletes && 'New data reuses the freed space. To shrink the file itself, defragment after the last step.';
  const items = steps.map(({ text, command }) => ({ text, code: command }));
  return steps.length > 0 && section('Steps', list(items, 'steps'), note(shrinking || ''));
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
