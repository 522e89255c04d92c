/**
 * Clients may ask that their streams end when the cluster has no leader (`hasleader: true`). The monitor checks once per
 * election timeout, and ends them after three checks without a leader.
 *
 * Source: etcd server/etcdserver/api/v3rpc/interceptor.go (monitorLeader).
 */
import type { Clock, Timer } from '../../common/base/clock.ts';
import type { Call, StreamCall } from '../../common/wire/grpc/call.ts';
import { apiError } from '../../common/api/index.ts';
import { failCall } from './serving.ts';

const MAX_CHECKS_WITHOUT_LEADER = 3;

export class LeaderMonitor {
  readonly #clock: Clock;
  readonly #electionMs: number;
  readonly #hasLeader: () => boolean;
  readonly #callbacks = new Set<() => void>();
  #checksWithoutLeader = 0;
  #timer: Timer | undefined;

  constructor(clock: Clock, electionMs: number, hasLeader: () => boolean) {
    this.#clock = clock;
    this.#electionMs = electionMs;
    this.#hasLeader = hasLeader;
  }

  /**
   * Calls `onNoLeader` once when the leader is lost, if the call has `hasleader: true`. Returns an unsubscribe
   * function.
   */
  add(call: Call, onNoLeader: () => void): () => void {
    if (call.metadata.get('hasleader') !== 'true') return () => undefined;
    this.#callbacks.add(onNoLeader);
    this.#timer ??= this.#schedule();
    return () => this.#callbacks.delete(onNoLeader);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #schedule(): Timer {
    return this.#clock.after(this.#electionMs, () => {
      this.#checksWithoutLeader = this.#hasLeader() ? 0 : this.#checksWithoutLeader + 1;
      if (this.#checksWithoutLeader >= MAX_CHECKS_WITHOUT_LEADER) {
        const callbacks = [...this.#callbacks];
        this.#callbacks.clear();
        this.#checksWithoutLeader = 0;
        for (const onNoLeader of callbacks) onNoLeader();
      }
      this.#timer = this.#callbacks.size > 0 ? this.#schedule() : undefined;
    });
  }
}

/** A stream that is ended by its handler, by its client or by the monitor. */
export class MonitoredStream {
  readonly #call: StreamCall;
  readonly #onEnd: () => void;
  readonly #release: () => void;
  #isEnded = false;

  /** `onEnd` is called once. It must release what the stream uses. */
  constructor(call: StreamCall, monitor: LeaderMonitor, onEnd: () => void = () => undefined) {
    this.#call = call;
    this.#onEnd = onEnd;
    this.#release = monitor.add(call, () => this.fail(apiError('noLeader')));
    call.onCancel(() => this.end());
  }

  get isEnded(): boolean {
    return this.#isEnded;
  }

  /** Calls `onEnd`. The caller must end the call itself. */
  end(): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    this.#release();
    this.#onEnd();
  }

  fail(error: unknown): void {
    if (this.#isEnded) return;
    this.end();
    failCall(this.#call, error);
  }
}
