/**
 * A map for short-lived entries with increasing integer keys, such as in-flight calls by sequence number.
 *
 * With this access pattern, a `Map` slows down garbage collection. V8 keeps replacing the hash table, and each old
 * table points to its successor to keep iterators valid. Once one table is promoted to the old generation, all later
 * tables and their entries survive young-generation collections. With a `Map`, half of all calls survived: a collection
 * took 2.3 ms instead of 0.3 ms, which delayed the load generator's requests by as much. Source: V8,
 * src/objects/ordered-hash-table.cc, Rehash.
 */
const MIN_SLOTS = 16;
/** When the map becomes empty, its arrays are halved if peak occupancy since it was last empty is below this ratio. */
const SHRINK_BELOW = 1 / 8;
/** The key of an empty slot. NaN equals no key, not even itself. */
const EMPTY = NaN;

export class SequenceMap<V> {
  /** The slot of a key is given by its low bits. */
  private values: (V | undefined)[] = newSlots(MIN_SLOTS);
  private numbers: number[] = newNumbers(MIN_SLOTS);
  private inSlots = 0;
  private maxInSlots = 0;
  /** Overflow storage for old entries whose array slot was taken over by a newer key. */
  private readonly longLived = new Map<number, V>();

  get size(): number {
    return this.inSlots + this.longLived.size;
  }

  get(number: number): V | undefined {
    const slot = number & (this.values.length - 1);
    if (this.numbers[slot] === number) return this.values[slot];
    return this.longLived.size === 0 ? undefined : this.longLived.get(number);
  }

  has(number: number): boolean {
    return this.numbers[number & (this.values.length - 1)] === number || this.longLived.has(number);
  }

  /** `number` is an integer from 0 to 2^53 - 1. */
  set(number: number, value: V): void {
    if (this.longLived.size > 0 && this.longLived.has(number)) {
      this.longLived.set(number, value);
      return;
    }
    let slot = number & (this.values.length - 1);
    while (this.isTaken(slot, number) && 2 * this.inSlots >= this.values.length) {
      this.resize(2 * this.values.length);
      slot = number & (this.values.length - 1);
    }
    if (this.isTaken(slot, number)) this.longLived.set(this.numbers[slot]!, this.values[slot]!);
    else if (this.numbers[slot] !== number) this.inSlots++;
    this.numbers[slot] = number;
    this.values[slot] = value;
    if (this.inSlots > this.maxInSlots) this.maxInSlots = this.inSlots;
  }

  /** Returns whether the key existed. */
  delete(number: number): boolean {
    const slot = number & (this.values.length - 1);
    if (this.numbers[slot] !== number) return this.longLived.size > 0 && this.longLived.delete(number);
    this.numbers[slot] = EMPTY;
    this.values[slot] = undefined;
    if (--this.inSlots === 0) this.shrink();
    return true;
  }

  clear(): void {
    this.values = newSlots(MIN_SLOTS);
    this.numbers = newNumbers(MIN_SLOTS);
    this.inSlots = 0;
    this.maxInSlots = 0;
    this.longLived.clear();
  }

  /** Visits the entries in no particular order. `visit` must not change the map. */
  forEach(visit: (value: V, number: number) => void): void {
    this.longLived.forEach(visit);
    for (let slot = 0; slot < this.values.length; slot++) {
      if (!Number.isNaN(this.numbers[slot])) visit(this.values[slot]!, this.numbers[slot]!);
    }
  }

  /** A copy of the entries, lowest key first. */
  inOrder(): [number: number, value: V][] {
    const entries: [number, V][] = [];
    this.forEach((value, number) => entries.push([number, value]));
    return entries.sort(([a], [b]) => a - b);
  }

  private isTaken(slot: number, number: number): boolean {
    return this.numbers[slot] !== number && !Number.isNaN(this.numbers[slot]);
  }

  /** Called when the map is empty. Releases capacity left over from a burst. */
  private shrink(): void {
    if (this.values.length > MIN_SLOTS && this.maxInSlots < SHRINK_BELOW * this.values.length)
      this.resize(this.values.length / 2);
    this.maxInSlots = 0;
  }

  private resize(slots: number): void {
    const { numbers, values } = this;
    this.numbers = newNumbers(slots);
    this.values = newSlots(slots);
    for (let from = 0; from < values.length; from++) {
      if (Number.isNaN(numbers[from])) continue;
      // Collisions are impossible: keys in different slots of the smaller array are in different slots of the larger
      // one.
      const slot = numbers[from]! & (slots - 1);
      this.numbers[slot] = numbers[from]!;
      this.values[slot] = values[from];
    }
  }
}

function newSlots<V>(count: number): (V | undefined)[] {
  return new Array<V | undefined>(count).fill(undefined);
}

function newNumbers(count: number): number[] {
  return new Array<number>(count).fill(EMPTY);
}
