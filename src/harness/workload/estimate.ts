/** Estimates what a run would send, for --dry-run. */
import * as z from 'zod';
import { fitProfile, measuredMs, preloadedObjects } from './compose.ts';
import { toPodSource } from './jobs-model.ts';
import { type Keyspace, buildBlankKeyspace } from './keyspace.ts';
import { modelDefinitionOf, type Source } from './models.ts';
import { computePace, PaceSchema } from './pace.ts';
import { planOperations, expectedOperations } from './plan.ts';
import type { Profile } from './profile.ts';
import { createSimulator, valueBytes } from './simulate.ts';
import { type PlannedLoad, profileWarnings } from './warnings.ts';

const number = z.number();

/**
 * Totals for one source over the whole run, excluding conflict retries. A closed loop reports its clients instead,
 * because its rate depends on latency.
 */
const SourceSchema = z
  .looseObject({ operations: number, requests: number, requestsPerS: number, writtenBytes: number, clients: number })
  .partial()
  .extend({ source: z.string() })
  .refine(({ requests, clients }) => (requests ?? clients) !== undefined, 'requests or clients are missing');

export const DryRunSchema = z.object({
  profile: z.string(),
  durationS: number,
  preloadedKeys: number,
  preloadedBytes: number,
  watches: number,
  /** The request classes, as used in thresholds: `operations.CLASS.responseMs.p99`. */
  classes: z.string().array().default([]),
  sources: SourceSchema.array(),
  /** Actions on the members. `atS` is relative to the end of the warm-up. */
  actions: z.looseObject({ atS: number, do: z.string(), forS: number }).array().default([]),
  leavesOut: z.string().optional(),
  warnings: z.string().array().optional(),
  ...PaceSchema.shape,
});
export type DryRun = z.infer<typeof DryRunSchema>;

interface DryRunOptions extends PlannedLoad {
  readonly seed: number;
}

/** Sample size. A longer workload is extrapolated from its first requests, and a larger preload from its first objects. */
const MAX_SAMPLES = 60_000;

/**
 * A closed loop has no schedule, so it is simulated only to find its request classes. Assumed: enough to find a class
 * with a 1% share.
 */
const CLOSED_LOOP_OPERATIONS = 500;

export function dryRun(options: DryRunOptions): DryRun {
  const profile = fitProfile(options.profile, options);
  const keyspace = buildBlankKeyspace(profile, '/dry-run', options.seed);
  const classes = new Set<string>();
  const sources = estimateLoad(profile, keyspace, options.seed, classes);
  const warnings = profileWarnings(options).map(({ text }) => text);
  return {
    profile: profile.name,
    durationS: (profile.warmup + measuredMs(profile)) / 1_000,
    preloadedKeys: preloadedObjects(profile),
    preloadedBytes: estimatePreloadedBytes(profile, options.seed),
    watches: profile.watches.reduce((sum, watch) => sum + watch.count, 0),
    classes: [...classes].sort(),
    sources,
    actions: profile.actions.map((action) => ({ atS: action.at / 1_000, do: action.do, forS: action.for / 1_000 })),
    ...(profile.leavesOut !== undefined && { leavesOut: profile.leavesOut }),
    ...(warnings.length > 0 && { warnings }),
    ...computePace(profile),
  };
}

export function estimatePreloadedBytes(profile: Profile, seed: number): number {
  let preloadedBytes = 0;
  for (const { kind, values } of buildBlankKeyspace(profile, '/dry-run', seed).objects) {
    const sampled = Math.min(kind.preload, MAX_SAMPLES);
    let bytes = 0;
    for (let object = 0; object < sampled; object++) bytes += values.sizeOf(object, 0);
    if (sampled > 0) preloadedBytes += Math.round((bytes * kind.preload) / sampled);
  }
  return preloadedBytes;
}

/** Returns a warning about sources that start no operation in the measurement period, or undefined if there are none. */
export function idleSourcesWarning(options: DryRunOptions): string | undefined {
  const profile = fitProfile(options.profile, options);
  const names = profile.sources.flatMap((source) => {
    const plan = planOperations({ ...profile, sources: [source] }, options.seed);
    let operation = plan.next();
    while (operation !== undefined && operation.atMs < profile.warmup) operation = plan.next();
    return operation === undefined && plan.closed.length === 0 ? `"${source.name}"` : [];
  });
  if (names.length === 0) return undefined;
  return `No requests are sent by ${names.join(', ')} in the ${measuredMs(profile) / 1_000} s measurement period. Raise the rate, or lengthen the phases.`;
}

interface Sums {
  operations: number;
  requests: number;
  writtenBytes: number;
}

/** Runs the scripts of the first operations against a simulated server on which every write succeeds. One sum per source. */
function simulate(
  profile: Profile,
  keyspace: Keyspace,
  seed: number,
  classes: Set<string>,
  maxRequests: number,
  operationsPerRound = 1,
): { sums: Sums[]; isWhole: boolean } {
  const simulateSteps = createSimulator(profile, keyspace);
  const sums = profile.sources.map(() => ({ operations: 0, requests: 0, writtenBytes: 0 }));
  const plan = planOperations(profile, seed);
  for (const loop of plan.closed) {
    for (let i = 0; i < CLOSED_LOOP_OPERATIONS; i++) {
      const operation = loop.next((i * plan.durationMs) / CLOSED_LOOP_OPERATIONS);
      for (const step of simulateSteps(operation)) if (step.kind === 'send') classes.add(step.call.class);
    }
  }
  let requests = 0;
  for (let operation = plan.next(); operation !== undefined; operation = plan.next()) {
    const sum = sums[operation.source]!;
    if (requests >= maxRequests && sum.operations % operationsPerRound === 0) return { sums, isWhole: false };
    sum.operations++;
    for (const step of simulateSteps(operation)) {
      if (step.kind !== 'send') continue;
      requests++;
      sum.requests++;
      classes.add(step.call.class);
      sum.writtenBytes += valueBytes(step.call);
    }
  }
  return { sums, isWhole: true };
}

function estimateLoad(profile: Profile, keyspace: Keyspace, seed: number, classes: Set<string>): DryRun['sources'] {
  const { sums, isWhole } = simulate(profile, keyspace, seed, classes, MAX_SAMPLES);
  // Simulate each source separately, because a low-rate source may not appear among the first requests overall.
  const extrapolated = (given: Source): Sums => {
    // The first operations of jobs and rollouts are not representative of the later ones.
    const source = given.model === 'jobs' ? toPodSource(given) : given;
    const round = modelDefinitionOf(source).starts?.(source).perArrival;
    const maxRequests = MAX_SAMPLES / profile.sources.length;
    const alone = simulate({ ...profile, sources: [source] }, keyspace, seed, classes, maxRequests, round);
    const { operations, requests, writtenBytes } = alone.sums[0]!;
    const factor = alone.isWhole ? 1 : expectedOperations(profile, source) / operations;
    const scaled = (count: number): number => Math.round(count * factor);
    return { operations: scaled(operations), requests: scaled(requests), writtenBytes: scaled(writtenBytes) };
  };
  const seconds = (profile.warmup + measuredMs(profile)) / 1_000;
  return profile.sources.map((source, i) => {
    const { operations, requests, writtenBytes } = isWhole ? sums[i]! : extrapolated(source);
    if (source.arrivals.kind === 'closed') {
      return { source: source.name, requestsPerS: source.arrivals.rate, clients: source.arrivals.clients };
    }
    return { source: source.name, operations, requests, requestsPerS: requests / seconds, writtenBytes };
  });
}
