/** The messages of a watch stream: WatchResponses whose events are already encoded. */
import type { StoreEvent } from '../revision-store.ts';
import { EventType } from '../../../common/api/index.ts';
import { varintSize, writeVarint } from '../../../common/api/protobuf.ts';

/** The fields of etcdserverpb.WatchResponse. */
export interface WatchDelivery {
  readonly watchId: bigint;
  /** The revision for the response header. 0 if a compaction canceled the watch. */
  readonly revision: number;
  readonly created: boolean;
  readonly canceled: boolean;
  readonly compactRevision: number;
  readonly cancelReason: string;
  readonly fragment: boolean;
  /** Encoded mvccpb.Events. */
  readonly events: readonly Uint8Array[];
}

/** The watch ID in the response to a rejected create request or to a progress request. */
export const NO_WATCH_ID = -1n;

const NO_EVENTS: readonly Uint8Array[] = [];

export function delivery(watchId: bigint, revision: number, rest: Partial<WatchDelivery> = {}): WatchDelivery {
  // The fields are listed explicitly, because an object spread takes 6 µs here.
  return {
    created: rest.created ?? false,
    canceled: rest.canceled ?? false,
    compactRevision: rest.compactRevision ?? 0,
    cancelReason: rest.cancelReason ?? '',
    fragment: rest.fragment ?? false,
    events: rest.events ?? NO_EVENTS,
    watchId,
    revision,
  };
}

/** Builds a watch response with events. A faster special case of `delivery`, for by far the most frequent response. */
export function eventDelivery(watchId: bigint, revision: number, events: readonly Uint8Array[]): WatchDelivery {
  return {
    created: false,
    canceled: false,
    compactRevision: 0,
    cancelReason: '',
    fragment: false,
    events,
    watchId,
    revision,
  };
}

const TAG_TYPE = 1 << 3;
const TAG_KV = (2 << 3) | 2;
const TAG_PREV_KV = (3 << 3) | 2;

/** An encoded mvccpb.Event. */
export function encodeEvent(event: StoreEvent, prevKv: Uint8Array | undefined): Uint8Array {
  const { kv } = event;
  let size = (event.isDelete ? 2 : 0) + 1 + varintSize(kv.length) + kv.length;
  if (prevKv !== undefined) size += 1 + varintSize(prevKv.length) + prevKv.length;
  const bytes = new Uint8Array(size);
  let at = 0;
  if (event.isDelete) {
    bytes[at++] = TAG_TYPE;
    bytes[at++] = EventType.DELETE;
  }
  at = writeField(TAG_KV, kv, bytes, at);
  if (prevKv !== undefined) writeField(TAG_PREV_KV, prevKv, bytes, at);
  return bytes;
}

function writeField(tag: number, field: Uint8Array, into: Uint8Array, offset: number): number {
  into[offset] = tag;
  const at = writeVarint(field.length, into, offset + 1);
  into.set(field, at);
  return at + field.length;
}

/** The bytes that an event takes in a WatchResponse. */
function sizeInResponse(event: Uint8Array): number {
  return 1 + varintSize(event.length) + event.length;
}

/** Room for the header and the other fields of a response. */
const RESPONSE_OVERHEAD_BYTES = 64;

/** Splits a delivery of several events into parts below `limitBytes`. All parts but the last have `fragment` set. */
export function fragments(whole: WatchDelivery, limitBytes: number): WatchDelivery[] {
  const parts: Uint8Array[][] = [[]];
  let size = RESPONSE_OVERHEAD_BYTES;
  for (const event of whole.events) {
    const eventSize = sizeInResponse(event);
    if (parts.at(-1)!.length > 0 && size + eventSize >= limitBytes) {
      parts.push([]);
      size = RESPONSE_OVERHEAD_BYTES;
    }
    parts.at(-1)!.push(event);
    size += eventSize;
  }
  return parts.map((events, i) => ({ ...whole, events, fragment: i < parts.length - 1 }));
}
