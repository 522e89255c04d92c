/** Schemas of the quantities in profiles and in the files of a gate. */
import * as z from 'zod';
import { errorMessage } from '../../common/base/errors.ts';
import {
  COUNT,
  DURATION_MS,
  NUMBER,
  parseQuantity,
  RATE_PER_S,
  SHARE,
  SIZE_BYTES,
  type Dimension,
} from '../../common/base/units.ts';

/** A duration, parsed to milliseconds. */
export const DurationSchema = withUnit('duration', DURATION_MS, 'ms, s, m, h, d', '10s');
/** A rate, parsed to events per second. */
export const RateSchema = withUnit('rate', RATE_PER_S, '/s, /min, /h', '200/s');
/** A size, parsed to bytes. */
export const SizeSchema = withUnit('size', SIZE_BYTES, 'B, kB, MB, GB, KiB, MiB, GiB', '4KiB');

const PERCENT_ERROR = 'must be a percentage, such as "5%"';
/** `5%`, parsed to 0.05. */
export const PercentSchema = z
  .string({ error: PERCENT_ERROR })
  .transform(parseTransform(quantityParser(SHARE), () => PERCENT_ERROR));

export const ShareSchema = numeric(z.number().min(0).max(1), {
  factorOf: (unit) => (unit === '' ? 1 : SHARE.factorOf(unit)),
});
export const PositiveSchema = numeric(z.int().positive(), COUNT);
export const CountSchema = numeric(z.int().nonnegative(), COUNT);

/** A size in whole bytes, whose unit is optional. */
export const BytesSchema = numeric(z.int().positive(), {
  factorOf: (unit) => (unit === '' ? 1 : SIZE_BYTES.factorOf(unit)),
});

/** An option that is off by default. Parameters supply it as text. */
export const SwitchSchema = z
  .union([z.boolean(), z.string().transform(parseTransform(parseSwitch, (text) => `"${text}" is not true or false`))], {
    error: 'must be true or false',
  })
  .optional();

function parseSwitch(text: string): boolean | undefined {
  return /^(true|false)$/i.test(text) ? text.toLowerCase() === 'true' : undefined;
}

/**
 * Accepts a number, or a string such as `20k`. Use `prefault` to give it a default, because the JSON Schema omits
 * `default`.
 */
export function numeric(schema: z.ZodType<number, number>, dimension = NUMBER): z.ZodType<number, number | string> {
  const written = z
    .string()
    .transform(parseTransform(quantityParser(dimension), (text) => `"${text}" is not a number`));
  return z.union([schema, written.pipe(schema)]);
}

function withUnit(name: string, dimension: Dimension, usual: string, example: string): z.ZodType<number, string> {
  const mistake = (text: string): string => {
    const unit = /^[\d.]+\s*(\D*)$/.exec(text.trim())?.[1];
    const wrong = unit === undefined ? `"${text}" is not a ${name}` : `unknown unit "${unit}" in ${name} "${text}"`;
    return `${wrong}: use a number followed by one of ${usual}`;
  };
  return z
    .string({ error: `must be a ${name} with a unit, such as "${example}"` })
    .meta({
      description: `A ${name}: a number followed by one of ${usual}`,
      pattern: '^[\\d.].*\\D$',
      examples: [example],
    })
    .transform(parseTransform(quantityParser(dimension), mistake));
}

/** Creates a zod transform that reports an issue if `parse` cannot read the string. */
export function parseTransform<Value>(parse: Parse<Value>, mistake: (text: string) => string, path: string[] = []) {
  return (text: string, context: z.RefinementCtx): Value => {
    try {
      const value = parse(text);
      if (value !== undefined) return value;
      context.addIssue({ code: 'custom', path, message: mistake(text) });
    } catch (error) {
      context.addIssue({ code: 'custom', path, message: errorMessage(error) });
    }
    return z.NEVER;
  };
}

type Parse<Value> = (text: string) => Value | undefined;

function quantityParser(dimension: Dimension): Parse<number> {
  return (text) => parseQuantity(text, dimension);
}
