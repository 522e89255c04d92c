import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { KIB, MIB } from '../../../../../src/common/base/byte-units.ts';
import { WriteBudget } from '../../../../../src/harness/measure/runner/quota/budget.ts';
import { putBytes } from '../../../../../src/harness/workload/stored-bytes.ts';
import { maxOverhead } from '../../../../../src/harness/measure/runner/quota/page-size.ts';

const KEY_BYTES = 50;
const PAGE_HEADER_BYTES = 16;
/** An element's header, a revision, and a KeyValue without its value. */
const REVISION_BYTES = 16 + 17 + 24 + KEY_BYTES;

/** The leaves of etcd's key bucket, which only grows at its end. Source: splitTwo in bbolt's node.go. */
class Leaves {
  private readonly pageBytes: number;
  private closedBytes = 0;
  private last: number[] = [];

  constructor(pageBytes: number) {
    this.pageBytes = pageBytes;
  }

  get bytes(): number {
    return this.closedBytes + this.allocate(this.last);
  }

  commit(valuesBytes: readonly number[]): void {
    const revisions = [...this.last, ...valuesBytes.map((bytes) => REVISION_BYTES + bytes)];
    let restBytes = used(revisions);
    let from = 0;
    while (revisions.length - from > 4 && restBytes >= this.pageBytes) {
      let to = from + 2;
      let leafBytes = used(revisions.slice(from, to));
      while (to < revisions.length - 3 && leafBytes + revisions[to]! <= 0.9 * this.pageBytes)
        leafBytes += revisions[to++]!;
      this.closedBytes += this.allocate(revisions.slice(from, to));
      restBytes -= leafBytes - PAGE_HEADER_BYTES;
      from = to;
    }
    this.last = revisions.slice(from);
  }

  private allocate(revisions: readonly number[]): number {
    return Math.ceil(used(revisions) / this.pageBytes) * this.pageBytes;
  }
}

const used = (revisions: readonly number[]): number => revisions.reduce((a, b) => a + b, PAGE_HEADER_BYTES);

const reserveFor = (...valuesBytes: number[]) => ({
  cleanupBytes: 0,
  smallestWriteBytes: putBytes(KEY_BYTES, Math.min(...valuesBytes)),
  largestWriteBytes: putBytes(KEY_BYTES, Math.max(...valuesBytes)),
});

const size = (bytes: number, quotaBytes = 32 * MIB) => ({
  member: 'a',
  fileBytes: bytes,
  inUseBytes: bytes,
  quotaBytes,
  appliedIndex: 0,
});

const reading = (sizes, reserve, sentBytes: number, isQuiet = false) => ({
  sizes,
  reserve,
  answeredBeforeBytes: sentBytes,
  sentAfterBytes: sentBytes,
  isQuiet,
});

/** Spends each allowance at once and waits for the next, as a preload does. Returns the shares of the quota after each. */
function fillInBursts(pageBytes: number, quotaBytes: number, valueBytes: number): number[] {
  const leaves = new Leaves(pageBytes);
  const reserve = reserveFor(valueBytes);
  const budget = new WriteBudget([size(leaves.bytes, quotaBytes)], reserve);
  const shares: number[] = [];
  for (let sentBytes = 0; ;) {
    const puts = Math.floor((budget.fullest.limitBytes - sentBytes) / reserve.largestWriteBytes);
    if (puts <= 0) return shares;
    leaves.commit(new Array(puts).fill(valueBytes));
    sentBytes += puts * reserve.largestWriteBytes;
    shares.push(leaves.bytes / quotaBytes);
    for (const isQuiet of [false, true])
      budget.update(reading([size(leaves.bytes, quotaBytes)], reserve, sentBytes, isQuiet));
  }
}

describe('the overhead of large pages', () => {
  const valueBytes = fc.double({ min: 5, max: 20, noNaN: true }).map((exponent) => Math.round(2 ** exponent));

  it('covers any cycle of value sizes, in commits of any size', async () => {
    const load = fc.record({
      pageBytes: fc.constantFrom(16 * KIB, 64 * KIB),
      cycle: fc.array(valueBytes, { minLength: 1, maxLength: 9 }),
      putsPerCommit: fc.constantFrom(1, 2, 7, 1_000),
    });
    const worstCase = { pageBytes: 64 * KIB, cycle: [65_500, ...new Array(8).fill(32)], putsPerCommit: 1 };
    await fc.assert(
      fc.property(load, ({ pageBytes, cycle, putsPerCommit }) => {
        const leaves = new Leaves(pageBytes);
        const values = Array.from({ length: 3_000 }, (_, i) => cycle[i % cycle.length]!);
        for (let i = 0; i < values.length; i += putsPerCommit) leaves.commit(values.slice(i, i + putsPerCommit));
        const estimatedBytes = values.reduce((total, bytes) => total + putBytes(KEY_BYTES, bytes), 0);
        const overhead = maxOverhead(pageBytes, reserveFor(...cycle));
        expect(leaves.bytes - pageBytes).toBeLessThanOrEqual(overhead * estimatedBytes);
      }),
      { numRuns: 300, examples: [[worstCase]] },
    );
  });

  it.each([
    [4, 33_000, 1],
    [64, 1_000, 1.18],
    [64, 33_000, 2],
    [64, 100_000, 1.5],
    [64, 1_000_000, 1.06],
  ])('is bounded closely: %i KiB pages, values of %i B', (pageKiB, valueBytes, overhead) => {
    expect(maxOverhead(pageKiB * KIB, reserveFor(valueBytes))).toBeCloseTo(overhead, 1);
  });
});

describe('the write budget of a member with an unknown page size', () => {
  const reserve = reserveFor(33_000);
  const roomBytes = (usedBytes: number): number => 0.8 * 32 * MIB - usedBytes - 6 * reserve.largestWriteBytes;

  it.each([4, 16, 64].flatMap((pageKiB) => [32, 256].map((quotaMiB) => [pageKiB, quotaMiB])))(
    'stops within a page of the limit, or a few writes before it: %i KiB pages, %i MiB',
    (pageKiB, quotaMiB) => {
      for (const valueBytes of [1_000, 8_300, 20_000, 33_000, 66_000, 100_000, 1_000_000]) {
        const share = fillInBursts(pageKiB * KIB, quotaMiB * MIB, valueBytes).at(-1);
        expect(share).toBeLessThanOrEqual(0.8 + (pageKiB * KIB) / (quotaMiB * MIB));
        expect(share).toBeGreaterThan(0.78 - (8 * valueBytes) / (quotaMiB * MIB));
      }
    },
  );

  it('is the whole room if the file or its data rules out large pages', () => {
    for (const odd of [{ fileBytes: MIB + 4 * KIB }, { fileBytes: MIB + 8 * KIB }, { inUseBytes: MIB - 4 * KIB }]) {
      const member = { ...size(MIB), ...odd };
      expect(new WriteBudget([member], reserve).fullest.limitBytes).toBe(roomBytes(member.inUseBytes));
    }
  });

  it('is a part of the room until one reading rules out large pages', () => {
    const budget = new WriteBudget([size(MIB)], reserve);
    expect(budget.fullest.limitBytes).toBe(roomBytes(MIB) / 2);
    for (const bytes of [5 * MIB + 4 * KIB, 6 * MIB]) {
      budget.update(reading([size(bytes)], reserve, bytes - MIB));
      expect(budget.fullest.limitBytes).toBeCloseTo(roomBytes(MIB));
    }
  });

  it('follows the member with large pages, also if it missed the first reading', () => {
    const [small, large] = [size(MIB + 4 * KIB), { ...size(MIB), member: 'large' }];
    const late = new WriteBudget([small], reserve);
    late.update(reading([small, large], reserve, 0));
    for (const { fullest } of [new WriteBudget([small, large], reserve), late])
      expect(fullest).toMatchObject({ size: large, limitBytes: roomBytes(MIB) / 2 });
  });

  it('counts uncommitted earlier writes at their own overhead', () => {
    const earlier = new WriteBudget([size(0)], reserve).pending(10 * MIB);
    const { limitBytes } = new WriteBudget([size(8 * MIB)], reserveFor(100), earlier).fullest;
    expect(limitBytes).toBeLessThan(0.8 * 32 * MIB - 2 * 10 * MIB);
    expect(limitBytes).toBeGreaterThan(4 * MIB);
  });
});
