/**
 * Hashes passwords, compares them with their hashes, and makes the random part of tokens. A hash takes about 100 ms of CPU time on
 * purpose, so a thread of its own computes it.
 */
import { createHmac, randomBytes, randomInt } from 'node:crypto';
import { Worker } from 'node:worker_threads';
import { apiError, type ApiError } from '../../common/api/index.ts';
import { THREAD_LIMITS } from '../../common/platform/limits.ts';
import { compiledEntry } from '../../common/platform/process.ts';
import type { Call } from '../../common/wire/grpc/call.ts';
import type { PasswordAnswer, PasswordJob } from './password-worker.ts';

/** The client that waits for the answer. */
export type Asking = Pick<Call, 'cancelled' | 'peer'>;

export interface Secrets {
  /** The random part of a simple token. */
  newToken(): string;
  hash(password: string, asking: Asking, done: (error: ApiError | undefined, hash: string) => void): void;
  /**
   * Checks a password against a hash. Takes just as long without a hash, so that timing does not reveal which users
   * exist.
   */
  matches(
    password: string,
    hash: string | undefined,
    asking: Asking,
    done: (error: ApiError | undefined, isMatch: boolean) => void,
  ): void;
  close(): Promise<void>;
}

const LETTERS = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ';
const TOKEN_LETTERS = 16;

/** Limits on queued password jobs, per connection and in total. */
const MAX_WAITING_PER_CONNECTION = 100;
const MAX_WAITING = 1000;

const MAX_KNOWN = 1000;

interface Waiting {
  readonly job: PasswordJob;
  readonly asking: Asking;
  readonly done: (error: ApiError | undefined, answer: PasswordAnswer) => void;
}

/** Serves connections round-robin, so a client that sends thousands of passwords delays only itself. */
export class PasswordThread implements Secrets {
  readonly #cost: number;
  readonly #queues = new Map<Asking['peer'], Waiting[]>();
  /**
   * Maps the bcrypt hash of each recently verified password to an HMAC that is quick to check. The HMAC key is only
   * kept in memory.
   */
  readonly #known = new Map<string, string>();
  readonly #key = randomBytes(32);
  #waiting = 0;
  #running: Waiting | undefined;
  /** Started on first use, because most members never receive a password. */
  #worker: Worker | undefined;
  #isClosed = false;

  constructor(cost: number) {
    this.#cost = cost;
  }

  newToken(): string {
    return Array.from({ length: TOKEN_LETTERS }, () => LETTERS[randomInt(LETTERS.length)]).join('');
  }

  hash(password: string, asking: Asking, done: (error: ApiError | undefined, hash: string) => void): void {
    this.#add({ password, cost: this.#cost }, asking, (error, answer) => done(error, String(answer)));
  }

  matches(
    password: string,
    hash: string | undefined,
    asking: Asking,
    done: (error: ApiError | undefined, isMatch: boolean) => void,
  ): void {
    const digest = createHmac('sha256', this.#key).update(password).digest('base64');
    if (hash !== undefined && this.#known.get(hash) === digest) {
      // A cache hit skips the queue, so password guessing does not delay legitimate users.
      done(undefined, true);
      return;
    }
    const compared = hash ?? `$2b$${String(this.#cost).padStart(2, '0')}$${'.'.repeat(53)}`;
    this.#add({ password, hash: compared }, asking, (error, answer) => {
      if (answer === true) this.#remember(compared, digest);
      done(error, answer === true);
    });
  }

  #remember(hash: string, digest: string): void {
    if (this.#known.size >= MAX_KNOWN) this.#known.delete(this.#known.keys().next().value!);
    this.#known.set(hash, digest);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#worker?.terminate();
  }

  #add(job: PasswordJob, asking: Asking, done: Waiting['done']): void {
    const queue = this.#queues.get(asking.peer) ?? [];
    if (queue.length >= MAX_WAITING_PER_CONNECTION || this.#waiting >= MAX_WAITING) {
      done(apiError('tooManyRequests'), false);
      return;
    }
    queue.push({ job, asking, done });
    this.#waiting++;
    this.#queues.set(asking.peer, queue);
    if (this.#running === undefined) this.#runNext();
  }

  #runNext(): void {
    for (const [peer, queue] of this.#queues) {
      const next = queue.shift()!;
      this.#waiting--;
      // Move the connection to the back of the round-robin order.
      this.#queues.delete(peer);
      if (queue.length > 0) this.#queues.set(peer, queue);
      if (next.asking.cancelled) {
        next.done(apiError('requestCanceled'), false);
        continue;
      }
      this.#running = next;
      this.#worker ??= this.#start();
      this.#worker.postMessage(next.job);
      return;
    }
  }

  #start(): Worker {
    const worker = new Worker(compiledEntry('server/auth/password-worker.js'), {
      name: 'passwords',
      resourceLimits: { ...THREAD_LIMITS, maxYoungGenerationSizeMb: 2 },
    });
    worker.on('message', (answer: PasswordAnswer) => this.#finish(undefined, answer));
    // If the worker dies, the next password job starts a new one.
    const onEnd = (): void => {
      if (this.#worker !== worker || this.#isClosed) return;
      this.#worker = undefined;
      this.#finish(apiError('timeout'), false);
    };
    worker.on('error', onEnd);
    worker.on('exit', onEnd);
    return worker;
  }

  #finish(error: ApiError | undefined, answer: PasswordAnswer): void {
    const finished = this.#running;
    this.#running = undefined;
    finished?.done(error, answer);
    if (this.#running === undefined && !this.#isClosed) this.#runNext();
  }
}
