/** How a gRPC call ends: the error with its status code, and the trailers `grpc-status` and `grpc-message`. */
import { GrpcCode } from '../../api/index.ts';
import type { HeaderField } from '../http2/hpack-encoder.ts';
import { Metadata } from './metadata.ts';

/** The names of the status codes in Go's spelling, which etcd's metrics use. */
const NAMES = [
  'OK',
  'Canceled',
  'Unknown',
  'InvalidArgument',
  'DeadlineExceeded',
  'NotFound',
  'AlreadyExists',
  'PermissionDenied',
  'ResourceExhausted',
  'FailedPrecondition',
  'Aborted',
  'OutOfRange',
  'Unimplemented',
  'Internal',
  'Unavailable',
  'DataLoss',
  'Unauthenticated',
];

/** Returns a status code's name, such as `Unavailable` for 14. An unknown code is formatted as in Go: `Code(99)`. */
export function statusName(code: number): string {
  return NAMES[code] ?? `Code(${code})`;
}

/** Converts a received status number to a GrpcCode. Unrecognized numbers map to UNKNOWN. */
export function toStatusCode(code: number): GrpcCode {
  return Number.isInteger(code) && code >= 0 && code < NAMES.length ? (code as GrpcCode) : GrpcCode.UNKNOWN;
}

/** The error of a call that ended with any status but OK. `message` is the server's text, unchanged. */
export class GrpcError extends Error {
  override readonly name = 'GrpcError';
  readonly code: GrpcCode;
  /** The trailers of the response. */
  readonly metadata: Metadata;
  /** The server has certainly not started the call, so it is safe to send it again. */
  readonly unprocessed: boolean;

  constructor(code: GrpcCode, message: string, options: { metadata?: Metadata; unprocessed?: boolean } = {}) {
    super(message);
    this.code = code;
    this.metadata = options.metadata ?? Metadata.empty;
    this.unprocessed = options.unprocessed ?? false;
  }
}

/** `grpc-status`, and `grpc-message` if there is a message. */
export function statusFields(code: GrpcCode, message: string): HeaderField[] {
  const status = { name: 'grpc-status', value: String(code), index: false };
  if (message === '') return [status];
  return [status, { name: 'grpc-message', value: encodeStatusMessage(message), index: false }];
}

const PLAIN = /^[\x20-\x24\x26-\x7e]*$/;
const ESCAPED = /%([0-9a-fA-F]{2})/;
/** Longer messages are truncated, because they would exceed the peer's limit for headers. */
const MAX_MESSAGE_BYTES = 4096;

/** UTF-8, percent-encoded except for printable ASCII. Source: gRPC over HTTP/2, "Status-Message". */
export function encodeStatusMessage(message: string): string {
  if (PLAIN.test(message) && message.length <= MAX_MESSAGE_BYTES && message.trim() === message) return message;
  let text = '';
  const bytes = Buffer.from(message, 'utf8').subarray(0, MAX_MESSAGE_BYTES);
  bytes.forEach((byte, i) => {
    const isOuterSpace = byte === 0x20 && (i === 0 || i === bytes.length - 1);
    const isPlain = byte >= 0x20 && byte <= 0x7e && byte !== 0x25 && !isOuterSpace;
    text += isPlain ? String.fromCharCode(byte) : `%${byte.toString(16).toUpperCase().padStart(2, '0')}`;
  });
  return text;
}

/** Keeps invalid escapes as they are, and replaces invalid UTF-8 by U+FFFD. */
export function decodeStatusMessage(text: string): string {
  if (!ESCAPED.test(text)) return Buffer.from(text, 'latin1').toString('utf8');
  const bytes = Buffer.alloc(text.length);
  let length = 0;
  for (let i = 0; i < text.length; i++) {
    const escape = text[i] === '%' ? ESCAPED.exec(text.slice(i, i + 3)) : null;
    if (escape !== null) i += 2;
    bytes[length++] = escape === null ? text.charCodeAt(i) : parseInt(escape[1]!, 16);
  }
  return bytes.toString('utf8', 0, length);
}
