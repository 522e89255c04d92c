/** The table of a plan. */
import type { AnsweredPlan, StoredPlan } from '../../results/plan.ts';
import { planDiskVerdict, plannedSize } from '../../judge/plan/chosen.ts';
import { KUBERNETES_LIMITS } from '../../judge/plan/limits.ts';
import type { AnswerRow } from '../../results/plan-answer.ts';
import type { Limit, Reach } from '../../results/plan-limits.ts';
import { isUnknownToday, MAX_MONTHS_PAST_HORIZON } from '../../results/plan-terms.ts';
import { type Headroom, worstVerdict } from '../../results/run/index.ts';
import { monthlyCosts } from '../describe/plan/cost.ts';
import { stepText } from '../describe/plan/limits.ts';
import { forecastMonth } from '../describe/plan/outlook.ts';
import { actionText, hasAnswer, type RowCells, rowCells } from '../describe/plan/rows.ts';
import { HEADROOM_COLUMNS } from './probes.ts';
import { columnsOfPart, type CsvTable, tabulate, toPercent } from './table.ts';

/** The answer's rows and columns come first. The released ones follow, and each row fills only its own columns. */
export function planTable(plan: StoredPlan): CsvTable {
  if (plan.limits === undefined) return legacyTable(plan);
  const limits = limitsTable(plan, plan.limits);
  if (!hasAnswer(plan)) return limits;
  const [[answerHeader = [], ...answerRows], [limitHeader = [], ...limitRows]] = [answerTable(plan), limits];
  const blank = ({ length }: readonly unknown[]): undefined[] => Array.from({ length });
  return [
    [...answerHeader, ...limitHeader],
    ...answerRows.map((row) => [...row, ...blank(limitHeader)]),
    ...limitRows.map((row) => [...blank(answerHeader), ...row]),
  ];
}

function answerTable(plan: AnsweredPlan): CsvTable {
  const { rows, actions } = plan.answer;
  const cell =
    (name: keyof RowCells) =>
    (row: AnswerRow): string =>
      rowCells(plan, row)[name];
  return tabulate(rows, {
    'Per member': cell('name'),
    'You have': cell('has'),
    'Needed now': cell('today'),
    'Needed at the horizon': cell('atHorizon'),
    State: ({ state }) => state,
    From: cell('from'),
    Action: (row) =>
      actions
        .filter(({ resource }) => resource === row.resource)
        .map((action) => actionText(plan, action))
        .join(' '),
  });
}

/** Assumed: without growth there are no dates, so this multiple of the load ends the extrapolation. */
const MAX_FACTOR_WITHOUT_GROWTH = 10;

/** Cells are empty where they extrapolate beyond the dates that a report gives. */
function limitsTable(plan: StoredPlan, limits: readonly Limit[]): CsvTable {
  const { growthPerMonth, horizon } = plan;
  const maxFactor =
    growthPerMonth > 0 ? (1 + growthPerMonth) ** (horizon.months + MAX_MONTHS_PAST_HORIZON) : MAX_FACTOR_WITHOUT_GROWTH;
  const near = <Size extends Pick<Reach, 'growthFactor'>>(size: Size | undefined): Size | undefined =>
    (size?.growthFactor ?? Infinity) <= maxFactor ? size : undefined;
  const isActionable = (limit: Limit): boolean =>
    near(limit) !== undefined || forecastMonth(plan, limit.day) !== undefined;
  const { storage, instances } = monthlyCosts(plan);
  return tabulate(limits, {
    Resource: ({ resource }) => resource,
    Hardware: ({ hardware }) => hardware,
    Disk: ({ disk }) => disk,
    'Size (bytes)': ({ quotaBytes, memoryBytes }) => quotaBytes ?? memoryBytes,
    vCPUs: ({ cpus }) => cpus,
    'Limit used (%)': (limit) => (isUnknownToday(limit) ? undefined : toPercent(limit.shareByMonth[0])),
    ...columnsOfPart(HEADROOM_COLUMNS, (limit: Limit) => reachAsHeadroom(near(limit))),
    Measured: ({ isMeasured }) => isMeasured,
    'Runs out (UTC)': (limit) => (isUnknownToday(limit) || !forecastMonth(plan, limit.day) ? undefined : limit.day),
    'Fails above (multiple)': ({ failsAbove }) => near(failsAbove)?.growthFactor,
    'Fails above (jobs)': ({ failsAbove }) => near(failsAbove)?.jobs,
    'Fails above (nodes)': ({ failsAbove }) => supportedNodes(near(failsAbove)?.nodes),
    'Next step': (limit) =>
      isActionable(limit) ? stepText(plan, { ...limit.next, addedPricePerMonth: null }) : undefined,
    [`Added cost (${plan.prices.currency}/month)`]: (limit) =>
      isActionable(limit) ? limit.next.addedPricePerMonth : undefined,
    Verdict: ({ resource }) =>
      worstVerdict([
        resource === 'quota' ? plan.outlook.verdict : resource === 'disk' ? planDiskVerdict(plan) : 'pass',
        resource === 'quota' && plan.answer?.rows[0]!.state === 'unknown' ? 'inconclusive' : 'pass',
        plan.host?.shortfalls.find((each) => each.resource === resource)?.verdict ?? 'pass',
        resource === 'memory' && plan.host?.isUnverified ? 'inconclusive' : 'pass',
      ]),
    'Plan verdict': () => plan.verdict,
    [`Storage cost (${plan.prices.currency}/month)`]: () => storage,
    [`Total cost (${plan.prices.currency}/month)`]: () =>
      storage === null || instances === null ? null : storage + instances,
  });
}

/** A count beyond Kubernetes' limit means nothing. */
function supportedNodes(nodes = Infinity): number | undefined {
  return nodes <= KUBERNETES_LIMITS.nodes ? nodes : undefined;
}

export function reachAsHeadroom(reach: Reach | undefined): Omit<Headroom, 'limit'> | undefined {
  return reach && { ...reach, nodes: supportedNodes(reach.nodes), factor: reach.growthFactor ?? Infinity };
}

/** Plans up to 1.5.0 have no limits, so their table lists the disks. */
function legacyTable(plan: StoredPlan): CsvTable {
  // The earliest plans have no prices.
  const currency = Object.hasOwn(plan, 'prices') ? plan.prices.currency : 'USD';
  return tabulate(plannedSize(plan).disks, {
    Disk: ({ name }) => name,
    Verdict: ({ verdict }) => verdict,
    'fsync p99 (ms)': ({ syncP99Ms }) => syncP99Ms,
    'Size (GiB)': ({ sizeGiB }) => sizeGiB,
    IOPS: ({ iops }) => iops,
    'Throughput (MiB/s)': ({ mibPerS }) => mibPerS,
    [`Cost for all members (${currency}/month)`]: ({ pricePerMonth }) => pricePerMonth,
  });
}
