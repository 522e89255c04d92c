/**
 * Building blocks of Kubernetes controllers, in simulated time: a rate-limited client, a work queue and an event
 * recorder.
 *
 * Source: client-go 0.34, in util/flowcontrol, util/workqueue and tools/record.
 */
import TinyQueue from 'tinyqueue';

/** A simulated coroutine, which yields the time at which it should resume. */
export type Task<Result = void> = Generator<number, Result, void>;

export class SimulatedTime {
  nowMs = 0;
  private readonly due = new DueHeap<() => void>();

  at(atMs: number, action: () => void): void {
    this.due.push(atMs, action);
  }

  start(task: Task): void {
    const step = (): void => {
      const next = task.next();
      if (next.done !== true) this.at(next.value, step);
    };
    this.at(this.nowMs, step);
  }

  /** Runs the simulation until no actions remain. */
  run(): void {
    while (this.due.size > 0) {
      this.nowMs = this.due.nextMs;
      this.due.pop()!();
    }
  }
}

/** Sends a simulated request, and returns the time of its response. */
export type Client = () => number;

/** Creates a client with a token bucket rate limiter. Requests get tokens in FIFO order. */
export function rateLimitedClient(time: SimulatedTime, qps: number, burst: number, requestMs: number): Client {
  let fullAtMs = 0;
  return () => {
    fullAtMs = Math.max(fullAtMs, time.nowMs) + 1_000 / qps;
    return Math.max(time.nowMs, fullAtMs - (1_000 * burst) / qps) + requestMs;
  };
}

/**
 * Creates a work queue, and returns its enqueue function. Items are deduplicated, so a controller that is behind writes
 * fewer status updates.
 */
export function workQueue<Item>(
  time: SimulatedTime,
  workers: number,
  sync: (item: Item) => Task,
): (item: Item) => void {
  const waiting = new Fifo<Item>();
  const dirty = new Set<Item>();
  const processing = new Set<Item>();
  let busy = 0;
  function* work(): Task {
    for (let item = waiting.shift(); item !== undefined; item = waiting.shift()) {
      dirty.delete(item);
      processing.add(item);
      yield* sync(item);
      processing.delete(item);
      if (dirty.has(item)) waiting.push(item);
    }
    busy--;
  }
  return (item) => {
    if (dirty.has(item)) return;
    dirty.add(item);
    if (processing.has(item)) return;
    waiting.push(item);
    if (busy === workers) return;
    busy++;
    time.start(work());
  };
}

/** An event recorder drops events when this many are queued. Source: maxQueuedEvents. */
const MAX_QUEUED_EVENTS = 1_000;
/** The spam filter allows this many events per object, then one per period. Source: defaultSpamBurst and defaultSpamQPS. */
const SPAM_BURST_EVENTS = 25;
const SPAM_PERIOD_MS = 300_000;

/** Returns the function that records an event about an object. Events are sent one at a time, under the controller's own rate limit. */
export function eventRecorder(time: SimulatedTime, client: Client, write: () => void): (about: object) => void {
  const waiting = new Fifo<object>();
  const filters = new Map<object, { readonly sinceMs: number; passed: number }>();
  let isSending = false;
  function* sendAll(): Task {
    for (let about = waiting.shift(); about !== undefined; about = waiting.shift()) {
      const filter = filters.getOrInsert(about, { sinceMs: time.nowMs, passed: 0 });
      if (filter.passed + 1 > SPAM_BURST_EVENTS + (time.nowMs - filter.sinceMs) / SPAM_PERIOD_MS) continue;
      filter.passed++;
      yield client();
      write();
    }
    isSending = false;
  }
  return (about) => {
    if (waiting.length >= MAX_QUEUED_EVENTS) return;
    waiting.push(about);
    if (isSending) return;
    isSending = true;
    time.start(sendAll());
  };
}

/** A FIFO queue that avoids Array.shift, which moves every element of a long array. */
class Fifo<Item> {
  private outbox: Item[] = [];
  private inbox: Item[] = [];

  get length(): number {
    return this.outbox.length + this.inbox.length;
  }

  push(item: Item): void {
    this.inbox.push(item);
  }

  shift(): Item | undefined {
    if (this.outbox.length === 0) [this.outbox, this.inbox] = [this.inbox.reverse(), this.outbox];
    return this.outbox.pop();
  }
}

/** A binary heap: the item that is due first comes out first. Items due at the same time come out in the order they went in. */
export class DueHeap<Item> {
  private readonly entries = new TinyQueue<{ dueMs: number; order: number; item: Item }>(
    [],
    (a, b) => a.dueMs - b.dueMs || a.order - b.order,
  );
  private order = 0;

  get size(): number {
    return this.entries.length;
  }

  /** When the first item is due; Infinity if the heap is empty. */
  get nextMs(): number {
    return this.entries.peek()?.dueMs ?? Infinity;
  }

  push(dueMs: number, item: Item): void {
    this.entries.push({ dueMs, order: this.order++, item });
  }

  pop(): Item | undefined {
    return this.entries.pop()?.item;
  }
}
