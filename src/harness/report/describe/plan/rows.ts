/** The rows of a plan's answer as text. Every format shows these cells. */
import { currentVolume } from '../../../judge/plan/chosen.ts';
import type { AnswerAction, AnswerResource, AnswerRow } from '../../../results/plan-answer.ts';
import type { State } from '../../../results/plan-terms.ts';
import type { AnsweredPlan, Plan } from '../../../results/plan.ts';
import {
  formatBytes,
  formatCount,
  formatMonth,
  formatMs,
  formatNumber,
  formatSeconds,
  pluralize,
} from '../../../format/figures.ts';
import type { Mark } from '../../blocks.ts';
import { joined, midSentence, rangeText } from '../phrases.ts';
import { roundedMoney } from './cost.ts';
import { coversDisk, hasAction, isDiskResource, isHostRow, isOrder, isVolumeRow, lacksMemory } from './coverage.ts';
import { growthFactor, isDueNow } from './growth.ts';
import { fixesCurrentShortage } from './needs.ts';
import { formatAvailable, formatResource } from './volume.ts';

export function hasAnswer<Of extends Plan>(plan: Of): plan is Of & AnsweredPlan {
  return plan.answer !== undefined;
}

export const STATES: Readonly<Record<State, { readonly mark: Mark; readonly word: string }>> = {
  fits: { mark: 'pass', word: 'Fits' },
  tight: { mark: 'warning', word: 'Tight' },
  unknown: { mark: 'inconclusive', word: 'Unknown' },
  short: { mark: 'fail', word: 'Short' },
};

const ROW_NAMES: Readonly<Record<AnswerResource, string>> = {
  quotaBytes: 'Quota',
  sizeBytes: 'Volume',
  iops: 'IOPS',
  mibPerS: 'Throughput',
  diskLoad: 'Disk',
  diskDatabaseBytes: 'Probed database',
  fsyncMs: 'fsync p99',
  disk: 'Disk health',
  memoryBytes: 'Host memory',
  cpus: 'vCPUs',
  nodes: 'Nodes',
  pods: 'Pods',
  listS: 'History for lists',
  runLoad: 'Tested load',
  networkMs: 'Follower latency',
};

const BASES: Readonly<Record<AnswerRow['basis'], string | undefined>> = {
  current: undefined,
  default: 'default',
  assumed: 'assumed',
  recommended: 'to order',
  instance: 'instance',
  burst: 'burst',
  probed: 'probed',
  limit: 'maximum',
};

/** A latency must stay below its need. */
export function isLatency({ resource }: AnswerRow): boolean {
  return resource === 'fsyncMs' || resource === 'networkMs';
}

function amountText(plan: AnsweredPlan, { resource }: AnswerRow, value: number, format = formatResource): string {
  const { jobs, nodes } = plan.answer.question;
  if (resource === 'iops' || resource === 'mibPerS') return format(plan, resource, value);
  if (resource === 'diskLoad' && (jobs ?? nodes) !== undefined) return pluralize(value, jobs ? 'job' : 'node');
  if (resource === 'diskLoad' || resource === 'runLoad') return `${formatNumber(value)}× today`;
  if (resource === 'listS') return formatSeconds(value);
  if (resource.endsWith('Bytes')) return formatBytes(value);
  return resource.endsWith('Ms') ? formatMs(value) : formatCount(value);
}

/** A worst case is not a need. It is shown only if the plan asks for the measurement that would narrow it. */
export function shownWorstCase({ resource, state, worstCase }: AnswerRow): AnswerRow['worstCase'] {
  return state === 'unknown' || resource === 'quotaBytes' ? worstCase : undefined;
}

export interface RowCells extends Readonly<Record<'name' | 'has' | 'today' | 'atHorizon' | 'from', string>> {
  readonly mark: Mark;
  /** When a short row loses its margin, if that is in an earlier month than `from`. */
  readonly tightFrom: string | undefined;
}

export function rowCells(plan: AnsweredPlan, row: AnswerRow): RowCells {
  const { resource, state, has, basis, day, dueDay } = row;
  const worstCase = shownWorstCase(row);
  const needText = (when: 'today' | 'atHorizon'): string => {
    const need = row[when];
    if (need === null && state === 'unknown' && resource !== 'disk') return 'unknown';
    if (need === null) return resource === 'iops' || resource === 'mibPerS' ? 'on burst credits' : '–';
    const low = amountText(plan, row, need);
    const isLast = when === 'atHorizon' || growthFactor(plan) <= 1;
    const high = worstCase && isLast ? amountText(plan, row, worstCase[when]) : low;
    return isLatency(row) ? `under ${low}` : rangeText(low, high);
  };
  const label = resource === 'quotaBytes' && basis === 'recommended' ? 'to set' : BASES[basis];
  const missing = resource === 'disk' && state === 'short' ? 'failed' : 'unknown';
  return {
    mark: STATES[state].mark,
    name: ROW_NAMES[resource],
    has: has === null ? missing : joined([amountText(plan, row, has, formatAvailable), label && `(${label})`], ' '),
    today: needText('today'),
    atHorizon: needText('atHorizon'),
    from: day === null ? '' : fixesCurrentShortage(row) ? 'now' : dayText(plan, day),
    tightFrom: dueDay && formatMonth(dueDay) !== formatMonth(day!) ? dayText(plan, dueDay) : undefined,
  };
}

/** With --what-if, the first day of the plan is that of the change, unless the database is in trouble already. */
function dayText({ horizon, target, isQuotaFull }: Plan, day: string): string {
  if (day !== horizon.from) return formatMonth(day);
  return target && !isQuotaFull ? 'the change' : 'now';
}

/** The headings of the columns `has`, `today` and `atHorizon`. A plan without growth has no column for the horizon. */
export function columnTitles(plan: AnsweredPlan): Record<'has' | 'today', string> & { atHorizon: string | undefined } {
  const bases = plan.answer.rows.map(({ basis }) => basis);
  return {
    has:
      bases.includes('recommended') || (plan.disks.length > 1 && coversDisk(plan) && !currentVolume(plan))
        ? 'Available'
        : 'You have',
    today: plan.target ? 'Planned need' : 'Needed now',
    atHorizon: growthFactor(plan) > 1 ? `By ${formatMonth(plan.horizon.until)}` : undefined,
  };
}

/** `By Nov 2027: move to m5.2xlarge. This adds $420 per month in total.` */
export function actionText(plan: AnsweredPlan, action: AnswerAction): string {
  const { id, day, text, addedPricePerMonth } = action;
  const sentences = [
    `${isDueNow(plan, day) ? firstDayText(plan, action) : `By ${formatMonth(day)}`}: ${midSentence(text)}`,
    addedPricePerMonth !== undefined && priceText(plan, addedPricePerMonth),
    id === 'larger-host' && fewerListsText(plan),
    id === 'larger-host' && lacksMemory(plan) && 'Try a smaller database first.',
  ];
  return joined(sentences, ' ');
}

function firstDayText(plan: AnsweredPlan, action: AnswerAction): string {
  if (isOrder(plan) && !plan.isQuotaFull && action.kind === 'setting') return 'At setup';
  return plan.target === undefined || plan.isQuotaFull || isUrgent(plan, action) ? 'Now' : 'Before the change';
}

/** Whether today's cluster needs a step of a plan with --what-if. One step for a volume or a host resolves all of its rows. */
function isUrgent(plan: AnsweredPlan, { id, kind, resource }: AnswerAction): boolean {
  if (hasAction(plan, 'auto-compact') && (resource === 'quotaBytes' || resource === 'sizeBytes')) return true;
  const isResolved = (row: AnswerRow): boolean => {
    if (id === 'larger-host') return isHostRow(row);
    return isDiskResource(resource) && id !== 'snapshot-count' ? isVolumeRow(row) : row.resource === resource;
  };
  return kind !== 'measurement' && plan.answer.rows.filter(isResolved).some(fixesCurrentShortage);
}

function priceText(plan: AnsweredPlan, addedPricePerMonth: number): string | undefined {
  if (addedPricePerMonth > 0)
    return `This adds ${roundedMoney(Math.max(1, addedPricePerMonth), plan)} per month in total.`;
  return addedPricePerMonth <= -1
    ? `This saves ${roundedMoney(-addedPricePerMonth, plan)} per month in total.`
    : undefined;
}

/** Clients that list less cost nothing. */
function fewerListsText({ answer }: AnsweredPlan): string | false {
  const isForLists = answer.assumptions.some(({ id, isDeciding }) => id === 'large-lists' && isDeciding);
  return isForLists && 'Lists take most of etcd’s CPU time, so first try listing less often.';
}
