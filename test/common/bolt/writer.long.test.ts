import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { bytesFrom, byteStringFrom } from '../../../src/common/base/bytes.ts';
import { readBolt } from '../../../src/common/bolt/reader.ts';
import { writeBolt } from '../../../src/common/bolt/writer.ts';

describe('writeBolt', () => {
  it('round-trips buckets and values of any size through readBolt', async () => {
    const sizes = fc.oneof(fc.nat(20), fc.nat(2000), fc.nat(20_000));
    const bucket = fc.uniqueArray(fc.tuple(fc.string({ minLength: 1, maxLength: 40, unit: 'binary-ascii' }), sizes), {
      selector: ([key]) => key,
      maxLength: 300,
      size: 'max',
    });
    await fc.assert(
      fc.property(fc.array(bucket, { maxLength: 4 }), (buckets) => {
        const contents = buckets.map((entries, i) => ({
          name: `bucket ${i}`,
          entries: entries
            .sort(([a], [b]) => (a < b ? -1 : 1))
            .map(([key, size]): [string, string] => [key, String(size).repeat(size).slice(0, size)]),
        }));
        expect(readBack(written(contents))).toEqual(contents);
      }),
      { numRuns: 40 },
    );
  });

  it('writes a tree with several levels of branches', () => {
    const entries = Array.from({ length: 60_000 }, (_, i): [string, string] => [String(i).padStart(60, '0'), 'x']);
    const contents = [{ name: 'deep', entries }];
    expect(readBack(written(contents))).toEqual(contents);
  });
});

interface Content {
  readonly name: string;
  readonly entries: readonly (readonly [string, string])[];
}

function written(contents: readonly Content[]): Buffer {
  const { sizeBytes, pages } = writeBolt(
    contents.map(({ name, entries }) => ({
      name,
      entries: () => entries.map(([key, value]) => ({ key: bytesFrom(key), value: bytesFrom(value) })),
    })),
  );
  const bytes = Buffer.concat([...pages()]);
  expect(bytes).toHaveLength(sizeBytes);
  return bytes;
}

function readBack(bytes: Buffer): Content[] {
  const bolt = readBolt({
    sizeBytes: () => bytes.length,
    read: (into, at) => bytes.copy(into, 0, at, at + into.length),
  });
  return [...bolt.all()].map(({ name, entries }) => ({
    name,
    entries: [...entries].map(({ key, value }): [string, string] => [byteStringFrom(key), byteStringFrom(value)]),
  }));
}
