/** Reads a key range in pages that arrive in time, whatever the size of the values and the speed of the link. */
import type { KeyValue } from '../../common/api/index.ts';
import { KIB, MIB } from '../../common/base/byte-units.ts';
import { EndpointError, isTransient } from '../cluster/control/index.ts';
import { type KeyRange, keyValueBytes, type Ranges } from '../cluster/key-ranges.ts';
import { sum } from '../stats/index.ts';
import { type RetryOptions, retryWhile } from './retries.ts';

/** Assumed: a fifth of the default command timeout. */
const PAGE_MS = 1_000;
/** Assumed: a smaller page takes one round trip anyway (HTTP/2's initial window), and a larger one only takes more of etcd's memory. */
const PAGE_BYTES = { min: 64 * KIB, max: 8 * MIB };
/** Assumed: a few small values say little about the next thousand. */
const MAX_GROWTH = 4;

/**
 * Yields the keys of `range` with their values. etcd limits a page only by keys, so each limit follows from the size and duration of the
 * previous page. A page that times out is read again, starting with a single key. Other transient errors are retried per
 * page, so that a long read does not start over.
 */
export async function* readPages(
  control: Ranges,
  range: KeyRange,
  { maxKeys, ...retries }: RetryOptions & { readonly maxKeys: number },
): AsyncGenerator<readonly KeyValue[]> {
  const { clock } = retries;
  let key = range.key;
  let limit = 1;
  let targetMs = PAGE_MS;
  const mayBeTooLarge = (error: unknown): boolean =>
    limit > 1 && error instanceof EndpointError && error.problem === 'deadline';
  const read = (): ReturnType<Ranges['range']> => control.range({ key, rangeEnd: range.rangeEnd, limit });
  for (;;) {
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
    const { kvs, more } = page;
    if (kvs.length === 0) return;
    limit = Math.min(maxKeys, nextLimit(kvs, targetMs / Math.max(1, clock.nowMs() - startMs)));
    yield kvs;
    if (!more) return;
    key = `${kvs.at(-1)!.key}\0`;
  }
}

/** `timeFactor` is how many times longer the next page may take. */
function nextLimit(page: readonly KeyValue[], timeFactor: number): number {
  const bytes = sum(page, keyValueBytes);
  const nextBytes = Math.min(PAGE_BYTES.max, Math.max(PAGE_BYTES.min, bytes * timeFactor));
  return Math.max(1, Math.floor(page.length * Math.min(MAX_GROWTH, nextBytes / bytes)));
}
