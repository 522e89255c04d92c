/** The documents that `--json` prints. */
import type { z } from 'zod';
import { FleetSchema } from './fleet.ts';
import type { SchemaKind } from './kinds.ts';
import { PlanSchema } from './plan.ts';
import { CauseChangeSchema, DiagnosisSchema } from './diagnosis/schema.ts';
import { ComparisonSchema, GateSchema, GatesSchema, HistorySchema, SelfTestSchema, type GateDocument } from './gate.ts';
import * as documents from './documents.ts';
import { documentSchema, listOf, object, text, texts, verdict } from './run/fields.ts';
import { ProbeSchema } from './run/probe.ts';
import { RunSchema } from './run/run.ts';
import { DryRunSchema, type Profile } from '../workload/index.ts';
import { RunbookSchema } from './runbook.ts';

export const RESULT_SCHEMAS = {
  run: RunSchema,
  probe: ProbeSchema.extend({ history: documents.ProbesSchema.shape.history }),
  runs: documents.RunsSchema,
  /** `plan` is the input of --plan. */
  assessment: documents.AssessmentSchema.extend({ plan: PlanSchema.optional() }),
  'disk-comparison': documentSchema('disk-comparison', {
    verdict,
    disks: listOf(documents.DiskResultSchema, 1),
    /** The disk to use, or several equal ones. */
    recommended: texts.optional(),
    errors: listOf(object({ model: text, text })).optional(),
    /** The disks that an interruption or an error left without a run. */
    notMeasured: texts.optional(),
    plan: PlanSchema.optional(),
  }),
  probes: documents.ProbesSchema,
  fleet: FleetSchema,
  backup: documents.BackupSchema,
  plan: PlanSchema,
  gate: GateSchema,
  gates: GatesSchema,
  'gate-self-test': SelfTestSchema,
  comparison: ComparisonSchema,
  history: HistorySchema,
  advice: documents.AdviceSchema,
  'dry-run': documentSchema('dry-run', DryRunSchema.shape),
  disks: documents.DisksSchema,
  profiles: documents.ProfilesSchema,
  'profile-check': documents.ProfileCheckSchema,
  runbooks: documents.RunbooksSchema,
  alerts: documents.AlertsSchema,
  cluster: documents.ClusterSchema,
  diagnosis: DiagnosisSchema.or(CauseChangeSchema),
  runbook: documentSchema('runbook', RunbookSchema.shape).or(documentSchema('runbook', { name: text, done: texts })),
} satisfies Record<SchemaKind, z.ZodType>;

export type Result =
  | z.infer<(typeof RESULT_SCHEMAS)[keyof typeof RESULT_SCHEMAS]>
  // One line of a gate's history file.
  | (Omit<GateDocument, 'pairs'> & { readonly pairCount: number })
  | (Profile & { readonly kind: 'profile' });

export type ResultOf<Kind extends Result['kind']> = Extract<Result, { kind: Kind }>;
