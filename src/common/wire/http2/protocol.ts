/** The constants of HTTP/2, its frame header, and the error that ends a connection. Source: RFC 9113 sections 3.4, 4.1, 6, 7. */

export const PREFACE = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n', 'latin1');
export const FRAME_HEADER_BYTES = 9;
export const DEFAULT_MAX_FRAME_BYTES = 16_384;
export const DEFAULT_WINDOW_BYTES = 65_535;
export const MAX_WINDOW_BYTES = 0x7fff_ffff;
export const MAX_STREAM_ID = 0x7fff_ffff;
/** The size of one setting in a SETTINGS frame. */
export const SETTING_BYTES = 6;

export const FrameType = {
  Data: 0,
  Headers: 1,
  Priority: 2,
  RstStream: 3,
  Settings: 4,
  PushPromise: 5,
  Ping: 6,
  Goaway: 7,
  WindowUpdate: 8,
  Continuation: 9,
} as const;

export const Flag = { EndStream: 0x1, Ack: 0x1, EndHeaders: 0x4, Padded: 0x8, Priority: 0x20 } as const;

export const ErrorCode = {
  NoError: 0,
  ProtocolError: 1,
  InternalError: 2,
  FlowControlError: 3,
  SettingsTimeout: 4,
  StreamClosed: 5,
  FrameSizeError: 6,
  RefusedStream: 7,
  Cancel: 8,
  CompressionError: 9,
  ConnectError: 10,
  EnhanceYourCalm: 11,
  InadequateSecurity: 12,
  Http11Required: 13,
} as const;

const ERROR_NAMES = Object.keys(ErrorCode);

/** Returns the name of an HTTP/2 error code, such as `EnhanceYourCalm` for 11. */
export function errorCodeName(code: number): string {
  return ERROR_NAMES[code] ?? `error ${code}`;
}

export const Setting = {
  HeaderTableSize: 1,
  EnablePush: 2,
  MaxConcurrentStreams: 3,
  InitialWindowSize: 4,
  MaxFrameSize: 5,
  MaxHeaderListSize: 6,
} as const;

/** A list of settings to send. */
export type Settings = readonly (readonly [setting: number, value: number])[];

/** The peer violated the protocol, and the connection must end with `code`. */
export class ConnectionError extends Error {
  override readonly name = 'ConnectionError';
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

export function protocolError(message: string): ConnectionError {
  return new ConnectionError(ErrorCode.ProtocolError, message);
}

/** Writes a frame header at `offset` and returns the offset of the payload. */
export function writeFrameHeader(
  into: Buffer,
  offset: number,
  payloadBytes: number,
  type: number,
  flags: number,
  streamId: number,
): number {
  into[offset] = payloadBytes >> 16;
  into[offset + 1] = payloadBytes >> 8;
  into[offset + 2] = payloadBytes;
  into[offset + 3] = type;
  into[offset + 4] = flags;
  return writeUint32(into, offset + 5, streamId);
}

export function writeUint32(into: Buffer, offset: number, value: number): number {
  into[offset] = value >>> 24;
  into[offset + 1] = value >>> 16;
  into[offset + 2] = value >>> 8;
  into[offset + 3] = value;
  return offset + 4;
}

export function readUint32(from: Buffer, offset: number): number {
  return ((from[offset]! << 24) | (from[offset + 1]! << 16) | (from[offset + 2]! << 8) | from[offset + 3]!) >>> 0;
}

/** Reads 31 bits. The first bit is reserved and ignored. */
export function readUint31(from: Buffer, offset: number): number {
  return readUint32(from, offset) & 0x7fff_ffff;
}
