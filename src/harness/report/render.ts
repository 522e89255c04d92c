/** Turns a result into blocks, and those into a format. */
import { UsageError } from '../../common/base/errors.ts';
import { type Blocks, type Format, blocksForFormat } from './blocks.ts';
import { describeAdvice } from '../jobs/benchmark/report/advice.ts';
import { describeAlerts } from '../jobs/operations/report/alerts.ts';
import { describeAssessment } from '../jobs/disk/report/assessment.ts';
import { describeBackup } from '../jobs/operations/report/backup.ts';
import { describeCluster } from '../jobs/benchmark/report/cluster.ts';
import { describeComparison } from '../jobs/gate/report/comparison.ts';
import { describeDiagnosis } from '../jobs/operations/report/diagnosis.ts';
import { describeDiskComparison } from '../jobs/disk/report/comparison.ts';
import { describeDisks } from '../jobs/disk/report/disks.ts';
import { describeDryRun } from '../jobs/benchmark/report/dry-run.ts';
import { describeFleet } from '../jobs/disk/report/fleet.ts';
import { describeGate, describeSelfTest } from '../jobs/gate/report/report.ts';
import { describeGates } from '../jobs/gate/report/gates.ts';
import { describeHistory } from '../jobs/gate/report/history.ts';
import { describePlan } from '../jobs/plan/report/report.ts';
import { describeProbe } from '../jobs/disk/report/probe.ts';
import { describeProbes } from '../jobs/disk/report/probes.ts';
import { describeProfile, describeProfileCheck, describeProfiles } from '../jobs/benchmark/report/profiles.ts';
import { describeRun } from '../jobs/benchmark/report/report.ts';
import { describeRunbook, describeRunbooks } from '../jobs/operations/report/runbook.ts';
import { describeRuns } from '../jobs/benchmark/report/runs.ts';
import { toMarkdown } from './formats/markdown.ts';
import { toPage } from './formats/page.ts';
import { type TextOptions, toText } from './formats/text.ts';
import type { Result, ResultOf } from '../results/result.ts';
import type { ReportOptions } from './options.ts';

type Describe<Of> = (result: Of, options: ReportOptions) => Blocks;

const DESCRIPTIONS: { readonly [Kind in Result['kind']]: Describe<ResultOf<Kind>> } = {
  run: describeRun,
  runs: describeRuns,
  assessment: describeAssessment,
  'disk-comparison': describeDiskComparison,
  probe: describeProbe,
  probes: describeProbes,
  fleet: describeFleet,
  plan: describePlan,
  gate: describeGate,
  gates: describeGates,
  'gate-self-test': describeSelfTest,
  comparison: describeComparison,
  history: describeHistory,
  diagnosis: describeDiagnosis,
  backup: describeBackup,
  advice: describeAdvice,
  'dry-run': describeDryRun,
  disks: describeDisks,
  profile: describeProfile,
  profiles: describeProfiles,
  'profile-check': describeProfileCheck,
  runbooks: describeRunbooks,
  runbook: describeRunbook,
  alerts: describeAlerts,
  cluster: describeCluster,
};

const RENDERERS = { text: toText, markdown: toMarkdown, html: toPage };

export type RenderOptions = ReportOptions & Partial<TextOptions>;

/** Renders a result. The output is deterministic. */
export async function render(result: Result, format: Format, options: RenderOptions = {}): Promise<string> {
  if (!Object.hasOwn(RENDERERS, format)) throw new UsageError(`unknown format '${format}': use text, markdown or html`);
  return RENDERERS[format](blocksForFormat(format, describe(result, options)), options);
}

/** Renders text synchronously. Only HTML charts need to be asynchronous. */
export function renderText(result: Result, options: RenderOptions = {}): string {
  return toText(blocksForFormat('text', describe(result, options)), options);
}

export function describe(result: Result, options: ReportOptions): Blocks {
  if (Object.hasOwn(DESCRIPTIONS, result.kind)) return (DESCRIPTIONS[result.kind] as Describe<Result>)(result, options);
  throw new UsageError(`cannot render a report for '${result.kind}' results: use the --json output instead`);
}
