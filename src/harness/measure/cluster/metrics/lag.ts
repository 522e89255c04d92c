/** Measures by how much this process's own delays lengthen a wait for a member. */
import type { Clock } from '../../../../common/base/clock.ts';

/** Shorter delays go unnoticed and do not matter. */
const CHECK_EVERY_MS = 50;
/** Assumed: sending a request, or reading a response that has arrived, takes up to this long once the process runs again. */
const EDGE_MS = 3 * CHECK_EVERY_MS;

export interface LagWatch {
  /** The delays at the start of the wait and just now. A delay in between hides nothing, because the member was silent after it too. */
  edgesMs(): number;
  stop(): void;
}

/** Call it when the wait starts. */
export function watchLag(clock: Clock): LagWatch {
  const startMs = clock.nowMs();
  const checks: { readonly dueMs: number; readonly ranMs: number }[] = [];
  let dueMs = startMs + CHECK_EVERY_MS;
  let timer = clock.after(CHECK_EVERY_MS, function check(): void {
    checks.push({ dueMs, ranMs: clock.nowMs() });
    dueMs = clock.nowMs() + CHECK_EVERY_MS;
    timer = clock.after(CHECK_EVERY_MS, check);
  });
  return {
    edgesMs: () => {
      const nowMs = clock.nowMs();
      return [...checks, { dueMs, ranMs: nowMs }]
        .filter((check) => check.dueMs <= startMs + EDGE_MS || check.ranMs >= nowMs - EDGE_MS)
        .reduce((totalMs, check) => totalMs + Math.max(0, check.ranMs - check.dueMs), 0);
    },
    stop: () => timer.cancel(),
  };
}
