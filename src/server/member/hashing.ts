/**
 * Calculates hashes of everything stored. They are calculated one after another and in short steps, so that other requests do
 * not wait, however many hashes are requested.
 */
import { BUCKETS, type Backend } from '../../common/base/backend.ts';
import { bytesFrom } from '../../common/base/bytes.ts';
import type { Clock } from '../../common/base/clock.ts';
import { crc32c } from '../../common/base/crc32c.ts';
import type { HashKV } from '../mvcc/index.ts';

/** Hashing yields to the event loop after this many revisions or bytes. Either limit is about 2 ms of work. */
const REVISIONS_PER_STEP = 5000;
const BYTES_PER_STEP = 1024 * 1024;

export class Hashing {
  readonly #clock: Clock;
  /** One step function per queued hash, the running one first. Each returns true when its hash is complete. */
  readonly #steps: (() => boolean)[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Finishes a HashKV. `done` gets the error if a compaction removes the revision meanwhile. */
  finishHashKV(work: HashKV, done: (error: unknown) => void): void {
    this.#run(() => {
      try {
        if (!work.step(REVISIONS_PER_STEP, BYTES_PER_STEP)) return false;
      } catch (error) {
        done(error);
        return true;
      }
      done(undefined);
      return true;
    });
  }

  /**
   * etcd's Hash, meant for tests: a CRC-32C over the name, the keys and the values of every bucket. Our buckets differ from
   * etcd's, so the hashes of our members agree with each other, but not with etcd's.
   */
  hashBackend(backend: Backend, done: (hash: number) => void): void {
    let crc: number | undefined;
    let nextMain = 0;
    let nextSub = 0;
    this.#run(() => {
      crc ??= hashBuckets(backend);
      let hash = crc;
      let revisions = 0;
      let bytes = 0;
      let isFinished = true;
      backend.scanRevisions(nextMain, nextSub, (main, sub, _tombstone, kv) => {
        if (revisions === REVISIONS_PER_STEP || bytes >= BYTES_PER_STEP) {
          isFinished = false;
          nextMain = main;
          nextSub = sub;
          return false;
        }
        revisions++;
        bytes += kv.length;
        hash = crc32c(kv, hash);
        return undefined;
      });
      crc = hash;
      if (isFinished) done(hash);
      return isFinished;
    });
  }

  #run(step: () => boolean): void {
    this.#steps.push(step);
    if (this.#steps.length === 1) this.#next();
  }

  #next(): void {
    if (this.#steps[0]!()) this.#steps.shift();
    if (this.#steps.length > 0) this.#clock.soon(() => this.#next());
  }
}

/** Hashes all buckets except `key`, and then that bucket's name. The caller adds the revisions. */
function hashBuckets(backend: Backend): number {
  let crc = 0;
  for (const bucket of BUCKETS) {
    crc = crc32c(bytesFrom(bucket), crc);
    backend.scan(bucket, (key, value) => {
      crc = crc32c(value, crc32c(bytesFrom(key), crc));
    });
  }
  return crc32c(bytesFrom('key'), crc);
}
