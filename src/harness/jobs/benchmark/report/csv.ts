/** The tables of runs, assessments and disk comparisons. */
import { workloadVerdict } from '../../../rules/assessment.ts';
import { buildGrid, type DiskRow } from '../../../rules/disk-grid.ts';
import { KUBERNETES_LIMITS } from '../../../rules/planning/limits.ts';
import type { DiskResult } from '../../../results/documents.ts';
import type { DiskOption, Plan } from '../../../results/plan.ts';
import type { ResultOf } from '../../../results/result.ts';
import { nameByDifferences, runConditions } from '../../../results/run/conditions.ts';
import { type Headroom, type OperationStats, type Run, worstFirst } from '../../../results/run/index.ts';
import { percentileMs } from '../../../results/run/percentile.ts';
import { rowMark } from '../../../report/parts/choice.ts';
import { sweepsToShow } from './sweeps.ts';
import { HEADROOM_COLUMNS, probedFsyncP99Ms } from '../../../report/csv/probes.ts';
import { type Columns, columnsOfPart, type CsvTable, tabulate } from '../../../report/csv/table.ts';

const REQUEST_COLUMNS: Columns<OperationStats> = {
  'Latency p50 (ms)': ({ responseMs }) => responseMs.p50,
  'Latency p95 (ms)': ({ responseMs }) => percentileMs(responseMs, 95),
  'Latency p99 (ms)': ({ responseMs }) => responseMs.p99,
  'Latency p99.9 (ms)': ({ responseMs }) => responseMs.p999,
  'Latency max (ms)': ({ responseMs }) => responseMs.max,
  'Throughput (requests/s)': ({ ratePerS }) => ratePerS,
  Completed: ({ completed }) => completed,
  Errors: ({ errors }) => errors,
  Skipped: ({ skipped }) => skipped,
};

const SERVER_COLUMNS: Columns<Run> = {
  'WAL fsync p99 (ms)': ({ server }) => server.walFsyncMs.p99,
  'Backend commit p99 (ms)': ({ server }) => server.backendCommitMs.p99,
};

const TOTAL_COLUMNS = { ...columnsOfPart(REQUEST_COLUMNS, ({ total }: Run) => total), ...SERVER_COLUMNS };

/** One row per request class. The last row has their total, and the values of the whole run. */
export function runTable(run: Run): CsvTable {
  type Row = readonly [name: string, stats: OperationStats, whole?: Run];
  return tabulate<Row>([...Object.entries(run.operations), ['total', run.total, run]], {
    Request: ([name]) => name,
    Workload: () => run.profile.name,
    Verdict: ([, , whole]) => whole?.verdict,
    ...columnsOfPart(REQUEST_COLUMNS, ([, stats]: Row) => stats),
    ...columnsOfPart(SERVER_COLUMNS, ([, , whole]: Row) => whole),
    ...columnsOfPart(HEADROOM_COLUMNS, ([, , whole]: Row) => whole?.knee?.headroom),
  });
}

export function runsTable({ runs }: ResultOf<'runs'>): CsvTable {
  const sweeps = sweepsToShow(runs) ?? [];
  const points = new Map(sweeps.flatMap(({ name, points }) => points.map((point) => [point.run, { ...point, name }])));
  const names = nameByDifferences(runs.map(runConditions));
  const parameters = new Set(runs.flatMap(({ cluster }) => Object.keys(cluster?.parameters ?? {})));
  const parameterColumns = [...parameters].map(
    (name) => [`Parameter ${name}`, ({ cluster }: Run) => cluster?.parameters?.[name]] as const,
  );
  return tabulate(runs, {
    Workload: ({ profile }) => profile.name,
    Verdict: ({ verdict }) => verdict,
    'Started (UTC)': ({ startedAt }) => startedAt,
    Server: ({ target }) => `${target.kind} ${target.version}`,
    Disk: ({ target, disk }) => target.diskModel ?? disk?.path,
    ...TOTAL_COLUMNS,
    ...(names.some(Boolean) && { Run: (run: Run) => names[runs.indexOf(run)] }),
    ...Object.fromEntries(parameterColumns),
    ...(sweeps.length > 1 && { Sweep: (run: Run) => points.get(run)?.name }),
    ...(sweeps.length > 0 && {
      'Swept value': (run: Run) => points.get(run)?.amount,
      SLO: (run: Run) => points.get(run)?.slo,
      'Limited by': (run: Run) => points.get(run)?.limitedBy,
    }),
  });
}

export function assessmentTable({ verdict, runs }: ResultOf<'assessment'>): CsvTable {
  return tabulate(runs, {
    Workload: ({ profile }) => profile.name,
    Verdict: workloadVerdict,
    ...TOTAL_COLUMNS,
    Path: ({ disk }) => disk?.path,
    'Probe fsync p99 (ms)': ({ disk }) => disk && probedFsyncP99Ms(disk),
    'Probe verdict': ({ disk }) => disk?.verdict,
    'Overall verdict': () => verdict,
  });
}

export function gridTable(result: ResultOf<'disk-comparison'>): CsvTable {
  const { rows, workloads, best, isSimulated } = buildGrid(result);
  const { plan } = result;
  return tabulate(rows, {
    Disk: ({ name }) => name,
    Verdict: rowMark,
    Recommended: (row) => best.includes(row),
    Simulated: () => isSimulated,
    ...(!isSimulated && { 'Probe fsync p99 (ms)': ({ probe }: DiskRow) => probe && probedFsyncP99Ms(probe) }),
    ...Object.fromEntries(workloads.flatMap((name) => Object.entries(workloadColumns(name)))),
    ...columnsOfPart(
      HEADROOM_COLUMNS,
      ({ probe, offer }: DiskRow) => probe?.knee?.headroom ?? sustainedLoad(plan, offer),
    ),
    ...(plan?.prices && {
      [`Cost for all members (${plan.prices.currency}/month)`]: ({ offer }: DiskRow) => offer?.pricePerMonth,
    }),
    Error: ({ error }) => error,
  });
}

/** The load that a modeled disk sustains, as in the plan's table of disks. */
function sustainedLoad(plan: Plan | undefined, offer: DiskOption | undefined): Omit<Headroom, 'limit'> | undefined {
  if (plan?.diskComparison === undefined || offer === undefined) return undefined;
  const { unit, load, disks } = plan.diskComparison;
  const { low, high } = disks[plan.disks.indexOf(offer)]?.sustains ?? {};
  if (typeof low !== 'number') return undefined;
  const isCountable = unit === 'jobs' || (unit === 'nodes' && low <= KUBERNETES_LIMITS.nodes);
  return { factor: low / load, ...(isCountable && { [unit]: low }), isLowerBound: high !== low };
}

function workloadColumns(name: string): Columns<DiskRow> {
  const columns: Columns<DiskResult> = {
    [`${name} verdict`]: ({ verdict }) => verdict,
    [`${name} WAL fsync p99 (ms)`]: ({ run }) => run.server.walFsyncMs.p99,
    [`${name} latency p99 (ms)`]: ({ run }) => run.total.responseMs.p99,
  };
  return columnsOfPart(columns, ({ cells }) => worstFirst(cells).find(({ run }) => run.profile.name === name));
}
