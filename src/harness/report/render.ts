/** Turns a result into blocks, and those into a format. */
import { UsageError } from '../../common/base/errors.ts';
import { type Blocks, type Format, blocksForFormat } from './blocks.ts';
import { describeAdvice } from './describe/advice.ts';
import { describeAlerts } from './describe/alerts.ts';
import { describeAssessment } from './describe/assessment.ts';
import { describeBackup } from './describe/backup.ts';
import { describeCluster } from './describe/cluster.ts';
import { describeComparison } from './describe/comparison.ts';
import { describeDiagnosis } from './describe/diagnosis.ts';
import { describeDiskComparison } from './describe/disk-comparison.ts';
import { describeDisks } from './describe/disks.ts';
import { describeDryRun } from './describe/dry-run.ts';
import { describeFleet } from './describe/fleet.ts';
import { describeGate, describeSelfTest } from './describe/gate.ts';
import { describeGates } from './describe/gates.ts';
import { describeHistory } from './describe/history.ts';
import { describePlan } from './describe/plan.ts';
import { describeProbe } from './describe/probe.ts';
import { describeProbes } from './describe/probes.ts';
import { describeProfile, describeProfileCheck, describeProfiles } from './describe/profiles.ts';
import { describeRun } from './describe/run.ts';
import { describeRunbook, describeRunbooks } from './describe/runbook.ts';
import { describeRuns } from './describe/runs.ts';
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
