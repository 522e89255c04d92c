/**
 * Selects the calls that describe the disk on a disturbed host. Quiet calls speak only for their surroundings: a disk can be slow exactly
 * while the host is busy, as in a burst, a compaction or an image pull.
 */

interface Call {
  readonly endMs: number;
  readonly durationMs: number;
  /** The part of the duration for which the host did not run. */
  readonly lateMs: number;
  readonly isQuiet: boolean;
  readonly isCompacting: boolean;
}

/** Assumed: one delay slows down the call in flight and the next one, which writes the backlog. More slow calls are a slow period. */
const MAX_SLOW_CALLS = 2;
/** Bounds the memory use on a host that is never quiet. */
const MAX_HELD_CALLS = 2000;

/**
 * Returns a function that takes the calls in order, and `undefined` after the last one. Disturbed calls are left out only between two
 * fast, quiet calls of the same phase, and only if few of them are slow. All others are kept as measured.
 */
export function selectRepresentative(limitMs: number, keep: (call: Call) => void): (call: Call | undefined) => void {
  const held: Call[] = [];
  let before: Call | undefined;
  const isSlow = (call: Call | undefined): boolean => call !== undefined && call.durationMs >= limitMs;
  const vouches = (call: Call | undefined): boolean =>
    call?.isQuiet === true && !isSlow(call) && held.every(({ isCompacting }) => isCompacting === call.isCompacting);
  return (call) => {
    if (call?.isQuiet === false && held.length < MAX_HELD_CALLS) return void held.push(call);
    // Writes that wait for the same fsync end together, and count as one call.
    const isSlowPeriod = new Set(held.filter(isSlow).map(({ endMs }) => endMs)).size > MAX_SLOW_CALLS;
    const isRepresented = !isSlowPeriod && vouches(before) && vouches(call ?? before);
    for (const [i, disturbed] of isRepresented ? [] : held.entries()) {
      // Between two slow calls, the time that the host took could have held more of them.
      const hidesCalls = isSlowPeriod && isSlow(held[i - 1]) && held[i - 1]!.endMs < disturbed.endMs;
      const copies = hidesCalls ? Math.max(1, Math.floor(disturbed.lateMs / limitMs)) : 1;
      for (let copy = 0; copy < copies; copy++) keep(disturbed);
    }
    held.length = 0;
    before = call;
    if (call !== undefined) keep(call);
  };
}
