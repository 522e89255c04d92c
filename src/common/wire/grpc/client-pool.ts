/**
 * The gRPC client: a fixed number of connections to a set of endpoints. A lost connection is reopened with exponential
 * backoff. A connection whose server shuts down gracefully is replaced.
 *
 * A call uses the connection that its options name, or else the ready connections in round-robin order. If no
 * connection is ready or connecting, the call fails at once with UNAVAILABLE. No call is ever sent twice.
 */
import { MIB } from '../../base/byte-units.ts';
import { GrpcCode } from '../../api/index.ts';
import type { Clock, Timer } from '../../base/clock.ts';
import { UsageError } from '../../base/errors.ts';
import { formatAddress, type Address, type Network } from '../../base/network.ts';
import { type Random, seededRandom } from '../../base/random.ts';
import { type ConnectionLimits, DEFAULT_LIMITS } from '../http2/limits.ts';
import {
  CallbackCall,
  type CallOptions,
  type Cancellable,
  type ClientStream,
  type OutgoingMessage,
  type PreparedMethod,
  type StreamHandlers,
  StreamingClientCall,
  type UnaryDone,
} from './client-call.ts';
import { ClientConnection } from './client-connection.ts';
import { Deadlines } from './deadlines.ts';
import { GrpcError } from './status.ts';

export interface PoolOptions {
  /** Connection i uses endpoint i modulo the number of endpoints. */
  readonly endpoints: readonly Address[];
  readonly connections: number;
  readonly clock: Clock;
  readonly network: Pick<Network, 'connect'>;
  /** The connections use TLS. The client tells the server so in `:scheme`. */
  readonly secure?: boolean;
  readonly limits?: Partial<ConnectionLimits>;
  readonly backoff?: Partial<BackoffOptions>;
  readonly random?: Random;
  /** The client pings a server that has been silent for this long while calls are open. The default is never. */
  readonly keepaliveTimeMs?: number;
  /** The client closes the connection if the server does not answer a ping in this time. */
  readonly keepaliveTimeoutMs?: number;
  /** A connection became ready or was lost. For logs, and to measure outages. */
  readonly onConnectionChange?: (connection: number, state: 'ready' | 'lost', reason: string) => void;
}

/** Responses can be as large as the stored data. etcd's client has no limit for them; this client has a high limit. */
const CLIENT_LIMITS: ConnectionLimits = {
  ...DEFAULT_LIMITS,
  streamWindowBytes: MIB,
  maxMessageBytes: 268_435_456,
  maxHeaderListBytes: 65_536,
  // grpc-go's server measures the bandwidth with up to one PING per round trip while it sends data.
  pingRate: { burst: 100_000, perSecond: 50_000 },
};
/** If the server gracefully closes a connection that is at least this old, the client reconnects without backoff. */
const STABLE_AFTER_MS = 1000;
const NO_OPTIONS: CallOptions = {};
const NO_BYTES = Buffer.alloc(0);
const ENDED: Cancellable = { cancel: () => undefined };

interface Slot {
  readonly index: number;
  readonly endpoint: Address;
  readonly backoff: Backoff;
  connection: ClientConnection | undefined;
  ready: boolean;
  dialledAtMs: number;
  retry: Timer | undefined;
  /** Why the connection is not ready. */
  reason: string;
}

export class ClientPool {
  private readonly options: PoolOptions;
  private readonly limits: ConnectionLimits;
  private readonly deadlines: Deadlines;
  private readonly slots: Slot[];
  /** All open connections, including those that accept no new calls but still have calls in flight. */
  private readonly connections = new Set<ClientConnection>();
  private readyListeners: (() => void)[] = [];
  private turn = 0;
  private closed = false;

  constructor(options: PoolOptions) {
    if (options.endpoints.length === 0) throw new UsageError('the client has no endpoint');
    if (!(options.connections >= 1)) throw new UsageError(`connections must be at least 1, not ${options.connections}`);
    this.options = options;
    this.limits = { ...CLIENT_LIMITS, ...options.limits };
    this.deadlines = new Deadlines(options.clock, (visit) => {
      for (const connection of this.connections) connection.forEachCall(visit);
    });
    const random = options.random ?? seededRandom(options.clock.nowMs());
    this.slots = Array.from({ length: options.connections }, (_, index) => ({
      index,
      endpoint: options.endpoints[index % options.endpoints.length]!,
      backoff: new Backoff({ ...DEFAULT_BACKOFF, ...options.backoff }, random),
      connection: undefined,
      ready: false,
      dialledAtMs: 0,
      retry: undefined,
      reason: 'not connected yet',
    }));
    for (const slot of this.slots) this.dial(slot);
  }

  /** The number of connections in the pool. `CallOptions.connection` must be less than this. */
  get size(): number {
    return this.slots.length;
  }

  get readyCount(): number {
    return this.slots.filter((slot) => slot.ready).length;
  }

  /** Calls `done` when every connection is ready. */
  onceReady(done: () => void): void {
    if (this.readyCount === this.slots.length) done();
    else this.readyListeners.push(done);
  }

  /** Why a connection is not ready, in one line. Undefined if all are ready. */
  get trouble(): string | undefined {
    const down = this.slots.find((slot) => !slot.ready);
    return down === undefined ? undefined : `${formatAddress(down.endpoint)}: ${down.reason}`;
  }

  unary(
    method: PreparedMethod,
    message: OutgoingMessage,
    options: CallOptions | undefined,
    done: UnaryDone,
  ): Cancellable {
    const connection = this.pick(options ?? NO_OPTIONS);
    if (connection === undefined) {
      const error = this.unavailable(options ?? NO_OPTIONS);
      this.options.clock.soon(() => done(error, NO_BYTES));
      return ENDED;
    }
    const call = new CallbackCall(connection, method, message, options ?? NO_OPTIONS, done);
    connection.start(call, options?.nowMs);
    return call;
  }

  stream(method: PreparedMethod, handlers: StreamHandlers, options: CallOptions = NO_OPTIONS): ClientStream {
    const connection = this.pick(options);
    if (connection === undefined) {
      const error = this.unavailable(options);
      this.options.clock.soon(() => handlers.onEnd(error));
      return new EndedStream();
    }
    const call = new StreamingClientCall(connection, method, handlers, options);
    connection.start(call, options.nowMs);
    return call;
  }

  /** The connection on which to start a `UnaryClientCall`. If it is undefined, `unavailableAt` says why. */
  connectionAt(number: number): ClientConnection | undefined {
    return this.slots[number]?.connection;
  }

  /** Returns the UNAVAILABLE error for a call on a connection that is down. */
  unavailableAt(number: number): GrpcError {
    return this.unavailable({ connection: number });
  }

  /** Ends every connection. Open calls fail with UNAVAILABLE. */
  close(): void {
    this.closed = true;
    for (const slot of this.slots) slot.retry?.cancel();
    for (const connection of [...this.connections]) connection.shutdown('the client was closed');
  }

  private pick(options: CallOptions): ClientConnection | undefined {
    if (options.connection !== undefined) {
      const slot = this.slots[options.connection];
      if (slot === undefined)
        throw new UsageError(`connection ${options.connection} does not exist: the client has ${this.slots.length}`);
      return slot.connection;
    }
    let connecting: ClientConnection | undefined;
    for (let tries = this.slots.length; tries > 0; tries--) {
      this.turn = this.turn + 1 < this.slots.length ? this.turn + 1 : 0;
      const slot = this.slots[this.turn]!;
      if (slot.ready) return slot.connection;
      connecting ??= slot.connection;
    }
    return connecting;
  }

  private unavailable(options: CallOptions): GrpcError {
    const slot = this.slots[options.connection ?? this.turn]!;
    const reason = this.closed ? 'the client was closed' : slot.reason;
    return new GrpcError(GrpcCode.UNAVAILABLE, `${formatAddress(slot.endpoint)}: ${reason}`, { unprocessed: true });
  }

  private dial(slot: Slot): void {
    const { clock, network, secure = false } = this.options;
    slot.retry = undefined;
    slot.dialledAtMs = clock.nowMs();
    const connection: ClientConnection = new ClientConnection(
      network.connect(slot.endpoint, () => undefined),
      {
        clock,
        limits: this.limits,
        deadlines: this.deadlines,
        scheme: secure ? 'https' : 'http',
        authority: formatAddress(slot.endpoint),
        keepaliveTimeMs: this.options.keepaliveTimeMs ?? Infinity,
        keepaliveTimeoutMs: this.options.keepaliveTimeoutMs ?? 20_000,
        onReady: () => this.becameReady(slot, connection),
        onRetired: () => this.replace(slot, connection),
        onLost: (reason) => this.becameLost(slot, connection, reason),
      },
    );
    this.connections.add(connection);
    slot.connection = connection;
  }

  private becameReady(slot: Slot, connection: ClientConnection): void {
    if (slot.connection !== connection || slot.ready) return;
    slot.ready = true;
    slot.backoff.reset();
    this.options.onConnectionChange?.(slot.index, 'ready', '');
    if (this.readyListeners.length === 0 || this.readyCount < this.slots.length) return;
    const listeners = this.readyListeners;
    this.readyListeners = [];
    for (const listener of listeners) listener();
  }

  /** Reconnects after a graceful server shutdown: immediately, or with backoff if the connection was short-lived. */
  private replace(slot: Slot, connection: ClientConnection): void {
    if (slot.connection !== connection) return;
    const wasUpMs = this.options.clock.nowMs() - slot.dialledAtMs;
    this.takeDown(slot, 'the server is going away');
    if (this.closed) return;
    if (wasUpMs >= STABLE_AFTER_MS) this.dial(slot);
    else this.dialLater(slot);
  }

  private becameLost(slot: Slot, connection: ClientConnection, reason: string): void {
    this.connections.delete(connection);
    if (this.connections.size === 0) this.deadlines.clear();
    if (slot.connection !== connection) return;
    this.takeDown(slot, reason);
    if (!this.closed) this.dialLater(slot);
  }

  private takeDown(slot: Slot, reason: string): void {
    slot.connection = undefined;
    slot.ready = false;
    slot.reason = reason;
    this.options.onConnectionChange?.(slot.index, 'lost', reason);
  }

  private dialLater(slot: Slot): void {
    slot.retry = this.options.clock.after(slot.backoff.delayMs(), () => this.dial(slot));
  }
}

/** A no-op stream, returned when no connection is available. */
class EndedStream implements ClientStream {
  readonly bufferedBytes = 0;
  send(): boolean {
    return true;
  }
  halfClose(): void {}
  pause(): void {}
  resume(): void {}
  cancel(): void {}
}

interface BackoffOptions {
  readonly firstMs: number;
  readonly maxMs: number;
  readonly factor: number;
  /** The maximum random deviation of each delay, as a fraction in either direction. */
  readonly jitter: number;
}

/**
 * gRPC's default reconnect backoff, but with a shorter first delay: a restarted server is often ready within a second.
 */
const DEFAULT_BACKOFF: BackoffOptions = { firstMs: 100, maxMs: 20_000, factor: 1.6, jitter: 0.2 };

/** Exponential backoff for reconnecting. Source: gRPC, "Connection Backoff Protocol". */
class Backoff {
  private readonly options: BackoffOptions;
  private readonly random: Random;
  private nextMs: number;

  constructor(options: BackoffOptions, random: Random) {
    this.options = options;
    this.random = random;
    this.nextMs = options.firstMs;
  }

  reset(): void {
    this.nextMs = this.options.firstMs;
  }

  delayMs(): number {
    const { maxMs, factor, jitter } = this.options;
    const delayMs = this.nextMs;
    this.nextMs = Math.min(maxMs, this.nextMs * factor);
    return delayMs * (1 + jitter * (2 * this.random.float() - 1));
  }
}
