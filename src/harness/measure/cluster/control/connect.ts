import { UsageError } from '../../../../common/base/errors.ts';
import {
  type Message,
  type MessageInput,
  type MethodName,
  METHODS,
  type MethodsThat,
} from '../../../../common/api/index.ts';
import { UNINTERRUPTIBLE } from '../../../../common/platform/interrupt.ts';
import { type BidiStream, Caller, type CallOptions, type ServerStream, Session } from './caller.ts';
import { Channel } from './channel.ts';
import { type ControlOptions, DEFAULT_DIAL_TIMEOUT_MS, type Endpoint, endpointsOf } from './settings.ts';

type RequestOf<M extends MethodName> = MessageInput<(typeof METHODS)[M]['request']>;
type ResponseOf<M extends MethodName> = Message<(typeof METHODS)[M]['response']>;

type UnaryCalls = {
  readonly [M in MethodsThat<'unary'>]: (request: RequestOf<M>, options?: CallOptions) => Promise<ResponseOf<M>>;
};
type ServerStreamCalls = {
  readonly [M in MethodsThat<'serverStream'>]: (
    request: RequestOf<M>,
    options?: CallOptions,
  ) => Promise<ServerStream<ResponseOf<M>>>;
};
type BidiCalls = {
  readonly [M in MethodsThat<'bidi'>]: (options?: CallOptions) => Promise<BidiStream<RequestOf<M>, ResponseOf<M>>>;
};

/** All RPCs of etcd, with their names in `METHODS`. */
type ControlCalls = UnaryCalls & ServerStreamCalls & BidiCalls;

export type ControlClient = ControlCalls & {
  readonly endpoints: readonly Endpoint[];
  /** Calls on the same connections that still work after an interrupt. */
  readonly forCleanup: ControlCalls & { at(endpoint: Endpoint): ControlCalls };
  /**
   * Pins calls to one endpoint, for per-member RPCs such as Status and Defragment. A string names one of `endpoints`. Any other
   * endpoint object gets its own connection, which shares the client's login.
   */
  at(endpoint: string | Endpoint): ControlCalls;
  close(): void;
};

/**
 * Creates a client for control calls. The client connects lazily and sticks to one endpoint until that endpoint fails.
 *
 * A call rejects with ApiError for an etcd error, and with EndpointError (an OperationError) if the endpoint is
 * unreachable, is not etcd or times out. A call is retried on the next endpoint only if it was not sent, or if it is
 * read-only and the connection was lost.
 *
 * @throws UsageError for an invalid endpoint.
 */
export function connectControl(options: ControlOptions): ControlClient {
  const endpoints = endpointsOf(options);
  if (endpoints.length === 0) throw new UsageError('no endpoints given: specify them as host:port,host:port');
  const dialTimeoutMs = options.dialTimeoutMs ?? DEFAULT_DIAL_TIMEOUT_MS;
  const channels = endpoints.map((endpoint) => new Channel(endpoint, options.tls, dialTimeoutMs));
  const session = new Session(options.user);
  const opened = new Map(channels.map((channel) => [channel.endpoint, channel]));
  const channelTo = (endpoint: string | Endpoint): Channel => {
    if (typeof endpoint !== 'string') {
      return opened.getOrInsertComputed(endpoint, () => new Channel(endpoint, options.tls, dialTimeoutMs));
    }
    const channel = channels.find((candidate) => candidate.endpoint.text === endpoint);
    if (channel === undefined) throw new UsageError(`${endpoint} is not one of the client's endpoints`);
    return channel;
  };
  return {
    ...createCalls(new Caller(channels, session, options.signal, options.timeoutMs)),
    endpoints,
    forCleanup: {
      ...createCalls(new Caller(channels, session, UNINTERRUPTIBLE, options.timeoutMs)),
      at: (endpoint) => createCalls(new Caller([channelTo(endpoint)], session, UNINTERRUPTIBLE, options.timeoutMs)),
    },
    at: (endpoint) => createCalls(new Caller([channelTo(endpoint)], session, options.signal, options.timeoutMs)),
    close() {
      for (const channel of opened.values()) channel.close();
    },
  };
}

/** Calls `use` with a new client, and closes the client afterward. */
export async function withControl<T>(options: ControlOptions, use: (control: ControlClient) => Promise<T>): Promise<T> {
  const control = connectControl(options);
  return use(control).finally(() => control.close());
}

function createCalls(caller: Caller): ControlCalls {
  const calls: Record<string, unknown> = {};
  for (const [name, method] of Object.entries(METHODS)) {
    if (method.streaming === 'unary') {
      calls[name] = (request: object, options?: CallOptions) => caller.unary(method, request, options);
    } else if (method.streaming === 'serverStream') {
      calls[name] = (request: object, options?: CallOptions) => caller.serverStream(method, request, options);
    } else {
      calls[name] = (options?: CallOptions) => caller.bidi(method, options);
    }
  }
  // The mapped types above derive the types of all calls from the same table.
  return calls as ControlCalls;
}
