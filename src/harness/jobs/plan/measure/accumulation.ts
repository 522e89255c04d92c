/** Finds keys that accumulate: a watch sees them created steadily and without a lease, and few of them deleted. */
import type { ByteString } from '../../../../common/base/bytes.ts';
import { sum } from '../../../base/stats/index.ts';
import type { Accumulation } from '../../../rules/estimate/accumulating-bytes.ts';
import { DEFAULT_THRESHOLDS } from '../../../rules/thresholds.ts';
import type { Write } from './watch-writes.ts';

/** Assumed: fewer new keys of one type are everyday changes. With `MIN_CREATED_PER_DELETED`, this is over 2.5 standard deviations of random churn. */
const MIN_ADDED_KEYS = 20;
/** Fewer keys count if they add this much, which fills the default quota within a day. */
const MIN_ADDED_BYTES_PER_S = DEFAULT_THRESHOLDS.quotaDefault.value / 86_400;
/** Such keys must still exceed random churn by this many standard deviations. */
const MIN_CHURN_DEVIATIONS = 2.5;
/** Assumed: churn in batches can put this many creations into a watch for each deletion. */
const MIN_CREATED_PER_DELETED = 2;
/** Assumed: the middle half of steady creations spans half of the watch, and that of a single rollout far less. */
const MIN_SPAN_SHARE = 0.25;

/** Follows the keys of one resource type through a watch. */
export class NewKeys {
  /** The keys that were created during the watch and still exist, oldest first. */
  readonly #keys = new Map<ByteString, { atS: number; valueBytes: number; hasLease: boolean }>();
  #deletedNew = 0;
  /** A deletion does not show whether its key had a lease, so all older keys count as having none. */
  #deletedOld = 0;

  add({ change, valueBytes, hasLease, kv: { key } }: Write, atS: number): void {
    const known = this.#keys.get(key);
    if (change === 'delete') {
      if (known === undefined) this.#deletedOld++;
      else if (!known.hasLease) this.#deletedNew++;
      this.#keys.delete(key);
    } else if (change === 'create' || known !== undefined) {
      this.#keys.set(key, { atS: known?.atS ?? atS, valueBytes, hasLease });
    }
  }

  /** Undefined unless the type clearly gains keys. */
  accumulation(watchedS: number): Accumulation | undefined {
    const kept = [...this.#keys].filter(([, { hasLease }]) => !hasLease);
    const added = kept.length - this.#deletedOld;
    const deleted = this.#deletedNew + this.#deletedOld;
    const valueBytes = sum(kept, ([, key]) => key.valueBytes) / kept.length;
    const isLarge =
      (added * valueBytes) / watchedS >= MIN_ADDED_BYTES_PER_S &&
      added >= MIN_CHURN_DEVIATIONS * Math.sqrt(added + 2 * deleted);
    if ((added < MIN_ADDED_KEYS && !isLarge) || added + deleted < MIN_CREATED_PER_DELETED * deleted) return undefined;
    const createdAtS = (share: number): number => kept[Math.floor(share * kept.length)]![1].atS;
    if (createdAtS(0.75) - createdAtS(0.25) < MIN_SPAN_SHARE * watchedS) return undefined;
    return {
      keysPerS: added / watchedS,
      keyBytes: sum(kept, ([key]) => key.length) / kept.length,
      valueBytes,
    };
  }
}
