/** Tallies writes in revision order, by resource type and namespace: live data, history, and the most updated objects. */
import type { ByteString } from '../../../../common/base/bytes.ts';
import { hasNonSensitiveNames } from '../../../cluster/resources.ts';
import type { Contents } from '../../../results/plan.ts';
import { parseKey, type KeyParts, type Store } from '../store.ts';
import { KeyTable } from './key-table.ts';
import { isEncrypted, isKubernetesObject, Writers } from './writer.ts';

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

interface Rewritten {
  readonly place: KeyParts;
  readonly writers: Writers;
  writes: number;
  valueBytes: number;
}

const MAX_REWRITTEN = 10;
/** Enough samples to distinguish an object's controller from one-time writers. */
const MAX_VALUES_PER_OBJECT = 20;

export class Tally {
  readonly kinds = new Map<string, KindTally>();
  readonly #store: Pick<Store, 'root' | 'isKubernetes'>;
  readonly #keys = new KeyTable();
  readonly #rewritten = new Map<ByteString, Rewritten>();
  /** The rewritten bytes that an object must exceed to enter the ranking. */
  #leastBytes = 0;
  readonly #strideBytes: number;
  #unreadBytes = 0;

  /** Writers are parsed from one value per `strideBytes`, because parsing all values would take minutes. */
  constructor(store: Pick<Store, 'root' | 'isKubernetes'>, strideBytes = 0) {
    this.#store = store;
    this.#strideBytes = strideBytes;
  }

  kindOf(name: string): KindTally {
    let kind = this.kinds.get(name);
    if (kind === undefined) {
      kind = { ...emptyUsage(), valueBytes: 0, encrypted: 0, namespaces: new Map(), writers: new Writers() };
      this.kinds.set(name, kind);
    }
    return kind;
  }

  /** Records a write, or a deletion if `value` is undefined. Returns the resource type. */
  add(key: ByteString, value: Uint8Array | undefined): string {
    const place = parseKey(key, this.#store);
    const kind = this.kindOf(place.kind);
    // A key's state is 0 if it does not exist. Otherwise it is the value length plus one, followed by one bit for encryption.
    const numbers = this.#keys.numbersOf(key);
    const before = numbers[0]!;
    const after = value === undefined ? 0 : 2 * (value.length + 1) + Number(isEncrypted(value));
    const [oldBytes, newBytes] = [storedBytes(key, before), storedBytes(key, after)];
    const added = Math.sign(after) - Math.sign(before);
    for (const use of place.namespace === undefined
      ? [kind]
      : [kind, getOrAddUsage(kind.namespaces, place.namespace)]) {
      use.count += added;
      use.liveBytes += newBytes - oldBytes;
      use.historyBytes += oldBytes + (value === undefined ? key.length : 0);
    }
    kind.valueBytes += newBytes - oldBytes - added * key.length;
    kind.encrypted += (after & 1) - (before & 1);
    numbers[0] = after;
    if (value === undefined || !this.#store.isKubernetes) return place.kind;
    noteValue(kind, value);
    this.#unreadBytes += newBytes;
    if (this.#unreadBytes >= this.#strideBytes) {
      const restBytes = this.#unreadBytes % this.#strideBytes || 0;
      kind.writers.add(value, this.#unreadBytes - restBytes);
      this.#unreadBytes = restBytes;
    }
    if (place.name !== undefined) this.#rank(key, place, ++numbers[1]!, value);
    return place.kind;
  }

  #rank(key: ByteString, place: KeyParts, writes: number, value: Uint8Array): void {
    const all = this.#rewritten;
    const known = all.get(key);
    const one = known ?? { place, writes, valueBytes: value.length };
    if (known === undefined && rewrittenBytes(one) <= this.#leastBytes) return;
    const writers = known?.writers ?? new Writers();
    if (writers.values < MAX_VALUES_PER_OBJECT) writers.add(value, 1);
    all.set(key, { place, writes, valueBytes: value.length, writers });
    if (all.size <= MAX_REWRITTEN) return;
    const [smallest, next] = [...all].sort((a, b) => rewrittenBytes(a[1]) - rewrittenBytes(b[1]));
    all.delete(smallest![0]);
    this.#leastBytes = rewrittenBytes(next![1]);
  }

  /** The most updated objects, by rewritten bytes in descending order. */
  rewritten(): Contents['rewritten'] {
    return [...this.#rewritten.values()]
      .filter(({ place }) => this.kindOf(place.kind).hasOnlyObjects)
      .sort((a, b) => rewrittenBytes(b) - rewrittenBytes(a))
      .map(({ place: { name, ...place }, writers, ...figures }) => ({
        ...place,
        name: hasNonSensitiveNames(place.kind) ? name : undefined,
        ...figures,
        writer: writers.main(),
      }));
  }
}

export function noteValue(kind: KindTally, value: Uint8Array): void {
  kind.hasOnlyObjects = kind.hasOnlyObjects !== false && isKubernetesObject(value);
}

export function getOrAddUsage(uses: Map<string, Usage>, name: string): Usage {
  return uses.get(name) ?? uses.set(name, emptyUsage()).get(name)!;
}

function emptyUsage(): Usage {
  return { count: 0, liveBytes: 0, historyBytes: 0 };
}

function storedBytes(key: ByteString, state: number): number {
  return state === 0 ? 0 : key.length + (state >>> 1) - 1;
}

function rewrittenBytes({ writes, valueBytes }: Pick<Rewritten, 'writes' | 'valueBytes'>): number {
  return (writes - 1) * valueBytes;
}
