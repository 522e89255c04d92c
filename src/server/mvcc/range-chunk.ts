/** One chunk of a streamed range. Values go straight to the caller, so a large list neither allocates them nor evicts the read cache. */
import { keyOf } from '../../common/api/key-value.ts';
import type { RangeRequest } from '../../common/api/types.ts';
import type { ByteString } from '../../common/base/bytes.ts';
import { keyRange } from './key-index.ts';
import { KeyWalk, PIECE_LIMITS, PieceBudget } from './pieces.ts';
import { readableRevision, withoutValue } from './range.ts';
import type { RevisionStore } from './revision-store.ts';

/** Receives an encoded KeyValue, which is valid only during the call. */
export type KvWriter = (kv: Uint8Array) => void;

/**
 * An incremental read of one RangeStream chunk. Run the generator to completion, or end it with `return()`. Throws
 * futureRevision or compacted.
 */
export type ChunkPieces = Generator<void, ChunkEnd, void>;

export interface ChunkEnd {
  readonly keys: number;
  /** The first key of the next chunk. Undefined at the end of the range. */
  readonly nextKey: ByteString | undefined;
}

/** Reads the first `maxKeys` keys of the range in key order. */
export function* readChunk(store: RevisionStore, request: RangeRequest, maxKeys: number, write: KvWriter): ChunkPieces {
  const revision = readableRevision(store, request);
  const budget = new PieceBudget(PIECE_LIMITS);
  const walk = new KeyWalk(store, keyRange(request.key, request.rangeEnd), revision, budget);
  const end: { keys: number; nextKey: ByteString | undefined } = { keys: 0, nextKey: undefined };
  const visit = (row: number): boolean => {
    const kv = store.peekKeyValueAt(row);
    if (end.keys === maxKeys) {
      end.nextKey = keyOf(kv);
      return false;
    }
    end.keys++;
    budget.takeKv(kv.length);
    write(request.keysOnly ? withoutValue(kv) : kv);
    return true;
  };
  store.reads.open(revision);
  try {
    for (;;) {
      walk.visit(visit);
      if (walk.isOver || end.nextKey !== undefined) return end;
      yield;
    }
  } finally {
    store.reads.close(revision);
  }
}
