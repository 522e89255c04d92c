import type { Event, MessageInput, WatchResponse } from '../../api/index.ts';
import { skipUnknown } from '../../api/protobuf.ts';
import {
  type BufferReader,
  type RawCodec,
  readText,
  shortTag,
  sizeBigVarint,
  sizeDelimited,
  sizeList,
  sizeNested,
  sizeVarint,
  writeBigVarintField,
  writeList,
  writeNested,
  writeOpening,
  writeTrue,
  writeVarintField,
} from './fields.ts';
import { eventCodec } from './key-value.ts';
import { headerSize, responseHeaderCodec, writeHeader } from './response-header.ts';

const HEADER = shortTag('WatchResponse', 'header');
const WATCH_ID = shortTag('WatchResponse', 'watchId');
const CREATED = shortTag('WatchResponse', 'created');
const CANCELED = shortTag('WatchResponse', 'canceled');
const COMPACT_REVISION = shortTag('WatchResponse', 'compactRevision');
const CANCEL_REASON = shortTag('WatchResponse', 'cancelReason');
const FRAGMENT = shortTag('WatchResponse', 'fragment');
const EVENTS = shortTag('WatchResponse', 'events');

export const watchResponseCodec: RawCodec<'WatchResponse'> = { size, write, read };

function size(watch: MessageInput<'WatchResponse'>): number {
  return (
    sizeNested(responseHeaderCodec, watch.header) +
    (watch.watchId ? sizeBigVarint(watch.watchId) : 0) +
    (watch.created ? 2 : 0) +
    (watch.canceled ? 2 : 0) +
    (watch.compactRevision ? sizeVarint(watch.compactRevision) : 0) +
    (watch.cancelReason ? sizeDelimited(Buffer.byteLength(watch.cancelReason)) : 0) +
    (watch.fragment ? 2 : 0) +
    sizeList(eventCodec, watch.events)
  );
}

function write(watch: MessageInput<'WatchResponse'>, into: Buffer, offset: number): number {
  offset = writeNested(responseHeaderCodec, HEADER, watch.header, into, offset);
  if (watch.watchId) offset = writeBigVarintField(WATCH_ID, watch.watchId, into, offset);
  if (watch.created) offset = writeTrue(CREATED, into, offset);
  if (watch.canceled) offset = writeTrue(CANCELED, into, offset);
  if (watch.compactRevision) offset = writeVarintField(COMPACT_REVISION, watch.compactRevision, into, offset);
  if (watch.cancelReason) {
    offset = writeOpening(CANCEL_REASON, Buffer.byteLength(watch.cancelReason), into, offset);
    offset += into.write(watch.cancelReason, offset);
  }
  if (watch.fragment) offset = writeTrue(FRAGMENT, into, offset);
  return writeList(eventCodec, EVENTS, watch.events, into, offset);
}

function read(reader: BufferReader): WatchResponse {
  const watch: WatchResponse = {
    header: undefined,
    watchId: 0n,
    created: false,
    canceled: false,
    compactRevision: 0,
    cancelReason: '',
    fragment: false,
    events: [],
  };
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    if (tag === EVENTS) {
      const outer = reader.open();
      watch.events.push(eventCodec.read(reader));
      reader.close(outer);
    } else if (tag === HEADER) {
      const outer = reader.open();
      watch.header = responseHeaderCodec.read(reader);
      reader.close(outer);
    } else if (tag === WATCH_ID) watch.watchId = reader.bigInt64();
    else if (tag === CREATED) watch.created = reader.bool();
    else if (tag === CANCELED) watch.canceled = reader.bool();
    else if (tag === COMPACT_REVISION) watch.compactRevision = reader.int64();
    else if (tag === CANCEL_REASON) watch.cancelReason = readText(reader);
    else if (tag === FRAGMENT) watch.fragment = reader.bool();
    else skipUnknown('WatchResponse', reader, tag);
  }
  return watch;
}

/** Encodes the `events` of a WatchResponse, once for all watchers that get them. */
export function encodeWatchEvents(events: readonly (Event<Uint8Array> | Uint8Array)[]): Buffer {
  const bytes = Buffer.allocUnsafe(sizeList(eventCodec, events));
  writeList(eventCodec, EVENTS, events, bytes, 0);
  return bytes;
}

/** The number of bytes that `writeWatchEvents` writes for these arguments. */
export function watchEventsSize(
  prefix: Buffer,
  revision: number,
  raftTerm: number,
  watchId: bigint,
  fragment: boolean,
  events: Uint8Array,
): number {
  const idSize = watchId === 0n ? 0 : sizeBigVarint(watchId);
  return headerSize(prefix, revision, raftTerm) + idSize + (fragment ? 2 : 0) + events.length;
}

/** Writes a WatchResponse with events from `encodeWatchEvents`, and returns the offset after it. */
export function writeWatchEvents(
  prefix: Buffer,
  revision: number,
  raftTerm: number,
  watchId: bigint,
  fragment: boolean,
  events: Uint8Array,
  into: Buffer,
  offset: number,
): number {
  offset = writeHeader(prefix, revision, raftTerm, into, offset);
  if (watchId !== 0n) offset = writeBigVarintField(WATCH_ID, watchId, into, offset);
  if (fragment) offset = writeTrue(FRAGMENT, into, offset);
  into.set(events, offset);
  return offset + events.length;
}
