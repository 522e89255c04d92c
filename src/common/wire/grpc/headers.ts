/** The header fields of gRPC requests and responses, and the cache that avoids decoding the same fields for every call. */
import { GrpcCode } from '../../api/index.ts';
import type { HpackDecoder } from '../http2/hpack-decoder.ts';
import { parseTimeout } from './deadlines.ts';
import { toMessageEncoding, type MessageEncoding } from './grpc-stream.ts';
import { Metadata } from './metadata.ts';
import { decodeStatusMessage, GrpcError, toStatusCode } from './status.ts';

/** Must be a power of two. */
const CACHE_SLOTS = 16;
/** Longer header blocks are not cached: they are rare, and comparing them would cost more than it saves. */
const MAX_CACHED_BLOCK_BYTES = 256;

/**
 * A cache of decoded header blocks. On a busy connection, nearly every request has the same few header bytes. An entry
 * stays valid until the decoder's HPACK dynamic table changes.
 */
export class BlockCache<T> {
  private readonly blocks: Buffer[] = new Array<Buffer>(CACHE_SLOTS).fill(Buffer.alloc(0));
  private readonly versions = new Int32Array(CACHE_SLOTS).fill(-1);
  private readonly results = new Array<T | undefined>(CACHE_SLOTS).fill(undefined);

  /** Returns the cached result for an identical block, if it was decoded with the same HPACK table version. */
  find(source: Buffer, start: number, end: number, version: number): T | undefined {
    const length = end - start;
    if (length > MAX_CACHED_BLOCK_BYTES || length === 0) return undefined;
    const slot = slotOf(source, start, end);
    const block = this.blocks[slot]!;
    if (block.length !== length || this.versions[slot] !== version) return undefined;
    for (let i = 0; i < length; i++) if (block[i] !== source[start + i]) return undefined;
    return this.results[slot];
  }

  /** Caches a decoded block. The block must not have modified the HPACK dynamic table. */
  store(source: Buffer, start: number, end: number, version: number, result: T): void {
    if (end - start > MAX_CACHED_BLOCK_BYTES || end === start) return;
    const slot = slotOf(source, start, end);
    this.blocks[slot] = Buffer.from(source.subarray(start, end));
    this.versions[slot] = version;
    this.results[slot] = result;
  }
}

/** A cheap hash. Header blocks usually differ in their length, near their middle (the path) or at their end. */
function slotOf(source: Buffer, start: number, end: number): number {
  const mixed = (end - start) * 31 + source[(start + end) >> 1]! * 7 + source[end - 1]! * 3 + source[start + 2]!;
  return mixed & (CACHE_SLOTS - 1);
}

/** Reads header blocks with `decode`, which must decode the block completely. */
export class HeaderReader<T> {
  private readonly decoder: HpackDecoder;
  private readonly decode: (decoder: HpackDecoder, block: Buffer, start: number, end: number) => T;
  private readonly cache = new BlockCache<T>();

  constructor(decoder: HpackDecoder, decode: (decoder: HpackDecoder, block: Buffer, start: number, end: number) => T) {
    this.decoder = decoder;
    this.decode = decode;
  }

  /** Identical blocks share one result object, so do not modify it. Throws ConnectionError on invalid HPACK data. */
  read(block: Buffer, start: number, end: number): T {
    const { decoder } = this;
    const { version } = decoder;
    const known = this.cache.find(block, start, end, version);
    if (known !== undefined) return known;
    const headers = this.decode(decoder, block, start, end);
    if (decoder.version === version) this.cache.store(block, start, end, version, headers);
    return headers;
  }
}

// ---------------------------------------------------------------- requests

/** The answer to a request that is not a valid gRPC call. */
export interface Rejection {
  readonly httpStatus: number;
  readonly code: GrpcCode;
  readonly message: string;
}

/** Source: gRPC over HTTP/2, "Requests". */
export interface RequestHeaders {
  readonly method: string;
  readonly path: string;
  readonly authority: string;
  readonly contentType: string;
  readonly metadata: Metadata;
  readonly timeoutMs: number | undefined;
  /** The compression of the request's messages. */
  readonly encoding: MessageEncoding;
  /** True if the headers violate HTTP/2, in which case the stream must be reset. */
  readonly malformed: boolean;
  /** True if the block has no pseudo-headers, as in request trailers. */
  readonly isTrailers: boolean;
  /** The number of bytes of the body, if the client has announced it. */
  readonly contentBytes: number | undefined;
  readonly isGrpc: boolean;
  readonly rejection: Rejection | undefined;
}

const GRPC_CONTENT_TYPE = /^application\/grpc(?:$|[+;])/;
const FORBIDDEN = new Set(['connection', 'keep-alive', 'proxy-connection', 'transfer-encoding', 'upgrade']);
/** Transport-level headers that are omitted from the metadata passed to handlers. */
const CONSUMED = new Set(['te', 'grpc-accept-encoding', 'accept-encoding']);

export function readRequestHeaders(decoder: HpackDecoder, block: Buffer, start: number, end: number): RequestHeaders {
  const fields = new RequestFields();
  decoder.decode(block, start, end, fields.sink);
  return fields.finish(decoder.malformed, decoder.tooLarge);
}

class RequestFields {
  private readonly pseudo = new Map<string, string>();
  private readonly fields: string[] = [];
  private contentType = '';
  private timeout: string | undefined;
  private encoding = 'identity';
  private contentBytes: number | undefined;
  private malformed = false;

  readonly sink = (name: string, value: string): void => {
    if (name.charCodeAt(0) === 0x3a) this.takePseudo(name, value);
    else if (name === 'content-type') this.contentType = value;
    else if (name === 'grpc-timeout') this.timeout = value;
    else if (FORBIDDEN.has(name) || (name === 'te' && value !== 'trailers')) this.malformed = true;
    else if (name === 'grpc-encoding') this.encoding = value;
    else if (name === 'content-length') this.contentBytes = Number(value);
    else if (!CONSUMED.has(name)) this.fields.push(name, value);
  };

  private takePseudo(name: string, value: string): void {
    const isKnown = name === ':method' || name === ':path' || name === ':scheme' || name === ':authority';
    // Each pseudo-header may appear only once, and must precede the regular headers.
    if (!isKnown || this.pseudo.has(name) || this.fields.length > 0 || this.contentType !== '') this.malformed = true;
    this.pseudo.set(name, value);
  }

  finish(decoderFoundMalformed: boolean, tooLarge: boolean): RequestHeaders {
    const method = this.pseudo.get(':method');
    const path = this.pseudo.get(':path');
    const isComplete = method !== undefined && path !== undefined && path !== '' && this.pseudo.has(':scheme');
    const timeoutMs = this.timeout === undefined ? undefined : parseTimeout(this.timeout);
    return {
      method: method ?? '',
      path: path ?? '',
      authority: this.pseudo.get(':authority') ?? '',
      contentType: this.contentType,
      metadata: Metadata.fromWire(this.fields),
      timeoutMs,
      encoding: toMessageEncoding(this.encoding) ?? 'identity',
      malformed: !tooLarge && (this.malformed || decoderFoundMalformed || !isComplete),
      isTrailers: this.pseudo.size === 0,
      contentBytes: this.contentBytes,
      isGrpc: GRPC_CONTENT_TYPE.test(this.contentType),
      rejection: tooLarge ? HEADERS_TOO_LARGE : this.rejection(method ?? '', timeoutMs),
    };
  }

  /** Returns the error response if the request is not valid gRPC. The messages match grpc-go's. */
  private rejection(method: string, timeoutMs: number | undefined): Rejection | undefined {
    const { contentType, timeout, encoding } = this;
    if (!GRPC_CONTENT_TYPE.test(contentType)) {
      const message = `invalid gRPC request content-type ${JSON.stringify(contentType)}`;
      return { httpStatus: 415, code: GrpcCode.INVALID_ARGUMENT, message };
    }
    if (method !== 'POST') {
      const message = `invalid gRPC request method ${JSON.stringify(method)}`;
      return { httpStatus: 405, code: GrpcCode.INTERNAL, message };
    }
    if (timeout !== undefined && timeoutMs === undefined) {
      const message = `malformed grpc-timeout ${JSON.stringify(timeout)}`;
      return { httpStatus: 400, code: GrpcCode.INTERNAL, message };
    }
    if (toMessageEncoding(encoding) === undefined) {
      const message = `grpc: Decompressor is not installed for grpc-encoding ${JSON.stringify(encoding)}`;
      return { httpStatus: 200, code: GrpcCode.UNIMPLEMENTED, message };
    }
    return undefined;
  }
}

const HEADERS_TOO_LARGE: Rejection = {
  httpStatus: 200,
  code: GrpcCode.RESOURCE_EXHAUSTED,
  message: 'grpc: header list larger than the limit',
};

// ---------------------------------------------------------------- responses

/** The headers or the trailers of a response. Source: gRPC over HTTP/2, "Responses". */
export interface ResponseHeaders {
  /** The value of `:status`, or 0 for trailers, which have none. */
  readonly httpStatus: number;
  readonly isGrpc: boolean;
  readonly grpcStatus: number | undefined;
  readonly grpcMessage: string;
  readonly metadata: Metadata;
  readonly malformed: boolean;
}

export function readResponseHeaders(decoder: HpackDecoder, block: Buffer, start: number, end: number): ResponseHeaders {
  let httpStatus = 0;
  let isGrpc = false;
  let grpcStatus: number | undefined;
  let grpcMessage = '';
  const fields: string[] = [];
  decoder.decode(block, start, end, (name, value) => {
    if (name === ':status') httpStatus = Number(value);
    else if (name === 'content-type') isGrpc = value.startsWith('application/grpc');
    else if (name === 'grpc-status') grpcStatus = /^[0-9]{1,9}$/.test(value) ? Number(value) : GrpcCode.UNKNOWN;
    else if (name === 'grpc-message') grpcMessage = decodeStatusMessage(value);
    else fields.push(name, value);
  });
  const malformed = decoder.malformed || decoder.tooLarge;
  return { httpStatus, isGrpc, grpcStatus, grpcMessage, metadata: Metadata.fromWire(fields), malformed };
}

/** The error of a call that ended with these trailers, or undefined if its status is OK. */
export function errorFromTrailers(trailers: ResponseHeaders): GrpcError | undefined {
  if (trailers.grpcStatus === GrpcCode.OK) return undefined;
  if (trailers.grpcStatus !== undefined) {
    return new GrpcError(toStatusCode(trailers.grpcStatus), trailers.grpcMessage, { metadata: trailers.metadata });
  }
  if (trailers.httpStatus === 0) return new GrpcError(GrpcCode.INTERNAL, 'the response ended without grpc-status');
  return errorFromHttpStatus(trailers.httpStatus);
}

/** Maps the HTTP status of a non-gRPC response to a gRPC error. Source: gRPC's "HTTP to gRPC Status Code Mapping". */
export function errorFromHttpStatus(httpStatus: number): GrpcError {
  const code = HTTP_TO_GRPC.get(httpStatus) ?? GrpcCode.UNKNOWN;
  return new GrpcError(code, `the server answered with HTTP status ${httpStatus} instead of gRPC`);
}

const HTTP_TO_GRPC = new Map<number, GrpcCode>([
  [400, GrpcCode.INTERNAL],
  [401, GrpcCode.UNAUTHENTICATED],
  [403, GrpcCode.PERMISSION_DENIED],
  [404, GrpcCode.UNIMPLEMENTED],
  [429, GrpcCode.UNAVAILABLE],
  [502, GrpcCode.UNAVAILABLE],
  [503, GrpcCode.UNAVAILABLE],
  [504, GrpcCode.UNAVAILABLE],
]);
