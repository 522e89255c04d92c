/** The device writes of etcd's periodic backend commits. Source: strace of etcd 3.6.16 under Kubernetes 1.34; see docs/internals/validation.md. */

/** The usual page size. bbolt uses that of the host, which is 16 or 64 KiB on some arm64 kernels. */
export const PAGE_BYTES = 4096;
export const BACKEND_COMMITS_PER_S = 10;
/** Each fsync writes the data and the filesystem journal. Source: counted in the published measurement of gp2. */
export const DEVICE_WRITES_PER_SYNC = 2.13;
/** Write amplification, because a commit also rewrites the last leaf page. */
const LEAF_BYTES_PER_BYTE = 1.4;
/** Larger writes count as several I/Os. Source: AWS, "Amazon EBS I/O characteristics". */
export const MAX_WRITE_BYTES = 256 * 1024;
export const MAX_WRITE_PAGES = MAX_WRITE_BYTES / PAGE_BYTES;
/** The size in pages of each write of a B+tree branch page. Every commit rewrites the branches above the last leaf. */
const REWRITTEN_PAGES = [1, 1, 1, 1];

/**
 * Returns the size in pages of each write in a commit with `bytes` of new data. The writes fill the runs of free pages
 * left by the last compaction, which are longer under a heavier workload.
 */
export function commitPages(bytes: number, pageBytes = PAGE_BYTES): number[] {
  const pages = Math.ceil((bytes * LEAF_BYTES_PER_BYTE) / pageBytes);
  const gapPages = Math.min(MAX_WRITE_PAGES, Math.ceil(Math.sqrt(pages)));
  const length = Math.ceil(pages / Math.max(1, gapPages));
  return [...REWRITTEN_PAGES, ...Array.from({ length }, (_, i) => Math.min(gapPages, pages - i * gapPages))];
}

/** The I/O cost of a commit, in device writes and pages. Capacity plans use means, so the values may be fractional. */
export interface Size {
  readonly writes: number;
  readonly pages: number;
}

/** Returns the mean number of writes and pages in a commit, as a continuous approximation of `commitPages`. */
export function commitSize(bytes: number): Size {
  const pages = (bytes * LEAF_BYTES_PER_BYTE) / PAGE_BYTES;
  const writes = Math.max(Math.sqrt(pages), pages / MAX_WRITE_PAGES);
  return { writes: REWRITTEN_PAGES.length + writes, pages: REWRITTEN_PAGES.length + pages };
}

/** The commit that a lease revocation forces: the branch pages, one leaf and the meta page. */
export const REVOCATION_COMMIT: Size = { writes: REWRITTEN_PAGES.length + 2, pages: REWRITTEN_PAGES.length + 2 };
