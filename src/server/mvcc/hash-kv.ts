/**
 * HashKV: a checksum of everything stored up to a revision. It is equal on members with the same content, even if only
 * some of them have finished a compaction.
 *
 * The hash is the CRC-32C of the bytes `key`, followed by the key and value of every entry in revision order. An entry
 * at or below the compacted revision is included only if a compaction at the hashed revision would keep it. A tombstone
 * at exactly the compacted revision is never included, because etcd versions differ on keeping it. If no key has a
 * value at the hashed revision, the entries kept by the last compaction are included.
 *
 * Source: etcd v3.6 server/storage/mvcc/hash.go.
 */
import { crc32c } from '../../common/base/crc32c.ts';
import { apiError } from '../../common/api/index.ts';
import { keyOf } from '../../common/api/key-value.ts';
import { REVISION_KEY_BYTES, writeRevisionKey } from '../../common/api/revision-key.ts';
import type { RevisionStore } from './revision-store.ts';

const BUCKET_NAME = new Uint8Array([0x6b, 0x65, 0x79]);

/** A hash in progress, so that a large store can be hashed in many steps. */
export class HashKV {
  /** The hashed revision. */
  readonly revision: number;
  readonly compactRevision: number;
  private readonly store: RevisionStore;
  /** Entries at or below the compacted revision are hashed only if they are visible at this revision. */
  private readonly visibleAt: number;
  private readonly keyBytes = new Uint8Array(REVISION_KEY_BYTES + 1);
  private crc = crc32c(BUCKET_NAME);
  private nextMain = 0;
  private nextSub = 0;

  /**
   * Revision 0 means the current one; with a negative revision nothing is hashed. Throws compacted or futureRevision.
   */
  constructor(store: RevisionStore, revision: number) {
    if (revision > 0 && revision < store.compactRevision) throw apiError('compacted');
    if (revision > store.currentRevision) throw apiError('futureRevision');
    this.store = store;
    this.revision = revision === 0 ? store.currentRevision : revision;
    this.compactRevision = store.compactRevision;
    this.visibleAt = hasKeyAt(store, this.revision) ? this.revision : this.compactRevision;
  }

  /**
   * Hashes the next entries, up to `maxRevisions` or `maxBytes`. Returns true when all are done. Throws `compacted` if
   * the store has been compacted since hashing began.
   */
  step(maxRevisions: number, maxBytes = Infinity): boolean {
    if (this.store.compactRevision !== this.compactRevision) throw apiError('compacted');
    let seen = 0;
    let bytes = 0;
    let isDone = true;
    this.store.backend.scanRevisions(this.nextMain, this.nextSub, (main, sub, tombstone, kv) => {
      if (main > this.revision) return false;
      if (seen === maxRevisions || bytes >= maxBytes) {
        isDone = false;
        this.nextMain = main;
        this.nextSub = sub;
        return false;
      }
      seen++;
      bytes += kv.length;
      if (this.counts(main, sub, tombstone, kv)) {
        const length = writeRevisionKey(main, sub, tombstone, this.keyBytes, 0);
        this.crc = crc32c(kv, crc32c(this.keyBytes, this.crc, 0, length));
      }
      return undefined;
    });
    return isDone;
  }

  /** Valid after `step` has returned true. */
  get hash(): number {
    return this.crc;
  }

  private counts(main: number, sub: number, tombstone: boolean, kv: Uint8Array): boolean {
    if (main > this.compactRevision) return true;
    if (tombstone) return false;
    const { index } = this.store;
    const row = index.rowAt(keyOf(kv), this.visibleAt);
    return row >= 0 && index.chains.main(row) === main && index.chains.sub(row) === sub;
  }
}

function hasKeyAt(store: RevisionStore, revision: number): boolean {
  let isFound = false;
  store.index.scanAt('', undefined, revision, () => {
    isFound = true;
    return false;
  });
  return isFound;
}
