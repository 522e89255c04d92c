/**
 * Diagnoses why a call to an endpoint failed. gRPC errors do not distinguish a refused connection from a server that
 * requires TLS, so this module sends the HTTP/2 preface over a raw connection and inspects the response. If TLS may be
 * the problem, a second connection attempts a handshake.
 */
import { connect as connectTcp, isIP, type NetConnectOpts } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { type ServiceError, status } from '@grpc/grpc-js';
import { definedOf } from '../../../../common/base/defined.ts';
import { errorCode, errorMessage, OperationError } from '../../../../common/base/errors.ts';
import type { Endpoint, TlsOptions } from './settings.ts';
import { ApiError, apiErrorFrom, GrpcCode } from '../../../../common/api/index.ts';

type EndpointProblem =
  'refused' | 'unresolved' | 'silent' | 'wants-tls' | 'wants-plain' | 'certificate' | 'not-etcd' | 'lost';

export interface Diagnosis {
  readonly problem: EndpointProblem;
  /** A one-line message that follows the endpoint's address. */
  readonly text: string;
}

/** HTTP/2's preface and an empty SETTINGS frame (RFC 9113, 3.4). */
const HTTP2_PREFACE = Buffer.concat([
  Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'),
  Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0]),
]);
const PEER_PORT = 2380;
const TLS_ALERT = 0x15;
const TLS_HANDSHAKE = 0x16;

/** Returns undefined if the endpoint responds like an HTTP/2 server, which rules out a connection problem. */
export async function diagnose(
  endpoint: Endpoint,
  tls: TlsOptions | undefined,
  timeoutMs: number,
): Promise<Diagnosis | undefined> {
  const plain = await probeRawConnection(endpoint, timeoutMs, tls === undefined ? HTTP2_PREFACE : undefined);
  if (plain.error !== undefined) return connectionError(plain.error);
  if (tls !== undefined) return diagnoseTls(endpoint, tls, timeoutMs);
  const { bytes } = plain;
  if (bytes.length >= 9 && bytes[3] === 4) return undefined;
  if (bytes[0] === TLS_ALERT || bytes[0] === TLS_HANDSHAKE || /HTTPS server/.test(bytes.toString('latin1')))
    return TLS_REQUIRED;
  if (bytes.toString('latin1').startsWith('HTTP/')) {
    return { problem: 'not-etcd', text: 'is not an etcd client port: it responded with HTTP/1 instead of gRPC' };
  }
  if (bytes.length > 0) return { problem: 'not-etcd', text: 'is not etcd: the response is not HTTP/2' };
  // Some TLS servers close a plaintext connection without responding.
  if ((await handshake(endpoint, { insecureSkipVerify: true }, timeoutMs)).usedTls) return TLS_REQUIRED;
  return plain.closed
    ? { problem: 'lost', text: 'accepted the connection but closed it without responding' }
    : { problem: 'silent', text: `accepted the connection but did not respond within ${timeoutMs} ms` };
}

const TLS_REQUIRED: Diagnosis = {
  problem: 'wants-tls',
  text: 'requires TLS: use https:// and --cacert',
};

const TLS_UNSUPPORTED: Diagnosis = {
  problem: 'wants-plain',
  text: 'does not accept TLS: use http://',
};

/** OpenSSL alerts for a missing or rejected client certificate. */
const CLIENT_CERT_REJECTED =
  /ALERT_(?:CERTIFICATE_REQUIRED|BAD_CERTIFICATE|HANDSHAKE_FAILURE|UNKNOWN_CA|CERTIFICATE_UNKNOWN)/;

/** Describes a certificate or key error with its remedy. Returns undefined for other errors. */
export function certificateProblem(error: unknown, tls: TlsOptions | undefined): string | undefined {
  const code = errorCode(error) ?? '';
  if (CLIENT_CERT_REJECTED.test(code)) {
    return tls?.cert === undefined
      ? 'requires a client certificate: add --cert and --key (on a kubeadm node: ' +
          '--cacert /etc/kubernetes/pki/etcd/ca.crt --cert /etc/kubernetes/pki/etcd/healthcheck-client.crt ' +
          '--key /etc/kubernetes/pki/etcd/healthcheck-client.key)'
      : 'rejected the client certificate: pass a certificate signed by the cluster CA with --cert and --key';
  }
  if (code === 'ERR_OSSL_X509_KEY_VALUES_MISMATCH') return 'cannot be used: --key does not match --cert';
  if (/BAD_DECRYPT|BAD_PASSWORD|INTERRUPTED_OR_CANCELLED/.test(code)) {
    return 'cannot be used: --key is encrypted; decrypt it with openssl pkey -in KEY -out NEW-KEY';
  }
  // Node's error codes for a certificate without a trusted CA.
  if (/SELF_SIGNED|UNABLE_TO_(?:VERIFY|GET)/.test(code)) {
    return `has a certificate signed by an unknown authority (${errorMessage(error)}): pass the CA with --cacert`;
  }
  return undefined;
}

async function diagnoseTls(endpoint: Endpoint, tls: TlsOptions, timeoutMs: number): Promise<Diagnosis | undefined> {
  const { error, http2, usedTls: spoke } = await handshake(endpoint, tls, timeoutMs);
  if (error === undefined) {
    if (http2) return undefined;
    return { problem: 'not-etcd', text: 'is not an etcd client port: it accepts TLS but not HTTP/2' };
  }
  if (spoke) {
    const text = certificateProblem(error, tls) ?? `failed the TLS handshake: ${oneLine(error.message)}`;
    if ('port' in endpoint.address && endpoint.address.port === PEER_PORT) {
      return { problem: 'certificate', text: `${text}. ${PEER_PORT} is usually the peer port: try 2379` };
    }
    return { problem: 'certificate', text };
  }
  const plain = await probeRawConnection(endpoint, timeoutMs, HTTP2_PREFACE);
  if (plain.bytes.length > 0) return TLS_UNSUPPORTED;
  return {
    problem: 'silent',
    text: 'accepted the connection but the TLS handshake timed out: to wait longer, set ETCDCTL_DIAL_TIMEOUT=5s',
  };
}

interface RawResponse {
  readonly bytes: Buffer;
  readonly closed: boolean;
  readonly error: Error | undefined;
}

const NO_CONNECTION = Object.assign(new Error('connection timed out'), { code: 'ETIMEDOUT' });

/** Connects, sends `opening` if given, and collects the first bytes of the response. */
function probeRawConnection(endpoint: Endpoint, timeoutMs: number, opening: Buffer | undefined): Promise<RawResponse> {
  return new Promise((resolve) => {
    let bytes = Buffer.alloc(0);
    const socket = connectTcp(endpoint.address as NetConnectOpts);
    const done = (closed: boolean, error?: Error): void => {
      socket.destroy();
      resolve({ bytes, closed, error });
    };
    let connected = false;
    socket.setTimeout(timeoutMs, () => done(false, connected ? undefined : NO_CONNECTION));
    socket.on('connect', () => {
      connected = true;
      if (opening === undefined) done(false);
      else socket.write(opening);
    });
    socket.on('data', (chunk: Buffer) => {
      bytes = Buffer.concat([bytes, chunk]);
      if (bytes.length >= 9) done(false);
    });
    socket.on('error', (error) => done(true, connected ? undefined : error));
    socket.on('close', () => done(true));
  });
}

interface Handshake {
  readonly error: Error | undefined;
  /** Whether the server negotiated HTTP/2 and responded. */
  readonly http2: boolean;
  /** Whether the server responded with TLS at all. */
  readonly usedTls: boolean;
}

function handshake(endpoint: Endpoint, tls: TlsOptions, timeoutMs: number): Promise<Handshake> {
  return new Promise((resolve) => {
    const { address } = endpoint;
    const socket = connectTls({
      ...address,
      ...('host' in address && isIP(address.host) === 0 ? { servername: address.host } : {}),
      ...definedOf({ ca: tls.ca, cert: tls.cert, key: tls.key }),
      rejectUnauthorized: tls.insecureSkipVerify !== true,
      ALPNProtocols: ['h2'],
    });
    let secure = false;
    const done = (error?: Error): void => {
      const http2 = secure && socket.alpnProtocol === 'h2' && error === undefined;
      socket.destroy();
      resolve({ error, http2, usedTls: secure || (error !== undefined && isTlsError(error)) });
    };
    socket.setTimeout(timeoutMs, () => done(new Error('handshake timed out')));
    socket.on('secureConnect', () => {
      secure = true;
      // Servers reject a missing client certificate only after the handshake, so wait for the first response.
      if (socket.alpnProtocol === 'h2') socket.write(HTTP2_PREFACE);
      else done();
    });
    socket.on('data', () => done());
    socket.on('error', done);
    socket.on('close', () => done(new Error('connection closed by peer')));
  });
}

/** True for a TLS alert or an invalid certificate; false for a broken connection or a non-TLS response. */
function isTlsError(error: Error): boolean {
  const code = errorCode(error) ?? '';
  if (/^E[A-Z]+$/.test(code) && code !== 'EPROTO') return false;
  return (
    code !== '' &&
    !/WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG|HTTP_REQUEST|HTTPS_PROXY_REQUEST/.test(code + error.message)
  );
}

function connectionError(error: Error): Diagnosis {
  const code = errorCode(error);
  switch (code) {
    case 'ECONNREFUSED':
      return { problem: 'refused', text: 'refused the connection: check that etcd is running there' };
    case 'ENOENT':
      return { problem: 'refused', text: 'does not exist: check the socket path' };
    case 'ETIMEDOUT':
    case 'EHOSTUNREACH':
    case 'ENETUNREACH':
      return { problem: 'silent', text: 'is unreachable: check the address and the firewall' };
    case 'ENOTFOUND':
    case 'EAI_AGAIN':
      return { problem: 'unresolved', text: 'cannot be resolved: check the hostname' };
    default:
      return { problem: 'lost', text: `is unreachable: ${oneLine(errorMessage(error))}` };
  }
}

function oneLine(text: string): string {
  return text.trim().replace(/\s+/g, ' ');
}

/** An endpoint is unreachable, is not etcd, or stopped responding. */
export class EndpointError extends OperationError {
  /** 'deadline' means that the endpoint is reachable but the call timed out. */
  readonly problem: EndpointProblem | 'deadline';
  /** True if the request was never sent, and is therefore safe to retry on another endpoint. */
  readonly unsent: boolean;

  constructor(endpoint: string, problem: EndpointProblem | 'deadline', text: string, unsent: boolean) {
    super(`${endpoint} ${text}`);
    this.problem = problem;
    this.unsent = unsent;
  }
}

export function isServiceError(error: unknown): error is ServiceError {
  return error instanceof Error && 'code' in error && typeof error.code === 'number' && 'details' in error;
}

/** Converts an error response from the server. Returns undefined for connection errors. */
export function serverError(endpoint: string, path: string, error: ServiceError): ApiError | EndpointError | undefined {
  const known = apiErrorFrom(error.code, error.details);
  if (known.name !== 'other') return known;
  const http = /HTTP status code:? (\d+)/.exec(error.details);
  if (http !== null) {
    return new EndpointError(endpoint, 'not-etcd', `is not etcd: a gRPC call returned HTTP ${http[1]}`, false);
  }
  switch (error.code) {
    case status.UNIMPLEMENTED:
      return new EndpointError(
        endpoint,
        'not-etcd',
        `does not implement ${path}: the server is not etcd, or is too old`,
        false,
      );
    case status.UNAVAILABLE:
    case status.DEADLINE_EXCEEDED:
      return undefined;
    case status.INTERNAL:
      // grpc-js reports messages that cannot be decoded and broken streams this way.
      if (/parsing error/.test(error.details)) {
        return new EndpointError(endpoint, 'not-etcd', `returned an invalid response to ${path}`, false);
      }
      return /RST_STREAM/.test(error.details) ? undefined : known;
    default:
      return known;
  }
}

/**
 * Ignores the "already compacted" error, which occurs if nothing was written since the last compaction (as in a full
 * database).
 */
export function ignoreCompacted(error: unknown): void {
  if (!(error instanceof ApiError && error.name === 'compacted')) throw error;
}

/** Whether the member is running, but could not answer in time or has no leader. */
export function isTransient(error: unknown): boolean {
  if (error instanceof ApiError) return error.code === GrpcCode.UNAVAILABLE;
  return error instanceof EndpointError && (error.problem === 'deadline' || error.problem === 'silent');
}

/** Whether the connection was accepted and then closed, as a load balancer does if the member that it chose is down. */
export function isConnectionDropped(error: unknown): boolean {
  return error instanceof EndpointError && error.problem === 'lost';
}
