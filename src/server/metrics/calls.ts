/** Counts and times gRPC calls, and logs slow unary calls with etcd's message and keys. */
import { METHODS, type Streaming } from '../../common/api/index.ts';
import type { Clock } from '../../common/base/clock.ts';
import type { EndedCall } from '../../common/wire/grpc/call.ts';
import type { Metadata } from '../../common/wire/grpc/metadata.ts';
import type { CallObserver } from '../../common/wire/grpc/server.ts';
import { statusName } from '../../common/wire/grpc/status.ts';
import type { Logger } from '../../common/platform/log.ts';
import { type MetricsRegistry, madeOnce, type Counter, type Histogram } from './registry.ts';

interface CallTimesOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly registry: MetricsRegistry;
  readonly warningUnaryMs: number;
  readonly extensiveMetrics: boolean;
}

export function observeCalls(options: CallTimesOptions): CallObserver {
  const counters = callCounters(options.registry, options.extensiveMetrics);
  const unary = new Set(
    Object.values(METHODS)
      .filter(({ streaming }) => streaming === 'unary')
      .map(({ path }) => path),
  );
  const longestS = options.warningUnaryMs / 1000;
  return {
    ...counters,
    took: (call, seconds) => {
      counters.took?.(call, seconds);
      if (seconds > longestS && unary.has(call.path)) warn(options, call, seconds * 1000);
    },
  };
}

function warn({ clock, log }: CallTimesOptions, call: EndedCall, tookMs: number): void {
  log.warn('request stats', {
    'start time': new Date(clock.wallMs() - tookMs).toISOString(),
    'time spent': `${tookMs.toFixed(3)}ms`,
    remote: call.peer.remoteAddress,
    'response type': call.path,
    'request size': call.requestBytes,
    'response size': call.responseBytes,
    'request content': call.subject === undefined ? '' : requestText(call.subject),
  });
}

/** The default buckets of Prometheus's client libraries, which go-grpc-prometheus uses. */
const BUCKETS_S = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

interface MethodCounters {
  readonly isUnary: boolean;
  readonly started: Counter;
  readonly received: Counter;
  readonly sent: Counter;
  /** Counts the calls that ended with a status. */
  ended(code: Parameters<CallObserver['ended']>[1]): Counter;
  readonly seconds: Histogram | undefined;
}

const TYPES: Readonly<Record<Streaming, string>> = {
  unary: 'unary',
  serverStream: 'server_stream',
  bidi: 'bidi_stream',
};

/**
 * The counters of go-grpc-prometheus. Every method has its counters from the start, at zero. Unknown paths are not
 * counted. With --metrics=extensive calls are timed too.
 */
export function callCounters(registry: MetricsRegistry, isExtensive: boolean): CallObserver {
  const requests = new ClientRequests(registry);
  const byPath = new Map(
    Object.values(METHODS).map(({ path, streaming }) => [path, methodCounters(registry, path, streaming, isExtensive)]),
  );
  const add = (counter: Counter | undefined): void => {
    if (counter !== undefined) counter.value++;
  };
  return {
    started: (path, metadata) => {
      const method = byPath.get(path);
      if (method === undefined) return;
      method.started.value++;
      requests.count(method.isUnary, metadata);
    },
    received: (path) => add(byPath.get(path)?.received),
    sent: (path) => add(byPath.get(path)?.sent),
    ended: (path, code) => add(byPath.get(path)?.ended(code)),
    ...(isExtensive && { took: ({ path }: EndedCall, seconds: number) => byPath.get(path)?.seconds?.observe(seconds) }),
  };
}

function methodCounters(
  registry: MetricsRegistry,
  path: string,
  streaming: Streaming,
  isExtensive: boolean,
): MethodCounters {
  const [, service = '', method = ''] = path.split('/');
  const labels = { grpc_method: method, grpc_service: service, grpc_type: TYPES[streaming] };
  const counter = (name: string, help: string): Counter => registry.counter(name, help, labels);
  const ended: MethodCounters['ended'] = madeOnce((code) => {
    const help = 'Total number of RPCs completed on the server, regardless of success or failure.';
    return registry.counter('grpc_server_handled_total', help, { grpc_code: statusName(code), ...labels });
  });
  ended(0);
  return {
    isUnary: streaming === 'unary',
    seconds: isExtensive
      ? registry.histogram('grpc_server_handling_seconds', 'How long calls took on the server.', BUCKETS_S, labels)
      : undefined,
    started: counter('grpc_server_started_total', 'Total number of RPCs started on the server.'),
    received: counter('grpc_server_msg_received_total', 'Total number of RPC stream messages received on the server.'),
    sent: counter('grpc_server_msg_sent_total', 'Total number of gRPC stream messages sent by the server.'),
    ended,
  };
}

/** Caps label cardinality, because clients can send any API version. Further versions are counted as `unknown`. */
const MAX_VERSIONS = 1000;

/** Counts requests by the API version that the client states. */
class ClientRequests {
  readonly #versions = new Set<string>(['unknown']);
  readonly #unary: (version: string) => Counter;
  readonly #stream: (version: string) => Counter;

  constructor(registry: MetricsRegistry) {
    const counters = (type: string): ((version: string) => Counter) =>
      madeOnce((version) =>
        registry.counter('etcd_server_client_requests_total', 'Requests, by the version that their client speaks.', {
          client_api_version: version,
          type,
        }),
      );
    this.#unary = counters('unary');
    this.#stream = counters('stream');
  }

  count(isUnary: boolean, metadata: Metadata): void {
    const stated = metadata.get('client-api-version') ?? 'unknown';
    if (this.#versions.size < MAX_VERSIONS) this.#versions.add(stated);
    const version = this.#versions.has(stated) ? stated : 'unknown';
    (isUnary ? this.#unary : this.#stream)(version).value++;
  }
}

/** Length limit for a logged request. Enough to identify it, while a transaction may have thousands of keys. */
const MAX_CHARACTERS = 1000;

/** A request as one line for the log: the fields that are set, and only the size of values. */
export function requestText(request: object): string {
  const text = fieldsText(request);
  return text.length <= MAX_CHARACTERS ? text : `${text.slice(0, MAX_CHARACTERS)}…`;
}

function fieldsText(fields: object): string {
  return Object.entries(fields)
    .flatMap(([name, value]) => {
      const written = name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
      const values = (Array.isArray(value) ? value : [value]) as unknown[];
      return values.map((one) => fieldText(written, one));
    })
    .filter((text) => text !== '')
    .join(' ');
}

/** The fields of requests about users that must not be logged. */
const SECRET = /password|token/;

/** Empty if the field has its default value, which protobuf does not send. */
function fieldText(name: string, value: unknown): string {
  if (SECRET.test(name)) return '';
  if (value instanceof Uint8Array) return value.length === 0 ? '' : `${name}_size:${value.length}`;
  if (typeof value === 'object' && value !== null) return `${name}:<${fieldsText(value)}>`;
  if (typeof value === 'string') return value === '' ? '' : `${name}:${JSON.stringify(value)}`;
  if (typeof value === 'number' || typeof value === 'bigint') return Number(value) === 0 ? '' : `${name}:${value}`;
  return value === true ? `${name}:true` : '';
}
