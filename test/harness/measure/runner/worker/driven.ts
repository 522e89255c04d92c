/** A driver with a clock that the test advances, and a server for it. */
import { expect } from 'vitest';
import { collectClasses, latencyFromCounts } from '../../../../../src/harness/measure/runner/collect.ts';
import { Driver } from '../../../../../src/harness/measure/runner/worker/driver.ts';
import { phaseEndsMs, Recorder, type SecondRecord } from '../../../../../src/harness/measure/runner/worker/recorder.ts';
import {
  buildKeyspace,
  type LoadRequest,
  startModel,
  newLedger,
  planOperations,
  type Profile,
  RevisionChecker,
} from '../../../../../src/harness/workload/index.ts';
import type { LoadClient, LoadError } from '../../../../../src/harness/measure/runner/client/index.ts';
import { PODS, profileOf } from '../../../workload/profiles.ts';
import { Store } from '../../../workload/store.ts';
import type { Clock } from '../../../../../src/common/base/clock.ts';
import type { Pacer } from '../../../../../src/harness/measure/runner/worker/pacer.ts';

const LOST: LoadError = { code: 'UNAVAILABLE', message: 'connection lost', mayHaveHappened: true };

interface ServerOptions {
  /** How long each answer takes. */
  readonly serviceMs: number;
  /** The server answers nothing during this time, and everything at its end. */
  readonly stall?: { readonly fromMs: number; readonly toMs: number };
  readonly fails?: (request: LoadRequest, nth: number) => boolean;
}

/** A server that handles any number of requests at once. */
export function server(time: ManualTime, options: ServerOptions, store = new Store()) {
  const sent: LoadRequest[] = [];
  /** The connection of each request. */
  const connections: number[] = [];
  const client: LoadClient = {
    call: (request, connection, nowMs, caller) => {
      expect(nowMs).toBe(time.nowMs());
      sent.push(request);
      connections.push(connection);
      const nth = sent.length;
      const { stall, serviceMs } = options;
      const stalled = stall !== undefined && time.nowMs() >= stall.fromMs && time.nowMs() < stall.toMs;
      const waitMs = stalled ? stall.toMs - time.nowMs() : 0;
      time.after(waitMs + serviceMs, () => {
        const reply = store.answer(request);
        caller.answered(options.fails?.(request, nth) === true ? LOST : undefined, reply);
      });
    },
    watch: () => {
      throw new Error('this server has no watches');
    },
    close: () => undefined,
  };
  return { ...client, sent, connections };
}

export function drive(
  profile: Profile,
  time: ManualTime,
  client: LoadClient,
  maxInFlight = 1e9,
  wakes = true,
  plan = planOperations(profile, 1),
) {
  const ledger = newLedger();
  const context = { keyspace: buildKeyspace(profile, '/p', 1), ledger, mayCompact: true };
  const seconds: SecondRecord[] = [];
  const recorder = new Recorder(0, phaseEndsMs(profile), (second) => seconds.push(second));
  const revisions = new RevisionChecker();
  const driver = new Driver({
    clock: time,
    client,
    pacer: wakes ? time.pacer() : { ...time.pacer(), wakeAt: () => undefined },
    recorder,
    ledger,
    revisions,
    models: profile.sources.map((source) => startModel(source, context)),
    sourceNames: profile.sources.map(({ name }) => name),
    plan,
    startMs: 0,
    maxInFlight,
  });
  let done = false;
  void driver.run().then(() => (done = true));
  return {
    driver,
    ledger,
    recorder,
    revisions,
    seconds,
    isDone: () => done,
    lag: () => latencyFromCounts(recorder.scheduleLag()),
    figures: () => {
      recorder.flush();
      const durationS = plan.durationMs / 1_000;
      return collectClasses(recorder.classes(), profile, durationS, durationS, recorder.lists.classes());
    },
  };
}

export const getsAt = (arrivals: Record<string, unknown>) =>
  profileOf({ objects: { pod: PODS }, sources: [{ name: 'get', model: 'get', object: 'pod', arrivals }] });

/** A clock that the test advances, and a pacer on it. */
export class ManualTime implements Clock {
  private now = 0;
  private order = 0;
  private pending: { dueMs: number; order: number; callback: () => void }[] = [];

  nowMs(): number {
    return this.now;
  }

  wallMs(): number {
    return this.now;
  }

  after(delayMs: number, callback: () => void): { cancel: () => void } {
    const entry = { dueMs: this.now + Math.max(0, delayMs), order: this.order++, callback };
    this.pending.push(entry);
    return { cancel: () => void (this.pending = this.pending.filter((each) => each !== entry)) };
  }

  soon(callback: () => void): void {
    this.after(0, callback);
  }

  afterOthers(callback: () => void): void {
    this.soon(callback);
  }

  /** Advances the time and calls each timer when it is due. */
  async to(untilMs: number): Promise<void> {
    for (;;) {
      await Promise.resolve();
      const next = this.pending.toSorted((a, b) => a.dueMs - b.dueMs || a.order - b.order)[0];
      if (next === undefined || next.dueMs > untilMs) break;
      this.pending = this.pending.filter((each) => each !== next);
      this.now = Math.max(this.now, next.dueMs);
      next.callback();
    }
    this.now = untilMs;
  }

  pacer(): Pacer {
    let callback = (): void => {};
    let armed = { cancel: (): void => {} };
    return {
      onDue: (each) => (callback = each),
      wakeAt: (dueMs) => {
        armed.cancel();
        if (dueMs !== Infinity) armed = this.after(dueMs - this.now, () => callback());
      },
      loopDelay: () => new Uint32Array(0),
      close: () => armed.cancel(),
    };
  }
}
