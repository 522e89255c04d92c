/** A lazily connected gRPC channel to one endpoint. `diagnose` explains connection failures. */
import { isIP, type Socket } from 'node:net';
import { type ChannelCredentials, Client, connectivityState } from '@grpc/grpc-js';
import { diagnose, EndpointError, type Diagnosis } from './endpoint-errors.ts';
import { createChannelSecurity } from './grpc-tls.ts';
import { MemberPin } from './member-pin.ts';
import type { Endpoint, TlsOptions } from './settings.ts';

/** Shorter than the dial timeout, because the endpoint has already failed once. */
const DIAGNOSIS_TIMEOUT_MS = 500;

/** A load balancer closes a connection if the member that it chose is down. The next one may reach another member. */
const MAX_CONNECTIONS = 4;

export class Channel {
  readonly endpoint: Endpoint;
  /** The last call got no response at all, so other endpoints are tried first. */
  isSilent = false;
  readonly pin: MemberPin | undefined;
  readonly #tls: TlsOptions | undefined;
  readonly #dialTimeoutMs: number;
  #client: Client | undefined;
  #closes = 0;
  /** Sockets with a TLS handshake in progress. */
  readonly #handshakes = new Set<Socket>();

  constructor(endpoint: Endpoint, tls: TlsOptions | undefined, dialTimeoutMs: number) {
    this.endpoint = endpoint;
    this.pin = endpoint.memberId === undefined ? undefined : new MemberPin(endpoint.memberId);
    this.#tls = (endpoint.secure ?? tls !== undefined) ? (tls ?? {}) : undefined;
    this.#dialTimeoutMs = dialTimeoutMs;
  }

  /**
   * A connected client.
   *
   * @throws EndpointError (with `unsent`) if the connection fails or takes longer than the dial timeout.
   */
  async ready(timeoutMs: number): Promise<Client> {
    const within = Math.min(timeoutMs, this.#dialTimeoutMs);
    const closes = this.#closes;
    for (let connections = 1; ; connections++) {
      const client = (this.#client ??= this.#create());
      const outcome = await connect(client, within);
      if (outcome === 'connected') return client;
      if (this.#client === client) this.#disconnect();
      const { problem, text } =
        (await this.diagnosis()) ??
        ({
          problem: outcome === 'failed' ? 'lost' : 'silent',
          text:
            outcome === 'failed'
              ? 'closed the connection without responding'
              : `did not accept a connection within ${Math.round(within)} ms`,
        } as const);
      if (problem !== 'lost' || connections === MAX_CONNECTIONS || this.#closes > closes)
        throw new EndpointError(this.endpoint.text, problem, text, true);
    }
  }

  diagnosis(): Promise<Diagnosis | undefined> {
    if (this.endpoint.hasAnswered) return Promise.resolve(undefined);
    return diagnose(this.endpoint, this.#tls, Math.min(this.#dialTimeoutMs, DIAGNOSIS_TIMEOUT_MS));
  }

  /** Returns a function that closes the current connection, unless a concurrent call has already replaced it. */
  closer(): () => void {
    const client = (this.#client ??= this.#create());
    return () => {
      if (this.#client === client) this.#disconnect();
    };
  }

  /** A call that is connecting fails, but a later call connects again. */
  close(): void {
    this.#closes++;
    this.#disconnect();
  }

  #disconnect(): void {
    this.#client?.close();
    this.#client = undefined;
    // grpc-js leaks these sockets. A server that never responds would keep the process alive.
    for (const socket of this.#handshakes) socket.destroy();
  }

  #create(): Client {
    const { address } = this.endpoint;
    const { credentials, options } = createChannelSecurity(this.#tls, 'host' in address ? address.host : undefined);
    return new Client(target(this.endpoint), this.#tls ? this.#withKnownHandshakes(credentials) : credentials, {
      ...options,
      'grpc.max_receive_message_length': -1,
      'grpc.max_send_message_length': -1,
      // Without these, a new channel inherits the backoff of a closed one and uses the proxy from the environment.
      'grpc.use_local_subchannel_pool': 1,
      'grpc.enable_http_proxy': 0,
      'grpc.enable_retries': 0,
      // etcd refuses pings closer together than 5 s (--grpc-keepalive-min-time).
      'grpc.keepalive_time_ms': 10_000,
      'grpc.keepalive_timeout_ms': 6_000,
    });
  }

  #withKnownHandshakes(secure: ChannelCredentials): ChannelCredentials {
    const createConnector = secure._createSecureConnector.bind(secure);
    secure._createSecureConnector = (...args) => {
      const connector = createConnector(...args);
      const connect = connector.connect.bind(connector);
      connector.connect = (socket) => {
        this.#handshakes.add(socket);
        return connect(socket).finally(() => this.#handshakes.delete(socket));
      };
      return connector;
    };
    return secure;
  }
}

/** Formats the endpoint as a grpc-js target. */
function target({ address }: Endpoint): string {
  if ('path' in address) return `unix:${address.path}`;
  if (isIP(address.host) === 6) return `ipv6:[${address.host}]:${address.port}`;
  return isIP(address.host) === 4 ? `ipv4:${address.host}:${address.port}` : `dns:${address.host}:${address.port}`;
}

async function connect(client: Client, timeoutMs: number): Promise<'connected' | 'failed' | 'timed out'> {
  const channel = client.getChannel();
  const deadline = Date.now() + timeoutMs;
  for (;;) {
    const state = channel.getConnectivityState(true);
    if (state === connectivityState.READY) return 'connected';
    if (state === connectivityState.TRANSIENT_FAILURE || state === connectivityState.SHUTDOWN) return 'failed';
    const changed = await new Promise<boolean>((resolve) => {
      channel.watchConnectivityState(state, deadline, (error) => resolve(error === undefined));
    });
    if (!changed) return 'timed out';
  }
}
