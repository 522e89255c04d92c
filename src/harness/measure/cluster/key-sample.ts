/** Samples the keys of a running etcd, within a budget of bytes and of keys that etcd visits. */
import type { KeyValue } from '../../../common/api/index.ts';
import type { ByteString } from '../../../common/base/bytes.ts';
import { largest, sum } from '../../base/stats/index.ts';
import {
  type CountedRange,
  countKeys,
  directoriesBelow,
  keyValueBytes,
  type Ranges,
  readFirstKeys,
  splitAtGroups,
} from './key-ranges.ts';

/** Assumed. With etcd's request limit of 1.5 MiB, a read of unexpectedly large values exceeds the budget by at most 16.5 MiB. */
const OBJECTS_PER_POSITION = 10;
/** Assumed: the keys that etcd may visit for one sample, as a fixed number plus passes over the sampled ranges. */
const MAX_VISITS = { keys: 300_000, passes: 4 };
/** Assumed: in a range with more keys, adjacent names do not represent the rest. */
const MAX_UNIFORM_KEYS = 2_000;
/** Assumed: enough to divide a million numbered names by each of their digits. */
const MAX_NAME_GROUPS = 6;

/** Assumed: a directory whose mean size is this many times that of any other may be the only one of its kind. */
const OUTLIER_FACTOR = 3;

/** A sampled object, and the number of keys that it stands for. */
export interface WeightedObject {
  readonly kv: KeyValue;
  weight: number;
  /** The same if no unread directory resembles one whose objects are far larger than all others. */
  lowWeight: number;
}

/** A range whose keys all start with `group`. */
export interface GroupRange extends CountedRange {
  readonly group: ByteString;
}

export interface KeySample {
  readonly objects: readonly WeightedObject[];
  readonly loadedBytes: number;
}

/**
 * Samples a few objects at each of at most `positions` keys. The objects of a group, such as a namespace, are similar, so each read splits
 * the unread keys at the groups of its last key.
 */
export async function sampleKeys(
  control: Ranges,
  ranges: readonly GroupRange[],
  { positions, maxBytes }: { readonly positions: number; readonly maxBytes: number },
): Promise<KeySample> {
  const objects: WeightedObject[] = [];
  const unread = [...ranges];
  let visitsLeft = MAX_VISITS.keys + MAX_VISITS.passes * sum(ranges, ({ count }) => count);
  let loadedBytes = 0;
  for (let position = 0; position < positions && loadedBytes < maxBytes; position++) {
    const [next] = unread
      .filter(({ count }) => count <= visitsLeft)
      .sort((a, b) => priority(b, objects) - priority(a, objects));
    if (next === undefined) break;
    unread.splice(unread.indexOf(next), 1);
    const limit = chooseLimit(objects, next, (maxBytes - loadedBytes) / (positions - position));
    const page = await readFirstKeys(control, next, limit);
    objects.push(...page.kvs.map((kv) => ({ kv, weight: 1, lowWeight: 1 })));
    loadedBytes += page.loadedBytes;
    visitsLeft -= next.count;
    if (page.kvs.length < limit) continue;
    const lastKey = page.kvs.at(-1)!.key;
    let left = next.count - limit;
    for (const part of splitAtGroups({ ...next, key: `${lastKey}\0` }, listGroups(next, page.kvs))) {
      const isLast = part.rangeEnd === next.rangeEnd;
      const count = isLast ? left : await countKeys(control, part);
      if (!isLast) visitsLeft -= count;
      if (count > 0) unread.push({ ...part, count });
      left -= count;
    }
  }
  for (const range of unread) {
    const alike = findAlike(range, objects);
    for (const object of alike) object.weight += range.count / alike.length;
    const usual = withoutOutlier(alike);
    for (const object of usual) object.lowWeight += range.count / usual.length;
  }
  return { objects, loadedBytes };
}

/** Favors directories with few samples. The square root lets a small directory have its turn, because its values can be the large ones. */
function priority({ group, count }: GroupRange, objects: readonly WeightedObject[]): number {
  return Math.sqrt(count) / (1 + directlyIn(directoryOf(group), objects).length);
}

function directoryOf(key: ByteString): ByteString {
  return key.slice(0, key.lastIndexOf('/') + 1);
}

function withoutOutlier(objects: readonly WeightedObject[]): readonly WeightedObject[] {
  const directories = [...new Set(objects.map(({ kv }) => directoryOf(kv.key)))].map((directory) => {
    const members = directlyIn(directory, objects);
    return { members, meanBytes: sum(members, ({ kv }) => keyValueBytes(kv)) / members.length };
  });
  const [first, second] = directories.sort((a, b) => b.meanBytes - a.meanBytes);
  const hasOutlier = second !== undefined && first!.meanBytes > OUTLIER_FACTOR * second.meanBytes;
  return hasOutlier ? objects.filter((object) => !first!.members.includes(object)) : objects;
}

/** The number of objects that fit into `bytes`. The first read takes only one, because no size is known yet. */
function chooseLimit(objects: readonly WeightedObject[], range: GroupRange, bytes: number): number {
  if (objects.length === 0) return 1;
  const sizes = findAlike(range, objects).map(({ kv }) => keyValueBytes(kv));
  return Math.max(1, Math.min(OBJECTS_PER_POSITION, Math.floor(bytes / largest(sizes, 1))));
}

/** The nested groups of the page's last key: its directories, and in a large range the starts of the name that the page has in common. */
function listGroups({ group, count }: GroupRange, page: readonly KeyValue[]): ByteString[] {
  const first = page[0]!.key;
  const last = page.at(-1)!.key;
  const groups = [group, ...directoriesBelow(group, last)];
  if (count <= MAX_UNIFORM_KEYS || page.length === 1) return groups;
  const starts: ByteString[] = [];
  for (let end = groups.at(-1)!.length + 1; first.startsWith(last.slice(0, end)) && end < last.length; end++) {
    starts.push(last.slice(0, end));
  }
  return [...groups, ...starts.slice(-MAX_NAME_GROUPS)];
}

function directlyIn(group: ByteString, objects: readonly WeightedObject[]): readonly WeightedObject[] {
  return objects.filter(({ kv }) => kv.key.startsWith(group) && !kv.key.includes('/', group.length));
}

/** A range that continues after a key resembles that key's siblings. Any other range resembles its whole group. */
function findAlike({ group, key }: GroupRange, objects: readonly WeightedObject[]): readonly WeightedObject[] {
  const siblings = key.endsWith('\0') ? directlyIn(group, objects) : [];
  return siblings.length > 0 ? siblings : objects.filter(({ kv }) => kv.key.startsWith(group));
}
