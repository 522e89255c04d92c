/**
 * Turns a profile into a short slice that alternates between the two sides. Any host or disk noise that outlasts a turn affects
 * both sides equally.
 *
 * Source of the idea: Bulej et al., "Duet Benchmarking: Improving Measurement Accuracy in the Cloud" (2020). The paper loads both
 * sides simultaneously. Here they take turns, because they would otherwise contend for fsyncs and for the CPUs of a small runner.
 */
import {
  fitProfile,
  isCompactor,
  measuredMs,
  modelDefinitionOf,
  type Profile,
  rangeScanOf,
  type Source,
  withPlainSources,
} from '../../../workload/index.ts';
import { hasCompaction, hasLaggingWatches } from '../../../measure/runner/index.ts';
import { sum } from '../../../base/stats/index.ts';

/**
 * How long one side is loaded before the other takes over. Shorter turns would be dominated by requests left over from the
 * previous turn. Longer turns let more host noise hit only one side.
 */
const TURN_MS = 100;
/** Each side is loaded for half of the time. */
export const DUTY_CYCLE = 0.5;

/** Whether the sides can alternate. A compaction or a watcher that is catching up cannot be paused, so those scenarios run sequentially. */
export function takesTurns(profile: Profile): boolean {
  return !hasCompaction(profile) && !hasLaggingWatches(profile);
}

/**
 * Splits a profile into turns for one side. The first and last turns are half as long, so both sides are loaded for the same
 * duration and around the same mean time. A host that steadily slows down then favors neither.
 */
export function splitIntoTurns(profile: Profile, isFirst: boolean): Profile {
  const turns = 2 * Math.ceil(measuredMs(profile) / TURN_MS);
  const lengths = [TURN_MS / 2, ...new Array<number>(turns - 1).fill(TURN_MS), TURN_MS / 2];
  const phases = lengths.map((duration, i): Profile['phases'][number] => {
    const name = `turn-${i}`;
    return (i % 2 === 0) === isFirst ? { name, kind: 'hold', duration, level: 1 } : { name, kind: 'pause', duration };
  });
  return { ...profile, phases };
}

/** Load duration per side. Assumed: allows 15 pairs of three profiles in five minutes. */
const SLICE_MS = 1_500;
/** Assumed: enough requests for a median. A full list is sent only once or twice, because more would crowd out the other requests. */
const MIN_REQUESTS_PER_S = 5;
const MIN_LISTS_PER_S = 1;

/** Condenses a custom profile into one short phase at its mean level, in which every source sends requests. */
export function condenseProfile(given: Profile): Profile {
  const profile = withPlainSources(given);
  const loaded = profile.phases.filter((phase) => phase.kind !== 'pause');
  const load = sum(loaded, (p) => p.duration * (p.kind === 'ramp' ? (p.from + p.to) / 2 : p.level));
  const level = load === 0 ? 1 : load / measuredMs({ ...profile, phases: loaded });
  const scaled = fitProfile(profile, { rateScale: level }).sources;
  const sources = profile.sources.flatMap((source, i): Source[] => {
    if (isCompactor(source)) return [];
    const followsPhases = source.pace === 'phases' && source.arrivals.kind !== 'recorded';
    const arrivals = fitArrivalsToSlice(followsPhases ? scaled[i]! : source, measuredMs(profile), i / scaled.length);
    const immediate = modelDefinitionOf(source).withoutWaits?.(source) ?? source;
    return [{ ...immediate, pace: 'phases', arrivals } as Source];
  });
  const phases = [{ name: 'load', kind: 'hold', duration: SLICE_MS, level: 1 } as const];
  return { ...profile, warmup: 0, actions: [], phases, sources };
}

/**
 * Adjusts a source's arrivals to fit a slice. `spread` (0 to 1) gives each rare source a different rate, so that they do not send
 * in lockstep.
 */
function fitArrivalsToSlice(source: Source, durationMs: number, spread: number): Source['arrivals'] {
  const { arrivals } = source;
  const minRate = (rangeScanOf(source)?.isList ? MIN_LISTS_PER_S : MIN_REQUESTS_PER_S) * (1 + spread / 2);
  if (arrivals.kind === 'recorded') {
    return {
      kind: 'constant',
      rate: Math.max(minRate, (1_000 * arrivals.offsets.length) / (arrivals.every ?? durationMs)),
    };
  }
  const { rate = 0 } = arrivals;
  if (rate === 0) return arrivals;
  if (rate < minRate) return { kind: 'constant', rate: minRate };
  return arrivals.kind === 'bursts'
    ? { ...arrivals, burst: Math.min(arrivals.burst, Math.ceil(rate / minRate)) }
    : arrivals;
}
