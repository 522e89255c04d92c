/**
 * Counts the requests of a run on a server that answers at once. The start times come from the run's plan, and the waits
 * from its scripts. A small workload is simulated completely. In a larger one, a sample of operations shows what an
 * operation sends at each time after its start.
 */
import type { ByteString } from '../../common/base/bytes.ts';
import { measuredMs } from './compose.ts';
import { TAIL_MS } from './defaults.ts';
import { toPodSource } from './jobs-model.ts';
import { buildBlankKeyspace, type Keyspace } from './keyspace.ts';
import type { Write } from './ledger.ts';
import type { Operation } from './model.ts';
import { hasRounds, modelDefinitionOf, type Source } from './models.ts';
import { type ClosedLoop, expectedStarts, type OperationPlan, planOperations } from './plan.ts';
import type { Profile } from './profile.ts';
import { createSimulator, valueBytes } from './simulate.ts';
import { requestBytes } from './stored-bytes.ts';

/** The sample size of a dry run, in requests, start times or objects. Assumed: this takes a fraction of a second. */
export const MAX_SAMPLES = 60_000;
/** The sample size of a closed loop. Assumed: enough to find a request class with a 1% share. */
const CLOSED_LOOP_OPERATIONS = 500;
/** The same if the share of writes matters. This sample gives a share of 25% a relative standard error of 1%. */
const PRECISE_LOOP_OPERATIONS = 30_000;
/** Assumed: this many clients represent a closed loop to within 1%. */
const SAMPLED_CLIENTS = 100;
/** The precision of a time that is found by bisection. Assumed: a tenth of what a dry run reports. */
const PRECISION_MS = 0.1;

interface Sums {
  requests: number;
  writtenBytes: number;
  /** What the requests add to the database. */
  storedBytes: number;
  watchEvents: number;
}

/** What one source sends. Times are relative to the start of the warm-up. */
interface SourceSchedule {
  operations: number;
  readonly total: Sums;
  /** The part of `total` after the warm-up. */
  readonly measured: Sums;
  lastRequestMs: number;
  /** When the last operation ends, or the run stops waiting for it. */
  endMs: number;
  /** False if only latency limits the rate. `total` then describes a sample. */
  readonly isPaced: boolean;
}

/** The simulated operations of one source. */
interface Sample extends SourceSchedule {
  /** What the operations send, by the time since their start in ms. Includes what is due after the run. */
  readonly byOffset: Map<number, Sums>;
  /** The longest time from an operation's start to its end. */
  operationMs: number;
}

interface Simulation {
  readonly profile: Profile;
  readonly keyspace: Keyspace;
  readonly seed: number;
  /** When the run abandons the operations that are still waiting. */
  readonly stopMs: number;
  readonly classes: Set<string>;
  /** The sample size of each closed loop. */
  readonly loopOperations: number;
}

/** Returns the number of operations that start before a time. */
type StartCounter = (untilMs: number) => number;

export interface ScheduleOptions {
  readonly seed: number;
  readonly prefix: ByteString;
  /** Takes longer, and gives the bytes that a closed loop writes precisely enough to show them. */
  readonly isPreview: boolean;
}

/** Returns one schedule per source, and the request classes of all sources. */
export function scheduleSources(
  profile: Profile,
  { seed, prefix, isPreview }: ScheduleOptions,
): { schedules: SourceSchedule[]; classes: string[] } {
  const simulation: Simulation = {
    profile,
    keyspace: buildBlankKeyspace(profile, prefix, seed),
    seed,
    stopMs: profile.warmup + measuredMs(profile) + TAIL_MS,
    classes: new Set(),
    loopOperations: isPreview || profile.watches.length > 0 ? PRECISE_LOOP_OPERATIONS : CLOSED_LOOP_OPERATIONS,
  };
  const { samples, isWhole } = simulate(simulation, MAX_SAMPLES);
  const schedules = profile.sources.map((source, i) => {
    if (source.arrivals.kind === 'closed') return extrapolate(simulation, source, samples[i]!);
    return isWhole ? samples[i]! : scheduleAlone(simulation, source);
  });
  return { schedules, classes: [...simulation.classes].sort() };
}

/** Simulates a source separately, because a low-rate source may not appear among the first requests overall. */
function scheduleAlone(simulation: Simulation, source: Source): SourceSchedule {
  const { profile } = simulation;
  const maxRequests = MAX_SAMPLES / profile.sources.length;
  const round = modelDefinitionOf(source).starts?.(source).perArrival;
  const simulateOnly = (only: Source): ReturnType<typeof simulate> =>
    simulate({ ...simulation, profile: { ...profile, sources: [only] } }, maxRequests, round);
  const { samples, isWhole } = simulateOnly(source);
  if (isWhole) return samples[0]!;
  if (!hasRounds(source)) return extrapolate(simulation, source, samples[0]!);
  // The first operations of jobs are not representative of the later ones.
  const sample = source.model === 'jobs' ? simulateOnly(toPodSource(source)).samples[0]! : samples[0]!;
  // A round-based source ends with the phases, and each operation stands for one that is partly done.
  const sums = newSums();
  for (const part of sample.byOffset.values()) add(sums, part, 1);
  return extrapolate(simulation, source, { ...sample, byOffset: new Map([[0, sums]]), operationMs: 0 });
}

/** Runs the scripts of the first operations. Returns one sample per source. */
function simulate(
  { profile, keyspace, seed, stopMs, classes, loopOperations }: Simulation,
  maxRequests: number,
  operationsPerRound = 1,
): { samples: Sample[]; isWhole: boolean } {
  const simulateSteps = createSimulator(profile, keyspace);
  const samples = profile.sources.map((): Sample => ({ ...newSchedule(), byOffset: new Map(), operationMs: 0 }));
  const plan = planOperations(profile, seed);
  /** Returns the number of simulated requests. */
  const run = (operation: Operation): number => {
    const sample = samples[operation.source]!;
    let offsetMs = 0;
    let requests = 0;
    for (const step of simulateSteps(operation)) {
      if (step.kind === 'wait') offsetMs = Math.max(offsetMs, step.afterMs);
      if (step.kind !== 'send') continue;
      const { call } = step;
      const watchEvents = call.write === undefined ? 0 : countWatchers(profile, keyspace, call.write);
      const sent = { requests: 1, writtenBytes: valueBytes(call), storedBytes: requestBytes(call), watchEvents };
      const atMs = operation.atMs + offsetMs;
      requests++;
      classes.add(call.class).add(call.pageOf ?? call.class);
      add(sample.byOffset.getOrInsertComputed(offsetMs, newSums), sent, 1);
      if (atMs >= stopMs) continue;
      add(sample.total, sent, 1);
      if (atMs >= profile.warmup) add(sample.measured, sent, 1);
      sample.lastRequestMs = Math.max(sample.lastRequestMs, atMs);
    }
    sample.operations++;
    sample.operationMs = Math.max(sample.operationMs, offsetMs);
    sample.endMs = Math.max(sample.endMs, Math.min(stopMs, operation.atMs + offsetMs));
    return requests;
  };
  for (const loop of plan.closed) {
    for (let i = 0, requests = 0; i < loopOperations && requests < maxRequests; i++)
      requests += run(loop.next((i * plan.durationMs) / loopOperations));
  }
  let requests = 0;
  for (let operation = plan.next(); operation !== undefined; operation = plan.next()) {
    const { operations } = samples[operation.source]!;
    if (requests >= maxRequests && operations % operationsPerRound === 0) return { samples, isWhole: false };
    requests += run(operation);
  }
  return { samples, isWhole: true };
}

/** Applies a sample to all start times of its source. */
function extrapolate(simulation: Simulation, source: Source, sample: Sample): SourceSchedule {
  const { profile, stopMs } = simulation;
  const { operationMs } = sample;
  const started = countStarts(simulation, source, operationMs);
  if (started === undefined) return { ...sample, lastRequestMs: 0, endMs: stopMs - TAIL_MS, isPaced: false };
  const clients = source.arrivals.kind === 'closed' ? source.arrivals.clients : Infinity;
  const phasesEndMs = stopMs - TAIL_MS;
  // The operation of a closed loop also needs a client that is free before the phases end.
  const reached = (offsetMs: number, untilMs: number): number =>
    Math.min(started(untilMs - offsetMs), started(Math.min(untilMs, phasesEndMs) - operationMs) + clients);
  const schedule = { ...newSchedule(), operations: reached(0, stopMs) };
  for (const [offsetMs, sums] of sample.byOffset) {
    const operations = reached(offsetMs, stopMs);
    add(schedule.total, sums, operations / sample.operations);
    add(schedule.measured, sums, (operations - reached(offsetMs, profile.warmup)) / sample.operations);
  }
  if (schedule.operations === 0) return schedule;
  const offsetsMs = [...sample.byOffset.keys()];
  const sent = (untilMs: number): number => offsetsMs.reduce((sum, offsetMs) => sum + reached(offsetMs, untilMs), 0);
  const lastStartMs = findLastIncreaseMs((ms) => Math.min(started(ms), schedule.operations), stopMs);
  // Clients without a rate also wait through a final pause.
  const minEndMs = source.arrivals.kind === 'closed' && source.arrivals.rate === undefined ? phasesEndMs : 0;
  const endMs = Math.min(stopMs, Math.max(minEndMs, lastStartMs + operationMs));
  return { ...schedule, lastRequestMs: findLastIncreaseMs(sent, stopMs), endMs };
}

/** Returns undefined if the start times depend only on latency. */
function countStarts({ profile, seed }: Simulation, source: Source, operationMs: number): StartCounter | undefined {
  const plan = planOperations({ ...profile, sources: [source] }, seed);
  const [loop] = plan.closed;
  if (loop !== undefined && loop.limit === undefined)
    return operationMs > 0 ? countLoopStarts(plan, loop, operationMs) : undefined;
  // Random arrivals are close to their expected number only if there are many.
  const expected = expectedStarts(profile, source);
  if (expected(Infinity) > MAX_SAMPLES) return expected;
  const nextMs = loop?.limit ?? ((): number | undefined => plan.next()?.atMs);
  const startsMs: number[] = [];
  for (let atMs = nextMs(); atMs !== undefined; atMs = nextMs()) startsMs.push(atMs);
  return (untilMs) => countBelow(startsMs, untilMs);
}

/** Without a rate, each active client starts its next operation when the waits of the previous one are over. */
function countLoopStarts({ durationMs }: OperationPlan, loop: ClosedLoop, operationMs: number): StartCounter {
  const clients = Math.min(loop.clients, SAMPLED_CLIENTS);
  const minStepMs = (durationMs * clients) / MAX_SAMPLES;
  const stepMs = Math.max(operationMs, minStepMs);
  const startsMs: number[] = [];
  for (let i = 0; i < clients; i++) {
    const client = Math.floor((i * loop.clients) / clients);
    for (let atMs = loop.activeFrom(client, 0); atMs < durationMs; atMs = loop.activeFrom(client, atMs + stepMs))
      startsMs.push(atMs);
  }
  startsMs.sort((a, b) => a - b);
  const operationsPerStart = (loop.clients / clients) * (stepMs / operationMs);
  return (untilMs) => operationsPerStart * countBelow(startsMs, untilMs);
}

/** Finds by bisection when a count last increases before `untilMs`. */
function findLastIncreaseMs(countUntil: (ms: number) => number, untilMs: number): number {
  const all = countUntil(untilMs);
  let lowMs = 0;
  let highMs = untilMs;
  while (highMs - lowMs > PRECISION_MS) {
    const middleMs = (lowMs + highMs) / 2;
    if (countUntil(middleMs) < all) lowMs = middleMs;
    else highMs = middleMs;
  }
  return lowMs;
}

function countBelow(sorted: readonly number[], limit: number): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (sorted[middle]! < limit) low = middle + 1;
    else high = middle;
  }
  return low;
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

function newSchedule(): SourceSchedule {
  return { operations: 0, total: newSums(), measured: newSums(), lastRequestMs: 0, endMs: 0, isPaced: true };
}

function newSums(): Sums {
  return { requests: 0, writtenBytes: 0, storedBytes: 0, watchEvents: 0 };
}

function add(sums: Sums, part: Sums, factor: number): void {
  sums.requests += factor * part.requests;
  sums.writtenBytes += factor * part.writtenBytes;
  sums.storedBytes += factor * part.storedBytes;
  sums.watchEvents += factor * part.watchEvents;
}
