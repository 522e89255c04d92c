import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { compressWithCache } from '../../../src/harness/tasks/host-executable.ts';
import { fileSaver } from '../capacity/planned.ts';

const save = fileSaver();
const PROGRAM = Buffer.from('the current build');

describe('the cache of the compressed executable', () => {
  it('is reused if it has the same content', async () => {
    // Compressing again would give different bytes.
    const stored = gzipSync(PROGRAM, { level: 0 });
    expect(await compressWithCache(PROGRAM, save('same.gz', stored))).toEqual(stored);
  });

  it.each([
    ['from another build', gzipSync('the earlier build')],
    ['truncated', gzipSync(PROGRAM).subarray(0, -3)],
    ['empty', ''],
  ])('is replaced if it is %s', async (name, stored) => {
    const file = save(`${name}.gz`, stored);
    const zipped = await compressWithCache(PROGRAM, file);
    expect([gunzipSync(zipped), readFileSync(file)]).toEqual([PROGRAM, zipped]);
  });

  it('is skipped if it cannot be written', async () => {
    const file = join(save('not-a-directory', ''), 'cache.gz');
    expect(gunzipSync(await compressWithCache(PROGRAM, file))).toEqual(PROGRAM);
  });
});
