/** The client interface of the load generator. Calls allocate no promise, and responses are reduced to a `Reply`. */
import type { MessageInput } from '../../../../common/api/index.ts';
import type { TlsOptions } from '../../cluster/control/index.ts';
import type { ListedRange } from '../../cluster/index.ts';
import type { LoadRequest, Reply, WatchedEvent } from '../../../workload/index.ts';

export interface LoadError {
  /** Name of the gRPC code, such as `UNAVAILABLE`. */
  readonly code: string;
  readonly message: string;
  /** Whether the server may have applied the request despite the error. */
  readonly mayHaveHappened: boolean;
}

/** Receives the response. This is an object rather than a callback, to avoid allocating a closure per call. */
export interface LoadCaller {
  /**
   * Called once per call, never before `call` has returned. `reply` is valid only during this call, and has no meaning if
   * there is an error.
   */
  answered(error: LoadError | undefined, reply: Reply): void;
}

/** The watch event fields that a run uses. */
interface LoadWatchEvent extends WatchedEvent {
  /** The value's bytes, which are valid only during the handler call. */
  readonly value: Uint8Array;
}

export interface LoadWatchHandlers {
  /** The server has created the watch; events follow. */
  onCreated(revision: number): void;
  onEvents(events: readonly LoadWatchEvent[], revision: number): void;
  /** A response without events: every event up to `revision` has been delivered. */
  onProgress(revision: number): void;
  /** Called last, unless the client closed the watch. `canceled` covers every reason of the server except a compaction. */
  onEnd(reason: string, cause: 'compacted' | 'canceled' | 'disconnected'): void;
}

export interface LoadWatch {
  requestProgress(): void;
  /** Stops reading, so that flow control applies backpressure to the server. */
  pause(): void;
  resume(): void;
  close(): void;
}

export type ListMethod = 'RangeStream' | 'Range';

/** A lease that etcd granted with another TTL than was asked for. */
export interface ChangedTtl {
  readonly askedS: number;
  readonly grantedS: number;
}

export interface LoadClient {
  /** The grants so far that got another TTL, by the TTL asked for. Set only by `withOwnLeases`. */
  readonly changedTtls?: ReadonlyMap<number, ChangedTtl>;
  /** The methods that lists have used so far. Set only if the client tries RangeStream. */
  readonly listMethods?: ReadonlySet<ListMethod>;
  /**
   * Calls with the same `connection` number share a connection while it is up. `nowMs` is the clock's current reading, from
   * which the deadline counts.
   */
  call(request: LoadRequest, connection: number, nowMs: number, caller: LoadCaller): void;
  watch(request: MessageInput<'WatchCreateRequest'>, connection: number, handlers: LoadWatchHandlers): LoadWatch;
  /** Closes every connection; calls in flight fail. */
  close(): void;
}

export interface LoadClientOptions {
  /** `host:port`, one per member. Connections are spread over them. */
  readonly endpoints: readonly string[];
  readonly connections: number;
  /** A call without a response fails with DEADLINE_EXCEEDED after this time. */
  readonly timeoutMs: number;
  readonly tls?: TlsOptions;
  /** An auth token that is sent with every call. */
  readonly token?: string;
  /** The key ranges of a restored backup that lists are redirected to. */
  readonly listed?: readonly ListedRange[];
}
