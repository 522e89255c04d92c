/**
 * Plans when each operation is sent. The same profile and seed always give the same operations at the same times. Every source
 * has its own random numbers, so that adding a source does not change the others.
 */
import { type Random, seededRandom } from '../../common/base/random.ts';
import { measuredMs } from './compose.ts';
import { hashText } from './keyspace.ts';
import type { Operation, StartSchedule } from './model.ts';
import { hasRounds, type Source, modelDefinitionOf } from './models.ts';
import type { Profile } from './profile.ts';
import { pageClass } from './read-models.ts';
import { type Arrivals, phaseLevelRange, type Phase } from './schema.ts';
import { mix } from './value.ts';

/** Returns the next send time that a rate allows, after leaving out `skip` of them. Undefined after the last one. */
export type SendTimes = (skip?: number) => number | undefined;

/** A closed loop: each client starts its next operation when the previous one is done. */
export interface ClosedLoop {
  readonly source: number;
  readonly clients: number;
  /** The send times that the rate limit allows. Undefined if there is no limit. */
  readonly limit: SendTimes | undefined;
  /** Returns how many of the send times of `limit` are before `ms`. */
  countDue(ms: number): number;
  /**
   * Returns the first time from `ms` on at which the phases' level includes this client, or the end of the profile.
   * Applies only without a rate limit.
   */
  activeFrom(client: number, ms: number): number;
  next(atMs: number): Operation;
}

export interface OperationPlan {
  readonly warmupMs: number;
  /** Includes the warm-up. */
  readonly durationMs: number;
  /** The next open-loop operation in order of time; undefined at the end. */
  next(): Operation | undefined;
  readonly closed: readonly ClosedLoop[];
}

export function planOperations(profile: Profile, seed: number): OperationPlan {
  const durationMs = profile.warmup + measuredMs(profile);
  const open: Stream[] = [];
  const closed: ClosedLoop[] = [];
  profile.sources.forEach((source, index) => {
    // Every source needs its own instance, because `timeOf` keeps a cursor.
    const levels = source.pace === 'steady' ? steadyLevels(durationMs) : buildLevels(profile.warmup, profile.phases);
    const random = seededRandom(mix(seed, hashText(source.name)));
    const starts = modelDefinitionOf(source).starts?.(source);
    const arrivals =
      starts === undefined
        ? arrivalStream(source.arrivals, levels, random.fork(), firstGap(profile, source, levels))
        : scheduledArrivals(starts, profile.warmup, durationMs);
    const draw = createOperationFactory(profile, source, index, random);
    if (source.arrivals.kind === 'closed') {
      const { clients, rate = 0 } = source.arrivals;
      closed.push({
        source: index,
        clients,
        limit: arrivals,
        countDue: (ms) => Math.max(0, Math.ceil((levels.loadUntil(ms) * rate) / 1_000 - EVEN_GAPS.first)),
        activeFrom: (client, ms) => levels.nextAbove(client / clients, ms),
        next: draw,
      });
    } else if (arrivals !== undefined) {
      open.push({ arrivals, draw, atMs: arrivals() });
    }
  });
  return { warmupMs: profile.warmup, durationMs, next: () => takeEarliest(open), closed };
}

/**
 * The gap before the first constant arrival, as a share of the interval. Sources with `atLeastOnce` are spread evenly over the first
 * interval after the warm-up, or over the measured time if that is shorter.
 */
function firstGap({ sources, warmup }: Profile, source: Source, levels: Levels): number {
  if (!runsAtLeastOnce(source) || source.arrivals.kind !== 'constant') return EVEN_GAPS.first;
  const peers = sources.filter(runsAtLeastOnce);
  const position = (peers.indexOf(source) + 0.5) / peers.length;
  const ratePerMs = source.arrivals.rate / 1_000;
  const warmupLoad = warmup * levels.levelAt(0);
  return warmupLoad * ratePerMs + position * Math.min(1, (levels.load - warmupLoad) * ratePerMs);
}

function runsAtLeastOnce(source: Source): boolean {
  return source.model === 'list' && source.atLeastOnce === true;
}

/**
 * Lists the request classes that appear only because of `atLeastOnce`. They are overrepresented compared with a real
 * cluster.
 */
export function oversampledClasses(profile: Profile): string[] {
  const lists = profile.sources.flatMap((source) => {
    if (source.model !== 'list') return [];
    const name = `${source.serializable ? 'serializable ' : ''}list ${profile.objects[source.object]!.resource}`;
    const isForced = runsAtLeastOnce(source) && expectedOperations(profile, source) < 1;
    return { name: source.page === 0 ? name : pageClass(name), isForced };
  });
  return lists.map(({ name }) => name).filter((name) => lists.every((list) => list.name !== name || list.isForced));
}

/** Returns the expected number of operations of an open-loop source, without planning them. */
export function expectedOperations(profile: Profile, source: Source): number {
  return expectedStarts(profile, source)(Infinity);
}

/** Returns a function that gives the expected number of operations that start before a time. */
export function expectedStarts(profile: Profile, source: Source): (untilMs: number) => number {
  const { arrivals, pace } = source;
  const durationMs = profile.warmup + measuredMs(profile);
  if (arrivals.kind === 'recorded') {
    const { offsets, every } = arrivals;
    return (untilMs) => {
      const endMs = Math.min(untilMs, durationMs);
      const rounds = (ms: number): number => (every === undefined ? 1 : Math.ceil((endMs - ms) / every));
      return offsets.reduce((sum, ms) => sum + (ms < endMs ? rounds(ms) : 0), 0);
    };
  }
  const ratePerS = arrivals.rate ?? 0;
  const starts = modelDefinitionOf(source).starts?.(source);
  if (starts !== undefined) {
    const measured = steadyLevels(measuredMs(profile));
    return (untilMs) => (ratePerS * measured.loadUntil(untilMs - profile.warmup) * starts.perArrival) / 1_000;
  }
  const levels = pace === 'steady' ? steadyLevels(durationMs) : buildLevels(profile.warmup, profile.phases);
  return (untilMs) => (ratePerS * levels.loadUntil(untilMs)) / 1_000;
}

/** One open-loop source. */
interface Stream {
  readonly arrivals: ArrivalStream;
  readonly draw: (atMs: number) => Operation;
  atMs: number | undefined;
}

/** Takes the earliest pending operation. There are few sources, so a linear scan is cheaper than a heap. */
function takeEarliest(streams: readonly Stream[]): Operation | undefined {
  let next: Stream | undefined;
  for (const stream of streams) {
    if (stream.atMs !== undefined && (next?.atMs === undefined || stream.atMs < next.atMs)) next = stream;
  }
  if (next?.atMs === undefined) return undefined;
  const operation = next.draw(next.atMs);
  next.atMs = next.arrivals();
  return operation;
}

/** Creates the operations of a source, each with its object. */
function createOperationFactory(
  profile: Profile,
  source: Source,
  index: number,
  random: Random,
): (atMs: number) => Operation {
  const count = 'object' in source ? (profile.objects[source.object]?.count ?? 0) : 0;
  const pickObject = modelDefinitionOf(source).picks(source).start(count, random);
  let sequence = 0;
  const draw = (atMs: number): Operation => {
    const object = pickObject(sequence, atMs);
    return { atMs, source: index, sequence: sequence++, object, chance: random.float() };
  };
  const endMs = profile.warmup + measuredMs(profile);
  return hasRounds(source) ? (atMs) => ({ ...draw(atMs), leftMs: endMs - atMs }) : draw;
}

/** Returns the time of the next arrival, counted from the start of the profile; undefined after the last one. */
export type ArrivalStream = () => number | undefined;

/**
 * Creates the arrival times of an open loop, or the send times that a closed loop's rate limit allows. Returns
 * undefined for an unlimited loop.
 */
export function arrivalStream(
  arrivals: Arrivals,
  levels: Levels,
  random: Random,
  first = EVEN_GAPS.first,
): ArrivalStream | undefined {
  switch (arrivals.kind) {
    case 'constant':
      return pacedArrivals(levels, arrivals.rate, { ...EVEN_GAPS, first });
    case 'poisson':
      return pacedArrivals(levels, arrivals.rate, exponentialGaps(random));
    case 'bursts':
      return burstArrivals(
        pacedArrivals(levels, arrivals.rate / arrivals.burst, exponentialGaps(random)),
        arrivals.burst,
      );
    case 'recorded':
      return recordedArrivals(
        arrivals.offsets.toSorted((a, b) => a - b),
        arrivals.every,
        levels.durationMs,
      );
    case 'closed':
      return arrivals.rate === undefined ? undefined : pacedArrivals(levels, arrivals.rate, EVEN_GAPS);
  }
}

function scheduledArrivals(starts: StartSchedule, fromMs: number, untilMs: number): ArrivalStream {
  let sequence = 0;
  return () => {
    const atMs = fromMs + starts.atMs(sequence++);
    return atMs < untilMs ? atMs : undefined;
  };
}

/** Gaps between arrivals, with an average of 1. */
interface Gaps {
  readonly first: number;
  next(): number;
}

/** Even spacing that starts with half a gap, so that a source with one arrival per phase has it inside the phase. */
const EVEN_GAPS: Gaps = { first: 0.5, next: () => 1 };

function exponentialGaps(random: Random): Gaps {
  const next = (): number => -Math.log(1 - random.float());
  return { first: next(), next };
}

/** Arrivals at `ratePerS` times the level of the phases. */
function pacedArrivals(levels: Levels, ratePerS: number, gaps: Gaps): SendTimes {
  if (ratePerS === 0) return () => undefined;
  const loadPerArrival = 1_000 / ratePerS;
  let arrivals = gaps.first;
  return (skip = 0) => {
    arrivals += skip;
    const at = levels.timeOf(arrivals * loadPerArrival);
    arrivals += gaps.next();
    return at;
  };
}

function burstArrivals(groups: ArrivalStream, size: number): ArrivalStream {
  let at: number | undefined;
  let left = 0;
  return () => {
    if (left === 0) {
      at = groups();
      left = size;
    }
    left--;
    return at;
  };
}

/** The recorded times, repeated every `everyMs` if it is set. */
function recordedArrivals(
  offsetsMs: readonly number[],
  everyMs: number | undefined,
  durationMs: number,
): ArrivalStream {
  let next = 0;
  return () => {
    const round = Math.floor(next / offsetsMs.length);
    if (round > 0 && everyMs === undefined) return undefined;
    const at = offsetsMs[next % offsetsMs.length]! + round * (everyMs ?? 0);
    next++;
    return at < durationMs ? at : undefined;
  };
}

/*
 * The level of the phases is piecewise linear. Its integral is the load done by a time, in level × milliseconds. Arrivals are
 * spaced in load and mapped to time through the inverse of the integral. This makes ramps and bursts exact for constant and
 * Poisson arrivals alike (time rescaling of a non-homogeneous process).
 */

interface Segment {
  readonly startMs: number;
  readonly durationMs: number;
  readonly from: number;
  readonly to: number;
  /** The cumulative load before this segment. */
  readonly loadBefore: number;
}

export interface Levels {
  readonly durationMs: number;
  /** The cumulative load over the whole duration. */
  readonly load: number;
  /** Returns the cumulative load up to `ms`. */
  loadUntil(ms: number): number;
  levelAt(ms: number): number;
  /** Returns the first time from `ms` on after which the level is above `level`, or the end if there is none. */
  nextAbove(level: number, ms: number): number;
  /**
   * Returns when the cumulative load reaches `load`, or undefined if it never does. `load` must not decrease between
   * calls.
   */
  timeOf(load: number): number | undefined;
}

/** The levels of the phases, after a warm-up at the level at which the first phase starts. */
export function buildLevels(warmupMs: number, phases: readonly Phase[]): Levels {
  const first = phases[0];
  const opening = first === undefined ? 1 : phaseLevelRange(first).from;
  const spans = [{ durationMs: warmupMs, from: opening, to: opening }].concat(
    phases.map((phase) => ({ durationMs: phase.duration, ...phaseLevelRange(phase) })),
  );
  return levelsFrom(spans.filter((span) => span.durationMs > 0));
}

export function peakLevel(phases: readonly Phase[]): number {
  return Math.max(0, ...phases.flatMap((phase) => Object.values(phaseLevelRange(phase))));
}

/** Creates a constant level of 1. */
export function steadyLevels(durationMs: number): Levels {
  return levelsFrom([{ durationMs, from: 1, to: 1 }]);
}

function levelsFrom(spans: readonly { durationMs: number; from: number; to: number }[]): Levels {
  const segments: Segment[] = [];
  let startMs = 0;
  let load = 0;
  for (const span of spans) {
    segments.push({ ...span, startMs, loadBefore: load });
    startMs += span.durationMs;
    load += ((span.from + span.to) / 2) * span.durationMs;
  }
  let cursor = 0;
  let latest: Segment | undefined;
  const at = (ms: number): Segment | undefined =>
    latest !== undefined && latest.startMs <= ms && ms < latest.startMs + latest.durationMs
      ? latest
      : (latest = segments.findLast((segment) => segment.startMs <= ms && ms <= segment.startMs + segment.durationMs));
  return {
    durationMs: startMs,
    load,
    loadUntil: (ms) => {
      const segment = at(ms);
      if (segment === undefined) return ms < 0 ? 0 : load;
      const { from, to, durationMs, loadBefore } = segment;
      const intoMs = ms - segment.startMs;
      return loadBefore + (from + ((to - from) * intoMs) / durationMs / 2) * intoMs;
    },
    levelAt: (ms) => {
      const segment = at(ms);
      if (segment === undefined) return 0;
      if (segment.from === segment.to) return segment.from;
      return segment.from + ((segment.to - segment.from) * (ms - segment.startMs)) / segment.durationMs;
    },
    nextAbove: (level, ms) => {
      const current = at(ms);
      // Active clients ask before every operation, and a profile can have thousands of phases.
      if (current !== undefined && Math.min(current.from, current.to) > level) return ms;
      for (const segment of segments) {
        const aboveMs = timeAbove(segment, level, ms);
        if (aboveMs !== undefined) return aboveMs;
      }
      return startMs;
    },
    timeOf: (wanted) => {
      for (; cursor < segments.length; cursor++) {
        const segment = segments[cursor]!;
        const into = timeInto(segment, wanted - segment.loadBefore);
        if (into !== undefined) return segment.startMs + Math.min(into, segment.durationMs);
      }
      return undefined;
    },
  };
}

/** Returns the first time from `ms` on after which a segment's level is above `level`. */
function timeAbove({ startMs, durationMs, from, to }: Segment, level: number, ms: number): number | undefined {
  if (from <= level && to <= level) return undefined;
  const crossingMs = startMs + (durationMs * (level - from)) / (to - from);
  const fromMs = Math.max(ms, from > level ? startMs : crossingMs);
  return fromMs < (to > level ? startMs + durationMs : crossingMs) ? fromMs : undefined;
}

/** Returns when the cumulative load within a segment reaches `load`: the smaller root of slope/2·t² + from·t = load. */
function timeInto(segment: Segment, load: number): number | undefined {
  const { durationMs, from, to } = segment;
  if (load > ((from + to) / 2) * durationMs || (from === 0 && to === 0)) return undefined;
  // The formula below divides by zero at the start of a ramp from 0.
  if (load === 0) return 0;
  const slope = (to - from) / durationMs;
  if (slope === 0) return load / from;
  // This form of the quadratic formula is numerically stable for small slopes.
  const divisor = from + Math.sqrt(Math.max(0, from * from + 2 * slope * load));
  return divisor === 0 ? 0 : Math.min(durationMs, (2 * load) / divisor);
}
