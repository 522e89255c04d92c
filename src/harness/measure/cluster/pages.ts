/** Reads a key range in pages that arrive in time, whatever the size of the values and the speed of the link. */
import type { KeyValue } from '../../../common/api/index.ts';
import type { ByteString } from '../../../common/base/bytes.ts';
import { KIB, MIB } from '../../../common/base/byte-units.ts';
import { EndpointError, isTransient } from './control/index.ts';
import { groupEnd, type KeyRange, keyValueBytes, type Ranges } from './key-ranges.ts';
import { sum } from '../../base/stats/index.ts';
import { type RetryOptions, retryWhile } from './retries.ts';

/** Assumed: a fifth of the default command timeout. */
const PAGE_MS = 1_000;
/** Assumed: a smaller page takes one round trip anyway (HTTP/2's initial window), and a larger one only takes more of etcd's memory. */
const PAGE_BYTES = { min: 64 * KIB, max: 8 * MIB };
/** Assumed: a few small values say little about the next thousand. */
const MAX_GROWTH = 4;
/** Assumed: visiting this many keys in etcd's index costs about as much as returning one. */
const MAX_VISITS_PER_KEY = 16;
/** Assumed: a few empty pages in a row are normal, such as after the number 999. */
const EMPTY_PAGES_PER_DOUBLING = 4;

interface PageOptions extends RetryOptions {
  readonly maxKeys: number;
  /** By default, each page shows the current revision. */
  readonly revision?: number;
}

/**
 * Yields the keys of `range` with their values. etcd limits a page only by keys, so each limit follows from the size and duration of the
 * previous page. A page that times out is read again, starting with a single key. Other transient errors are retried per
 * page, so that a long read does not start over.
 *
 * etcd visits the rest of a request's range for every page. So while many keys remain, a request ends with the group of keys that the
 * previous page was in. When that group has been read, the next one has a shorter prefix.
 */
export async function* readPages(
  control: Ranges,
  range: KeyRange,
  { maxKeys, revision = 0, ...retries }: PageOptions,
): AsyncGenerator<readonly KeyValue[]> {
  const { clock } = retries;
  let key = range.key;
  let group: ByteString = '';
  let emptyPages = 0;
  let limit = 1;
  let targetMs = PAGE_MS;
  const mayBeTooLarge = (error: unknown): boolean =>
    limit > 1 && error instanceof EndpointError && error.problem === 'deadline';
  for (;;) {
    const rangeEnd = groupEnd(group, range);
    const read = (): ReturnType<Ranges['range']> => control.range({ key, rangeEnd, limit, revision });
    const startMs = clock.nowMs();
    const page = await retryWhile((error) => isTransient(error) && !mayBeTooLarge(error), read, retries).catch(
      (error: unknown) => {
        if (!mayBeTooLarge(error)) throw error;
      },
    );
    if (page === undefined) {
      [limit, targetMs] = [1, targetMs / 2];
      continue;
    }
    const { kvs, more, count } = page;
    const tookMs = clock.nowMs() - startMs;
    emptyPages = kvs.length > 0 ? 0 : emptyPages + 1;
    if (kvs.length > 0) yield kvs;
    if (more && kvs.length > 0) {
      limit = Math.min(maxKeys, nextLimit(kvs, targetMs / Math.max(1, tookMs)));
      key = `${kvs.at(-1)!.key}\0`;
      if (count > MAX_VISITS_PER_KEY * maxKeys) group = commonPrefix(kvs[0]!.key, kvs.at(-1)!.key);
    } else if (rangeEnd === range.rangeEnd) {
      return;
    } else {
      // Doubling gets past a long part that all keys share, such as padding.
      const charsToDrop = 2 ** Math.floor(emptyPages / EMPTY_PAGES_PER_DOUBLING);
      [key, group] = [rangeEnd, group.slice(0, -charsToDrop)];
    }
  }
}

function commonPrefix(a: ByteString, b: ByteString): ByteString {
  let length = 0;
  while (length < a.length && a[length] === b[length]) length++;
  return a.slice(0, length);
}

/** `timeFactor` is how many times longer the next page may take. */
function nextLimit(page: readonly KeyValue[], timeFactor: number): number {
  const bytes = sum(page, keyValueBytes);
  const nextBytes = Math.min(PAGE_BYTES.max, Math.max(PAGE_BYTES.min, bytes * timeFactor));
  return Math.max(1, Math.floor(page.length * Math.min(MAX_GROWTH, nextBytes / bytes)));
}
