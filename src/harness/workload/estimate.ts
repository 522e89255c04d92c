/** Estimates what a run would send, for --dry-run. */
import * as z from 'zod';
import type { ByteString } from '../../common/base/bytes.ts';
import { newCache } from '../../common/base/cache.ts';
import { definedOf } from '../../common/base/defined.ts';
import { fitProfile, measuredMs, preloadedObjects } from './compose.ts';
import { DEFAULT_PREFIX } from './defaults.ts';
import { buildBlankKeyspace } from './keyspace.ts';
import { computePace, PaceSchema } from './pace.ts';
import { planOperations } from './plan.ts';
import type { Profile } from './profile.ts';
import { MAX_SAMPLES, type ScheduleOptions, scheduleSources } from './scheduled-requests.ts';
import { type PlannedLoad, profileWarnings } from './warnings.ts';

const number = z.number();

/**
 * Totals for one source over the whole run, excluding conflict retries. Rates exclude the warm-up, as those of a run do.
 * A closed loop reports its clients instead of totals, because its rate depends on latency.
 */
const SourceSchema = z
  .looseObject({
    operations: number,
    requests: number,
    requestsPerS: number,
    writtenBytes: number,
    clients: number,
    /** Replaces `writtenBytes` for clients with a rate, which send less to a slow etcd. */
    maxWrittenBytes: number,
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
  /** Includes the warm-up and `tailS`. */
  durationS: number,
  /** How long the run waits for operations that outlast the phases. Absent if none does. */
  tailS: number.optional(),
  preloadedKeys: number,
  /** The size of the keys and their values. */
  preloadedBytes: number,
  /** The most that the run adds to the database, without compactions. Absent if only etcd's speed limits that. */
  maxGrowthBytes: number.optional(),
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
  /** The prefix of the run's keys, which counts toward the size of the preload. */
  readonly prefix?: ByteString | undefined;
  readonly isPreview?: boolean;
}

interface Load extends Pick<DryRun, 'durationS' | 'tailS' | 'sources' | 'classes'> {
  /** What the requests add to the database. Infinite if clients without a rate write. */
  readonly storedBytes: number;
}

/** One command asks about the same workload several times: for its generators, its disk space and its trials. */
const cachedLoad = newCache<Load>({ maxEntries: 200 });

export function dryRun(options: DryRunOptions): DryRun {
  const { seed, prefix } = options;
  const profile = fitProfile(options.profile, options);
  const { sources, classes, durationS, tailS } = getLoad(profile, options);
  const warnings = profileWarnings(options).map(({ text }) => text);
  return {
    profile: profile.name,
    durationS,
    ...definedOf({ tailS }),
    preloadedKeys: preloadedObjects(profile),
    preloadedBytes: estimatePreloadedBytes(profile, seed, prefix),
    watches: profile.watches.reduce((sum, watch) => sum + watch.count, 0),
    classes,
    sources,
    actions: profile.actions.map((action) => ({ atS: action.at / 1_000, do: action.do, forS: action.for / 1_000 })),
    ...(profile.leavesOut !== undefined && { leavesOut: profile.leavesOut }),
    ...(warnings.length > 0 && { warnings }),
    ...computePace(profile),
  };
}

/** What the requests of a run add to the database, without its preload. Infinite if clients without a rate write. */
export function estimateStoredBytes(options: DryRunOptions): number {
  return getLoad(fitProfile(options.profile, options), options).storedBytes;
}

function getLoad(profile: Profile, { seed, prefix = DEFAULT_PREFIX, isPreview = false }: DryRunOptions): Load {
  const key = JSON.stringify([profile, seed, prefix.length, isPreview]);
  return cachedLoad(key, () => estimateLoad(profile, { seed, prefix, isPreview }));
}

/** Returns the size of the preload's keys and values. */
export function estimatePreloadedBytes(profile: Profile, seed: number, prefix: ByteString = DEFAULT_PREFIX): number {
  let preloadedBytes = 0;
  for (const space of buildBlankKeyspace(profile, prefix, seed).objects) {
    const { kind, values } = space;
    const sampled = Math.min(kind.preload, MAX_SAMPLES);
    const key = space.newKey();
    let bytes = 0;
    for (let object = 0; object < sampled; object++) {
      // A key's length depends on its number, so the sampled keys span the whole preload.
      key.of(Math.floor((object * kind.preload) / sampled));
      bytes += key.length + values.sizeOf(object, 0);
    }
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

function estimateLoad(profile: Profile, options: ScheduleOptions): Load {
  const { schedules, classes } = scheduleSources(profile, options);
  const phasesEndMs = profile.warmup + measuredMs(profile);
  const operationsEndMs = Math.max(0, ...schedules.map(({ endMs }) => endMs));
  const actionsEndMs = Math.max(0, ...profile.actions.map((action) => profile.warmup + action.at + action.for));
  const lastRequestMs = Math.max(phasesEndMs, ...schedules.map((schedule) => schedule.lastRequestMs));
  const measuredS = (lastRequestMs - profile.warmup) / 1_000;
  const sources = profile.sources.map(({ name, arrivals }, i): DryRun['sources'][number] => {
    const { operations, total, measured, isPaced } = schedules[i]!;
    const requestsPerS = measured.requests / measuredS;
    const events = measured.watchEvents > 0 && { watchEventsPerS: measured.watchEvents / measuredS };
    if (arrivals.kind !== 'closed') {
      const [requests, writtenBytes] = [Math.round(total.requests), Math.round(total.writtenBytes)];
      return { source: name, operations: Math.round(operations), requests, requestsPerS, writtenBytes, ...events };
    }
    const { clients } = arrivals;
    if (isPaced)
      return { source: name, requestsPerS, clients, maxWrittenBytes: Math.round(total.writtenBytes), ...events };
    const watchEventsPerRequest = total.watchEvents / total.requests;
    return { source: name, clients, ...(watchEventsPerRequest > 0 && { watchEventsPerRequest }) };
  });
  const tailS = Math.round(operationsEndMs - phasesEndMs) / 1_000;
  // A run ends with its last operation, also before the phases end. A gap of less than a second does not count.
  const endMs = phasesEndMs + 1_000 * (tailS > 0 ? tailS : Math.ceil(tailS));
  return {
    durationS: Math.round(Math.max(endMs, actionsEndMs)) / 1_000,
    ...(tailS > 0 && { tailS }),
    sources,
    classes,
    storedBytes: schedules.reduce(
      (sum, { isPaced, total: { storedBytes } }) => sum + (isPaced || storedBytes === 0 ? storedBytes : Infinity),
      0,
    ),
  };
}
