import { statfsSync } from 'node:fs';
import { expect, it } from 'vitest';
import { readVolumeSpace } from '../../../src/common/platform/volume-space.ts';

it('computes volume space from the filesystem block size, not from the preferred I/O size', () => {
  // What virtiofs reports on Docker Desktop.
  const reported = { ...statfsSync('/'), bsize: 2 ** 20, frsize: 4096, blocks: 30, bfree: 20, bavail: 10 };
  expect(readVolumeSpace('/', reported)).toEqual({
    totalBytes: 30 * 4096,
    freeBytes: 20 * 4096,
    availableBytes: 10 * 4096,
  });
});
