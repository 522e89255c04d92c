/** Generates the JSON Schema for each result kind, from the zod schema that also validates and types it. */
import * as z from 'zod';
import type { SchemaKind } from '../results/kinds.ts';
import { PlanWithoutOrderSchema } from '../results/plan.ts';
import { RESULT_SCHEMAS } from '../results/result.ts';

/** The schema allows unknown fields, so that a new field breaks no validation. */
export function resultJsonSchema(kind: SchemaKind): object {
  const schema =
    kind === 'plan'
      ? RESULT_SCHEMAS.plan.or(PlanWithoutOrderSchema.extend({ order: z.never().optional() }))
      : RESULT_SCHEMAS[kind];
  return { title: `etcdmark: ${kind}`, ...z.toJSONSchema(schema, { io: 'input' }) };
}
