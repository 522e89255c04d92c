/** Tells the kinds of results apart, and checks the fields that their reports need. Other fields are kept as they are. */
import type { z } from 'zod';
import { UsageError } from '../../common/base/errors.ts';
import { PlanWithoutOrderSchema } from '../results/plan.ts';
import type { Result } from '../report/index.ts';
import { RESULT_SCHEMAS } from '../results/result.ts';
import { parseProbe, parseRun, type Probe } from '../results/run/index.ts';
import { parseDocument } from '../results/run/parse.ts';
import { object, text } from '../results/run/fields.ts';
import { ParametersSchema } from '../workload/index.ts';
import { upgraded } from './upgrade.ts';

const SCHEMAS: Readonly<Record<Result['kind'], z.ZodType>> = {
  ...RESULT_SCHEMAS,
  profile: object({
    name: text,
    description: text,
    phases: object({}).array(),
    parameters: ParametersSchema.optional(),
  }),
};

/** `name` stands for the text in errors, which are those of `parseRun`. */
export function parseResult(json: string, name: string): Result {
  return upgraded(asStored(json, name));
}

/** As `parseResult`, where only a probe will do. */
export function parseStoredProbe(json: string, name: string): Probe {
  return upgraded(parseProbe(json, name));
}

function asStored(json: string, name: string): Result {
  if (/^\{.*\}\n\{/.test(json)) {
    throw new UsageError(`${name} has one result on each line: save one of the lines to a file, and use that`);
  }
  // A stored run can have hundreds of MB, so it is parsed only once.
  if (/^\{\s*"schemaVersion": ?\d+,\s*"kind": ?"run"/.test(json)) return parseRun(json, name);
  const fields = outline(json);
  const kind = fields['kind'] ?? 'run';
  // A profile is printed in the form of its file, which has no kind.
  if (!('kind' in fields) && 'description' in fields && 'phases' in fields) {
    return asStored(JSON.stringify({ ...fields, kind: 'profile' }), name);
  }
  if (kind === 'run') return parseRun(json, name);
  if (kind === 'probe') return parseProbe(json, name);
  const known = Object.entries(SCHEMAS).find(([one]) => one === kind);
  if (known === undefined) {
    throw new UsageError(
      `${name} has the unknown kind ${JSON.stringify(kind).slice(0, 60)}: if etcdmark wrote it, use a newer etcdmark`,
    );
  }
  const schema = kind === 'plan' && !('order' in fields) ? PlanWithoutOrderSchema : known[1];
  return parseDocument(json, name, { kind: known[0], version: 1, schema }) as Result;
}

function outline(json: string): { readonly kind?: unknown } {
  try {
    return { ...(JSON.parse(json) as object) };
  } catch {
    // The kind stands near the start. Its parser says what is wrong.
    return { kind: Object.keys(SCHEMAS).find((kind) => json.slice(0, 60).includes(`"${kind}"`)) };
  }
}
