/**
 * Bounds what writes cost in a database whose pages are larger than the estimate assumes. bbolt uses the page size of
 * the kernel that created the file. etcd does not report that size, but it reports whole numbers of pages.
 */
import type { MemberSize } from './member-size.ts';
import { FILL_SHARE, PAGE_BYTES } from '../../../workload/stored-bytes.ts';
import type { WriteSizes } from './cost.ts';

/** Source: Linux on amd64, macOS on arm64, and Linux on ppc64 and some arm64 hosts. */
export const PAGE_SIZES_BYTES: readonly number[] = [PAGE_BYTES, 16_384, 65_536];
/**
 * A value just above one page takes two, and can split the small values before it into two almost empty leaves.
 * Source: splitIndex in bbolt's node.go.
 */
const MAX_OVERHEAD = 4;
/** A split can move this many revisions out of a full leaf. Source: splitIndex in bbolt's node.go. */
const MOVED_REVISIONS = 3;

/** The estimate's own page size is never ruled out, so that it also covers a server without bbolt. */
export function allowsPageSize({ fileBytes, inUseBytes }: MemberSize, pageBytes: number): boolean {
  return pageBytes === PAGE_BYTES || (fileBytes % pageBytes === 0 && inUseBytes % pageBytes === 0);
}

/** How many bytes the database can grow for each estimated byte of writes. */
export function maxOverhead(pageBytes: number, { smallestWriteBytes, largestWriteBytes }: WriteSizes): number {
  if (pageBytes === PAGE_BYTES) return 1;
  // Small values share a leaf, and fill most of it.
  const sharedLeaf = pageBytes / Math.max(0, FILL_SHARE * pageBytes - MOVED_REVISIONS * largestWriteBytes);
  // A large value can have a leaf to itself. The worst is the smallest value, or the first that needs another page.
  const pages = Math.floor(smallestWriteBytes / pageBytes) + 1;
  const ownLeaf = Math.max((pages * pageBytes) / smallestWriteBytes, (pages + 1) / pages);
  return Math.min(sharedLeaf, ownLeaf, MAX_OVERHEAD);
}
