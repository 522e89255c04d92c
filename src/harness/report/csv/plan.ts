/** The table of a plan. */
import { mapDefined } from '../../../common/base/defined.ts';
import { STATE_VERDICTS } from '../../judge/plan/answer.ts';
import type { AnsweredPlan, StoredPlan } from '../../results/plan.ts';
import { planDiskVerdict, plannedSize } from '../../judge/plan/chosen.ts';
import { KUBERNETES_LIMITS } from '../../judge/plan/limits.ts';
import type { AnswerResource, AnswerRow } from '../../results/plan-answer.ts';
import type { Limit, Reach } from '../../results/plan-limits.ts';
import { isUnknownToday, MAX_MONTHS_PAST_HORIZON } from '../../results/plan-terms.ts';
import { type Headroom, worstVerdict } from '../../results/run/index.ts';
import { sum } from '../../stats/index.ts';
import { monthlyCosts, orderedHost, orderPricePerMonth } from '../describe/plan/cost.ts';
import { isOrder } from '../describe/plan/coverage.ts';
import { stepText } from '../describe/plan/limits.ts';
import { awaitsSmallerDatabase } from '../describe/plan/needs.ts';
import { forecastMonth } from '../describe/plan/outlook.ts';
import { actionText, hasAnswer, rowCells } from '../describe/plan/rows.ts';
import { HEADROOM_COLUMNS } from './probes.ts';
import { type Columns, columnsOfPart, type CsvTable, tabulate, toPercent } from './table.ts';

/** A row is one of the answer's, or else a limit. Both kinds fill the columns that say what the row is about, and those of the whole plan. */
interface Row {
  readonly answer?: AnswerRow;
  readonly limit?: Limit;
}

export function planTable(plan: StoredPlan): CsvTable {
  if (plan.limits === undefined) return legacyTable(plan);
  const limitRows = plan.limits.map((limit): Row => ({ limit }));
  const ofLimits = columnsOfPart(limitColumns(plan), ({ limit }: Row) => limit);
  if (!hasAnswer(plan)) return tabulate(limitRows, { ...ofLimits, ...planColumns(plan) });
  const ofAnswer = (columns: Columns<AnswerRow>): Columns<Row> => columnsOfPart(columns, ({ answer }: Row) => answer);
  const shared = mapDefined(
    ofAnswer(sharedColumns(plan)),
    (read, name) => (row: Row) => read(row) ?? ofLimits[name]!(row),
  );
  return tabulate([...plan.answer.rows.map((answer): Row => ({ answer })), ...limitRows], {
    ...ofAnswer(answerColumns(plan)),
    ...ofLimits,
    ...shared,
    ...planColumns(plan),
    ...ofAnswer(amountColumns(plan)),
    ...orderColumns(plan),
  });
}

/** An estimate can have a fraction of a byte. */
function amount({ resource }: AnswerRow, value: number | null | undefined): number | null | undefined {
  return value && resource.endsWith('Bytes') ? Math.round(value) : value;
}

function answerColumns(plan: AnsweredPlan): Columns<AnswerRow> {
  return {
    'Per member': (row) => rowCells(plan, row).name,
    'You have': (row) => amount(row, row.has),
    'Needed now': (row) => amount(row, row.today),
    'Needed at the horizon': (row) => amount(row, row.atHorizon),
    State: ({ state }) => state,
    From: (row) => rowCells(plan, row).from,
    Action: (row) =>
      plan.answer.actions
        .filter(
          ({ resource }) => resource === row.resource || (resource === 'quotaBytes' && awaitsSmallerDatabase(row)),
        )
        .map((action) => actionText(plan, action))
        .join(' '),
  };
}

/** What a row of the answer has in the columns that it shares with the limits. */
function sharedColumns({ answer, prices }: AnsweredPlan): Columns<AnswerRow> {
  return {
    Resource: ({ resource }) => resource,
    Hardware: ({ basis }) => (basis === 'recommended' ? 'recommended' : 'current'),
    Measured: ({ basis }) => basis === 'probed',
    Verdict: ({ state }) => STATE_VERDICTS[state],
    // A purchase without a price leaves the sum unknown.
    [`Added cost (${prices.currency}/month)`]: (row) =>
      sum(
        answer.actions.filter(({ resource }) => resource === row.resource),
        ({ kind, addedPricePerMonth }) => addedPricePerMonth ?? (kind === 'purchase' ? NaN : 0),
      ),
  };
}

/** What the amounts in `answerColumns` mean. */
function amountColumns({ answer: { question } }: AnsweredPlan): Columns<AnswerRow> {
  const load = question.jobs ? 'jobs' : question.nodes === undefined ? 'multiple' : 'nodes';
  const units: Readonly<Record<AnswerResource, string | undefined>> = {
    quotaBytes: 'bytes',
    sizeBytes: 'bytes',
    iops: 'IOPS',
    mibPerS: 'MiB/s',
    diskLoad: load,
    diskDatabaseBytes: 'bytes',
    fsyncMs: 'ms',
    disk: undefined,
    memoryBytes: 'bytes',
    cpus: 'vCPUs',
    nodes: 'nodes',
    pods: 'pods',
    listS: 's',
    runLoad: 'multiple',
    networkMs: 'ms',
  };
  return {
    Unit: ({ resource }) => units[resource],
    Basis: ({ basis }) => basis,
    'Worst case now': (row) => amount(row, row.worstCase?.today),
    'Worst case at the horizon': (row) => amount(row, row.worstCase?.atHorizon),
  };
}

/** The total is for hosts that run only etcd. */
function planColumns(plan: StoredPlan): Columns<Row> {
  const { storage, instances } = monthlyCosts(plan);
  return {
    'Plan verdict': () => plan.verdict,
    [`Storage cost (${plan.prices.currency}/month)`]: () => storage,
    [`Total cost (${plan.prices.currency}/month)`]: () =>
      storage === null || instances === null ? null : storage + instances,
  };
}

/** Empty unless the plan orders the hosts. */
function orderColumns(plan: AnsweredPlan): Columns<Row> {
  const host = isOrder(plan) ? orderedHost(plan) : undefined;
  return {
    Members: () => plan.members,
    'Ordered host': () => host?.type,
    'Ordered vCPUs': () => host?.cpus,
    'Ordered memory (bytes)': () => host?.memoryBytes,
    [`Order cost (${plan.prices.currency}/month)`]: () => host && orderPricePerMonth(plan),
  };
}

/** Assumed: without growth there are no dates, so this multiple of the load ends the extrapolation. */
const MAX_FACTOR_WITHOUT_GROWTH = 10;

/** Cells are empty where they extrapolate beyond the dates that a report gives. */
function limitColumns(plan: StoredPlan): Columns<Limit> {
  const { growthPerMonth, horizon } = plan;
  const maxFactor =
    growthPerMonth > 0 ? (1 + growthPerMonth) ** (horizon.months + MAX_MONTHS_PAST_HORIZON) : MAX_FACTOR_WITHOUT_GROWTH;
  const near = <Size extends Pick<Reach, 'growthFactor'>>(size: Size | undefined): Size | undefined =>
    (size?.growthFactor ?? Infinity) <= maxFactor ? size : undefined;
  const isActionable = (limit: Limit): boolean =>
    near(limit) !== undefined || forecastMonth(plan, limit.day) !== undefined;
  return {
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
  };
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
