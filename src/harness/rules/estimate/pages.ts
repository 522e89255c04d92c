/**
 * Simulates the size of etcd's database file under a stream of writes. etcd stores every revision in a bbolt B+ tree, in write order.
 * Compaction removes old revisions and leaves gaps between the remaining ones, so the file is larger than its contents.
 *
 * The simulation applies bbolt 1.4's rules for leaves (`node.go`: split, rebalance) to a scaled-down number of objects.
 */
import { COMPACTION_BATCH_REVISIONS } from '../../../common/api/limits.ts';
import type { Random } from '../../../common/base/random.ts';
import { BACKEND_COMMITS_PER_S, PAGE_BYTES } from '../disk/writes.ts';
import { firstTrue, sum } from '../../base/stats/index.ts';

const PAGE_HEADER_BYTES = 16;
/** An element's header plus its key, which is a 17-byte revision. */
const ELEMENT_BYTES = 16 + 17;
/** etcd's fill percent for the key bucket, which is append-only. */
const FILL_SHARE = 0.9;
const MIN_KEYS = 2;
/** A leaf below this share of a page is merged with its neighbor. */
const UNDERFULL_SHARE = 0.25;

/** One resource type in a stream of writes. */
export interface WrittenKind {
  readonly count: number;
  /** Bytes of each stored revision: etcd's KeyValue with its key and its value. */
  readonly storedBytes: (random: Random) => number;
  readonly updatesPerS: number;
  /** Objects created per second. The same number are deleted, oldest first. */
  readonly createsPerS: number;
}

interface Revision {
  readonly bytes: number;
  /** The index of the write that replaced or deleted this revision. */
  endedAt: number;
}

interface Leaf {
  revisions: Revision[];
  bytes: number;
  /** The leaf's position in the file; undefined until the next commit. */
  span?: Span | undefined;
}

/** A run of consecutive pages. */
interface Span {
  readonly start: number;
  readonly pages: number;
}

/** With this many revisions, the overhead varies by about 1% between seeds. */
const SIMULATED_REVISIONS = 20_000;
/** Writes per commit during a bulk load. */
const BULK_WRITES = 500;
/** The number of compaction intervals to simulate. After that, the overhead hardly changes. */
const INTERVALS = 6;
/** Compacted revisions between two live objects in a long-running cluster. A higher number makes no difference. */
const OLD_NEIGHBORS = 6;
/** A deleted object leaves a revision with its key only. */
const TOMBSTONE_BYTES = 60;

interface PageUseOptions {
  readonly compactEveryS: number;
  readonly random: Random;
  /** The objects were written in bulk, as by a restore or a defragmentation. */
  readonly isPacked?: boolean;
}

/** Database bytes per byte of revisions, just before a compaction, when the history is longest. */
export interface PageUse {
  /** Pages in use. */
  readonly used: number;
  /** The file with its free pages. */
  readonly file: number;
}

export function simulatePageUse(kinds: readonly WrittenKind[], options: PageUseOptions): PageUse {
  const { compactEveryS, random, isPacked = false } = options;
  const objects = sum(kinds, ({ count }) => count);
  const writesPerS = sum(kinds, (kind) => kind.updatesPerS + 2 * kind.createsPerS);
  const neighbors = isPacked || writesPerS === 0 ? 0 : OLD_NEIGHBORS;
  const total = objects * (1 + neighbors) + writesPerS * compactEveryS * INTERVALS;
  const stream = new WriteSimulation(kinds, Math.min(1, SIMULATED_REVISIONS / Math.max(1, total)), random);
  stream.writesPerCommit = isPacked ? BULK_WRITES : writesPerS / BACKEND_COMMITS_PER_S;
  stream.fill(neighbors);
  if (neighbors > 0) stream.forgetNeighbours();
  stream.writesPerCommit = writesPerS / BACKEND_COMMITS_PER_S;
  for (let interval = 1; interval <= INTERVALS; interval++) {
    stream.write(compactEveryS);
    if (interval < INTERVALS) stream.compact();
  }
  return stream.use();
}

/** Simulates the writes to a scaled-down etcd, and the leaves of its database. */
class WriteSimulation {
  private readonly kinds: readonly WrittenKind[];
  private readonly scale: number;
  private readonly random: Random;
  private readonly current: Revision[][];
  private leaves: Leaf[] = [makeLeaf([])];
  private writes = 0;
  /** bbolt splits leaves only at a commit. */
  writesPerCommit = 1;
  private file = new PageFile();
  private uncommitted = 0;
  /** The last write before the previous compaction. */
  private compactTo = 0;

  constructor(kinds: readonly WrittenKind[], scale: number, random: Random) {
    this.kinds = kinds;
    this.scale = scale;
    this.random = random;
    this.current = kinds.map(() => []);
  }

  fill(neighbors: number): void {
    const order = this.kinds.flatMap(({ count }, kind) => new Array<number>(Math.ceil(count * this.scale)).fill(kind));
    if (neighbors > 0) shuffle(order, this.random);
    const pick = weightedPicker(this.kinds.map((kind) => kind.updatesPerS + kind.createsPerS));
    for (const kind of order) {
      this.current[kind]!.push(this.append(kind));
      for (let i = 0; i < neighbors; i++) this.append(pick(this.random)).endedAt = 0;
    }
  }

  /** Compacts the filler revisions and rebuilds the file, because a real cluster never held them all at once. */
  forgetNeighbours(): void {
    this.compact();
    this.file = new PageFile();
    for (const leaf of this.leaves) leaf.span = this.file.allocate(pageCount(leaf));
  }

  write(seconds: number): void {
    const actions = this.kinds.flatMap(({ updatesPerS, createsPerS }, kind) => [
      { perS: updatesPerS, run: () => this.update(kind) },
      { perS: createsPerS, run: () => this.replace(kind) },
    ]);
    const rates = actions.map(({ perS }) => perS);
    const count = Math.round(sum(rates) * seconds * this.scale);
    const pick = weightedPicker(rates);
    for (let i = 0; i < count; i++) actions[pick(this.random)]!.run();
  }

  private update(kind: number): void {
    const objects = this.current[kind]!;
    if (objects.length === 0) return;
    const object = this.random.below(objects.length);
    objects[object]!.endedAt = ++this.writes;
    objects[object] = this.append(kind);
  }

  private replace(kind: number): void {
    const objects = this.current[kind]!;
    objects.push(this.append(kind));
    const oldest = objects.shift()!;
    oldest.endedAt = ++this.writes;
    this.put({ bytes: TOMBSTONE_BYTES, endedAt: this.writes });
  }

  private append(kind: number): Revision {
    const revision = { bytes: this.kinds[kind]!.storedBytes(this.random), endedAt: Infinity };
    this.put(revision);
    return revision;
  }

  private put(revision: Revision): void {
    const leaf = this.leaves.at(-1)!;
    leaf.revisions.push(revision);
    leaf.bytes += ELEMENT_BYTES + revision.bytes;
    if (++this.uncommitted >= this.writesPerCommit) this.commit();
  }

  /** Writes the last leaf, which holds all new revisions. */
  private commit(): void {
    this.uncommitted = 0;
    this.file.release();
    const last = this.leaves.pop()!;
    this.file.free(last.span);
    this.leaves.push(...this.written(last));
  }

  /** bbolt never changes pages in place: it writes a changed leaf somewhere else. */
  private written(changed: Leaf): Leaf[] {
    const leaves = split(changed);
    for (const leaf of leaves) leaf.span = this.file.allocate(pageCount(leaf));
    return leaves;
  }

  /** kube-apiserver compacts to the revision of one interval ago. */
  compact(): void {
    this.commit();
    const kept: Leaf[] = [];
    // Leaves of the current transaction. bbolt splits them and allocates their pages only when it commits.
    let open: Leaf[] = [];
    const commit = (): void => {
      for (const leaf of open) kept.push(...(leaf.span === undefined ? this.written(leaf) : [leaf]));
      open = [];
      this.file.release();
    };
    const batch = Math.max(1, COMPACTION_BATCH_REVISIONS * this.scale);
    let seen = 0;
    for (const leaf of this.leaves) {
      seen += leaf.revisions.length;
      if (seen >= batch) {
        commit();
        seen = 0;
      }
      const revisions = leaf.revisions.filter(({ endedAt }) => endedAt > this.compactTo);
      if (revisions.length === leaf.revisions.length) {
        open.push(leaf);
        continue;
      }
      this.file.free(leaf.span);
      if (revisions.length === 0) continue;
      const changed = makeLeaf(revisions);
      const previous = isUnderfull(changed) ? (open.pop() ?? kept.pop()) : undefined;
      this.file.free(previous?.span);
      open.push(previous === undefined ? changed : makeLeaf([...previous.revisions, ...revisions]));
    }
    commit();
    this.leaves = kept.length === 0 ? [makeLeaf([])] : kept;
    this.compactTo = this.writes;
  }

  use(): PageUse {
    let used = 0;
    let stored = 0;
    for (const leaf of this.leaves) {
      used += pageCount(leaf) * PAGE_BYTES + BRANCH_BYTES;
      for (const { bytes } of leaf.revisions) stored += bytes;
    }
    if (stored === 0) return { used: 1, file: 1 };
    const file = this.file.pages * PAGE_BYTES + this.leaves.length * BRANCH_BYTES;
    return { used: used / stored, file: Math.max(used, file) / stored };
  }
}

/** Page allocation in the database file. Follows bbolt's `hashmap` freelist, which etcd uses. */
class PageFile {
  pages = 0;
  /** Free spans, indexed by their start, by the page after their end, and by their length. */
  private readonly lengths = new Map<number, number>();
  private readonly before = new Map<number, number>();
  private readonly bySize = new Map<number, Set<number>>();
  private pending: Span[] = [];

  allocate(pages: number): Span {
    const start = this.take(pages);
    if (start !== undefined) return { start, pages };
    this.pages += pages;
    return { start: this.pages - pages, pages };
  }

  /** Takes a free span of exactly this size, or the beginning of a larger one. */
  private take(pages: number): number | undefined {
    const size = this.bySize.has(pages) ? pages : [...this.bySize.keys()].find((size) => size > pages);
    if (size === undefined) return undefined;
    const [start] = this.bySize.get(size)!;
    this.remove(start!, size);
    if (size > pages) this.insert(start! + pages, size - pages);
    return start;
  }

  /** Merges the span with its free neighbors. */
  private add(start: number, pages: number): void {
    const after = this.lengths.get(start + pages);
    if (after !== undefined) this.remove(start + pages, after);
    const previous = this.before.get(start);
    if (previous !== undefined) this.remove(previous, start - previous);
    this.insert(previous ?? start, pages + (after ?? 0) + (previous === undefined ? 0 : start - previous));
  }

  private insert(start: number, pages: number): void {
    this.lengths.set(start, pages);
    this.before.set(start + pages, start);
    this.bySize.getOrInsertComputed(pages, () => new Set()).add(start);
  }

  private remove(start: number, pages: number): void {
    this.lengths.delete(start);
    this.before.delete(start + pages);
    const same = this.bySize.get(pages)!;
    same.delete(start);
    if (same.size === 0) this.bySize.delete(pages);
  }

  free(span: Span | undefined): void {
    if (span !== undefined) this.pending.push(span);
  }

  /** Makes freed pages reusable, which bbolt does after the transaction that freed them. */
  release(): void {
    for (const { start, pages } of this.pending) this.add(start, pages);
    this.pending = [];
  }
}

function pageCount({ bytes }: Leaf): number {
  return Math.ceil(bytes / PAGE_BYTES);
}

/** Each leaf has an element in a branch page, which is about two thirds full. */
const BRANCH_BYTES = (ELEMENT_BYTES * 3) / 2;

function makeLeaf(revisions: Revision[]): Leaf {
  return {
    revisions,
    bytes: revisions.reduce((sum, { bytes }) => sum + ELEMENT_BYTES + bytes, PAGE_HEADER_BYTES),
  };
}

function isUnderfull({ revisions, bytes }: Leaf): boolean {
  return revisions.length <= 1 || bytes <= PAGE_BYTES * UNDERFULL_SHARE;
}

/** A leaf of up to four revisions is never split, however large they are. */
function split({ revisions, bytes }: Leaf): Leaf[] {
  const parts: Leaf[] = [];
  let from = 0;
  let left = bytes;
  while (revisions.length - from > 2 * MIN_KEYS && left >= PAGE_BYTES) {
    let at = from;
    let taken = PAGE_HEADER_BYTES;
    for (; at < revisions.length - MIN_KEYS - 1; at++) {
      const more = ELEMENT_BYTES + revisions[at]!.bytes;
      if (at - from >= MIN_KEYS && taken + more > PAGE_BYTES * FILL_SHARE) break;
      taken += more;
    }
    parts.push({ revisions: revisions.slice(from, at), bytes: taken });
    left -= taken - PAGE_HEADER_BYTES;
    from = at;
  }
  return [...parts, { revisions: revisions.slice(from), bytes: left }];
}

/** Draws a weighted random index. Uses binary search, because a cluster can have thousands of resource types. */
function weightedPicker(weights: readonly number[]): (random: Random) => number {
  let total = 0;
  const ends = weights.map((weight) => (total += weight));
  return (random) => {
    const drawn = random.float() * total;
    return firstTrue(0, total > 0 ? ends.length - 1 : 0, (i) => drawn < ends[i]!);
  };
}

function shuffle(items: number[], random: Random): void {
  for (let i = items.length - 1; i > 0; i--) {
    const other = random.below(i + 1);
    [items[i], items[other]] = [items[other]!, items[i]!];
  }
}
