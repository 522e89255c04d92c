/** The plain HTTP endpoints on a member's client port: /health, /version and /metrics. */
import { type Agent, type ClientRequest, type IncomingHttpHeaders, request as httpRequest } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { MIB } from '../../../common/base/byte-units.ts';
import type { Clock } from '../../../common/base/clock.ts';
import { pause } from '../../../common/platform/clock.ts';
import { certificateProblem, type TlsOptions, type ControlOptions } from './control/index.ts';
import { errorCode, errorMessage, OperationError } from '../../../common/base/errors.ts';
import type { Interrupt } from '../../../common/platform/interrupt.ts';
import type { MemberProcess } from './member-process.ts';
import { attempt } from '../host/tree.ts';

const POLL_MS = 50;
const HEALTH_TIMEOUT_MS = 2_000;
/** Source: assumed; three new members elect a leader within a few seconds, even on a slow disk. */
export const READY_TIMEOUT_MS = 30_000;

export type HttpAccess = Pick<ControlOptions, 'tls' | 'signal'>;

export interface ReadyOptions {
  readonly clock: Clock;
  readonly readyTimeoutMs?: number;
  readonly signal: Interrupt;
  /** Treats a member with a NOSPACE alarm as healthy. */
  readonly allowsNoSpace?: boolean | undefined;
}

/** A member ended itself before it became healthy. */
export class MemberExitError extends OperationError {
  readonly log: string;
  readonly member: string;
  readonly reason: string | undefined;

  constructor(member: MemberProcess) {
    super(member.failure);
    this.log = member.logText();
    this.member = member.name;
    this.reason = member.exitReason();
  }
}

/** Waits until the member is healthy. Throws OperationError with its last log lines if it exits or times out. */
export async function awaitHealthy(
  member: MemberProcess,
  { clock, readyTimeoutMs = READY_TIMEOUT_MS, signal, allowsNoSpace }: ReadyOptions,
  tls?: TlsOptions,
): Promise<void> {
  const url = `${member.clientUrl}/health${allowsNoSpace ? '?exclude=NOSPACE' : ''}`;
  const untilMs = clock.nowMs() + readyTimeoutMs;
  let last = 'no response';
  while (clock.nowMs() < untilMs) {
    signal?.throwIfAborted();
    if (member.failure !== undefined)
      throw member.exitCode === undefined ? new OperationError(member.failure) : new MemberExitError(member);
    try {
      const answer = await httpGet(url, HEALTH_TIMEOUT_MS, { tls, signal });
      if (answer.status === 200 && answer.body.includes('"true"')) return;
      last = `${answer.status} ${answer.body.trim()}`;
    } catch (error) {
      last = errorMessage(error);
    }
    await pause(clock, POLL_MS, signal);
  }
  throw new OperationError(
    `${member.clientUrl} did not become healthy within ${readyTimeoutMs / 1_000} s (${last}); ${member.logText()}`,
  );
}

/** Fetches the etcd version from a client URL. Throws OperationError with the reason if the endpoint is unusable. */
export async function fetchVersion(url: string, timeoutMs: number, access: HttpAccess): Promise<string> {
  const endpoint = url.replace(/^https?:\/\//, '');
  let body: string;
  try {
    body = (await httpGet(`${url}/version`, timeoutMs, access)).body;
  } catch (error) {
    access.signal?.throwIfAborted();
    throw new OperationError(`${endpoint} ${describeHttpError(error, url, timeoutMs, access.tls)}`);
  }
  const version = attempt(() => (JSON.parse(body) as { etcdserver?: unknown }).etcdserver);
  if (typeof version !== 'string')
    throw new OperationError(`${endpoint} is not etcd: the /version response has no "etcdserver" field`);
  return version;
}

export function describeHttpError(error: unknown, url: string, timeoutMs: number, tls: TlsOptions | undefined): string {
  const code = errorCode(error);
  const certificate = certificateProblem(error, tls);
  if (certificate !== undefined) return certificate;
  if (code === 'ECONNREFUSED') return 'refused the connection: check that etcd is running there';
  if (code === 'ENOTFOUND' || code === 'EAI_AGAIN') return 'cannot be resolved: check the hostname';
  if (code === 'ABORT_ERR' || code === 'TimeoutError' || (error instanceof Error && error.name === 'TimeoutError')) {
    return `did not respond within ${timeoutMs / 1_000} s`;
  }
  if (url.startsWith('http:') && (code === 'ECONNRESET' || code?.startsWith('HPE_') === true)) {
    return 'does not accept plain HTTP: if it uses TLS, use https:// or add --cacert';
  }
  if (url.startsWith('https:') && (code === 'EPROTO' || code === 'ECONNRESET')) {
    return 'does not accept TLS: use http://, or remove --cacert, --cert and --key';
  }
  return `cannot be used: ${errorMessage(error)}`;
}

/** Larger than any /metrics response of etcd. */
const MAX_RESPONSE_BYTES = 16 * MIB;

interface HttpResponse {
  readonly status: number;
  readonly body: string;
}

interface RawResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

interface GetOptions {
  readonly method?: 'GET' | 'POST';
  readonly agent?: Agent | false;
  readonly headers?: Readonly<Record<string, string>> | undefined;
}

/** The last segment of a socket's URL is the HTTP path, as in `unix:///run/etcd.sock/metrics`. */
const SOCKET_URL = /^unixs?:\/\/(.+)(\/[^/]*)$/;

export function usesTls(url: string): boolean {
  return /^(https|unixs):/.test(url);
}

/** Creates a request; call `end` to send it. Without an `agent`, the request uses a new connection. */
export function getRequest(
  url: string,
  timeoutMs: number,
  { tls, signal }: HttpAccess,
  { method = 'GET', agent = false, headers = {} }: GetOptions = {},
): ClientRequest {
  const timeout = AbortSignal.timeout(timeoutMs);
  const [, socketPath, path] = SOCKET_URL.exec(url) ?? [];
  const target = socketPath === undefined ? url : `${usesTls(url) ? 'https' : 'http'}://localhost${path}`;
  const abort = signal === undefined ? timeout : AbortSignal.any([timeout, signal]);
  const options = { method, agent, headers, socketPath, signal: abort };
  if (!usesTls(url)) return httpRequest(target, options);
  const { ca, cert, key, insecureSkipVerify } = tls ?? {};
  return httpsRequest(target, { ...options, ca, cert, key, rejectUnauthorized: insecureSkipVerify !== true });
}

/** Sends a GET request. Rejects if there is no complete response within `timeoutMs`. */
export async function httpGet(...args: Parameters<typeof getRequest>): Promise<HttpResponse> {
  const { status, body } = await httpGetBytes(...args);
  return { status, body: body.toString('utf8') };
}

export function httpGetBytes(...args: Parameters<typeof getRequest>): Promise<RawResponse> {
  return send(args[0], getRequest(...args));
}

export function httpPost(
  url: string,
  body: Buffer,
  timeoutMs: number,
  access: HttpAccess,
  headers: GetOptions['headers'],
): Promise<RawResponse> {
  return send(url, getRequest(url, timeoutMs, access, { method: 'POST', headers }), body);
}

function send(url: string, request: ClientRequest, body?: Buffer): Promise<RawResponse> {
  return new Promise((resolve, reject) => {
    request.once('error', reject);
    request.once('response', (response) => {
      const parts: Buffer[] = [];
      let bytes = 0;
      response.on('data', (part: Buffer) => {
        parts.push(part);
        bytes += part.length;
        if (bytes > MAX_RESPONSE_BYTES) {
          request.destroy(new Error(`the response from ${url} exceeds ${MAX_RESPONSE_BYTES} bytes`));
        }
      });
      response.once('error', reject);
      response.once('end', () =>
        resolve({ status: response.statusCode ?? 0, headers: response.headers, body: Buffer.concat(parts) }),
      );
    });
    request.end(body);
  });
}
