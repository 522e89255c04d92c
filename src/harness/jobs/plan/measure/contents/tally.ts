/** Tallies writes in revision order, by resource type and namespace: live data, history, and the most updated objects. */
import type { ByteString } from '../../../../../common/base/bytes.ts';
import { hasNonSensitiveNames } from '../../../../measure/cluster/resources.ts';
import type { Contents } from '../../../../results/plan.ts';
import { parseKey, type Store } from '../../../../measure/capacity/sources/store.ts';
import { KeyTable } from './key-table.ts';
import { NO_VALUE, type PackedValue, packValue, unpackIsEncrypted, unpackValueBytes } from './packed-value.ts';
import { RewriteRanking } from './rewrite-ranking.ts';
import { isKubernetesObject, Writers } from './writer.ts';

/** Sizes include keys and values. */
export interface Usage {
  count: number;
  liveBytes: number;
  historyBytes: number;
}

export interface KindTally extends Usage {
  /** The total value size of the live objects. */
  valueBytes: number;
  encrypted: number;
  /** Whether all values seen are Kubernetes objects. Only then are the key segments namespaces and names. */
  hasOnlyObjects?: boolean | undefined;
  readonly namespaces: Map<string, Usage>;
  readonly writers: Writers;
}

/** The key table has two numbers per key: the latest value as a `PackedValue`, and the number of writes, excluding deletions. */
const VALUE_INDEX = 0;
const WRITES_INDEX = 1;

export class Tally {
  readonly kinds = new Map<string, KindTally>();
  readonly #store: Pick<Store, 'root' | 'isKubernetes'>;
  readonly #keys = new KeyTable();
  readonly #ranking = new RewriteRanking();
  readonly #strideBytes: number;
  /** The written bytes that no sampled value represents yet. */
  #unsampledBytes = 0;

  /** Writers are parsed from one value per `strideBytes`, because parsing all values would take minutes. */
  constructor(store: Pick<Store, 'root' | 'isKubernetes'>, strideBytes = 0) {
    this.#store = store;
    this.#strideBytes = strideBytes;
  }

  kindOf(name: string): KindTally {
    return this.kinds.getOrInsertComputed(name, () => ({
      ...emptyUsage(),
      valueBytes: 0,
      encrypted: 0,
      namespaces: new Map(),
      writers: new Writers(),
    }));
  }

  /** Records a write, or a deletion if `value` is undefined. Returns the resource type. */
  add(key: ByteString, value: Uint8Array | undefined): string {
    const place = parseKey(key, this.#store);
    const kind = this.kindOf(place.kind);
    const numbers = this.#keys.numbersOf(key);
    const before = numbers[VALUE_INDEX]!;
    const after = packValue(value);
    numbers[VALUE_INDEX] = after;

    updateUsage(kind, key, before, after);
    if (place.namespace !== undefined) updateUsage(getOrAddUsage(kind.namespaces, place.namespace), key, before, after);
    kind.valueBytes += unpackValueBytes(after) - unpackValueBytes(before);
    kind.encrypted += Number(unpackIsEncrypted(after)) - Number(unpackIsEncrypted(before));
    if (value === undefined || !this.#store.isKubernetes) return place.kind;

    noteValue(kind, value);
    this.#sampleWriters(kind, value, storedBytes(key, after));
    if (place.name !== undefined) {
      const writes = numbers[WRITES_INDEX]! + 1;
      numbers[WRITES_INDEX] = writes;
      this.#ranking.add(key, place, writes, value);
    }
    return place.kind;
  }

  /** The most updated objects, by rewritten bytes in descending order. */
  rewritten(): Contents['rewritten'] {
    return this.#ranking
      .list()
      .filter(({ place }) => this.kindOf(place.kind).hasOnlyObjects)
      .map(({ place: { name, ...place }, writes, valueBytes, writers }) => ({
        ...place,
        name: hasNonSensitiveNames(place.kind) ? name : undefined,
        writes,
        valueBytes,
        writer: writers.main(),
      }));
  }

  /** Samples the value if it completes a stride. Its weight is the size of all strides that it completes. */
  #sampleWriters(kind: KindTally, value: Uint8Array, writtenBytes: number): void {
    this.#unsampledBytes += writtenBytes;
    if (this.#unsampledBytes >= this.#strideBytes) {
      const remainderBytes = this.#strideBytes === 0 ? 0 : this.#unsampledBytes % this.#strideBytes;
      kind.writers.add(value, this.#unsampledBytes - remainderBytes);
      this.#unsampledBytes = remainderBytes;
    }
  }
}

export function noteValue(kind: KindTally, value: Uint8Array): void {
  kind.hasOnlyObjects = kind.hasOnlyObjects !== false && isKubernetesObject(value);
}

export function getOrAddUsage(uses: Map<string, Usage>, name: string): Usage {
  return uses.getOrInsertComputed(name, emptyUsage);
}

function emptyUsage(): Usage {
  return { count: 0, liveBytes: 0, historyBytes: 0 };
}

/** Accounts for one write or deletion. The previous value becomes history, and so does the tombstone of a deletion. */
function updateUsage(usage: Usage, key: ByteString, before: PackedValue, after: PackedValue): void {
  const previousBytes = storedBytes(key, before);
  const tombstoneBytes = after === NO_VALUE ? key.length : 0;
  usage.count += Number(after !== NO_VALUE) - Number(before !== NO_VALUE);
  usage.liveBytes += storedBytes(key, after) - previousBytes;
  usage.historyBytes += previousBytes + tombstoneBytes;
}

function storedBytes(key: ByteString, value: PackedValue): number {
  return value === NO_VALUE ? 0 : key.length + unpackValueBytes(value);
}
