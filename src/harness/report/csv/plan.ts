/** The table of a plan. */
import { planDiskVerdict, plannedSize } from '../../judge/plan/chosen.ts';
import { KUBERNETES_LIMITS } from '../../judge/plan/limits.ts';
import type { Plan } from '../../results/plan.ts';
import { isUnknownToday, type Reach } from '../../results/plan-limits.ts';
import { type Headroom, worstVerdict } from '../../results/run/index.ts';
import { monthlyCosts } from '../describe/plan/cost.ts';
import { stepText } from '../describe/plan/limits.ts';
import { HEADROOM_COLUMNS } from './probes.ts';
import { columnsOfPart, type CsvTable, tabulate, toPercent } from './table.ts';

export function planTable(plan: Plan): CsvTable {
  if (plan.limits === undefined) return legacyTable(plan);
  const { storage, instances } = monthlyCosts(plan);
  return tabulate(plan.limits, {
    Resource: ({ resource }) => resource,
    Hardware: ({ hardware }) => hardware,
    Disk: ({ disk }) => disk,
    'Size (bytes)': ({ quotaBytes, memoryBytes }) => quotaBytes ?? memoryBytes,
    vCPUs: ({ cpus }) => cpus,
    'Limit used (%)': (limit) => (isUnknownToday(limit) ? undefined : toPercent(limit.shareByMonth[0])),
    ...columnsOfPart(HEADROOM_COLUMNS, reachAsHeadroom),
    Measured: ({ isMeasured }) => isMeasured,
    'Runs out (UTC)': (limit) => (isUnknownToday(limit) ? undefined : limit.day),
    'Fails above (multiple)': ({ failsAbove }) => failsAbove?.growthFactor,
    'Fails above (jobs)': ({ failsAbove }) => failsAbove?.jobs,
    'Fails above (nodes)': ({ failsAbove }) => supportedNodes(failsAbove?.nodes),
    'Next step': ({ next }) => stepText(plan, { ...next, addedPricePerMonth: null }),
    [`Added cost (${plan.prices.currency}/month)`]: ({ next }) => next.addedPricePerMonth,
    Verdict: ({ resource }) =>
      worstVerdict([
        resource === 'quota' ? plan.outlook.verdict : resource === 'disk' ? planDiskVerdict(plan) : 'pass',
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
function legacyTable(plan: Plan): CsvTable {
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
