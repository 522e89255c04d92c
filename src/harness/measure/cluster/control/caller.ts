import {
  type Client,
  type ClientDuplexStream,
  type ClientUnaryCall,
  Metadata,
  type ServiceError,
  status,
} from '@grpc/grpc-js';
import { OperationError } from '../../../../common/base/errors.ts';
import {
  ApiError,
  type Message,
  type MessageInput,
  type MessageName,
  type Method,
  METHODS,
} from '../../../../common/api/index.ts';
import { type Codec, codecs } from '../../../../common/wire/messages/index.ts';
import { type Interrupt, interruptible, onInterrupt } from '../../../../common/platform/interrupt.ts';
import type { Channel } from './channel.ts';
import { serverError, EndpointError, isConnectionDropped, isServiceError } from './endpoint-errors.ts';
import { type ControlOptions, DEFAULT_COMMAND_TIMEOUT_MS } from './settings.ts';

export interface CallOptions {
  /** Overrides the client's timeout. Streams have no timeout by default. */
  readonly timeoutMs?: number;
  /** Cancels this call, in addition to the client's signal. */
  readonly signal?: AbortSignal;
}

type Request = MessageInput<MessageName>;
type Response = Message<MessageName>;

/** Read-only calls that are safe to retry. Source: etcd clientv3, retry.go, policy `repeatable`. */
const RETRYABLE_METHODS: ReadonlySet<Method> = new Set<Method>([
  METHODS.range,
  METHODS.leaseTimeToLive,
  METHODS.leaseLeases,
  METHODS.memberList,
  METHODS.status,
  METHODS.hash,
  METHODS.hashKV,
]);
const LOST_CONNECTION: ReadonlySet<EndpointError['problem']> = new Set(['lost', 'refused', 'silent']);

/** Assumed: more elections than this do not fit into the timeout of one call. */
const MAX_ELECTIONS_PER_CALL = 3;

/** Errors after which etcd's own client authenticates again. */
const TOKEN_EXPIRED: readonly string[] = ['invalidAuthToken', 'authRevisionOld'];

/** The authentication token, shared by all calls of one client. */
export class Session {
  readonly #user: ControlOptions['user'];
  #token: Promise<string | undefined> | undefined;

  constructor(user: ControlOptions['user']) {
    this.#user = user;
  }

  token(client: Client, timeoutMs: number, signal: Interrupt): Promise<string | undefined> {
    const user = this.#user;
    if (user === undefined) return Promise.resolve(undefined);
    this.#token ??= invoke(client, METHODS.authenticate, user, new Metadata(), timeoutMs, [signal]).then(
      (answer) => (answer as Message<'AuthenticateResponse'>).token,
      (error: unknown) => {
        this.#token = undefined;
        // Like etcd's client, ignore the user if authentication is off.
        const details = isServiceError(error) ? error.details : '';
        if (details === 'etcdserver: authentication is not enabled') return undefined;
        throw error;
      },
    );
    return this.#token;
  }

  /** Whether a new token may help after `error`. The next call then fetches one. */
  renewable(error: unknown): boolean {
    if (this.#user === undefined || !(error instanceof ApiError) || !TOKEN_EXPIRED.includes(error.name)) return false;
    this.#token = undefined;
    return true;
  }
}

/** Makes calls to one of several endpoints. */
export class Caller {
  readonly #channels: readonly Channel[];
  readonly #session: Session;
  readonly #signal: Interrupt;
  readonly #timeoutMs: number;
  /** Index of the endpoint that responded last. */
  #current = 0;

  constructor(
    channels: readonly Channel[],
    session: Session,
    signal: Interrupt,
    timeoutMs = DEFAULT_COMMAND_TIMEOUT_MS,
  ) {
    this.#channels = channels;
    this.#session = session;
    this.#signal = signal;
    this.#timeoutMs = timeoutMs;
  }

  unary(method: Method, request: Request, options: CallOptions = {}): Promise<Response> {
    const channel = this.#channels[0]!;
    if (channel.pin === undefined || this.#channels.length > 1) return this.#send(method, request, options);
    return channel.pin.ask({
      connect: () => channel.closer(),
      send: () => this.#send(method, request, options),
      idOf: (response) => (response as Message<'StatusResponse'>).header?.memberId.toString(16),
      isDropped: isConnectionDropped,
    });
  }

  async #send(method: Method, request: Request, options: CallOptions): Promise<Response> {
    const timeoutMs = options.timeoutMs ?? this.#timeoutMs;
    return this.#atAnyEndpoint(timeoutMs, RETRYABLE_METHODS.has(method), async (channel, client, remaining) => {
      for (let attempt = 0; ; attempt++) {
        try {
          const metadata = await this.#metadata(client, remaining());
          return await invoke(client, method, request, metadata, remaining(), [this.#signal, options.signal]);
        } catch (error) {
          this.#signal?.throwIfAborted();
          const failure = await translateError(channel, method.path, error, timeoutMs, options.signal);
          if (attempt === 0 && this.#session.renewable(failure)) continue;
          // etcd fails the reads that wait during an election. Its own client repeats them too.
          const isLeaderNew = failure instanceof ApiError && failure.name === 'leaderChanged';
          if (isLeaderNew && RETRYABLE_METHODS.has(method) && attempt < MAX_ELECTIONS_PER_CALL) continue;
          throw failure;
        }
      }
    });
  }

  /** Implemented as a bidirectional stream with a single request. */
  async serverStream(method: Method, request: Request, options?: CallOptions): Promise<ServerStream<Response>> {
    const stream = await this.bidi(method, options);
    stream.send(request);
    stream.end();
    return stream;
  }

  bidi(method: Method, options: CallOptions = {}): Promise<BidiStream<Request, Response>> {
    const { signal, timeoutMs } = options;
    return this.#atAnyEndpoint(this.#timeoutMs, false, async (channel, client, remaining) => {
      signal?.throwIfAborted();
      const translate = (error: unknown): Promise<Error> => {
        this.#signal?.throwIfAborted();
        return translateError(channel, method.path, error, timeoutMs ?? this.#timeoutMs, signal);
      };
      const metadata = await this.#metadata(client, remaining()).catch(async (error: unknown) => {
        throw await translate(error);
      });
      const deadline = timeoutMs === undefined ? {} : { deadline: Date.now() + timeoutMs };
      const call = client.makeBidiStreamRequest(...callArguments(method), metadata, deadline);
      cancelOnInterrupt(call, [this.#signal, signal]);
      return bidiStream(call, translate);
    });
  }

  async #metadata(client: Client, timeoutMs: number): Promise<Metadata> {
    const metadata = new Metadata();

    const token = await this.#session.token(client, timeoutMs, this.#signal);
    if (token !== undefined) metadata.set('token', token);
    return metadata;
  }

  /**
   * Runs `body` against the first reachable endpoint, starting with the one that responded last. A `repeatable` call is
   * also retried on the next endpoint if the connection is lost mid-call. Each endpoint gets the whole timeout,
   * because a paused one uses it up.
   */
  async #atAnyEndpoint<T>(
    timeoutMs: number,
    repeatable: boolean,
    body: (channel: Channel, client: Client, remaining: () => number) => Promise<T>,
  ): Promise<T> {
    this.#signal?.throwIfAborted();
    const failures: EndpointError[] = [];
    const rotated = [...this.#channels.slice(this.#current), ...this.#channels.slice(0, this.#current)];
    for (const channel of rotated.sort((a, b) => Number(a.isSilent) - Number(b.isSilent))) {
      const remaining = countdown(timeoutMs);
      try {
        const result = await body(channel, await interruptible(channel.ready(remaining()), this.#signal), remaining);
        channel.isSilent = false;
        this.#current = this.#channels.indexOf(channel);
        return result;
      } catch (error) {
        if (!(error instanceof EndpointError)) throw error;
        channel.isSilent = error.problem === 'silent';
        const canRetry = error.unsent || (repeatable && LOST_CONNECTION.has(error.problem));
        if (!canRetry) throw error;
        failures.push(error);
      }
    }
    if (failures.length === 1) throw failures[0]!;
    throw new OperationError(`no endpoint is reachable: ${failures.map(({ message }) => message).join('; ')}`);
  }
}

/**
 * Starts a timeout and returns a getter for the remaining time. The result is at least 1 ms, so that the call itself
 * times out.
 */
function countdown(timeoutMs: number): () => number {
  const start = performance.now();
  return () => Math.max(1, timeoutMs - (performance.now() - start));
}

/** The leading arguments of every grpc-js call: path, serializer and deserializer. */
function callArguments(method: Method): [path: string, (request: Request) => Buffer, (bytes: Buffer) => Response] {
  const requests = codecs[method.request] as unknown as Codec<MessageName>;
  const responses = codecs[method.response] as unknown as Codec<MessageName>;
  return [method.path, (request) => requests.encode(request), (bytes) => responses.decode(bytes)];
}

function invoke(
  client: Client,
  method: Method,
  request: Request,
  metadata: Metadata,
  timeoutMs: number,
  signals: readonly Interrupt[],
): Promise<Response> {
  return new Promise((resolve, reject) => {
    for (const signal of signals) signal?.throwIfAborted();
    const call = client.makeUnaryRequest(
      ...callArguments(method),
      request,
      metadata,
      // gRPC deadlines are wall-clock times.
      { deadline: Date.now() + timeoutMs },
      (error: ServiceError | null, response?: Response) => {
        if (error === null && response !== undefined) resolve(response);
        else reject(error ?? new OperationError(`${method.path} returned no response`));
      },
    );
    cancelOnInterrupt(call, signals);
  });
}

function cancelOnInterrupt(call: ClientUnaryCall, signals: readonly Interrupt[]): void {
  for (const signal of signals)
    call.once(
      'status',
      onInterrupt(signal, () => call.cancel()),
    );
}

/** Converts a grpc-js error into an error that states the cause. */
async function translateError(
  channel: Channel,
  path: string,
  error: unknown,
  timeoutMs: number,
  signal: AbortSignal | undefined,
): Promise<Error> {
  if (signal?.aborted && signal.reason instanceof Error) return signal.reason;
  if (!isServiceError(error)) return error instanceof Error ? error : new OperationError(String(error));
  const endpoint = channel.endpoint.text;
  const answered = serverError(endpoint, path, error);
  if (answered !== undefined) return answered;
  const unsent = error.code === status.UNAVAILABLE && error.details.startsWith('No connection established');
  const found = await channel.diagnosis();
  if (found !== undefined) return new EndpointError(endpoint, found.problem, found.text, unsent);
  if (error.code === status.DEADLINE_EXCEEDED) {
    return new EndpointError(endpoint, 'deadline', `did not respond to ${path} within ${timeoutMs} ms`, false);
  }
  return new EndpointError(endpoint, 'lost', `lost the connection during ${path}: ${error.details}`, unsent);
}

/** The responses of a call, in order. Leaving the loop early cancels the call. */
export interface ServerStream<A> extends AsyncIterable<A> {
  cancel(): void;
}

export interface BidiStream<Q, A> extends ServerStream<A> {
  /** Queues the request. The queue has no limit, because control calls send little. */
  send(request: Q): void;
  /** Half-closes the stream. More responses can still arrive. */
  end(): void;
}

/** Wraps `call`, converting errors with `translate`. After `cancel`, the stream ends without an error. */
function bidiStream<Q, A>(
  call: ClientDuplexStream<Q, A>,
  translate: (error: unknown) => Promise<Error>,
): BidiStream<Q, A> {
  let cancelled = false;
  // An error before the loop starts would be unhandled. The loop gets the same error.
  call.on('error', () => {});
  return {
    send: (request) => void call.write(request),
    end: () => void call.end(),
    cancel() {
      cancelled = true;
      call.cancel();
    },
    async *[Symbol.asyncIterator]() {
      try {
        for await (const answer of call) yield answer as A;
      } catch (error) {
        if (cancelled) return;
        throw await translate(error);
      } finally {
        call.cancel();
      }
    },
  };
}
