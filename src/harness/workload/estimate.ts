/** Estimates what a run would send, for --dry-run. */
import * as z from 'zod';
import { newCache } from '../../common/base/cache.ts';
import { fitProfile, measuredMs, preloadedObjects } from './compose.ts';
import { toPodSource } from './jobs-model.ts';
import { type Keyspace, buildBlankKeyspace } from './keyspace.ts';
import type { Write } from './ledger.ts';
import type { Operation } from './model.ts';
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
  .looseObject({
    operations: number,
    requests: number,
    requestsPerS: number,
    writtenBytes: number,
    clients: number,
    /** Absent if no watch sees the source's writes. Excludes expired leases, and the history that a watch replays. */
    watchEventsPerS: number,
    /** Replaces `watchEventsPerS` for clients without a rate. */
    watchEventsPerRequest: number,
  })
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
/** With watches, the share of writes matters too. This sample gives a share of 25% a relative standard error of 1%. */
const WATCHED_LOOP_OPERATIONS = 30_000;

/** One command asks about the same workload several times: for its generators, its disk space and its trials. */
const cachedLoad = newCache<Pick<DryRun, 'sources' | 'classes'>>({ maxEntries: 200 });

export function dryRun(options: DryRunOptions): DryRun {
  const { seed } = options;
  const profile = fitProfile(options.profile, options);
  const { sources, classes } = cachedLoad(JSON.stringify([profile, seed]), () => {
    const seen = new Set<string>();
    return {
      sources: estimateLoad(profile, buildBlankKeyspace(profile, '/dry-run', seed), seed, seen),
      classes: [...seen].sort(),
    };
  });
  const warnings = profileWarnings(options).map(({ text }) => text);
  return {
    profile: profile.name,
    durationS: (profile.warmup + measuredMs(profile)) / 1_000,
    preloadedKeys: preloadedObjects(profile),
    preloadedBytes: estimatePreloadedBytes(profile, seed),
    watches: profile.watches.reduce((sum, watch) => sum + watch.count, 0),
    classes,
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
  watchEvents: number;
}

/** The number of watches that receive a write, as runner/watches.ts assigns their keys. */
function countWatchers({ watches }: Profile, keyspace: Keyspace, { space, object }: Write): number {
  const written = keyspace.spaces[space]!;
  return watches.reduce((total, { object: name, scope, count }) => {
    const watched = keyspace.of(name);
    if (scope === 'all') return total + (written.resourcePrefix.startsWith(watched.resourcePrefix) ? count : 0);
    const keys = watched.kind.count;
    return total + (written === watched && object < keys ? Math.ceil((count - object) / keys) : 0);
  }, 0);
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
  const sums = profile.sources.map(() => ({ operations: 0, requests: 0, writtenBytes: 0, watchEvents: 0 }));
  const plan = planOperations(profile, seed);
  /** Returns the number of requests. */
  const add = (operation: Operation): number => {
    const sum = sums[operation.source]!;
    const before = sum.requests;
    sum.operations++;
    for (const step of simulateSteps(operation)) {
      if (step.kind !== 'send') continue;
      sum.requests++;
      classes.add(step.call.class);
      sum.writtenBytes += valueBytes(step.call);
      if (step.call.write !== undefined) sum.watchEvents += countWatchers(profile, keyspace, step.call.write);
    }
    return sum.requests - before;
  };
  const loopOperations = profile.watches.length > 0 ? WATCHED_LOOP_OPERATIONS : CLOSED_LOOP_OPERATIONS;
  for (const loop of plan.closed) {
    for (let i = 0; i < loopOperations; i++) add(loop.next((i * plan.durationMs) / loopOperations));
  }
  let requests = 0;
  for (let operation = plan.next(); operation !== undefined; operation = plan.next()) {
    const sum = sums[operation.source]!;
    if (requests >= maxRequests && sum.operations % operationsPerRound === 0) return { sums, isWhole: false };
    requests += add(operation);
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
    const { operations, requests, writtenBytes, watchEvents } = alone.sums[0]!;
    const factor = alone.isWhole ? 1 : expectedOperations(profile, source) / operations;
    const scaled = (count: number): number => Math.round(count * factor);
    return {
      operations: scaled(operations),
      requests: scaled(requests),
      writtenBytes: scaled(writtenBytes),
      watchEvents: scaled(watchEvents),
    };
  };
  const seconds = (profile.warmup + measuredMs(profile)) / 1_000;
  return profile.sources.map((source, i) => {
    const { operations, requests, writtenBytes, watchEvents } = isWhole ? sums[i]! : extrapolated(source);
    if (source.arrivals.kind === 'closed') {
      const { rate, clients } = source.arrivals;
      const events =
        rate === undefined
          ? { watchEventsPerRequest: watchEvents / requests }
          : { watchEventsPerS: (rate * watchEvents) / operations };
      return { source: source.name, requestsPerS: rate, clients, ...(watchEvents > 0 && events) };
    }
    return {
      source: source.name,
      operations,
      requests,
      requestsPerS: requests / seconds,
      writtenBytes,
      ...(watchEvents > 0 && { watchEventsPerS: watchEvents / seconds }),
    };
  });
}
