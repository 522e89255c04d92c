/** Results of real measurements, by name. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { readResult } from '../../src/harness/index.ts';

const GOLDEN = join(import.meta.dirname, '../golden');

export async function measuredResult(name: string) {
  const directory = mkdtempSync(join(tmpdir(), 'etcdmark-measured-'));
  try {
    const path = join(directory, `${name}.json`);
    writeFileSync(path, gunzipSync(readFileSync(join(GOLDEN, `report/measured/${name}.json.gz`))));
    return await readResult(path);
  } finally {
    rmSync(directory, { recursive: true });
  }
}

export const releasedResult = (path: string) => readResult(join(GOLDEN, 'released', path));
