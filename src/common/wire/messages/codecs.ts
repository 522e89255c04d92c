/** The codecs of all messages. */
import { type Message, type MessageInput, type MessageName, SCHEMA } from '../../api/index.ts';
import { Reader } from '../../api/protobuf.ts';
import { deleteRangeRequestCodec, deleteRangeResponseCodec } from './delete-range.ts';
import { bufferOver, type RawCodec } from './fields.ts';
import { compileCodec } from './generic.ts';
import { eventCodec, keyValueCodec } from './key-value.ts';
import { putRequestCodec, putResponseCodec } from './put.ts';
import { rangeRequestCodec, rangeResponseCodec } from './range.ts';
import { responseHeaderCodec } from './response-header.ts';
import { compareCodec, requestOpCodec, responseOpCodec, txnRequestCodec, txnResponseCodec } from './txn.ts';
import { watchResponseCodec } from './watch.ts';

export interface Codec<M extends MessageName> {
  readonly name: M;
  encode(message: MessageInput<M>): Buffer;
  /** The encoded size of `message`. */
  size(message: MessageInput<M>): number;
  /** Writes `message` at `offset`, where `size(message)` bytes must be free. Returns the offset after it. */
  write(message: MessageInput<M>, into: Buffer, offset: number): number;
  /**
   * Decodes `bytes[start, end)`. Fields of type `bytes` are views of `bytes` and change with them. Throws DecodeError if the
   * bytes are not this message.
   */
  decode(bytes: Uint8Array, start?: number, end?: number): Message<M>;
}

export function codecOf<M extends MessageName>(name: M, codec: RawCodec<M>): Codec<M> {
  return {
    name,
    size: codec.size,
    write: codec.write,
    encode(message) {
      const size = codec.size(message);
      const bytes = Buffer.allocUnsafe(size);
      codec.write(message, bytes, 0);
      return bytes;
    },
    decode: (bytes, start = 0, end = bytes.length) => codec.read(new Reader(bufferOver(bytes), start, end)),
  };
}

/** The messages of the hot path. The codecs of all others are compiled from the schema. */
export const HAND_WRITTEN = {
  ResponseHeader: responseHeaderCodec,
  KeyValue: keyValueCodec,
  Event: eventCodec,
  PutRequest: putRequestCodec,
  PutResponse: putResponseCodec,
  RangeRequest: rangeRequestCodec,
  RangeResponse: rangeResponseCodec,
  DeleteRangeRequest: deleteRangeRequestCodec,
  DeleteRangeResponse: deleteRangeResponseCodec,
  Compare: compareCodec,
  RequestOp: requestOpCodec,
  ResponseOp: responseOpCodec,
  TxnRequest: txnRequestCodec,
  TxnResponse: txnResponseCodec,
  WatchResponse: watchResponseCodec,
} satisfies { readonly [M in MessageName]?: RawCodec<M> };

const rawCodecs = new Map<MessageName, RawCodec<MessageName>>(
  Object.entries(HAND_WRITTEN) as unknown as [MessageName, RawCodec<MessageName>][],
);

function rawCodecOf(name: MessageName): RawCodec<MessageName> {
  return rawCodecs.getOrInsertComputed(name, () => compileCodec(name, rawCodecOf));
}

export type Codecs = { readonly [M in MessageName]: Codec<M> };

/** All codecs, keyed by message name. */
export const codecs = Object.fromEntries(
  (Object.keys(SCHEMA) as MessageName[]).map((name) => [name, codecOf(name, rawCodecOf(name))]),
) as unknown as Codecs;
