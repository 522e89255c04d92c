/** The JSON Schema of each kind of result, made from the declaration that also checks it and gives its type. */
import { z } from 'zod';
import { PlanWithoutOrderSchema } from '../results/plan.ts';
import { RESULT_SCHEMAS } from '../results/result.ts';

export type SchemaKind = keyof typeof RESULT_SCHEMAS;
export const SCHEMA_KINDS = Object.keys(RESULT_SCHEMAS) as SchemaKind[];

/** It allows unknown fields, because later releases add some. */
export function resultJsonSchema(kind: SchemaKind): object {
  const schema =
    kind === 'plan'
      ? RESULT_SCHEMAS.plan.or(PlanWithoutOrderSchema.extend({ order: z.never().optional() }))
      : RESULT_SCHEMAS[kind];
  return { title: `etcdmark: ${kind}`, ...z.toJSONSchema(schema, { io: 'input' }) };
}
