/** How fast keys that accumulate fill the database. */
import { sum } from '../../base/stats/index.ts';
import { type Cluster, none, type ObjectKind } from './cluster.ts';
import { readValue } from './estimate.ts';
import { computeOverhead, modelSizes } from './needs.ts';

/** The page overhead does not depend on the number of keys, so it is simulated for this many. */
const SIMULATED_KEYS = 2_000;

/** The keys that one resource type gains, and their mean sizes. */
export type Accumulation = Readonly<Record<'keysPerS' | 'keyBytes' | 'valueBytes', number>>;

/** The bytes per second that these keys add to the database, in its partly filled pages. */
export function accumulatingBytesPerS(cluster: Cluster, accumulations: readonly Accumulation[]): number {
  return sum(accumulations, ({ keysPerS, keyBytes, valueBytes }) => {
    const kind: ObjectKind = {
      name: 'new keys',
      count: () => SIMULATED_KEYS,
      keyBytes,
      valueBytes: () => valueBytes,
      updatesPerS: none,
      createsPerS: none,
      growsWith: 'nothing',
    };
    const alone = { ...cluster, kinds: [kind], mix: [kind], isPacked: true };
    return (keysPerS * modelSizes(alone, computeOverhead(alone)).live(readValue)) / SIMULATED_KEYS;
  });
}
