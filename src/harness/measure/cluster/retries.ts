/** Repeats calls that fail while a cluster stalls or elects a leader. */
import type { Clock } from '../../../common/base/clock.ts';
import { pause } from '../../../common/platform/clock.ts';
import type { Interrupt } from '../../../common/platform/interrupt.ts';

/** Assumed: long enough for two writes that each hang for etcd's request timeout of 7 s, and a third attempt. */
export const RETRY_FOR_MS = 20_000;
/** Assumed: one default heartbeat interval. */
const RETRY_AFTER_MS = 100;

export interface RetryOptions {
  readonly clock: Clock;
  readonly signal: Interrupt;
  readonly retryForMs?: number | undefined;
}

/** `attempt` must be safe to repeat. Rejects with its last error. */
export async function retryWhile<T>(
  mayRetry: (error: unknown) => boolean,
  attempt: () => Promise<T>,
  { clock, signal, retryForMs = RETRY_FOR_MS }: RetryOptions,
): Promise<T> {
  const untilMs = clock.nowMs() + retryForMs;
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (!mayRetry(error) || clock.nowMs() >= untilMs) throw error;
    }
    await pause(clock, RETRY_AFTER_MS, signal);
    signal?.throwIfAborted();
  }
}
