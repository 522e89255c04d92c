/** The checksums of a backup's keys and history, to compare a restored member with. */
import { bytesFrom, type ByteString } from '../../../common/base/bytes.ts';
import { crc32c } from '../../../common/base/crc32c.ts';
import { joinCrc32c } from '../../../common/base/crc32c-join.ts';
import { REVISION_BUCKET } from '../../../common/bolt/revisions.ts';

/** An entry of the bucket that holds the revisions. */
export interface Write {
  /** Undefined if the entry only marks its revision. */
  readonly key: ByteString | undefined;
  readonly isTombstone: boolean;
  readonly revision: number;
  /** The CRC-32C of the encoded KeyValue. */
  readonly valueCrc: number;
  /** The CRC-32C and the size of the whole entry: its revision key, followed by the KeyValue. */
  readonly entryCrc: number;
  readonly entryBytes: number;
}

export class Contents {
  /** The position of the last write of each key that has a value. */
  readonly #latest = new Map<ByteString, number>();
  // One array per field, because an object per write takes several times the memory.
  readonly #revisions: number[] = [];
  readonly #valueCrcs: number[] = [];
  readonly #entryCrcs: number[] = [];
  readonly #entryBytes: number[] = [];

  /** Writes must be added in the order of their revisions. */
  add({ key, isTombstone, revision, valueCrc, entryCrc, entryBytes }: Write): void {
    if (key !== undefined && isTombstone) this.#latest.delete(key);
    else if (key !== undefined) this.#latest.set(key, this.#revisions.length);
    this.#revisions.push(revision);
    this.#valueCrcs.push(valueCrc);
    this.#entryCrcs.push(entryCrc);
    this.#entryBytes.push(entryBytes);
  }

  get size(): number {
    return this.#latest.size;
  }

  keys(): MapIterator<ByteString> {
    return this.#latest.keys();
  }

  /** The CRC-32C of the key's encoded KeyValue. Undefined if the key has no value. */
  crcOf(key: ByteString): number | undefined {
    const position = this.#latest.get(key);
    return position === undefined ? undefined : this.#valueCrcs[position];
  }

  /**
   * What HashKV returns for the last revision. It covers every key's current value, and all writes after the compaction.
   * Source: etcd v3.6, server/storage/mvcc/hash.go.
   */
  hashKV(compactedRevision: number): number {
    const isLatest = new Uint8Array(this.#revisions.length);
    for (const position of this.#latest.values()) isLatest[position] = 1;
    return this.#revisions.reduce(
      (hash, revision, i) =>
        revision > compactedRevision || isLatest[i]
          ? joinCrc32c(hash, this.#entryCrcs[i]!, this.#entryBytes[i]!)
          : hash,
      crc32c(bytesFrom(REVISION_BUCKET)),
    );
  }
}
