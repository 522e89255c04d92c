/** Parses a result, and validates the fields that the report of its kind needs. Other fields are preserved. */
import type { z } from 'zod';
import { UsageError } from '../../common/base/errors.ts';
import { CauseChangeSchema, DiagnosisSchema } from '../results/diagnosis/schema.ts';
import { PLAN_SCHEMA_VERSION } from '../results/plan-terms.ts';
import { PlanWithoutOrderSchema } from '../results/plan.ts';
import { type Result, RESULT_SCHEMAS } from '../results/result.ts';
import { parseProbe, parseRun, type Probe } from '../results/run/index.ts';
import { type JsonObject, parseDocument, parseJson } from '../results/run/parse.ts';
import { object, text } from '../results/run/fields.ts';
import { ParametersSchema } from '../workload/index.ts';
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
  return upgradeResult(validateResult(parseJson(json, name, 'result'), name));
}

/** Like `parseResult`, but accepts only a probe. */
export function parseStoredProbe(json: string, name: string): Probe {
  return upgradeResult(parseProbe(json, name, isFilledIn));
}

function validateResult(document: JsonObject, name: string): Result {
  // A profile is printed in its file format, which has no `kind`.
  if (!('kind' in document) && 'description' in document && 'phases' in document) {
    return validateResult({ ...document, kind: 'profile' }, name);
  }
  const kind = document['kind'] ?? 'run';
  if (!isKnownKind(kind)) {
    throw new UsageError(
      `${name} has the unknown kind ${JSON.stringify(kind).slice(0, 60)}: if etcdmark wrote it, use a newer etcdmark`,
    );
  }
  const validate = (schema: z.ZodType, version = 1): Result =>
    parseDocument(document, name, { kind, version, schema }, isFilledIn) as Result;
  // If a kind has several shapes, choose one here, so that an error names a field.
  switch (kind) {
    case 'run':
      return parseRun(document, name, isFilledIn);
    case 'probe':
      return parseProbe(document, name, isFilledIn);
    case 'diagnosis':
      return validate('at' in document ? CauseChangeSchema : DiagnosisSchema);
    case 'plan': {
      const lacksOrder = document['schemaVersion'] === 1 && !('order' in document);
      return validate(lacksOrder ? PlanWithoutOrderSchema : SCHEMAS.plan, PLAN_SCHEMA_VERSION);
    }
    default:
      return validate(SCHEMAS[kind]);
  }
}

function isKnownKind(kind: unknown): kind is Result['kind'] {
  return typeof kind === 'string' && Object.hasOwn(SCHEMAS, kind);
}
