/**
 * Makes waits interruptible. Every function that waits takes an `Interrupt` as a required argument or field, so the
 * compiler rejects a wait that omits it.
 */
import { setMaxListeners } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import { OperationError } from '../base/errors.ts';
import { backgroundTimers } from './clock.ts';

/** Marks a wait that must continue after Ctrl-C, such as a cleanup, or that is canceled by other means. */
export const UNINTERRUPTIBLE = undefined;

export type Interrupt = AbortSignal | typeof UNINTERRUPTIBLE;

/**
 * How long in-flight requests may continue after Ctrl-C. Assumed to be long enough for a healthy member to complete
 * them, and short enough for cleanup to start within 2 s.
 */
export const INTERRUPT_GRACE_MS = 1_000;

/** Calls `listener` when `signal` aborts, or now if it already has. Returns a function that removes the listener. */
export function onInterrupt(signal: Interrupt, listener: () => void): () => void {
  if (signal?.aborted) listener();
  else if (signal) {
    // Disable Node's listener leak warning, because any number of concurrent calls can share one signal.
    setMaxListeners(0, signal);
    signal.addEventListener('abort', listener, { once: true });
  }
  return () => signal?.removeEventListener('abort', listener);
}

/** Rejects with the signal's reason as soon as it aborts. The work itself continues until the caller's cleanup ends it. */
export async function interruptible<T>(work: Promise<T>, signal: Interrupt): Promise<T> {
  let stopListening = (): void => undefined;
  const interrupted = new Promise<void>((resolve) => (stopListening = onInterrupt(signal, resolve)));
  await Promise.race([interrupted, work]).finally(stopListening);
  signal?.throwIfAborted();
  return work;
}

/** Calls `use` with a signal that aborts `graceMs` after `signal`, which leaves time to collect a partial result. */
export async function withGracePeriod<T>(
  signal: Interrupt,
  use: (afterGrace: AbortSignal) => Promise<T>,
  graceMs = INTERRUPT_GRACE_MS,
): Promise<T> {
  const grace = new AbortController();
  const expire = (): void => grace.abort(signal?.reason);
  const stopListening = onInterrupt(signal, () => backgroundTimers.after(graceMs, expire));
  return use(grace.signal).finally(stopListening);
}

/** A cleanup failure. The message lists leftover resources, so it is reported even after an interrupt. */
export class CleanupError extends OperationError {}

/**
 * Resolves to undefined if an interrupt ends the step, so that the caller can keep the results of earlier steps. Any
 * error after the interrupt is attributed to it (except a CleanupError), because callers of a canceled request wrap its
 * error in their own.
 */
export function unlessInterrupted<T>(step: Promise<T>, signal: Interrupt): Promise<T | undefined> {
  return step.catch((error: unknown) => {
    if (signal?.aborted && !(error instanceof CleanupError)) return undefined;
    throw error;
  });
}

/** Returns a result that has no partial form. Throws if an interrupt arrived while it was computed. */
export async function wholeOrNothing<Result>(result: Result, signal: AbortSignal): Promise<Result> {
  await throwIfInterrupted(signal);
  return result;
}

/** Unlike `throwIfAborted`, this also sees a Ctrl-C that arrived during synchronous work. */
export async function throwIfInterrupted(signal: AbortSignal): Promise<void> {
  await pollSignals();
  signal.throwIfAborted();
}

/** Delivers a Ctrl-C that arrived during synchronous work. */
export async function pollSignals(): Promise<void> {
  // Node.js reads signals in the poll phase, which always runs between two check phases.
  await setImmediate();
  await setImmediate();
}
