/** Schemas for the building blocks of profiles: phases, arrivals and objects. */
import * as z from 'zod';
import { INPUT_LIMITS, limitText } from '../../common/base/input-limits.ts';
import { NUMBER, parseQuantity, RATE_PER_S } from '../../common/base/units.ts';
import {
  BytesSchema,
  CountSchema,
  DurationSchema,
  parseTransform,
  PositiveSchema,
  RateSchema,
  ShareSchema,
  SizeSchema,
} from './quantities.ts';

export const NameSchema = z
  .string()
  .regex(
    /^[a-z0-9][a-z0-9-]*$/,
    'must contain only lowercase letters, digits and dashes, and start with a letter or digit',
  );

/** Size of the stamp at the start of each value. See value.ts. */
export const STAMP_BYTES = 24;

const phaseDuration = DurationSchema.refine((ms) => ms > 0, { error: 'the phase duration must be greater than 0' });

const named = { name: NameSchema, duration: phaseDuration };

type Level = Readonly<{ value: number; isRate: boolean }>;

function parseLevel(text: string): Level | undefined {
  const multiplier = parseQuantity(text, NUMBER);
  const value = multiplier ?? parseQuantity(text, RATE_PER_S);
  return value === undefined || value < 0 ? undefined : { value, isRate: multiplier === undefined };
}

const level = z
  .union([
    z
      .number()
      .nonnegative()
      .transform((value): Level => ({ value, isRate: false })),
    z
      .string()
      .transform(
        parseTransform(
          parseLevel,
          (text) => `"${text}" is not a number or a rate: use a multiplier such as 2, or a rate such as 300/s`,
        ),
      ),
  ])
  .describe('A multiplier for the rates of the sources, such as 2, or their total rate, such as 300/s');

/** One stage of a workload. Its level multiplies the rate of every source whose pace is `phases`. */
export type Phase = {
  name: string;
  duration: number;
  /** The highest rate of a phase that names rates. Its levels are relative to this rate until the profile is composed. */
  peakPerS?: number;
} & (
  | { kind: 'hold'; level: number }
  | { kind: 'ramp'; from: number; to: number }
  | { kind: 'burst'; level: number }
  | { kind: 'pause' }
);

export const PhaseSchema = z
  .discriminatedUnion('kind', [
    z.strictObject({ kind: z.literal('hold'), ...named, level: level.prefault(1) }),
    z.strictObject({ kind: z.literal('ramp'), ...named, from: level, to: level }),
    z.strictObject({
      kind: z.literal('burst'),
      ...named,
      level: level.refine(({ value }) => value !== 0, { error: 'must be greater than 0' }),
    }),
    z.strictObject({ kind: z.literal('pause'), ...named }),
  ])
  .transform((phase, context): Phase => {
    if (phase.kind === 'pause') return phase;
    const levels = (phase.kind === 'ramp' ? [phase.from, phase.to] : [phase.level]).filter(({ value }) => value > 0);
    const rates = levels.filter(({ isRate }) => isRate).map(({ value }) => value);
    if (rates.length > 0 && rates.length < levels.length)
      context.addIssue({
        code: 'custom',
        message: 'from and to must both be rates, such as 300/s, or both be multipliers',
      });
    const peak = rates.length > 0 ? { peakPerS: Math.max(...rates) } : undefined;
    const relative = ({ value }: Level): number => value / (peak?.peakPerS ?? 1);
    return phase.kind === 'ramp'
      ? { ...phase, from: relative(phase.from), to: relative(phase.to), ...peak }
      : { ...phase, level: relative(phase.level), ...peak };
  });

export function phaseLevelRange(phase: Phase): { from: number; to: number } {
  switch (phase.kind) {
    case 'hold':
    case 'burst':
      return { from: phase.level, to: phase.level };
    case 'ramp':
      return { from: phase.from, to: phase.to };
    case 'pause':
      return { from: 0, to: 0 };
  }
}

/** When operations start. All kinds except `closed` are open loops: the schedule does not wait for responses. */
export const ArrivalsSchema = z.discriminatedUnion('kind', [
  z.strictObject({ kind: z.literal('constant'), rate: RateSchema }),
  z.strictObject({ kind: z.literal('poisson'), rate: RateSchema }),
  /** `burst` operations at a time. The bursts are a Poisson process, and `rate` counts operations. */
  z.strictObject({ kind: z.literal('bursts'), rate: RateSchema, burst: PositiveSchema }),
  /** Recorded times, counted from the start of the profile. */
  z.strictObject({
    kind: z.literal('recorded'),
    offsets: z.array(DurationSchema).min(1),
    every: DurationSchema.optional(),
  }),
  /** Each client sends its next operation when the previous one is done. `rate` limits all clients together. */
  z.strictObject({ kind: z.literal('closed'), clients: PositiveSchema, rate: RateSchema.optional() }),
]);
export type Arrivals = z.infer<typeof ArrivalsSchema>;

/** Multiplies a rate or a count by the number of nodes or pods of the cluster. */
export const PerSchema = z.enum(['node', 'pod']).optional();

/** A value size. The minimum is the size of the stamp that every value starts with. */
export const valueSize = SizeSchema.refine((bytes) => bytes >= STAMP_BYTES && bytes <= INPUT_LIMITS.value.max, {
  error: `the value size must be between ${STAMP_BYTES} B and ${limitText(INPUT_LIMITS.value)}`,
});

const MeasuredSizeSchema = z
  .strictObject({
    min: valueSize,
    p10: valueSize,
    p25: valueSize,
    p50: valueSize,
    p75: valueSize,
    p90: valueSize,
    p99: valueSize,
    max: valueSize,
  })
  .refine(
    ({ min, p10, p25, p50, p75, p90, p99, max }) =>
      [p10, p25, p50, p75, p90, p99, max].every((size, i) => size >= [min, p10, p25, p50, p75, p90, p99][i]!),
    { error: 'size must satisfy min <= p10 <= p25 <= p50 <= p75 <= p90 <= p99 <= max' },
  );

/** Assumed: far above the keys of Kubernetes, and of etcd's published benchmarks. */
const MAX_KEY_BYTES = 4_096;

/** Defines a kind of object: its key location, count, value size and entropy. */
export const ObjectSchema = z.strictObject({
  /** The resource in the key: `pods` in /registry/pods/default/x. */
  resource: z
    .string()
    .regex(
      /^[a-z\d][a-z\d./-]*$/,
      'must contain only lowercase letters, digits, dots, slashes and dashes, and start with a letter or digit',
    ),
  /** Number of namespaces. With 0, keys contain no namespace. */
  namespaces: CountSchema.prefault(0),
  /** How many objects sources can choose from. Sources that create new objects number them from here. */
  count: CountSchema.prefault(0),
  /** How many of those objects are written before the workload starts. */
  preload: CountSchema.prefault(0),
  per: PerSchema,
  /** Pads each key to this length, which includes the run's prefix. */
  keySize: BytesSchema.refine((bytes) => bytes <= MAX_KEY_BYTES, {
    error: `the key size must be at most ${MAX_KEY_BYTES} B`,
  }).optional(),
  size: z.union([
    valueSize,
    z.strictObject({ p50: valueSize, p99: valueSize, max: valueSize }).refine((s) => s.p50 <= s.p99 && s.p99 <= s.max, {
      error: 'size must satisfy p50 <= p99 <= max',
    }),
    /** Measured size percentiles, in ascending order. Sizes in between are interpolated. */
    MeasuredSizeSchema,
  ]),
  /** Share of random bytes. The rest is text that repeats, as in real objects. */
  entropy: ShareSchema.prefault(0.35),
  /** How much each update adds to the value. */
  growth: SizeSchema.default(0),
});
export type ObjectKind = z.infer<typeof ObjectSchema>;
