/** Reads the KeyValues of a response a second time, in small pieces, so that the response need not stay in memory. */
import { keyOf } from '../../common/api/key-value.ts';
import type { RangeRequest, TxnRequest } from '../../common/api/types.ts';
import type { ByteString } from '../../common/base/bytes.ts';
import { PIECE_LIMITS, PieceBudget, type PieceLimits } from './pieces.ts';
import { heldRangePieces, mustBeCollected, valueAt, withoutValue } from './range.ts';
import type { RevisionStore } from './revision-store.ts';
import type { Outcomes } from './write.ts';

/** One piece stays in memory per stalled client, so pieces are limited to about one HTTP/2 frame. */
const REPLAY_LIMITS: PieceLimits = { ...PIECE_LIMITS, bytes: 16 * 1024 };

type KvPieces = Generator<readonly Uint8Array[], void, void>;

export interface RangeReplay {
  /** The oldest revision that is read. A compaction past it waits until `close` is called. */
  readonly revision: number;
  /** The encoded KeyValues of all ranges, in the order of the response. A piece may be empty. */
  readonly pieces: KvPieces;
  close(): void;
}

/** Each range must name its revision, and no compaction past that revision may have started to delete. */
export function replayRanges(store: RevisionStore, ranges: readonly RangeRequest[]): RangeReplay {
  const revision = ranges.reduce((oldest, range) => Math.min(oldest, range.revision), Infinity);
  store.reads.open(revision);
  return { revision, pieces: readRanges(store, ranges), close: () => store.reads.close(revision) };
}

function* readRanges(store: RevisionStore, ranges: readonly RangeRequest[]): KvPieces {
  for (const range of ranges) {
    if (mustBeCollected(range)) yield* readKeys(store, range, yield* collectKeys(store, range));
    else yield* heldRangePieces(store, range, range.revision, new PieceBudget(REPLAY_LIMITS));
  }
}

/**
 * Collects the keys of a sorted or filtered range, so that its values need not stay in memory while the client reads.
 */
function* collectKeys(store: RevisionStore, range: RangeRequest): Generator<[], ByteString[], void> {
  const keys: ByteString[] = [];
  for (const kvs of heldRangePieces(store, range, range.revision, new PieceBudget(PIECE_LIMITS))) {
    for (const kv of kvs) keys.push(keyOf(kv));
    yield [];
  }
  return keys;
}

function* readKeys(store: RevisionStore, { revision, keysOnly }: RangeRequest, keys: readonly ByteString[]): KvPieces {
  for (const key of keys) {
    const kv = valueAt(store, key, revision)!;
    yield [keysOnly ? withoutValue(kv) : kv];
  }
}

/** Replaces "the latest revision" with `currentRevision`. */
export function pinRevision(range: RangeRequest, currentRevision: number): RangeRequest {
  return range.revision > 0 ? range : { ...range, revision: currentRevision };
}

/** Lists the ranges that a read-only transaction has executed, given the outcomes of its conditions. */
export function listExecutedRanges(txn: TxnRequest, outcomes: Outcomes): RangeRequest[] {
  const operations = outcomes.next().value === true ? txn.success : txn.failure;
  return operations.flatMap(({ requestRange, requestTxn }) =>
    requestTxn === undefined ? [requestRange!] : listExecutedRanges(requestTxn, outcomes),
  );
}
