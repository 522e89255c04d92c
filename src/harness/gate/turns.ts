/**
 * Cuts a profile into a slice that two sides get in turns. Whatever else the machine and its disk do for longer than a turn affects
 * both alike.
 *
 * Source: Bulej et al., "Duet Benchmarking: Improving Measurement Accuracy in the Cloud" (2020), for the idea. Turns replace their
 * simultaneous load, because two loads would wait for each other's syncs, and for the CPUs of a small runner.
 */
import { fitProfile, measuredMs, type Profile, type Source, withPlainSources } from '../workload/index.ts';
import { compacts, hasLaggingWatches } from '../runner/index.ts';
import { sum } from '../results/stats/index.ts';

/**
 * How long a side has the load before the other side gets it. Shorter turns would be filled with the last requests of the turn
 * before; longer ones let more of the machine's noise affect only one side.
 */
const TURN_MS = 100;
/** Each side has the load for half of the time. */
export const LOADED_SHARE = 0.5;

/** A compaction, or a watch that catches up, cannot pause for the turn of the other side. There one side follows the other. */
export function takesTurns(profile: Profile): boolean {
  return !compacts(profile) && !hasLaggingWatches(profile);
}

/**
 * The first and the last turn are half as long. Both sides then have the load equally long and, on average, at the same time, so
 * that a machine that gets steadily slower favours none.
 */
export function inTurns(profile: Profile, isFirst: boolean): Profile {
  const turns = 2 * Math.ceil(measuredMs(profile) / TURN_MS);
  const lengths = [TURN_MS / 2, ...new Array<number>(turns - 1).fill(TURN_MS), TURN_MS / 2];
  const phases = lengths.map((duration, i): Profile['phases'][number] => {
    const name = `turn-${i}`;
    return (i % 2 === 0) === isFirst ? { name, kind: 'hold', duration, level: 1 } : { name, kind: 'pause', duration };
  });
  return { ...profile, phases };
}

/** For each side. Assumed: leaves time for 15 pairs of three profiles in five minutes. */
const SLICE_MS = 1_500;
/** Assumed: enough for a median. A list of all objects is sent only once or twice, because it would displace the rest. */
const LEAST_PER_S = 5;
const LEAST_LISTS_PER_S = 1;

/** A user's profile as one short phase at its mean level, in which every source has its turn. */
export function condensed(given: Profile): Profile {
  const profile = withPlainSources(given);
  const loaded = profile.phases.filter((phase) => phase.kind !== 'pause');
  const load = sum(loaded, (p) => p.duration * (p.kind === 'ramp' ? (p.from + p.to) / 2 : p.level));
  const level = load === 0 ? 1 : load / measuredMs({ ...profile, phases: loaded });
  const scaled = fitProfile(profile, { rateScale: level }).sources;
  const sources = profile.sources.flatMap((source, i): Source[] => {
    if (source.model === 'compact') return [];
    const followsPhases = source.pace === 'phases' && source.arrivals.kind !== 'recorded';
    const arrivals = withinSlice(followsPhases ? scaled[i]! : source, measuredMs(profile), i / scaled.length);
    return [{ ...withoutWaits(source), pace: 'phases', arrivals } as Source];
  });
  const phases = [{ name: 'load', kind: 'hold', duration: SLICE_MS, level: 1 } as const];
  return { ...profile, warmup: 0, actions: [], phases, sources };
}

/** `spread`, from 0 to 1, gives each rare source its own rate, so that they do not all send at the same moments. */
function withinSlice({ model, arrivals }: Source, durationMs: number, spread: number): Source['arrivals'] {
  const least = (model === 'list' || model === 'list-keys' ? LEAST_LISTS_PER_S : LEAST_PER_S) * (1 + spread / 2);
  if (arrivals.kind === 'recorded') {
    return {
      kind: 'constant',
      rate: Math.max(least, (1_000 * arrivals.offsets.length) / (arrivals.every ?? durationMs)),
    };
  }
  const { rate = 0 } = arrivals;
  if (rate === 0) return arrivals;
  if (rate < least) return { kind: 'constant', rate: least };
  return arrivals.kind === 'bursts'
    ? { ...arrivals, burst: Math.min(arrivals.burst, Math.ceil(rate / least)) }
    : arrivals;
}

/** An operation that waited would go on in the turn of the other side, and long after the slice. */
function withoutWaits(source: Source): Source {
  if (source.model === 'pod') return { ...source, bindAfter: 0, statusEvery: 0, runFor: 0 };
  return source.model === 'lease' ? { ...source, keepAliveEvery: 0 } : source;
}
