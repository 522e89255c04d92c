/** Plans the trials of `advise --verify`, and reads their results. */
import { LEADER_READ_EVERY_MS, MAX_SILENCE_MS } from '../../../results/diagnosis/timeline.ts';
import type { TriedTimeouts } from '../../../results/documents.ts';
import { DEFAULT_THRESHOLDS } from '../../../rules/thresholds.ts';
import { roundToHeartbeats, type TimeoutFacts } from '../../../rules/timeouts.ts';
import type { Timeouts } from '../../../rules/settings.ts';
import { isOutage, type Silence } from '../../../rules/silences.ts';

/** Each round replays one silence and kills one leader. Assumed: ten failovers give a stable median. */
export const ROUNDS = 10;

/** Followers wait for one to two timeouts, so this is the middle of the silences that may or may not cause an election. */
const UNSEEN_SILENCE_PER_TIMEOUT = 1.5;

/** True if there are silences to replay, but none of their lengths was seen. */
export function isSilenceAssumed(silences: readonly Silence[]): boolean {
  const covered = silences.filter((silence) => !isOutage(silence));
  return covered.length > 0 && covered.every(({ ms }) => ms === 0);
}

/** The silences to replay, longest first. A measured one can have begun up to one read earlier. No timeout should cover an outage. */
export function silencesToReplayMs({ syncMs, silences }: Pick<TimeoutFacts, 'syncMs' | 'silences'>): number[] {
  const covered = silences.filter((silence) => !isOutage(silence));
  const measured = covered.flatMap(({ ms }) => (ms > 0 ? ms + LEADER_READ_EVERY_MS : []));
  const unseen = isSilenceAssumed(silences)
    ? covered.map(({ electionMs }) => Math.min(MAX_SILENCE_MS, UNSEEN_SILENCE_PER_TIMEOUT * electionMs))
    : [];
  const stalls = syncMs >= DEFAULT_THRESHOLDS.heartbeatDefault.value && syncMs <= MAX_SILENCE_MS ? [syncMs] : [];
  return [...new Set([...measured, ...unseen, ...stalls].map(Math.round))].sort((a, b) => b - a).slice(0, ROUNDS);
}

/** The timeouts to try besides these two: one halfway between them, and a longer one in case the recommendation does not hold. */
export function alternativeTimeouts(current: Timeouts, { heartbeatMs, electionMs }: Timeouts): Timeouts[] {
  const minMs = DEFAULT_THRESHOLDS.electionPerHeartbeat.value * heartbeatMs;
  const others = [(current.electionMs + electionMs) / 2, 1.5 * electionMs].map((ms) =>
    roundToHeartbeats(Math.max(minMs, ms), heartbeatMs),
  );
  return others.flatMap((ms) =>
    ms === current.electionMs || ms === electionMs ? [] : { heartbeatMs, electionMs: ms },
  );
}

/** The shortest timeout without an unnecessary election. If a longer one had any, the shorter one was only lucky. */
export function shortestHeldMs(trials: readonly TriedTimeouts[]): number | undefined {
  const failedMs = Math.max(
    0,
    ...trials.flatMap(({ falseElections, electionMs }) => (falseElections > 0 ? electionMs : [])),
  );
  const held = trials.flatMap(({ electionMs }) => (electionMs > failedMs ? electionMs : []));
  return held.length === 0 ? undefined : Math.min(...held);
}
