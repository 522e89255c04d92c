/** The documents that `--json` prints. Those that one folder measures are declared there. */
import type { z } from 'zod';
import { PlanSchema } from '../capacity/document.ts';
import { CauseChangeSchema, DiagnosisSchema } from '../results/diagnosis/schema.ts';
import { ComparisonSchema, GateSchema, HistorySchema, SelfTestSchema, type GateDocument } from '../results/gate.ts';
import * as documents from '../results/documents.ts';
import { documentOf, listOf, text, texts, verdict } from '../results/run/fields.ts';
import { ProbeSchema } from '../results/run/probe.ts';
import { RunSchema } from '../results/run/run.ts';
import { RunbookSchema } from '../runbook/steps.ts';
import { DryRunSchema, type Profile } from '../workload/index.ts';
import { FleetSchema } from '../fleet/document.ts';

export const RESULT_SCHEMAS = {
  run: RunSchema,
  probe: ProbeSchema.extend({ history: documents.ProbesSchema.shape.history }),
  runs: documents.RunsSchema,
  assessment: documents.AssessmentSchema,
  'disk-comparison': documentOf('disk-comparison', {
    verdict,
    disks: listOf(documents.DiskResultSchema, 1),
    plan: PlanSchema.optional(),
  }),
  probes: documents.ProbesSchema,
  fleet: FleetSchema,
  backup: documents.BackupSchema,
  plan: PlanSchema,
  gate: GateSchema,
  'gate-self-test': SelfTestSchema,
  comparison: ComparisonSchema,
  history: HistorySchema,
  advice: documents.AdviceSchema,
  'dry-run': documentOf('dry-run', DryRunSchema.shape),
  disks: documents.DisksSchema,
  profiles: documents.ProfilesSchema,
  'profile-check': documents.ProfileCheckSchema,
  runbooks: documents.RunbooksSchema,
  alerts: documents.AlertsSchema,
  cluster: documents.ClusterSchema,
  diagnosis: DiagnosisSchema.or(CauseChangeSchema),
  runbook: documentOf('runbook', RunbookSchema.shape).or(documentOf('runbook', { name: text, done: texts })),
};

export type Result =
  | z.infer<(typeof RESULT_SCHEMAS)[keyof typeof RESULT_SCHEMAS]>
  // A line of a gate's history.
  | (Omit<GateDocument, 'pairs'> & { readonly pairCount: number })
  | (Profile & { readonly kind: 'profile' });

export type ResultOf<Kind extends Result['kind']> = Extract<Result, { kind: Kind }>;

export interface ReportOptions {
  /** On a terminal, a probe is one line for scripts, and what its flags asked for. */
  readonly brief?: boolean;
  /** On a terminal: only the answer, its checks and the next step. */
  readonly summary?: boolean;
  /** On a terminal, each of several probes or disk models is shown in full. */
  readonly details?: boolean;
  /** For an assessment: the address of the page about each run. */
  readonly links?: readonly string[] | undefined;
}
