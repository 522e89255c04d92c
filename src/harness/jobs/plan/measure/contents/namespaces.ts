/** Finds the namespaces with the most objects of a resource type, by bisecting the namespace list with count-only requests. */
import { MIB } from '../../../../../common/base/byte-units.ts';
import { type ByteString, prefixEnd } from '../../../../../common/base/bytes.ts';
import { countKeys, prefixRange, type Ranges } from '../../../../measure/cluster/key-ranges.ts';
import type { Kind } from '../../../../measure/cluster/resource-counts.ts';
import type { Store } from '../../../../measure/capacity/sources/store.ts';

/** Assumed: the namespaces to list, and the bytes that etcd may load for that. */
const MAX_LISTED = { namespaces: 2_000, bytes: 4 * MIB };
/** Count requests per resource type. Eleven are enough to find a namespace that has most of the objects. */
const MAX_COUNT_REQUESTS = 24;
const MAX_RESULTS = 2;

/** Lists the namespaces in the key order of their objects. `valueBytes` is the mean size of a Namespace. */
export async function listNamespaces(control: Ranges, { kinds }: Store, valueBytes: number): Promise<ByteString[]> {
  const prefix = kinds.find(({ name }) => name === 'namespaces')?.prefix;
  if (prefix === undefined) return [];
  const limit = Math.min(MAX_LISTED.namespaces, Math.ceil(MAX_LISTED.bytes / valueBytes));
  const page = { ...prefixRange(prefix), limit, keysOnly: true, serializable: true };
  const directories = (await control.range(page)).kvs.map(({ key }) => `${key.slice(prefix.length)}/`);
  return directories.sort().map((directory) => directory.slice(0, -1));
}

/** Counts the objects in a contiguous range of namespaces. */
export async function countInNamespaces(
  control: Ranges,
  { prefix }: Kind,
  names: readonly ByteString[],
): Promise<number> {
  const range = { key: `${prefix}${names[0]}/`, rangeEnd: prefixEnd(`${prefix}${names.at(-1)}/`) };
  return countKeys(control, range);
}

/** The result can be empty if the objects are spread evenly. */
export async function findLargestNamespaces(
  control: Ranges,
  kind: Kind,
  all: readonly ByteString[],
): Promise<ByteString[]> {
  const found: ByteString[] = [];
  const open = all.length === 0 ? [] : [{ names: all, count: kind.count }];
  for (let counts = 0; counts < MAX_COUNT_REQUESTS && found.length < MAX_RESULTS;) {
    const { names = [], count = 0 } = open.sort((a, b) => a.count - b.count).pop() ?? {};
    if (count <= 0) break;
    if (names.length === 1) found.push(names[0]!);
    else {
      const half = names.slice(0, names.length >> 1);
      const inHalf = await countInNamespaces(control, kind, half);
      counts++;
      open.push({ names: half, count: inHalf }, { names: names.slice(half.length), count: count - inHalf });
    }
  }
  return found;
}
