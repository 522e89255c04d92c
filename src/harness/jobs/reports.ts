/** Turns a result into blocks, and those into a format. */
import { UsageError } from '../../common/base/errors.ts';
import { type Blocks, type Format, blocksForFormat } from '../report/blocks.ts';
import { describeAdvice } from './benchmark/report/advice.ts';
import { describeAlerts } from './operations/report/alerts.ts';
import { describeAssessment } from './disk/report/assessment.ts';
import { describeBackup } from './operations/report/backup.ts';
import { describeCluster } from './benchmark/report/cluster.ts';
import { describeComparison } from './gate/report/comparison.ts';
import { describeDiagnosis } from './operations/report/diagnosis.ts';
import { describeDiskComparison } from './disk/report/comparison.ts';
import { describeDisks } from './disk/report/disks.ts';
import { describeDryRun } from './benchmark/report/dry-run.ts';
import { describeFleet } from './disk/report/fleet.ts';
import { describeGate, describeSelfTest } from './gate/report/report.ts';
import { describeGates } from './gate/report/gates.ts';
import { describeHistory } from './gate/report/history.ts';
import { describePlan } from './plan/report/report.ts';
import { describeProbe } from './disk/report/probe.ts';
import { describeProbes } from './disk/report/probes.ts';
import { describeProfile, describeProfileCheck, describeProfiles } from './benchmark/report/profiles.ts';
import { describeRun } from './benchmark/report/report.ts';
import { describeRunbook, describeRunbooks } from './operations/report/runbook.ts';
import { describeRuns } from './benchmark/report/runs.ts';
import { withOrigin } from './origin.ts';
import { toMarkdown } from '../report/formats/markdown.ts';
import { toPage } from '../report/formats/page.ts';
import { type TextOptions, toText } from '../report/formats/text.ts';
import type { Result, ResultOf } from '../results/result.ts';
import type { ReportOptions } from '../report/options.ts';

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
  const blocks = blocksForFormat(format, describe(result, options));
  return RENDERERS[format](format === 'html' ? withOrigin(blocks, result) : blocks, options);
}

/** Renders text synchronously. Only HTML charts need to be asynchronous. */
export function renderText(result: Result, options: RenderOptions = {}): string {
  return toText(blocksForFormat('text', describe(result, options)), options);
}

export function describe(result: Result, options: ReportOptions): Blocks {
  if (Object.hasOwn(DESCRIPTIONS, result.kind)) return (DESCRIPTIONS[result.kind] as Describe<Result>)(result, options);
  throw new UsageError(`cannot render a report for '${result.kind}' results: use the --json output instead`);
}
