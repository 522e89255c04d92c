/** The stored results of --find-knee. */
import * as z from 'zod';
import { VerdictSchema } from './check.ts';
import { storedObject } from './stored-object.ts';

const quantity = z.number().nonnegative();

/** What a number of concurrent jobs assumes. */
export const JobLoadSchema = storedObject({ jobs: quantity, jobDurationS: quantity.optional(), burstFactor: quantity });
export type JobLoad = z.infer<typeof JobLoadSchema>;

/** A slow commit or write, and how long it would have taken at the speed of the next one. */
export const SlowStepSchema = storedObject({ durationMs: quantity, expectedMs: quantity });
export type SlowStep = z.infer<typeof SlowStepSchema>;

const WritesSchema = storedObject({
  writesPerS: quantity,
  walBytesPerS: quantity,
  burstWritesPerS: quantity,
  burstWalBytesPerS: quantity,
  burstRevocationsPerS: quantity.optional(),
});

const HeadroomSchema = storedObject({
  /** The highest load that passed, as a multiple of the given load. 0 if no trial passed. */
  factor: quantity,
  /** The same load as a cluster size. */
  jobs: quantity.optional(),
  nodes: quantity.optional(),
  /** The lowest multiple that did not pass. */
  missedFactor: z.number().positive().optional(),
  /** The lowest multiple that clearly failed. */
  failedFactor: z.number().positive().optional(),
  /**
   * Why a higher load missed: a run's `cause`, `machine` for the test host, or `inconclusive`. `none` if every trial passed, and
   * `unconfirmed` if no second trial confirmed the miss. A probe also has `time`, `interrupted`, `quota` and `kubernetes`.
   */
  limit: z.string(),
  /** Something other than the target ended the search, so the target may sustain more. */
  isLowerBound: z.boolean(),
});

/** The largest load under which a disk passed the probe's checks. */
export const ProbeKneeSchema = storedObject({
  headroom: HeadroomSchema,
  /** The given load as a cluster size. Absent for other workloads. */
  size: storedObject({
    unit: z.enum(['jobs', 'nodes']),
    count: quantity,
    jobDurationS: quantity.optional(),
  }).optional(),
  /** The time limit or an interrupt ended the search before its bounds were close. */
  isUnfinished: z.boolean().optional(),
  durationS: quantity,
  /** How long the disk was saturated before the search, to use up its burst credits. */
  drainedS: quantity,
  /** The id of the check that a higher load missed, and the code of its remedy. */
  check: z.string().optional(),
  remedy: z.string().optional(),
  /** A finding that no lighter load avoids. Such a disk has no limit. */
  fault: z.enum(['durability', 'sleep', 'stall']).optional(),
  /** The error that ended the search, such as a full volume. */
  error: z.string().optional(),
  /** The writes of the highest load that passed, and of the lowest that clearly failed. */
  writes: WritesSchema.optional(),
  failedWrites: WritesSchema.optional(),
  /** The trial that confirmed the limit. */
  confirmedBy: storedObject({ trialS: quantity, databaseBytes: quantity, syncP99Ms: quantity }).optional(),
  /** All trials in the order in which they ran, starting with the given load. */
  points: z.array(
    storedObject({
      factor: z.number().positive(),
      /** Only a full trial can confirm the limit. */
      isFull: z.boolean(),
      verdict: VerdictSchema,
      /** The id of the check that did not pass. */
      check: z.string().optional(),
      /** The value of each timing check, by its id. */
      measuredMs: z.record(z.string(), quantity),
    }),
  ),
});
export type ProbeKnee = z.infer<typeof ProbeKneeSchema>;

/** The max throughput that met the SLO, and the Universal Scalability Law fitted to all trials. */
export const KneeSchema = storedObject({
  slo: z.string(),
  limitMs: quantity.optional(),
  /** The headroom over the workload's request rate, or over the throughput of clients without a rate. Absent if the run scheduled no requests. */
  headroom: HeadroomSchema.optional(),
  /** Why no trial with a five-minute compaction confirmed the limit, or null if one did. Absent if that is unknown. */
  unconfirmed: z.enum(['duration', 'no-compaction', 'unpaced', 'space', 'time']).nullable().optional(),
  /** Refines `headroom.limit`: `disk-throughput`, `disk-latency`, `cpu-limit`, `peer-rtt` or `client-rtt`. */
  bottleneck: z.string().optional(),
  /** The number of clients, if all of them were waiting for the bottleneck. */
  clients: quantity.optional(),
  /** The check that a higher rate missed, with its value. */
  miss: z.string().optional(),
  /** A trial's miss that also applies to the normal rate, and so to the run's verdict. */
  finding: storedObject({ verdict: VerdictSchema, factor: quantity, miss: z.string() }).optional(),
  /** The trials had these bursts instead of the profile's phases. */
  jobLoad: JobLoadSchema.optional(),
  /** The search stopped early, so its result is coarser than usual, and not confirmed by repeats. */
  isUnfinished: z.boolean().optional(),
  /** What the rates count: `writes`, `reads` or `requests`. */
  unit: z.string().optional(),
  maxRatePerS: z.number().nonnegative().nullable(),
  intervalPerS: z.tuple([z.number().nonnegative(), z.number().nonnegative()]).nullable(),
  points: z.array(
    storedObject({
      ratePerS: z.number().nonnegative(),
      achievedPerS: z.number().nonnegative(),
      p50Ms: z.number().nonnegative(),
      p99Ms: z.number().nonnegative(),
      walFsyncP99Ms: quantity.optional(),
      held: z.boolean(),
      /** Why the trial missed the SLO. */
      miss: z.string().optional(),
    }),
  ),
  usl: storedObject({
    lambda: z.number(),
    sigma: z.number(),
    kappa: z.number(),
    sigmaInterval: z.tuple([z.number(), z.number()]).optional(),
    kappaInterval: z.tuple([z.number(), z.number()]).optional(),
  }).optional(),
});
export type Knee = z.infer<typeof KneeSchema>;
export type Headroom = NonNullable<Knee['headroom']>;
