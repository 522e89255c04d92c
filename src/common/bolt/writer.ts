/**
 * Writes a bbolt file from start to end with little memory. The first pages of the file name its size and the page of every
 * bucket, so all entries are read twice: first to count the pages, then to write them.
 *
 * Each page is written as soon as it is full. A branch page therefore follows its children.
 */
import { bytesFrom, type ByteString } from '../base/bytes.ts';
import {
  BUCKET_BYTES,
  BUCKET_FLAG,
  ELEMENT_BYTES,
  MAGIC,
  META_BYTES,
  META_PAGES,
  metaChecksum,
  NO_FREE_LIST,
  PAGE_BRANCH,
  PAGE_HEADER_BYTES,
  PAGE_LEAF,
  PAGE_META,
  VERSION,
} from './format.ts';
import type { BoltEntry } from './reader.ts';

/** A bucket to write. */
export interface BoltContent {
  readonly name: ByteString;
  /**
   * Returns the entries in key order, and must return the same entries on every call. An entry only needs to stay valid
   * until the next is read.
   */
  readonly entries: () => Iterable<BoltEntry>;
}

export interface BoltOutput {
  readonly sizeBytes: number;
  /** The whole file, in pieces of one or more pages. */
  readonly pages: () => Generator<Uint8Array, void, void>;
}

const PAGE_BYTES = 4096;
/** bbolt stores buckets up to this size inline, in the parent bucket's page. */
const MAX_INLINE_BYTES = PAGE_BYTES / 4;
/** The transaction ID in meta page 0. etcd's next transaction increments it, and so overwrites meta page 1. */
const TRANSACTION = 2;

/**
 * Reads all entries once to compute the file size, and returns that size with a generator of the file's pages.
 * `buckets` must be sorted by name.
 */
export function writeBolt(buckets: readonly BoltContent[]): BoltOutput {
  const plan = new PageBuilder();
  for (const page of allPages(buckets, plan)) void page;
  const pageCount = plan.nextPage;
  const root = pageCount - plan.lastPages;
  return {
    sizeBytes: pageCount * PAGE_BYTES,
    *pages() {
      yield metaPage(0, TRANSACTION, root, pageCount);
      yield metaPage(1, TRANSACTION - 1, root, pageCount);
      yield* allPages(buckets, new PageBuilder({ isWriting: true }));
    },
  };
}

/** Yields the pages that follow the meta pages, ending with the root. Yields nothing if `builder` only counts pages. */
function* allPages(buckets: readonly BoltContent[], builder: PageBuilder): Generator<Uint8Array, void, void> {
  const roots: BoltEntry[] = [];
  for (const { name, entries } of buckets) {
    const tree = new Tree(builder);
    for (const { key, value } of entries()) {
      tree.add(key, value, 0);
      yield* builder.take();
    }
    roots.push({ key: bytesFrom(name), value: tree.end(MAX_INLINE_BYTES) });
    yield* builder.take();
  }
  const names = new Tree(builder);
  for (const { key, value } of roots) names.add(key, value, BUCKET_FLAG);
  names.end(0);
  yield* builder.take();
}

/** Assigns page numbers. With `isWriting`, also serializes the pages. */
class PageBuilder {
  nextPage = META_PAGES;
  /** The number of pages that the last finished node occupies, including overflow pages. */
  lastPages = 0;
  readonly #isWriting: boolean;
  #finished: Uint8Array[] = [];

  constructor({ isWriting } = { isWriting: false }) {
    this.#isWriting = isWriting;
  }

  /** Allocates pages for a completed node, and returns its page number. */
  finish(node: Node): number {
    const number = this.nextPage;
    this.lastPages = Math.ceil(node.sizeBytes / PAGE_BYTES);
    this.nextPage += this.lastPages;
    if (this.#isWriting) {
      const page = new Uint8Array(this.lastPages * PAGE_BYTES);
      node.writeTo(page, number, this.lastPages);
      this.#finished.push(page);
    }
    return number;
  }

  take(): readonly Uint8Array[] {
    if (this.#finished.length === 0) return NO_PAGES;
    const finished = this.#finished;
    this.#finished = [];
    return finished;
  }
}

const NO_PAGES: readonly Uint8Array[] = [];

/** A B+tree that is built by appending keys in order. It keeps one unfinished page per level. */
class Tree {
  readonly #pages: PageBuilder;
  /** The unfinished node at each level, starting with the leaf. */
  readonly #levels: Node[] = [new Node(true)];

  constructor(pages: PageBuilder) {
    this.#pages = pages;
  }

  add(key: Uint8Array, value: Uint8Array, flags: number): void {
    this.#add(0, key, value, flags);
  }

  /** Finishes the tree and returns the value of its entry in the root bucket. */
  end(maxInlineBytes: number): Uint8Array {
    const leaf = this.#levels[0]!;
    if (this.#levels.length === 1 && leaf.sizeBytes <= maxInlineBytes) {
      const value = new Uint8Array(BUCKET_BYTES + leaf.sizeBytes);
      leaf.writeTo(value.subarray(BUCKET_BYTES), 0, 1);
      return value;
    }
    let root = 0;
    for (let level = 0; level < this.#levels.length; level++) {
      const node = this.#levels[level]!;
      root = this.#pages.finish(node);
      if (level + 1 < this.#levels.length) this.#add(level + 1, node.firstKey, NO_VALUE, root);
    }
    const value = new Uint8Array(BUCKET_BYTES);
    new DataView(value.buffer).setBigUint64(0, BigInt(root), true);
    return value;
  }

  /**
   * Appends an element at `level`. `reference` holds the entry's flags in a leaf, or the child's page number in a
   * branch.
   */
  #add(level: number, key: Uint8Array, value: Uint8Array, reference: number): void {
    const node = (this.#levels[level] ??= new Node(false));
    if (node.count > 0 && node.sizeBytes + ELEMENT_BYTES + key.length + value.length > PAGE_BYTES) {
      const number = this.#pages.finish(node);
      this.#add(level + 1, node.firstKey, NO_VALUE, number);
      node.clear();
    }
    node.add(key, value, reference);
  }
}

const NO_VALUE = new Uint8Array(0);

/** The content of a page that is being filled. */
class Node {
  readonly #isLeaf: boolean;
  /** Three numbers per element: its flags (leaf) or child page number (branch), its key size and its value size. */
  readonly #elements: number[] = [];
  /** Keys and values, one after another. */
  #data = new Uint8Array(PAGE_BYTES);
  #dataBytes = 0;

  constructor(isLeaf: boolean) {
    this.#isLeaf = isLeaf;
  }

  get count(): number {
    return this.#elements.length / 3;
  }

  get sizeBytes(): number {
    return PAGE_HEADER_BYTES + this.count * ELEMENT_BYTES + this.#dataBytes;
  }

  /** Valid until `add` is called. */
  get firstKey(): Uint8Array {
    return this.#data.subarray(0, this.#elements[1]);
  }

  add(key: Uint8Array, value: Uint8Array, reference: number): void {
    const end = this.#dataBytes + key.length + value.length;
    if (end > this.#data.length) {
      const larger = new Uint8Array(end);
      larger.set(this.#data.subarray(0, this.#dataBytes));
      this.#data = larger;
    }
    this.#data.set(key, this.#dataBytes);
    this.#data.set(value, this.#dataBytes + key.length);
    this.#dataBytes = end;
    this.#elements.push(reference, key.length, value.length);
  }

  clear(): void {
    this.#elements.length = 0;
    this.#dataBytes = 0;
    // Release a buffer that grew to hold one large value.
    if (this.#data.length > 16 * PAGE_BYTES) this.#data = new Uint8Array(PAGE_BYTES);
  }

  writeTo(page: Uint8Array, number: number, pages: number): void {
    const view = new DataView(page.buffer, page.byteOffset, page.length);
    writePageHeader(view, number, this.#isLeaf ? PAGE_LEAF : PAGE_BRANCH, this.count);
    view.setUint32(12, pages - 1, true);
    let at = PAGE_HEADER_BYTES;
    let data = at + this.count * ELEMENT_BYTES;
    page.set(this.#data.subarray(0, this.#dataBytes), data);
    for (let i = 0; i < this.#elements.length; i += 3) {
      const reference = this.#elements[i]!;
      const keyBytes = this.#elements[i + 1]!;
      const valueBytes = this.#elements[i + 2]!;
      if (this.#isLeaf) {
        view.setUint32(at, reference, true);
        view.setUint32(at + 4, data - at, true);
        view.setUint32(at + 8, keyBytes, true);
        view.setUint32(at + 12, valueBytes, true);
      } else {
        view.setUint32(at, data - at, true);
        view.setUint32(at + 4, keyBytes, true);
        view.setBigUint64(at + 8, BigInt(reference), true);
      }
      at += ELEMENT_BYTES;
      data += keyBytes + valueBytes;
    }
  }
}

function writePageHeader(view: DataView, number: number, type: number, count: number): void {
  view.setBigUint64(0, BigInt(number), true);
  view.setUint16(8, type, true);
  view.setUint16(10, count, true);
}

function metaPage(number: number, transaction: number, root: number, pageCount: number): Uint8Array {
  const page = new Uint8Array(PAGE_BYTES);
  writePageHeader(new DataView(page.buffer), number, PAGE_META, 0);
  const meta = page.subarray(PAGE_HEADER_BYTES, PAGE_HEADER_BYTES + META_BYTES);
  const view = new DataView(meta.buffer, meta.byteOffset, meta.length);
  view.setUint32(0, MAGIC, true);
  view.setUint32(4, VERSION, true);
  view.setUint32(8, PAGE_BYTES, true);
  view.setBigUint64(16, BigInt(root), true);
  view.setBigUint64(32, NO_FREE_LIST, true);
  view.setBigUint64(40, BigInt(pageCount), true);
  view.setBigUint64(48, BigInt(transaction), true);
  view.setBigUint64(56, metaChecksum(meta), true);
  return page;
}
