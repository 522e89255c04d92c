import * as z from 'zod';
import { storedObject } from './stored-object.ts';

const quantity = z.number().nonnegative();

/**
 * A distribution of durations in milliseconds: the usual percentiles, and the whole distribution as an HdrHistogram (V2 compressed,
 * base64, recorded in µs). If `count` is 0, everything else is null.
 *
 * A distribution from a server's metrics has `buckets` (a cumulative Prometheus histogram) instead of `hdr`. Its percentiles are
 * interpolated between the bounds.
 */
export const LatencySchema = storedObject({
  count: z.int().nonnegative(),
  min: quantity.nullable(),
  p50: quantity.nullable(),
  p90: quantity.nullable(),
  p99: quantity.nullable(),
  p999: quantity.nullable(),
  max: quantity.nullable(),
  mean: quantity.nullable(),
  /** Standard deviation; absent if the distribution comes from a server's metrics. */
  stdDev: quantity.optional(),
  hdr: z.string().nullable(),
  buckets: z.array(storedObject({ leMs: quantity.nullable(), count: z.int().nonnegative() })).optional(),
  /** Set for abridged fio output. The missing statistics are null. */
  lacksFigures: z.boolean().optional(),
  /** Set for abridged fio output. `count` is then only a lower bound. */
  isCountUnknown: z.boolean().optional(),
}).superRefine((latency, context) => {
  const figures = STATISTICS.map((name) => latency[name]);
  if (latency.count === 0 && figures.some((figure) => figure !== null)) {
    context.addIssue({ code: 'custom', message: 'with count 0, all figures must be null' });
  }
  if (latency.count > 0 && latency.lacksFigures !== true && figures.some((figure) => figure === null)) {
    context.addIssue({ code: 'custom', message: 'with a count above 0, no figure may be null' });
  }
  if (latency.count > 0 && latency.hdr === null && latency.buckets === undefined) {
    context.addIssue({ code: 'custom', message: 'with a count above 0, hdr or buckets must be present' });
  }
});

export type Latency = z.infer<typeof LatencySchema>;

const STATISTICS = ['min', 'p50', 'p90', 'p99', 'p999', 'max', 'mean'] as const;

/** A Latency with samples, whose statistics are therefore not null. */
export type MeasuredLatency = Latency & { readonly [Name in (typeof STATISTICS)[number]]: number };
