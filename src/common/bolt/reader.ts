/**
 * Reads bbolt files of any size with little memory. It trusts nothing in the file: every page may be used only once, and
 * every offset and the order of all keys are checked. So a damaged file leads to an error, never to a wrong answer or an
 * endless loop.
 */
import { MIB } from '../base/byte-units.ts';
import { byteStringFrom, compareBytes, type ByteString } from '../base/bytes.ts';
import type { DiskFile } from '../base/disk.ts';
import { OperationError } from '../base/errors.ts';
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
  PAGE_FREE_LIST,
  PAGE_HEADER_BYTES,
  PAGE_LEAF,
  VERSION,
} from './format.ts';

/** A bucket entry. `key` and `value` are valid only until the next entry is read. */
export interface BoltEntry {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export interface BoltBucket {
  readonly name: ByteString;
  /** The bucket's entries in key order. Can be iterated only once. Throws BoltDamage. */
  readonly entries: Generator<BoltEntry, void, void>;
}

export interface BoltReader {
  readonly pageBytes: number;
  /**
   * The total size of the database pages. The file may be longer: a backup ends with a checksum, and a running etcd
   * preallocates space.
   */
  readonly sizeBytes: number;
  /** The names of the buckets, sorted. */
  readonly buckets: readonly ByteString[];
  /** The entries of one bucket. A missing bucket has none. Throws BoltDamage. */
  entries(bucket: ByteString): Generator<BoltEntry, void, void>;
  /**
   * Iterates over all buckets. Consume each bucket's entries before advancing to the next. A complete iteration also
   * verifies that every page of the file is referenced exactly once. Throws BoltDamage.
   */
  all(): Generator<BoltBucket, void, void>;
  /** Returns the total size of the pages in use. Reads the whole file. Throws BoltDamage. */
  inUseBytes(): number;
}

/** The file is not a bbolt file, or it is damaged. The message does not name the file. */
export class BoltDamage extends OperationError {}

/** A page with more bytes than this must be damaged, because etcd's requests are far smaller. */
const MAX_PAGE_RUN_BYTES = 256 * MIB;
const MIN_PAGE_BYTES = 1024;
const MAX_PAGE_BYTES = 64 * 1024;
/** If a free list page has this element count, the real count is in the first eight bytes after the page header. */
const LONG_FREE_LIST = 0xffff;
/** The B+tree depth limit. No valid file that fits on a disk has a tree this deep. */
const MAX_DEPTH = 64;
/** The maximum read-ahead for sequential page reads. */
const READ_AHEAD_BYTES = 256 * 1024;

interface Meta {
  readonly pageBytes: number;
  readonly root: number;
  readonly freeList: number | undefined;
  readonly pageCount: number;
  readonly transaction: bigint;
}

/** A page that is being traversed, including its overflow pages. */
interface OpenPage {
  readonly number: number;
  readonly bytes: Uint8Array;
  readonly view: DataView;
  readonly isLeaf: boolean;
  readonly count: number;
  /** The index of the next element. */
  next: number;
  /** The exclusive upper bound for the keys in this page. */
  readonly end: Uint8Array | undefined;
}

type Element = BoltEntry & { readonly isBucket: boolean };

/** Opens the file. The caller closes it. Throws BoltDamage, DiskError. */
export function readBolt(file: Pick<DiskFile, 'read' | 'sizeBytes'>): BoltReader {
  return new Reader(file);
}

class Reader implements BoltReader {
  readonly pageBytes: number;
  readonly sizeBytes: number;
  readonly buckets: readonly ByteString[];
  readonly #file: Pick<DiskFile, 'read' | 'sizeBytes'>;
  readonly #meta: Meta;
  /** Maps each bucket name to its entry in bbolt's root bucket, which holds a root page number or an inline page. */
  readonly #roots = new Map<ByteString, Uint8Array>();
  /** One bit for each page that the root bucket uses. */
  readonly #rootPages: Uint8Array;
  /** The read-ahead buffer. Its bytes are never overwritten, so pages can reference them without copying. */
  #ahead: Uint8Array = new Uint8Array(0);
  #aheadStart = 0;

  constructor(file: Pick<DiskFile, 'read' | 'sizeBytes'>) {
    this.#file = file;
    const fileBytes = file.sizeBytes();
    if (fileBytes === 0) throw new BoltDamage('the file is empty');
    this.#meta = readMeta(file, fileBytes);
    const { pageBytes, pageCount, root } = this.#meta;
    this.pageBytes = pageBytes;
    this.sizeBytes = pageCount * pageBytes;
    if (fileBytes < this.sizeBytes) {
      throw new BoltDamage(`the file is cut off: it has ${fileBytes} bytes instead of ${this.sizeBytes}`);
    }
    this.#rootPages = new Uint8Array(Math.ceil(pageCount / 8));
    this.#use(0, META_PAGES, this.#rootPages);
    for (const { key, value, isBucket } of this.#walk(this.#openPage(root, this.#rootPages), this.#rootPages)) {
      const name = byteStringFrom(key);
      if (!isBucket || value.length < BUCKET_BYTES) throw new BoltDamage(`${JSON.stringify(name)} is not a bucket`);
      this.#roots.set(name, value.slice());
    }
    this.buckets = [...this.#roots.keys()];
  }

  entries(bucket: ByteString): Generator<BoltEntry, void, void> {
    return this.#entries(bucket, this.#rootPages.slice());
  }

  *all(): Generator<BoltBucket, void, void> {
    const used = this.#rootPages.slice();
    for (const name of this.buckets) yield { name, entries: this.#entries(name, used) };
    this.#checkFreeList(used);
  }

  inUseBytes(): number {
    const used = this.#rootPages.slice();
    for (const name of this.buckets) {
      const entries = this.#entries(name, used);
      while (entries.next().done !== true);
    }
    let pages = 0;
    for (let bits of used) for (; bits > 0; bits >>>= 1) pages += bits & 1;
    return pages * this.pageBytes;
  }

  *#entries(bucket: ByteString, used: Uint8Array): Generator<BoltEntry, void, void> {
    const value = this.#roots.get(bucket);
    if (value === undefined) return;
    const number = safeNumber(viewOf(value).getBigUint64(0, true), `the root page of bucket ${bucket}`);
    const root = number === 0 ? openInline(value.subarray(BUCKET_BYTES), bucket) : this.#openPage(number, used);
    for (const entry of this.#walk(root, used)) {
      if (entry.isBucket) throw new BoltDamage(`bucket ${bucket} has a bucket in it, which etcd never makes`);
      yield entry;
    }
  }

  /** Verifies that the file's free list, if it has one, contains exactly the unused pages. */
  #checkFreeList(used: Uint8Array): void {
    const { freeList, pageCount } = this.#meta;
    if (freeList === undefined) return;
    const { bytes, view, count: stored } = this.#page(freeList, PAGE_FREE_LIST, used);
    const isLong = stored === LONG_FREE_LIST;
    const count = isLong ? safeNumber(view.getBigUint64(PAGE_HEADER_BYTES, true), 'the number of free pages') : stored;
    const first = PAGE_HEADER_BYTES + (isLong ? 8 : 0);
    if (first + count * 8 > bytes.length) throw damagedPage(freeList, 'its list of free pages is cut off');
    for (let i = 0; i < count; i++) {
      const page = safeNumber(view.getBigUint64(first + i * 8, true), 'a free page');
      if (page >= pageCount) throw damagedPage(page, 'it is listed as free but does not exist');
      this.#use(page, 1, used);
    }
    for (let page = 0; page < pageCount; page++) {
      if ((used[page >>> 3]! & (1 << (page & 7))) === 0) throw damagedPage(page, 'it is neither used nor free');
    }
  }

  /** Visits all elements of a tree in order and marks its pages as used. */
  *#walk(root: OpenPage, used: Uint8Array): Generator<Element, void, void> {
    const open = [root];
    let last: Uint8Array = new Uint8Array(0);
    const checkOrder = (page: OpenPage, key: Uint8Array, end: Uint8Array | undefined): void => {
      const isInOrder = compareBytes(key, last) > 0 && (end === undefined || compareBytes(key, end) < 0);
      if (!isInOrder) throw damagedPage(page.number, 'its keys are out of order');
    };
    for (let page = open.at(-1); page !== undefined; page = open.at(-1)) {
      if (page.next === page.count) {
        open.pop();
        continue;
      }
      const index = page.next++;
      if (page.isLeaf) {
        const entry = leafElement(page, index);
        checkOrder(page, entry.key, page.end);
        last = entry.key;
        yield entry;
        continue;
      }
      const { key, child } = branchElement(page, index);
      const end = index + 1 < page.count ? branchElement(page, index + 1).key : page.end;
      checkOrder(page, key, end);
      if (open.length === MAX_DEPTH) throw damagedPage(page.number, 'the tree is too deep');
      const below = this.#openPage(child, used, end);
      if (below.count === 0) throw damagedPage(child, 'it is empty');
      const first = below.isLeaf ? leafElement(below, 0).key : branchElement(below, 0).key;
      if (compareBytes(first, key) < 0) throw damagedPage(child, 'its keys are out of order');
      open.push(below);
    }
  }

  #openPage(number: number, used: Uint8Array, end?: Uint8Array): OpenPage {
    const { bytes, view, count, type } = this.#page(number, PAGE_LEAF | PAGE_BRANCH, used);
    if (PAGE_HEADER_BYTES + count * ELEMENT_BYTES > bytes.length) {
      throw damagedPage(number, `it claims ${count} elements, which do not fit`);
    }
    return { number, bytes, view, isLeaf: type === PAGE_LEAF, count, next: 0, end };
  }

  /** Reads a page with its overflow pages and marks them as used. */
  #page(
    number: number,
    types: number,
    used: Uint8Array,
  ): { readonly bytes: Uint8Array; readonly view: DataView; readonly count: number; readonly type: number } {
    const { pageBytes } = this;
    const { pageCount } = this.#meta;
    if (number < META_PAGES || number >= pageCount) throw damagedPage(number, 'the page does not exist');
    const header = viewOf(this.#read(number * pageBytes, PAGE_HEADER_BYTES));
    if (header.getBigUint64(0, true) !== BigInt(number)) throw damagedPage(number, 'it has the wrong page number');
    const type = header.getUint16(8, true);
    if ((type & types) === 0 || (type & (type - 1)) !== 0) throw damagedPage(number, `it has the wrong type ${type}`);
    const pages = header.getUint32(12, true) + 1;
    const length = pages * pageBytes;
    if (number + pages > pageCount || length > MAX_PAGE_RUN_BYTES)
      throw damagedPage(number, `it claims ${length} bytes`);
    this.#use(number, pages, used);
    const bytes = this.#read(number * pageBytes, length);
    return { bytes, view: viewOf(bytes), count: header.getUint16(10, true), type };
  }

  #use(first: number, pages: number, used: Uint8Array): void {
    for (let page = first; page < first + pages; page++) {
      const bit = 1 << (page & 7);
      if ((used[page >>> 3]! & bit) !== 0) throw damagedPage(page, 'it is used twice');
      used[page >>> 3]! |= bit;
    }
  }

  /** Reads bytes from the file, with read-ahead when access is sequential. */
  #read(position: number, length: number): Uint8Array {
    const aheadEnd = this.#aheadStart + this.#ahead.length;
    if (position < this.#aheadStart || position + length > aheadEnd) {
      const isNext = position >= this.#aheadStart && position <= aheadEnd;
      const wanted = Math.max(length, isNext ? READ_AHEAD_BYTES : this.pageBytes);
      const bytes = new Uint8Array(Math.min(wanted, this.sizeBytes - position));
      if (this.#file.read(bytes, position) < bytes.length) {
        throw damagedPage(Math.floor(position / this.pageBytes), 'it is incomplete');
      }
      this.#ahead = bytes;
      this.#aheadStart = position;
    }
    const start = position - this.#aheadStart;
    return this.#ahead.subarray(start, start + length);
  }
}

/** Opens an inline bucket: a small bucket whose only page is embedded in its entry in the root bucket. */
function openInline(bytes: Uint8Array, bucket: ByteString): OpenPage {
  const view = viewOf(bytes);
  const isLeaf = bytes.length >= PAGE_HEADER_BYTES && view.getUint16(8, true) === PAGE_LEAF;
  const count = isLeaf ? view.getUint16(10, true) : 0;
  if (!isLeaf || PAGE_HEADER_BYTES + count * ELEMENT_BYTES > bytes.length) {
    throw new BoltDamage(`the content of bucket ${bucket} is damaged`);
  }
  return { number: 0, bytes, view, isLeaf, count, next: 0, end: undefined };
}

function branchElement(page: OpenPage, index: number): { readonly key: Uint8Array; readonly child: number } {
  const { view, bytes } = page;
  const at = PAGE_HEADER_BYTES + index * ELEMENT_BYTES;
  const start = at + view.getUint32(at, true);
  const end = start + view.getUint32(at + 4, true);
  if (end > bytes.length) throw damagedPage(page.number, 'a key is outside of the page');
  return { key: bytes.subarray(start, end), child: safeNumber(view.getBigUint64(at + 8, true), 'a page number') };
}

function leafElement(page: OpenPage, index: number): Element {
  const { view, bytes } = page;
  const at = PAGE_HEADER_BYTES + index * ELEMENT_BYTES;
  const start = at + view.getUint32(at + 4, true);
  const keyEnd = start + view.getUint32(at + 8, true);
  const end = keyEnd + view.getUint32(at + 12, true);
  if (end > bytes.length) throw damagedPage(page.number, 'a value is outside of the page');
  const isBucket = (view.getUint32(at, true) & BUCKET_FLAG) !== 0;
  return { key: bytes.subarray(start, keyEnd), value: bytes.subarray(keyEnd, end), isBucket };
}

/**
 * Returns the newest valid meta page. Tries every page size to find the second meta page, because the first may be
 * unreadable.
 */
function readMeta(file: Pick<DiskFile, 'read'>, fileBytes: number): Meta {
  const found: Meta[] = [];
  const reasons: string[] = [];
  const tryAt = (position: number): void => {
    const bytes = new Uint8Array(PAGE_HEADER_BYTES + META_BYTES);
    if (position + bytes.length > fileBytes || file.read(bytes, position) < bytes.length) return;
    const meta = decodeMeta(bytes.subarray(PAGE_HEADER_BYTES));
    if (typeof meta === 'string') reasons.push(meta);
    else if (position === 0 || meta.pageBytes === position) found.push(meta);
  };
  tryAt(0);
  for (let size = MIN_PAGE_BYTES; size <= MAX_PAGE_BYTES; size *= 2) tryAt(size);
  if (found.length === 0) {
    throw new BoltDamage(`this is not a readable etcd database: ${reasons[0] ?? `it has only ${fileBytes} bytes`}`);
  }
  return found.reduce((a, b) => (b.transaction > a.transaction ? b : a));
}

/** The meta page, or the reason why it is invalid. */
function decodeMeta(bytes: Uint8Array): Meta | string {
  const view = viewOf(bytes);
  if (view.getUint32(0, true) !== MAGIC) return 'it does not start like one';
  if (view.getUint32(4, true) !== VERSION)
    return `its format has version ${view.getUint32(4, true)} instead of ${VERSION}`;
  if (view.getBigUint64(56, true) !== metaChecksum(bytes)) return 'the checksum of its first page does not match';
  const pageBytes = view.getUint32(8, true);
  const isPowerOfTwo = (pageBytes & (pageBytes - 1)) === 0;
  if (!isPowerOfTwo || pageBytes < MIN_PAGE_BYTES || pageBytes > MAX_PAGE_BYTES)
    return `its pages have ${pageBytes} bytes`;
  const freeList = view.getBigUint64(32, true);
  return {
    pageBytes,
    root: safeNumber(view.getBigUint64(16, true), 'the root page'),
    freeList: freeList === NO_FREE_LIST ? undefined : safeNumber(freeList, 'the free list'),
    pageCount: safeNumber(view.getBigUint64(40, true), 'the number of pages'),
    transaction: view.getBigUint64(48, true),
  };
}

/** Low enough that every offset in the file is a safe integer. */
const MAX_PAGES = 2 ** 37;

function safeNumber(value: bigint, what: string): number {
  if (value > MAX_PAGES) throw new BoltDamage(`${what} is ${value}`);
  return Number(value);
}

function damagedPage(page: number, what: string): BoltDamage {
  return new BoltDamage(`page ${page} is damaged: ${what}`);
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}
