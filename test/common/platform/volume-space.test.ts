import { statfsSync } from 'node:fs';
import { expect, it } from 'vitest';
import { readVolumeSpace } from '../../../src/common/platform/volume-space.ts';
import { itOnLinux } from '../../support/linux.ts';

/** What virtiofs reports on Docker Desktop. */
const reported = { ...statfsSync('/'), bsize: 2 ** 20, blocks: 30, bfree: 20, bavail: 10 };

itOnLinux('computes volume space from the filesystem block size, not from the preferred I/O size', () => {
  const { bsize } = statfsSync('/proc');
  expect(readVolumeSpace('/proc', reported)).toEqual({
    totalBytes: 30 * bsize,
    freeBytes: 20 * bsize,
    availableBytes: 10 * bsize,
  });
});

it('computes volume space from the block size that statfs reports if stat fails', () => {
  expect(readVolumeSpace('/no/such/path', reported).availableBytes).toBe(10 * 2 ** 20);
});
