/** How a member stops: it closes what it has opened in reverse order, within a limited time. */
import type { Clock, Timer } from '../../common/base/clock.ts';
import type { Logger } from '../../common/platform/log.ts';

type Close = () => Promise<void> | void;

/** The steps that close a member. The last one added runs first. */
export class ClosingSteps {
  readonly #steps: { readonly name: string; readonly close: Close }[] = [];
  #current: string | undefined;

  get count(): number {
    return this.#steps.length;
  }

  /** The name of the shutdown step in progress, if any. */
  get current(): string | undefined {
    return this.#current;
  }

  /** The log shows `name` if the step takes too long. */
  add(name: string, close: Close): void {
    this.#steps.push({ name, close });
  }

  /** Runs the shutdown steps in reverse order, except for the first `kept` that were added. */
  async close(kept = 0): Promise<void> {
    while (this.#steps.length > kept) {
      const { name, close } = this.#steps.pop()!;
      await this.run(name, close);
    }
  }

  /** Runs `act` immediately as a shutdown step, and reports `name` as `current` meanwhile. */
  async run(name: string, act: Close): Promise<void> {
    this.#current = name;
    await act();
    this.#current = undefined;
  }
}

/**
 * Kubernetes kills a process after 30 s and systemd after 90 s. This is shorter, so that the log can say what the member was
 * waiting for. Sources: terminationGracePeriodSeconds of a Pod; TimeoutStopSec= in systemd.service(5).
 */
export const DEFAULT_STOP_GRACE_MS = 25_000;

export interface GraceOptions {
  /** This clock's timers must not keep the process alive. */
  readonly clock: Pick<Clock, 'after'>;
  readonly graceMs: number;
  readonly log: Pick<Logger, 'fatal'>;
  /** What the member is waiting for. */
  readonly currentStep: () => string;
  /** What keeps the event loop running, by name. */
  readonly openResources: () => readonly string[];
  /** Exits with an error. */
  readonly exit: () => void;
}

/**
 * Exits when the grace period is over. No acknowledged write is lost, because all of them are synced to the log. A process
 * that does not exit would keep its data directory locked.
 */
export function exitAfterGrace({ clock, graceMs, log, currentStep, openResources, exit }: GraceOptions): Timer {
  return clock.after(graceMs, () => {
    log.fatal('the member did not stop in time, so the process exits with an error', {
      grace: `${graceMs}ms`,
      'waits-for': currentStep(),
      'held-by': counted(openResources()),
    });
    exit();
  });
}

/** Formats names as `Timeout x2, MessagePort`. */
function counted(names: readonly string[]): string {
  const counts = new Map<string, number>();
  for (const name of names) counts.set(name, (counts.get(name) ?? 0) + 1);
  return [...counts].map(([name, count]) => (count === 1 ? name : `${name} x${count}`)).join(', ');
}
