/**
 * The JSON gateway: etcd's API as `POST /v3/...`. Streams are one JSON object per line, `{"result":...}` or `{"error":...}` at
 * the end. Statuses and errors are those of etcd 3.6, with the `error` field of older versions.
 */
import {
  ApiError,
  DecodeError,
  GrpcCode,
  type MessageName,
  type Method,
  METHODS,
  type MethodName,
} from '../../../common/api/index.ts';
import { parseTimeout } from '../../../common/wire/grpc/deadlines.ts';
import { codecs, type Codec } from '../../../common/wire/messages/index.ts';
import { JsonError, JsonSplitter, parseJson } from './json-text.ts';
import { messageFromJson, jsonFromEncoded } from './json-messages.ts';
import { JsonTranscoder } from './json-transcoder.ts';
import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';

export interface GatewayCall {
  /** The user's token, as gRPC's `token` metadata carries it. */
  readonly token: string | undefined;
  /** How long the call may take. */
  readonly timeoutMs: number | undefined;
  /** Aborted when the client disconnects. */
  readonly signal: AbortSignal;
}

/** Executes the calls. Requests and responses are encoded messages. Clients see the code and message of an ApiError. */
export interface GatewayBackend {
  /** Yields the response of a unary method in pieces. */
  invoke(method: Method, request: Uint8Array, call: GatewayCall): AsyncIterable<Uint8Array>;
  /** `requests` ends when the HTTP request body ends. Server-streaming methods get one request. */
  stream(method: Method, requests: AsyncIterable<Uint8Array>, call: GatewayCall): AsyncIterable<Uint8Array>;
}

export interface GatewayRequest extends Omit<GatewayCall, 'timeoutMs'> {
  readonly httpMethod: string;
  /** The URL path, without the query string. */
  readonly path: string;
  /** The header `Grpc-Timeout`. */
  readonly timeout: string | undefined;
  readonly body: AsyncIterable<Uint8Array>;
}

export interface GatewayResponse {
  readonly status: number;
  readonly contentType: string;
  /** The whole response body, or an iterable over the chunks of a long body or the lines of a streamed response. */
  readonly body: string | AsyncIterable<string>;
}

/** etcd accepts messages of 1.5 MiB + 512 KiB, and base64 makes them a third longer. */
export const DEFAULT_MAX_BODY_BYTES = 4 * 1024 * 1024;

/** Handles one request. Never rejects: errors are returned as HTTP responses. */
export async function answerRequest(
  backend: GatewayBackend,
  request: GatewayRequest,
  maxBodyBytes = DEFAULT_MAX_BODY_BYTES,
): Promise<GatewayResponse> {
  const method = methodOf(request.path);
  if (method === undefined) return refusal(GrpcCode.NOT_FOUND, 'Not Found');
  // Since 3.6, etcd answers 501 instead of 405.
  if (request.httpMethod !== 'POST') return refusal(GrpcCode.UNIMPLEMENTED, 'Method Not Allowed');
  try {
    const { token, signal, body } = request;
    const call = { token, signal, timeoutMs: timeoutOf(request) };
    if (method.streaming === 'unary') return await unary(backend, method, body, call, maxBodyBytes);
    return await streaming(backend, method, body, call, maxBodyBytes);
  } catch (error) {
    const { code, message } = asApiError(error);
    // `error` is for clients of etcd 3.4 and 3.5. Since 3.6 there are only code and message.
    const body = JSON.stringify({ error: message, message, code });
    return { status: httpStatusOf(code), contentType: JSON_TYPE, body };
  }
}

function timeoutOf({ timeout }: GatewayRequest): number | undefined {
  if (timeout === undefined) return undefined;
  const timeoutMs = parseTimeout(timeout);
  if (timeoutMs === undefined) {
    throw new ApiError('other', GrpcCode.INVALID_ARGUMENT, `invalid grpc-timeout: ${timeout}`);
  }
  return timeoutMs;
}

/**
 * Responses above this size are streamed as the client reads them, so a later error can only close the connection. The
 * value, one HTTP/2 flow-control window, is an assumption.
 */
const MAX_WHOLE_BODY_BYTES = 64 * 1024;
const NOTHING = Buffer.alloc(0);
const JSON_TYPE = 'application/json';

/** The error response for an unknown path or an unsupported HTTP method. */
function refusal(code: GrpcCode, message: string): GatewayResponse {
  return { status: httpStatusOf(code), contentType: JSON_TYPE, body: JSON.stringify({ code, message }) };
}

async function unary(
  backend: GatewayBackend,
  method: Method,
  body: AsyncIterable<Uint8Array>,
  call: GatewayCall,
  maxBodyBytes: number,
): Promise<GatewayResponse> {
  // As in etcd, anything after the first JSON value is ignored, and an empty body is an empty message.
  const only = await requestsIn(method, body, maxBodyBytes).next();
  const pieces = jsonPieces(method, backend.invoke(method, only.done ? NOTHING : only.value, call));
  let text = '';
  while (text.length <= MAX_WHOLE_BODY_BYTES) {
    const next = await pieces.next();
    if (next.done) return { status: 200, contentType: JSON_TYPE, body: text };
    text += next.value;
  }
  return { status: 200, contentType: JSON_TYPE, body: prepend(text, pieces) };
}

async function* jsonPieces(method: Method, response: AsyncIterable<Uint8Array>): AsyncGenerator<string, void> {
  const transcoder = new JsonTranscoder(method.response);
  for await (const bytes of response) yield transcoder.push(bytes);
  yield transcoder.end();
}

async function* prepend(first: string, rest: AsyncIterable<string>): AsyncGenerator<string> {
  yield first;
  yield* rest;
}

async function streaming(
  backend: GatewayBackend,
  method: Method,
  body: AsyncIterable<Uint8Array>,
  call: GatewayCall,
  maxBodyBytes: number,
): Promise<GatewayResponse> {
  const requests = requestsIn(method, body, maxBodyBytes);
  // An error in the first request can still change the HTTP status.
  const opening = await requests.next();
  const given =
    method.streaming === 'bidi' ? withRest(opening, requests) : justOne(opening.done ? NOTHING : opening.value);
  const responses = backend.stream(method, given, call)[Symbol.asyncIterator]();
  // Wait for the first response, because an error before it also sets the HTTP status.
  const first: IteratorResult<Uint8Array> = await responses.next();
  return { status: 200, contentType: JSON_TYPE, body: responseLines(method, first, responses) };
}

async function* responseLines(
  method: Method,
  first: IteratorResult<Uint8Array>,
  responses: AsyncIterator<Uint8Array>,
): AsyncGenerator<string> {
  try {
    for (let next = first; next.done !== true; next = await responses.next()) {
      yield `${JSON.stringify({ result: jsonFromEncoded(method.response, next.value) })}\n`;
    }
  } catch (error) {
    const { code, message } = asApiError(error);
    // grpc_code and http_code are for clients of etcd 3.4 and 3.5.
    yield `${JSON.stringify({ error: { grpc_code: code, http_code: httpStatusOf(code), code, message } })}\n`;
  } finally {
    await responses.return?.();
  }
}

/** Encodes the JSON values of a body as messages while they arrive. Throws at the first invalid value. */
async function* requestsIn(
  method: Method,
  body: AsyncIterable<Uint8Array>,
  maxBodyBytes: number,
): AsyncGenerator<Uint8Array, void> {
  const codec = codecs[method.request] as unknown as Codec<MessageName>;
  const encode = (text: string): Uint8Array => codec.encode(messageFromJson(method.request, parseJson(text)));
  const splitter = new JsonSplitter();
  const decoder = new TextDecoder();
  for await (const chunk of body) {
    for (const value of splitter.push(decoder.decode(chunk, { stream: true }))) yield encode(value);
    if (splitter.pendingLength > maxBodyBytes) {
      throw new ApiError(
        'other',
        GrpcCode.RESOURCE_EXHAUSTED,
        `the request has more than ${maxBodyBytes} bytes of JSON`,
      );
    }
  }
  const rest = splitter.end();
  if (rest !== undefined) yield encode(rest);
}

/**
 * Yields `first`, then the remaining requests. As in etcd, an invalid request ends the request stream, but the response
 * stream stays open.
 */
async function* withRest(
  first: IteratorResult<Uint8Array, void>,
  rest: AsyncGenerator<Uint8Array, void>,
): AsyncGenerator<Uint8Array> {
  if (first.done) return;
  yield first.value;
  try {
    yield* rest;
  } catch {
    return;
  }
}

async function* justOne(item: Uint8Array): AsyncGenerator<Uint8Array> {
  yield await Promise.resolve(item);
}

function asApiError(error: unknown): ApiError {
  if (error instanceof ApiError) return error;
  if (error instanceof JsonError || error instanceof DecodeError) {
    return new ApiError('other', GrpcCode.INVALID_ARGUMENT, error.message);
  }
  return new ApiError('other', GrpcCode.UNKNOWN, error instanceof Error ? error.message : String(error));
}

/** Answers one HTTP request. Resolves when the answer is sent or the client has disconnected. */
export async function serveGateway(
  backend: GatewayBackend,
  request: IncomingMessage,
  response: ServerResponse,
  maxBodyBytes?: number,
): Promise<void> {
  const gone = new AbortController();
  const leave = (): void => gone.abort();
  response.once('close', leave);
  const { status, contentType, body } = await answerRequest(
    backend,
    {
      httpMethod: request.method ?? 'GET',
      path: (request.url ?? '').replace(/\?.*$/s, ''),
      body: request,
      token: tokenOf(request),
      timeout: request.headers['grpc-timeout']?.toString() || undefined,
      signal: gone.signal,
    },
    maxBodyBytes,
  );
  if (gone.signal.aborted) return;
  response.statusCode = status;
  response.setHeader('Content-Type', contentType);
  // etcd's gateway forwards this header from its internal gRPC call.
  if (status === 200) response.setHeader('Grpc-Metadata-Content-Type', 'application/grpc');
  // Close the connection if the body is incomplete, because the unread part would block the next request.
  if (!request.complete) response.setHeader('Connection', 'close');
  if (typeof body === 'string') {
    response.end(body);
    return;
  }
  response.flushHeaders();
  try {
    for await (const text of body) {
      if (gone.signal.aborted) return;
      if (!response.write(text)) await once(response, 'drain', { signal: gone.signal });
    }
    response.end();
  } catch (error) {
    if (!gone.signal.aborted) throw error;
  }
}

/** The token is in `Authorization`, with or without `Bearer `, or in the gRPC metadata. */
function tokenOf(request: IncomingMessage): string | undefined {
  const passed = request.headers['grpc-metadata-token'];
  const header = request.headers.authorization ?? (Array.isArray(passed) ? passed[0] : passed);
  return header?.replace(/^Bearer /i, '') || undefined;
}

/** Source: the google.api.http options of etcd v3.7.1 api/etcdserverpb/rpc.proto and v3lock, v3election. */
const METHOD_OF_PATH: Readonly<Record<string, MethodName>> = {
  '/v3/kv/range': 'range',
  '/v3/kv/put': 'put',
  '/v3/kv/deleterange': 'deleteRange',
  '/v3/kv/txn': 'txn',
  '/v3/kv/compaction': 'compact',
  '/v3/watch': 'watch',
  '/v3/lease/grant': 'leaseGrant',
  '/v3/lease/revoke': 'leaseRevoke',
  '/v3/kv/lease/revoke': 'leaseRevoke',
  '/v3/lease/keepalive': 'leaseKeepAlive',
  '/v3/lease/timetolive': 'leaseTimeToLive',
  '/v3/kv/lease/timetolive': 'leaseTimeToLive',
  '/v3/lease/leases': 'leaseLeases',
  '/v3/kv/lease/leases': 'leaseLeases',
  '/v3/cluster/member/add': 'memberAdd',
  '/v3/cluster/member/remove': 'memberRemove',
  '/v3/cluster/member/update': 'memberUpdate',
  '/v3/cluster/member/list': 'memberList',
  '/v3/cluster/member/promote': 'memberPromote',
  '/v3/maintenance/alarm': 'alarm',
  '/v3/maintenance/status': 'status',
  '/v3/maintenance/defragment': 'defragment',
  '/v3/maintenance/hash': 'hash',
  '/v3/maintenance/hashkv': 'hashKV',
  '/v3/maintenance/snapshot': 'snapshot',
  '/v3/maintenance/transfer-leadership': 'moveLeader',
  '/v3/maintenance/downgrade': 'downgrade',
  '/v3/auth/enable': 'authEnable',
  '/v3/auth/disable': 'authDisable',
  '/v3/auth/status': 'authStatus',
  '/v3/auth/authenticate': 'authenticate',
  '/v3/auth/user/add': 'userAdd',
  '/v3/auth/user/get': 'userGet',
  '/v3/auth/user/list': 'userList',
  '/v3/auth/user/delete': 'userDelete',
  '/v3/auth/user/changepw': 'userChangePassword',
  '/v3/auth/user/grant': 'userGrantRole',
  '/v3/auth/user/revoke': 'userRevokeRole',
  '/v3/auth/role/add': 'roleAdd',
  '/v3/auth/role/get': 'roleGet',
  '/v3/auth/role/list': 'roleList',
  '/v3/auth/role/delete': 'roleDelete',
  '/v3/auth/role/grant': 'roleGrantPermission',
  '/v3/auth/role/revoke': 'roleRevokePermission',
  '/v3/lock/lock': 'lock',
  '/v3/lock/unlock': 'unlock',
  '/v3/election/campaign': 'campaign',
  '/v3/election/proclaim': 'proclaim',
  '/v3/election/leader': 'leader',
  '/v3/election/observe': 'observe',
  '/v3/election/resign': 'resign',
};

const methodByPath = new Map<string, Method>(
  Object.entries(METHOD_OF_PATH).map(([path, name]) => [path, METHODS[name]]),
);

/** Whether the gateway must answer this path, even if there is no such method. */
export function isGatewayPath(path: string): boolean {
  return /^\/v3(beta)?\//.test(path);
}

/** Looks up the gRPC method for a URL path without a query string. */
function methodOf(path: string): Method | undefined {
  return methodByPath.get(path.replace(/^\/v3beta\//, '/v3/'));
}

/** HTTP statuses of etcd 3.6 and later. Source: grpc-gateway v2, runtime/errors.go. */
const STATUS: Readonly<Record<GrpcCode, number>> = {
  [GrpcCode.OK]: 200,
  [GrpcCode.CANCELLED]: 499,
  [GrpcCode.UNKNOWN]: 500,
  [GrpcCode.INVALID_ARGUMENT]: 400,
  [GrpcCode.DEADLINE_EXCEEDED]: 504,
  [GrpcCode.NOT_FOUND]: 404,
  [GrpcCode.ALREADY_EXISTS]: 409,
  [GrpcCode.PERMISSION_DENIED]: 403,
  [GrpcCode.RESOURCE_EXHAUSTED]: 429,
  [GrpcCode.FAILED_PRECONDITION]: 400,
  [GrpcCode.ABORTED]: 409,
  [GrpcCode.OUT_OF_RANGE]: 400,
  [GrpcCode.UNIMPLEMENTED]: 501,
  [GrpcCode.INTERNAL]: 500,
  [GrpcCode.UNAVAILABLE]: 503,
  [GrpcCode.DATA_LOSS]: 500,
  [GrpcCode.UNAUTHENTICATED]: 401,
};

function httpStatusOf(code: GrpcCode): number {
  return STATUS[code];
}
