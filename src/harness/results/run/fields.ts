/** Building blocks for result schemas. */
import * as z from 'zod';
import { ANSWER, EnvironmentSchema } from './probe.ts';
import { storedObject } from './stored-object.ts';

export { VerdictSchema as verdict } from './check.ts';
export { storedObject as object };

export const text = z.string();
export const number = z.number();
export const flag = z.boolean();
export const instant = z.iso.datetime();
export const texts = listOf(text);

/** A list that is read-only in its type only. zod's `readonly` would freeze the results that API callers read. */
export function listOf<Item>(item: z.ZodType<Item>, minimum = 0): z.ZodType<readonly Item[]> {
  return z.array(item).min(minimum);
}

/** Several fields of one type. */
export function fields<Type extends z.ZodType, Name extends string>(type: Type, ...names: Name[]): Record<Name, Type> {
  return Object.fromEntries(names.map((name) => [name, type])) as Record<Name, Type>;
}

export function documentSchema<Kind extends string, Shape extends z.ZodRawShape>(
  kind: Kind,
  shape: Shape,
): z.ZodObject<
  { schemaVersion: z.ZodLiteral<1>; kind: z.ZodLiteral<Kind> } & Omit<typeof ANSWER, keyof Shape> & Shape
> {
  return storedObject({ schemaVersion: z.literal(1), kind: z.literal(kind), ...ANSWER, ...shape });
}

/** When, where and how a result was measured. `partial` is true if the measurement ended early. */
export const MEASUREMENT = {
  startedAt: instant,
  durationS: number,
  partial: flag,
  command: text,
  environment: EnvironmentSchema,
};
