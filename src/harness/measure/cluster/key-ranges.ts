/**
 * Key ranges, and what reading them costs etcd. A Range request visits every key of its range in the index, whatever its limit. Unless it
 * only counts, it also loads one value more than its limit, up to etcd 3.6 even if it asks for keys only.
 *
 * Source: etcd 3.6, `rangeKeys` in server/storage/mvcc/kvstore_txn.go and `executeRange` in server/etcdserver/txn/txn.go.
 */
import { ApiError, type KeyValue } from '../../../common/api/index.ts';
import { type ByteString, prefixEnd } from '../../../common/base/bytes.ts';
import { sum } from '../../base/stats/index.ts';
import type { ControlClient } from './control/index.ts';

export type Ranges = Pick<ControlClient, 'range'>;

export interface KeyRange {
  readonly key: ByteString;
  readonly rangeEnd: ByteString;
}

export interface CountedRange extends KeyRange {
  readonly count: number;
}

/** As a range end, this means that the range has no end. */
const NO_END = '\0';
/** Assumed: deeper directories are part of an object's name. */
const MAX_DEPTH = 12;

/** The range of all keys under `root`. etcd rejects an empty key, so an empty root starts at `\0`. */
export function prefixRange(root: ByteString): KeyRange {
  return { key: root || '\0', rangeEnd: prefixEnd(root) };
}

/** The ranges of all keys that have none of the prefixes. */
export function rangesOutside(prefixes: readonly ByteString[]): KeyRange[] {
  const ranges: KeyRange[] = [];
  let key = '\0';
  for (const prefix of prefixes.toSorted()) {
    if (prefix < key) continue;
    if (prefix > key) ranges.push({ key, rangeEnd: prefix });
    key = prefixEnd(prefix);
  }
  return [...ranges, { key, rangeEnd: NO_END }];
}

/** The directories below `parent` that contain `key`, from the outermost inward. `parent` can end within a name. */
export function directoriesBelow(parent: ByteString, key: ByteString): ByteString[] {
  return [...key.matchAll(/\//g)]
    .slice(0, MAX_DEPTH)
    .flatMap(({ index }) => (index < parent.length ? [] : key.slice(0, index + 1)));
}

/**
 * Divides the keys from `key` to `rangeEnd` at the end of each group, from the innermost outward. A group is a key prefix. `groups` are
 * nested and start with the outermost, which covers the whole range.
 */
export function splitAtGroups(
  { key, rangeEnd }: KeyRange,
  groups: readonly ByteString[],
): (KeyRange & { readonly group: ByteString })[] {
  const ends = groups.map((group, i) => (i > 0 ? groupEnd(group, { rangeEnd }) : rangeEnd));
  return groups
    .map((group, i) => ({ group, key: ends[i + 1] ?? key, rangeEnd: ends[i]! }))
    .filter((part) => isBefore(part.key, part.rangeEnd))
    .reverse();
}

/** Where the keys with the prefix `group` end within a range. */
export function groupEnd(group: ByteString, { rangeEnd }: Pick<KeyRange, 'rangeEnd'>): ByteString {
  const end = prefixEnd(group);
  return isBefore(end, rangeEnd) ? end : rangeEnd;
}

function isBefore(a: ByteString, b: ByteString): boolean {
  return a !== NO_END && (b === NO_END || a < b);
}

export async function countKeys(control: Ranges, { key, rangeEnd }: KeyRange): Promise<number> {
  return (await control.range({ key, rangeEnd, countOnly: true, serializable: true })).count;
}

export function keyValueBytes({ key, value }: KeyValue): number {
  return key.length + value.length;
}

export interface FirstKeys {
  readonly kvs: readonly KeyValue[];
  /** The number of keys in the whole range. */
  readonly count: number;
  /** The bytes that etcd loaded. The value after the last one is assumed to be as large as that one. */
  readonly loadedBytes: number;
}

/** Reads the values too, because only their size tells what the request cost. They can be secrets, and must not appear in any output. */
export async function readFirstKeys(control: Ranges, { key, rangeEnd }: KeyRange, limit: number): Promise<FirstKeys> {
  const { kvs, count } = await control.range({ key, rangeEnd, limit, serializable: true });
  const extra = count > kvs.length ? kvs.slice(-1) : [];
  return { kvs, count, loadedBytes: sum([...kvs, ...extra], keyValueBytes) };
}

/** Resolves with undefined if the user may not read the keys. */
export async function ifPermitted<T>(reading: Promise<T>): Promise<T | undefined> {
  try {
    return await reading;
  } catch (error) {
    if (error instanceof ApiError && error.name === 'permissionDenied') return undefined;
    throw error;
  }
}
