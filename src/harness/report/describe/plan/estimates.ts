/** A plan's estimates of the database and of each member's resource usage. */
import { plannedSize } from '../../../judge/plan/chosen.ts';
import type { Estimate, Plan } from '../../../results/plan.ts';
import { pluralize, formatBytes, formatCount, formatRate } from '../../../format/figures.ts';
import { type Blocks, type DataTable, note, paragraph, paste, table } from '../../blocks.ts';
import { hasKnownNodeCount } from './growth.ts';
import { sum } from '../../../stats/index.ts';
import { roughTimeText } from '../../../results/run/describe.ts';
import { hasAssumedCounts } from './coverage.ts';

export function allEstimates(plan: Plan): Blocks {
  const { because } = plannedSize(plan).databaseBytes;
  return [
    table(usageTable(plan)),
    because.length > 0 && note(`Main sources of uncertainty in the database size: ${because.join('; ')}.`),

    plan.command !== undefined && [paragraph('To reproduce this plan:'), paste(plan.command)],
  ];
}

function rangeText({ low, high }: Estimate, format: (value: number) => string): string {
  const [from, to] = [format(low), format(high)];
  return from === to ? from : `${from} to ${to}`;
}

export function databaseEstimateText(plan: Plan): string {
  const { databaseBytes, ...size } = plannedSize(plan);
  const likely = formatBytes(databaseBytes.value);
  const range = rangeText(databaseBytes, formatBytes);
  const estimate = range === likely ? likely : `${likely} (${range})`;
  return hasKnownNodeCount(plan)
    ? `With ${pluralize(size.nodes, 'node')} and ${pluralize(size.pods, 'pod')}, the estimated database size is ${estimate}.`
    : `The estimated database size is ${estimate}.`;
}

const bytesPerS = (value: number): string => `${formatBytes(value)}/s`;

const ROWS = [
  ['Database size', 'databaseBytes', formatBytes],
  ['\u00a0\u00a0live data', 'liveBytes', formatBytes],
  ['\u00a0\u00a0history', 'historyBytes', formatBytes],
  ['Memory per member', 'memoryBytes', formatBytes],
  ['Writes', 'writesPerS', formatRate],
  ['WAL fsyncs', 'walSyncsPerS', formatRate],
  ['WAL throughput', 'walBytesPerS', bytesPerS],
  ['Disk write throughput', 'diskBytesPerS', bytesPerS],
  ['Disk write IOPS', 'diskWritesPerS', formatCount],
  ['Replication traffic', 'networkBytesPerS', bytesPerS],
  ['Defragmentation pause', 'defragmentS', roughTimeText],
  ['Restore from backup', 'restoreS', roughTimeText],
  ['New member catch-up', 'catchUpS', roughTimeText],
] as const;

function usageTable(plan: Plan): DataTable {
  const sizes = plan.target === undefined ? [plan] : [plan, plan.target];
  const rows = ROWS.map(([name, figure, format]) => [
    name,
    ...sizes.flatMap((size) =>
      figure === 'historyBytes' && plan.contents?.isHistoryUnknown
        ? ['unknown', '–']
        : [format(size[figure].value), rangeText(size[figure], format)],
    ),
  ]);
  return { columns: ['', 'Now', 'Range', ...(plan.target === undefined ? [] : ['Planned', 'Range'])], rows };
}

/** Smaller resource types share a row. */
const MAX_TYPE_ROWS = 6;

export function resourceTypeTable(plan: Plan): DataTable {
  const all = plannedSize(plan).kinds.filter(({ count, writesPerS }) => count + writesPerS > 0);
  const kinds = all.sort((a, b) => b.liveBytes + b.historyBytes - a.liveBytes - a.historyBytes);
  const rest = kinds.slice(MAX_TYPE_ROWS);
  const count = sum(rest, (kind) => kind.count);
  const others = {
    name: `${rest.length} more types`,
    count,
    valueBytes: sum(rest, (kind) => kind.count * kind.valueBytes) / Math.max(1, count),
    writesPerS: sum(rest, (kind) => kind.writesPerS),
    liveBytes: sum(rest, (kind) => kind.liveBytes),
    historyBytes: sum(rest, (kind) => kind.historyBytes),
  };
  const shown = kinds.length > MAX_TYPE_ROWS + 1 ? [...kinds.slice(0, MAX_TYPE_ROWS), others] : kinds;
  return {
    columns: [
      'Resource type',
      hasAssumedCounts(plan) ? 'Count (assumed)' : 'Count',
      'Avg size',
      'Writes',
      'Live data',
      'History',
    ],
    rows: shown.map((kind) => [
      kind.name,
      formatCount(kind.count),
      formatBytes(kind.valueBytes),
      kind.writesPerS > 0 ? formatRate(kind.writesPerS) : '–',
      formatBytes(kind.liveBytes),
      kind.historyBytes > 0 ? formatBytes(kind.historyBytes) : '–',
    ]),
  };
}
