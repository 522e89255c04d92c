/** Renders the main table of a result as CSV. */
import { UsageError } from '../../common/base/errors.ts';
import type { Result, ResultOf } from '../results/result.ts';
import {
  alertsTable,
  disksTable,
  dryRunTable,
  profileCheckTable,
  profilesTable,
  profileTable,
  runbooksTable,
} from '../report/csv/listings.ts';
import { comparisonTable, gatesTable, historyTable } from './gate/report/csv.ts';
import { adviceTable, backupTable, clusterTable, diagnosisTable, runbookTable } from './operations/report/csv.ts';
import { planTable } from './plan/report/csv.ts';
import { fleetTable, probesTable } from '../report/csv/probes.ts';
import { assessmentTable, gridTable, runsTable, runTable } from './benchmark/report/csv.ts';
import { type CsvTable, toCsv } from '../report/csv/table.ts';

export const MAIN_TABLES: { readonly [Kind in Result['kind']]: (result: ResultOf<Kind>) => CsvTable } = {
  run: runTable,
  runs: runsTable,
  assessment: assessmentTable,
  'disk-comparison': gridTable,
  probe: (probe) => probesTable(probe.history ?? [probe]),
  probes: ({ history, probes }) => probesTable(history ?? probes),
  fleet: fleetTable,
  plan: planTable,
  gate: (gate) => gatesTable([gate]),
  gates: ({ documents }) => gatesTable(documents),
  'gate-self-test': ({ documents }) => gatesTable(documents),
  comparison: comparisonTable,
  history: historyTable,
  diagnosis: diagnosisTable,
  backup: backupTable,
  advice: adviceTable,
  'dry-run': dryRunTable,
  disks: disksTable,
  profile: profileTable,
  profiles: profilesTable,
  'profile-check': profileCheckTable,
  runbooks: runbooksTable,
  runbook: runbookTable,
  alerts: alertsTable,
  cluster: clusterTable,
};

export function renderCsv(result: Result): string {
  if (!Object.hasOwn(MAIN_TABLES, result.kind))
    throw new UsageError(`cannot render a table for '${result.kind}' results: use the --json output instead`);
  return toCsv((MAIN_TABLES[result.kind] as (result: Result) => CsvTable)(result));
}
