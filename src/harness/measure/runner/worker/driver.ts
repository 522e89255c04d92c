/**
 * Runs operations: starts each at its intended time, sends its script's requests, and passes the responses back to the
 * script. The schedule never waits for a response. If too many operations are in flight, new ones are skipped and
 * counted. So are the operations that a closed loop's rate allows and its clients have not started by the end.
 */
import type { Clock } from '../../../../common/base/clock.ts';
import { FreeList } from '../../../../common/base/allocation.ts';
import { DueHeap } from '../../../workload/control-loop.ts';
import type {
  Call,
  ClosedLoop,
  LeaseSlot,
  Ledger,
  Model,
  Operation,
  OperationPlan,
  Reply,
  RevisionChecker,
  Script,
} from '../../../workload/index.ts';
import type { LoadCaller, LoadClient, LoadError } from '../client/index.ts';
import { openAndCloseWatch } from '../client/watch-call.ts';
import type { Allowance } from '../quota/allowance.ts';
import { requestBytes } from '../../../workload/stored-bytes.ts';
import { Backlog } from './backlog.ts';
import { WAKE_INTERVAL_MS } from './pacer-shared.ts';
import type { Pacer } from './pacer.ts';
import type { Recorder } from './recorder.ts';

interface DriverOptions {
  readonly clock: Clock;
  readonly client: LoadClient;
  readonly pacer: Pacer;
  readonly recorder: Recorder;
  readonly ledger: Ledger;
  readonly revisions: RevisionChecker;
  /** One model per source. */
  readonly models: readonly Model[];
  readonly sourceNames: readonly string[];
  /** This process's shard of the plan. */
  readonly plan: OperationPlan;
  /** When the profile starts (CLOCK_MONOTONIC). */
  readonly startMs: number;
  /**
   * Arrivals are skipped beyond this many operations in flight. Operations that are sleeping until their next step do
   * not count.
   */
  readonly maxInFlight: number;
  /** The workload stops at the first write that this does not cover. */
  readonly allowance?: Allowance | undefined;
  readonly sendsAll?: boolean | undefined;
}

/** An idle client wakes this much after its time, so that rounding cannot put its request into the previous phase. */
const ROUNDING_MS = 0.001;

/** etcd answers the renewal of an expired lease with a TTL of 0, and not with an error. */
const LEASE_EXPIRED: LoadError = {
  code: 'LEASE_EXPIRED',
  message: 'the lease had expired before its renewal',
  mayHaveHappened: false,
};

export class Driver {
  private readonly options: DriverOptions;
  private readonly waiting = new DueHeap<ActiveOperation | LoopClient>();
  private readonly leaseWaiters = new Map<LeaseSlot, { active: ActiveOperation; intendedMs: number }[]>();
  private readonly firstClass: (string | undefined)[] = [];
  /** Set for the sources whose operations are paged lists. */
  private readonly listClass: (string | undefined)[] = [];
  /** Finished operations, reused to reduce garbage collection. */
  private readonly idle = new FreeList<ActiveOperation>();
  private readonly backlogs: Backlog[] = [];
  private upcoming: Operation | undefined;
  private inFlight = 0;
  /** Number of in-flight operations that are sleeping until their next step, such as an hour-long job. */
  private sleeping = 0;
  /**
   * Operations that start in the same tick share a connection, so that one socket write and read serve many requests.
   * Each tick uses the next connection.
   */
  private connection = 0;
  /** The wake-up time last requested from the pacer. */
  private requestedWakeMs = Infinity;
  /** Arrival time of the response being handled, until the next request has used it. Otherwise NaN. */
  private responseAtMs = NaN;
  private stopped = false;
  private onIdle: (() => void) | undefined;

  constructor(options: DriverOptions) {
    this.options = options;
    this.upcoming = options.plan.next();
    for (const loop of options.plan.closed) {
      const backlog = loop.limit && new Backlog(loop, options.plan, options.startMs, options.sendsAll);
      if (backlog !== undefined) this.backlogs.push(backlog);
      for (let number = 0; number < loop.clients; number++) {
        const client: LoopClient = { loop, backlog, number, intendedMs: 0 };
        if (this.plan(client, options.startMs)) this.waiting.push(client.intendedMs, client);
      }
    }
  }

  /** Resolves when every operation of the plan is done. */
  run(): Promise<void> {
    return new Promise((resolve) => {
      this.onIdle = resolve;
      this.options.pacer.onDue(() => this.tick());
      this.tick();
    });
  }

  /** Stops starting operations. `run` resolves when those in flight have ended. */
  stop(): void {
    this.stopped = true;
    this.sleeping = 0;
    for (const backlog of this.backlogs) backlog.stop(this.options.clock.nowMs());
    for (let item = this.waiting.pop(); item !== undefined; item = this.waiting.pop()) {
      if (item instanceof ActiveOperation) this.finish(item);
    }
    this.resolveIfIdle();
  }

  /** Sends everything that is due, then asks the pacer to wake it for the next operation. */
  tick(): void {
    const { clock, startMs } = this.options;
    let now = clock.nowMs();
    this.connection++;
    for (;;) {
      const planned = this.stopped || this.upcoming === undefined ? Infinity : startMs + this.upcoming.atMs;
      const next = Math.min(planned, this.waiting.nextMs);
      if (next > now) {
        // Sending a long burst takes time, so read the clock again before sleeping.
        now = clock.nowMs();
        if (next > now) break;
      }
      if (planned <= this.waiting.nextMs) this.startUpcoming(planned);
      else this.resume(this.waiting.nextMs);
    }
    this.wakeAt(this.nextDueMs());
    this.resolveIfIdle();
  }

  private wakeAt(dueMs: number): void {
    this.requestedWakeMs = dueMs;
    this.options.pacer.wakeAt(dueMs);
  }

  private nextDueMs(): number {
    const planned = this.stopped || this.upcoming === undefined ? Infinity : this.options.startMs + this.upcoming.atMs;
    return Math.min(planned, this.waiting.nextMs);
  }

  private resolveIfIdle(): void {
    if (this.inFlight > 0) return;
    if (!this.stopped && (this.upcoming !== undefined || this.waiting.size > 0)) return;
    for (const backlog of this.backlogs.splice(0)) backlog.record(this.options.recorder, this.options.clock.nowMs());
    this.onIdle?.();
    this.onIdle = undefined;
  }

  private startUpcoming(intendedMs: number): void {
    const operation = this.upcoming!;
    this.upcoming = this.options.plan.next();
    if (this.inFlight - this.sleeping >= this.options.maxInFlight) this.skip(operation.source, intendedMs);
    else this.start(operation, intendedMs, intendedMs, undefined);
  }

  private start(operation: Operation, intendedMs: number, readyMs: number, client: LoopClient | undefined): void {
    const { models, startMs } = this.options;
    const script = models[operation.source]!(operation);
    this.inFlight++;
    const active = this.idle.take() ?? new ActiveOperation(this, script);
    const connection = client === undefined ? this.connection : this.connectionFor(client, readyMs);
    active.begin(script, operation.source, startMs + operation.atMs, connection, client);
    this.step(active, undefined, intendedMs, readyMs);
  }

  /** Rate-limited requests that are on time share the tick's connection. A request that follows a response uses its client's own. */
  private connectionFor({ loop, number, intendedMs }: LoopClient, readyMs: number): number {
    return loop.limit !== undefined && readyMs <= intendedMs ? this.connection % loop.clients : number;
  }

  private resume(dueMs: number): void {
    const item = this.waiting.pop()!;
    if (item instanceof ActiveOperation) {
      this.sleeping--;
      this.step(item, undefined, dueMs);
    } else {
      this.startClient(item, dueMs);
    }
  }

  private startClient(client: LoopClient, dueMs: number): void {
    const { loop, intendedMs } = client;
    const { startMs, plan } = this.options;
    const atMs = intendedMs - startMs;
    if (atMs < plan.durationMs) this.start(loop.next(atMs), intendedMs, dueMs, client);
  }

  /**
   * Runs the script's next step. `intendedMs` is when the step was scheduled. `readyMs` is when it became possible,
   * which is later if it had to wait for a response. The generator's own lag is measured from `readyMs`.
   */
  private step(active: ActiveOperation, reply: Reply | undefined, intendedMs: number, readyMs = intendedMs): void {
    // Abandon a list after a stop, because the remaining pages of a large backup can take minutes.
    if (this.stopped && reply?.more === true) {
      if (active.list) this.options.recorder.lists.unfinished(active.list.class, active.list.intendedMs, intendedMs);
      return this.finish(active);
    }
    const step = active.script.next(reply, intendedMs);
    switch (step.kind) {
      case 'send':
        this.send(active, step.call, intendedMs, readyMs);
        break;
      case 'wait':
        // After a stop, operations do not wait for their next step.
        if (this.stopped) {
          this.finish(active);
        } else {
          this.sleeping++;
          active.plannedMs = Math.max(active.plannedMs, active.startMs + step.afterMs);
          this.waiting.push(Math.max(intendedMs, active.startMs + step.afterMs), active);
        }
        break;
      case 'lease':
        this.awaitLease(active, step.slot, intendedMs);
        break;
      case 'done':
        // After a response, `intendedMs` is the current time.
        this.finish(active, reply === undefined ? undefined : intendedMs);
        break;
    }
  }

  private send(active: ActiveOperation, call: Call, intendedMs: number, readyMs: number): void {
    const { client, recorder, revisions, ledger, allowance } = this.options;
    active.writeBytes = allowance === undefined || call.method === 'watch' ? 0 : requestBytes(call);
    if (active.writeBytes > 0 && !allowance!.spendOrStop(active.writeBytes)) {
      this.stop();
      return this.abandon(active);
    }
    this.firstClass[active.source] ??= call.class;
    active.client?.backlog?.sent(call, active.requests === 0);
    const sentMs = this.sendTimeMs();
    if (call.pageOf !== undefined) {
      this.listClass[active.source] = call.pageOf;
      active.list ??= { class: call.pageOf, intendedMs, sentMs };
    }
    recorder.sent(readyMs, sentMs);
    recorder.planned(active.plannedMs, active.client === undefined);
    if (call.method === 'leaseRevoke') ledger.revoking(call.request.id ?? 0n);
    active.sent(call, intendedMs, sentMs, revisions.highest);
    if (call.method === 'watch') openAndCloseWatch(this.options, call.request, active.connection, active);
    else client.call(call, active.connection, sentMs, active);
  }

  /**
   * Returns the send time of a request. The first request after a response leaves within a microsecond, which is the
   * latency resolution here, so it reuses the response's timestamp and saves a clock read.
   */
  private sendTimeMs(): number {
    const { responseAtMs: answeredMs } = this;
    this.responseAtMs = NaN;
    return Number.isNaN(answeredMs) ? this.options.clock.nowMs() : answeredMs;
  }

  answered(active: ActiveOperation, call: Call, error: LoadError | undefined, reply: Reply): void {
    const { clock, recorder, revisions, ledger } = this.options;
    const answeredMs = clock.nowMs();
    this.responseAtMs = answeredMs;
    const { method } = call;
    if (active.writeBytes > 0) this.options.allowance!.answered(active.writeBytes, error);
    if (error === undefined && method === 'leaseKeepAlive' && reply.ttlS <= 0) {
      this.failed(active, call, LEASE_EXPIRED, answeredMs);
    } else if (error === undefined) {
      const wrote = call.write !== undefined && reply.succeeded;
      recorder.completed(call.class, active.intendedMs, active.sentMs, answeredMs, !reply.succeeded);
      const { list } = active;
      if (list && !reply.more) recorder.lists.completed(list.class, list.intendedMs, list.sentMs, answeredMs, false);
      const mayBeStale = call.method === 'range' && call.request.serializable === true;
      if (!mayBeStale) revisions.answered(method, reply.revision, wrote, active.highestAtSend);
      if (wrote) ledger.acknowledged(call.write, reply.revision);
      if (reply.ttlS > 0) ledger.leased(reply.leaseId, active.sentMs + reply.ttlS * 1_000);
      this.step(active, reply, answeredMs);
      if (method === 'leaseGrant') this.wakeLeaseWaiters();
    } else {
      this.failed(active, call, error, answeredMs);
    }
    this.responseAtMs = NaN;
    const dueMs = this.nextDueMs();
    // The pacer normally wakes the driver, so that requests leave in batches. If the pacer is late, send now.
    if (dueMs + WAKE_INTERVAL_MS < answeredMs) this.tick();
    else if (dueMs < this.requestedWakeMs) this.wakeAt(dueMs);
  }

  private failed(active: ActiveOperation, call: Call, error: LoadError, answeredMs: number): void {
    this.options.recorder.failed(call.class, active.intendedMs, answeredMs, error);
    if (active.list) this.options.recorder.lists.failed(active.list.class, active.list.intendedMs, answeredMs, error);
    if (call.write !== undefined && error.mayHaveHappened) this.options.ledger.unanswered(call.write);
    const expiredId = findExpiredLease(call, error);
    if (expiredId !== undefined) this.options.ledger.expired(expiredId);
    this.abandon(active);
  }

  private abandon(active: ActiveOperation): void {
    active.script.failed?.();
    this.wakeLeaseWaiters();
    this.finish(active);
  }

  private awaitLease(active: ActiveOperation, slot: LeaseSlot, intendedMs: number): void {
    this.leaseWaiters.getOrInsert(slot, []).push({ active, intendedMs });
    if (slot.failed) this.wakeLeaseWaiters();
  }

  private wakeLeaseWaiters(): void {
    for (const [slot, waiters] of this.leaseWaiters) {
      if (slot.id === undefined && !slot.failed) continue;
      this.leaseWaiters.delete(slot);
      for (const { active, intendedMs } of waiters) {
        if (slot.failed) {
          this.skip(active.source, intendedMs);
          this.finish(active);
        } else {
          // The wait for the lease counts toward the request's latency.
          this.step(active, undefined, intendedMs, this.options.clock.nowMs());
        }
      }
    }
  }

  /** Counts a request that was due and is never sent. */
  private skip(source: number, intendedMs: number): void {
    const { recorder, sourceNames, clock } = this.options;
    const name = this.firstClass[source] ?? sourceNames[source]!;
    recorder.skipped(name, intendedMs, clock.nowMs());
    const listClass = this.listClass[source];
    if (listClass !== undefined) recorder.lists.skipped(listClass, intendedMs, clock.nowMs());
    recorder.planned(intendedMs, true);
  }

  private finish(active: ActiveOperation, nowMs = this.options.clock.nowMs()): void {
    const { client } = active;
    this.inFlight--;
    this.idle.give(active);
    client?.backlog?.finished(active.plannedMs - active.startMs);
    if (client !== undefined && this.plan(client, nowMs)) {
      if (client.intendedMs > nowMs) this.waiting.push(client.intendedMs, client);
      else this.startClient(client, nowMs);
    }
    if (this.inFlight === 0) this.resolveIfIdle();
  }

  /** Sets when a closed loop's client sends next. Returns false if the client is done. */
  private plan(client: LoopClient, nowMs: number): boolean {
    const { startMs, plan } = this.options;
    const { loop, backlog, number } = client;
    if (backlog !== undefined) {
      const dueMs = backlog.take(nowMs);
      if (dueMs !== undefined) client.intendedMs = dueMs;
      return dueMs !== undefined;
    }
    const atMs = nowMs - startMs;
    if (this.stopped || atMs >= plan.durationMs) return false;
    const activeMs = loop.activeFrom(number, atMs);
    client.intendedMs = activeMs > atMs ? startMs + activeMs + ROUNDING_MS : nowMs;
    return true;
  }
}

/** Returns the lease that the call used, if the error says that the lease is gone. */
function findExpiredLease(call: Call, error: LoadError): bigint | undefined {
  if (error !== LEASE_EXPIRED && !error.message.endsWith('requested lease not found')) return undefined;
  return call.method === 'leaseKeepAlive' || call.method === 'leaseRevoke' ? call.request.id : call.write?.lease;
}

/** One client of a closed loop. */
interface LoopClient {
  readonly loop: ClosedLoop;
  /** Shared by the loop's clients. Undefined without a rate. */
  readonly backlog: Backlog | undefined;
  readonly number: number;
  /** When the client's next operation should start. This can be in the past if responses are slower than the rate limit. */
  intendedMs: number;
}

/**
 * An operation in flight and its latest request. Instances are reused. Times are initialized to fractions, because V8
 * changes an object's layout when a field goes from a small integer to a double.
 */
class ActiveOperation implements LoadCaller {
  private readonly driver: Driver;
  script: Script;
  /** Index of the operation's source in the profile. */
  source = 0;
  /** When the operation should have started. */
  startMs = 0.5;
  /** When the next request would be due with zero latency. */
  plannedMs = 0.5;
  connection = 0;
  /** The closed-loop client that runs this operation. Undefined in an open loop. */
  client: LoopClient | undefined = undefined;
  /** The intended and actual send times of the latest request. */
  intendedMs = 0.5;
  sentMs = 0.5;
  /** The highest revision seen in any response when the latest request was sent. */
  highestAtSend = 0;
  /** What the latest request took from the allowance. */
  writeBytes = 0;
  /** How many requests the operation has sent. */
  requests = 0;
  /** The paged list that the operation is reading, with the intended and actual send times of its first page. */
  list: { readonly class: string; readonly intendedMs: number; readonly sentMs: number } | undefined = undefined;
  private call: Call | undefined = undefined;

  constructor(driver: Driver, script: Script) {
    this.driver = driver;
    this.script = script;
  }

  begin(script: Script, source: number, startMs: number, connection: number, client: LoopClient | undefined): void {
    this.script = script;
    this.source = source;
    this.startMs = startMs;
    this.plannedMs = startMs;
    this.connection = connection;
    this.client = client;
    this.requests = 0;
    this.list = undefined;
  }

  sent(call: Call, intendedMs: number, sentMs: number, highestAtSend: number): void {
    this.call = call;
    this.requests++;
    this.intendedMs = intendedMs;
    this.sentMs = sentMs;
    this.highestAtSend = highestAtSend;
  }

  answered(error: LoadError | undefined, reply: Reply): void {
    this.driver.answered(this, this.call!, error, reply);
  }
}
