/**
 * etcd's messages as protobuf bytes.
 *
 *     codecs.PutRequest.encode({ key, value })        // a Buffer
 *     codecs.RangeResponse.decode(bytes).kvs          // every field is present
 *
 * For any input, a decoder either returns a message or throws DecodeError, in linear time and memory. It skips unknown
 * fields. Decoded `bytes` fields are views of the input, so copy any that must outlive it. If a message field occurs
 * twice, the last one wins; other implementations merge them, but no encoder writes such messages.
 *
 * The messages of the hot path have hand-written codecs (`put.ts`, `range.ts` and so on), and functions that write a response
 * without creating an object. `generic.ts` compiles the other codecs from the schema. `raft-request.ts` puts a client's request
 * into a Raft entry without decoding it.
 */
export { codecs, type Codec, type Codecs } from './codecs.ts';
export { deleteRangeResponseSize, writeDeleteRangeResponse } from './delete-range.ts';
export {
  BlockWriter,
  encodeChunkOpening,
  encodeRangeEnd,
  encodeRangeHeader,
  TxnResponseParts,
  writeRangeKv,
  encodeRangeKvs,
  gapParts,
  rangeKvSize,
  rangeKvsSize,
  type MessagePart,
} from './long-responses.ts';
export { putResponseSize, writePutResponse } from './put.ts';
export {
  raftRequestMessage,
  raftRequestSize,
  readRaftRequest,
  writeRaftRequest,
  type RaftRequest,
  type RaftRequestKind,
} from './raft-request.ts';
export { rangeResponseSize, writeRangeResponse } from './range.ts';
export { encodeHeader, encodeHeaderPrefix } from './response-header.ts';
export { encodeWatchEvents, watchEventsSize, writeWatchEvents } from './watch.ts';
