import { mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { bytesFrom } from '../../../../src/common/base/bytes.ts';
import { OperationError } from '../../../../src/common/base/errors.ts';
import { seededRandom } from '../../../../src/common/base/random.ts';
import {
  ENTRIES,
  openEnvironment,
  REVISIONS,
  revisionKeys,
} from '../../../../src/server/disk/backend/lmdb-environment.ts';
import { LmdbFile } from '../../../../src/server/disk/backend/lmdb-file.ts';
import {
  checkedEntry,
  checkedRevision,
  encodeEntry,
  RECORD_OVERHEAD_BYTES,
  writeRevisionRecord,
} from '../../../../src/server/disk/backend/lmdb-records.ts';

let directory = '';
let path = '';
let good: Buffer;

/** A file with a tree of three levels, large values, freed pages, and a small bucket. */
beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'etcdmark-lmdb-file-'));
  path = join(directory, 'file.mdb');
  const { root, revisions, entries } = openEnvironment(path);
  const random = seededRandom(3);
  for (let round = 0; round < 3; round++) {
    root.transactionSync(() => {
      for (let i = 0; i < 600; i++) {
        const main = 2 + round * 600 + i;
        const kv = new Uint8Array(i % 50 === 0 ? 9000 : 300).map(() => random.below(256));
        const record = new Uint8Array(kv.length + RECORD_OVERHEAD_BYTES);
        writeRevisionRecord(i % 9 === 0, kv, record);
        revisions.putSync({ main, sub: 0 }, record);
        if (round > 0 && i % 3 === 0) revisions.removeSync({ main: main - 600, sub: 0 });
      }
      const { key, value } = encodeEntry('lease', `lease ${round}`, bytesFrom('bytes'));
      entries.putSync(key, value!);
    });
  }
  await root.close();
  good = readFileSync(path);
});

afterAll(() => rmSync(directory, { recursive: true, force: true }));

/** Everything the file holds, with every check that opening it for real makes. */
function contents(file: string): string[] {
  const opened = new LmdbFile(file);
  try {
    opened.check();
    const found: string[] = [];
    opened.scan(REVISIONS, (key, record) => {
      const { main, sub } = revisionKeys.readKey(key, 0);
      const { tombstone, kv } = checkedRevision(record, main, sub);
      found.push(`${main}/${sub} ${tombstone} ${kv.length} ${kv.slice(0, 4).join()}`);
    });
    opened.scan(ENTRIES, (key, record) => {
      const entry = checkedEntry(key, record);
      found.push(`${entry.bucket} ${entry.key} ${entry.value.length}`);
    });
    return found;
  } finally {
    opened.close();
  }
}

const KEY_BYTES = 12;
const [PAGE_SIZE_OFFSET, LAST_PAGE_OFFSET, TRANSACTION_OFFSET] = [48, 144, 152];

/** The positions of a field in the two meta pages. */
const metaOffsets = (offset: number) => [offset, good.readUInt32LE(PAGE_SIZE_OFFSET) + offset];

/** The stored key of a revision that `contents` lists. */
function keyOf(line: string): Uint8Array {
  const [main, sub] = line.split(/[/ ]/).map(Number);
  const key = new Uint8Array(KEY_BYTES);
  revisionKeys.writeKey({ main, sub }, key, 0);
  return key;
}

/** Returns the path of a copy in which `length` bytes are flipped. */
function damaged(at: number, flip: number, length: number): string {
  const [copy, bytes] = [join(directory, 'damaged.mdb'), Buffer.from(good)];
  for (let i = at; i < Math.min(at + length, bytes.length); i++) bytes[i] ^= flip;
  writeFileSync(copy, bytes);
  return copy;
}

describe('LmdbFile', () => {
  it('reads what LMDB has written', async () => {
    const { root, revisions, entries } = openEnvironment(path);
    const expected: string[] = [];
    for (const { key, value } of revisions.getRange({})) {
      const { tombstone, kv } = checkedRevision(value, key.main, key.sub);
      expected.push(`${key.main}/${key.sub} ${tombstone} ${kv.length} ${[...kv.slice(0, 4)].join()}`);
    }
    for (const { key, value } of entries.getRange({})) {
      const entry = checkedEntry(key, value);
      expected.push(`${entry.bucket} ${entry.key} ${entry.value.length}`);
    }
    await root.close();
    expect(expected.length).toBeGreaterThan(1200);
    expect(contents(path)).toEqual(expected);
  });

  it('stops a scan when the visitor returns false', () => {
    const file = new LmdbFile(path);
    let seen = 0;
    file.scan(REVISIONS, () => ++seen < 5);
    expect(seen).toBe(5);
    file.scan('nothing', () => expect.unreachable());
    file.close();
  });

  it("detects corruption, except in LMDB's own keys and transaction IDs, which have no checksum", async () => {
    const expected = contents(path);
    let refused = 0;
    const damage = [
      fc.nat(good.length - 1),
      fc.integer({ min: 1, max: 255 }),
      fc.integer({ min: 1, max: 64 }),
    ] as const;
    const property = fc.property(...damage, (at, flip, length) => {
      fc.pre(metaOffsets(TRANSACTION_OFFSET).every((start) => at + length <= start || start + 8 <= at));
      let found: string[];
      try {
        found = contents(damaged(at, flip, length));
      } catch (error) {
        expect(error).toBeInstanceOf(OperationError);
        expect((error as Error).message).toMatch(/damaged: .*; remove|LMDB format/);
        refused++;
        return;
      }
      // Damage to free pages, or to the older meta page, reaches nothing. Only a key that was hit can change.
      const withoutKey = (line: string) => line.slice(line.indexOf(' '));
      expect(found.map(withoutKey)).toEqual(expected.map(withoutKey));
      const hit = good.subarray(Math.max(0, at - KEY_BYTES + 1), at + length + KEY_BYTES - 1);
      expect(expected.filter((line, i) => line !== found[i] && !hit.includes(keyOf(line)))).toEqual([]);
    });
    const keyStaysInOrder: [number, number, number] = [good.indexOf(keyOf('1773/0')) + 7, 1, 2];
    await fc.assert(property, { numRuns: 121, examples: [keyStaysInOrder] });
    expect(refused).toBeGreaterThan(40);
  });

  it('rejects a meta page whose last page number is beyond the LMDB map size', () => {
    const [first, second] = metaOffsets(TRANSACTION_OFFSET).map((at) => good.readBigUInt64LE(at));
    const at = metaOffsets(LAST_PAGE_OFFSET)[first > second ? 0 : 1];
    for (const byte of [4, 5]) expect(() => contents(damaged(at + byte, 1, 1))).toThrow(OperationError);
  });

  it('rejects a truncated file', () => {
    const other = join(directory, 'cut.mdb');
    for (const size of [10, 5000, good.length - 4096, good.length - 1]) {
      writeFileSync(other, good);
      truncateSync(other, size);
      expect(() => contents(other)).toThrow(OperationError);
    }
  });
});
