/** Detects a result's kind and validates the fields that its report needs. Other fields are preserved. */
import type { z } from 'zod';
import { UsageError } from '../../common/base/errors.ts';
import { CauseChangeSchema, DiagnosisSchema } from '../results/diagnosis/schema.ts';
import { PLAN_SCHEMA_VERSION } from '../results/plan-terms.ts';
import { PlanWithoutOrderSchema } from '../results/plan.ts';
import { type Result, RESULT_SCHEMAS } from '../results/result.ts';
import { parseProbe, parseRun, type Probe } from '../results/run/index.ts';
import { parseDocument } from '../results/run/parse.ts';
import { object, text } from '../results/run/fields.ts';
import { ParametersSchema } from '../base/workload/index.ts';
import { isFilledIn, upgradeResult } from './upgrade.ts';

const SCHEMAS: Readonly<Record<Result['kind'], z.ZodType>> = {
  ...RESULT_SCHEMAS,
  profile: object({
    name: text,
    description: text,
    phases: object({}).array(),
    parameters: ParametersSchema.optional(),
  }),
};

/** Parses and upgrades any result. `name` identifies it in errors, which are the same as for `parseRun`. */
export function parseResult(json: string, name: string): Result {
  return upgradeResult(parseWithoutUpgrade(json, name));
}

/** Like `parseResult`, but accepts only a probe. */
export function parseStoredProbe(json: string, name: string): Probe {
  return upgradeResult(parseProbe(json, name, isFilledIn));
}

function parseWithoutUpgrade(json: string, name: string): Result {
  if (/^\{.*\}\n\{/.test(json)) {
    throw new UsageError(`${name} has one result on each line: save one of the lines to a file, and use that`);
  }
  // A stored run can be hundreds of MB, so avoid parsing it twice.
  if (/^\{\s*"schemaVersion": ?\d+,\s*"kind": ?"run"/.test(json)) return parseRun(json, name, isFilledIn);
  const fields = peekFields(json);
  const kind = fields['kind'] ?? 'run';
  // A profile is printed in its file format, which has no `kind`.
  if (!('kind' in fields) && 'description' in fields && 'phases' in fields) {
    return parseWithoutUpgrade(JSON.stringify({ ...fields, kind: 'profile' }), name);
  }
  if (kind === 'run') return parseRun(json, name, isFilledIn);
  if (kind === 'probe') return parseProbe(json, name, isFilledIn);
  const known = Object.entries(SCHEMAS).find(([one]) => one === kind);
  if (known === undefined) {
    throw new UsageError(
      `${name} has the unknown kind ${JSON.stringify(kind).slice(0, 60)}: if etcdmark wrote it, use a newer etcdmark`,
    );
  }
  const schema = schemaFor(known[0], fields) ?? known[1];
  const version = kind === 'plan' ? PLAN_SCHEMA_VERSION : 1;
  return parseDocument(json, name, { kind: known[0], version, schema }, isFilledIn) as Result;
}

/** Chooses among the shapes of one kind, so that an error names a field. */
function schemaFor(kind: string, fields: { readonly schemaVersion?: unknown }): z.ZodType | undefined {
  if (kind === 'diagnosis') return 'at' in fields ? CauseChangeSchema : DiagnosisSchema;
  return kind === 'plan' && fields.schemaVersion === 1 && !('order' in fields) ? PlanWithoutOrderSchema : undefined;
}

function peekFields(json: string): { readonly kind?: unknown; readonly schemaVersion?: unknown } {
  try {
    return { ...(JSON.parse(json) as object) };
  } catch {
    // Guess the kind from the start of the text, so that its parser can report the error.
    return { kind: Object.keys(SCHEMAS).find((kind) => json.slice(0, 60).includes(`"${kind}"`)) };
  }
}
