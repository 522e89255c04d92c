import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { MIB } from '../../../../../src/common/base/byte-units.ts';
import { Allowance } from '../../../../../src/harness/measure/runner/quota/allowance.ts';
import { divideBudget, WriteBudget } from '../../../../../src/harness/measure/runner/quota/budget.ts';
import { portionBytes, roomBytes, totalRoomBytes } from '../../../../../src/harness/measure/runner/quota/room.ts';
import { putBytes, tombstoneBytes } from '../../../../../src/harness/workload/stored-bytes.ts';
import { NoRoomError, QuotaGuard } from '../../../../../src/harness/measure/runner/quota/guard.ts';
import { ManualClock } from '../../../../support/manual-clock.ts';

const QUOTA = 100 * MIB;
const WRITE = 64 * 1024;
const NOTHING = { cleanupBytes: 0, smallestWriteBytes: 0, largestWriteBytes: 0 };
const PLANNED = { preloadBytes: 0, smallestWriteBytes: WRITE, largestWriteBytes: WRITE, longestKeyBytes: 50 };

/** One free page shows that the pages have 4 KiB. */
const size = (inUseBytes: number, more = {}) => ({
  member: 'a',
  fileBytes: inUseBytes + 4096,
  inUseBytes,
  quotaBytes: QUOTA,
  appliedIndex: 0,
  ...more,
});

/**
 * Runs writers for 20 s against a member whose size follows its acknowledged writes only at each commit. Each of `runs` has its
 * own guard and writers. All but the first start to write at `othersStartMs`.
 */
async function simulate({
  writesPerTick,
  runs = 1,
  othersStartMs = 0,
  commitEveryMs = 100,
  readTakesMs = 0,
  totalBytes = Infinity,
  keptBytes = Infinity,
}) {
  const clock = new ManualClock();
  let [writtenBytes, committedBytes, commits] = [0, 0, 0];
  const read = async () => {
    const sizes = [size(Math.min(committedBytes, keptBytes + (commits % 7) * 4096))];
    if (clock.nowMs() > 0 && readTakesMs > 0) await new Promise((resolve) => clock.after(readTakesMs, resolve));
    return { sizes, keys: 0 };
  };
  const start = async () => {
    const allowances = writesPerTick.map(() => new Allowance(0));
    const writers = allowances.map((allowance) => ({ allow: (bytes) => Promise.resolve(allowance.renew(bytes)) }));
    const writes = await new QuotaGuard(read, [size(0)], clock).start(PLANNED, writers);
    for (const allowance of allowances) allowance.renew(writes.allowedBytes);
    return { allowances, writes };
  };
  const all = await Promise.all(Array.from({ length: runs }, start));
  for (let ms = 50; ms <= 20_000; ms += 50) {
    const started = all.slice(0, ms < othersStartMs ? 1 : runs);
    for (const { allowances } of started.filter(({ writes }) => !writes.signal.aborted)) {
      for (const [i, allowance] of allowances.entries()) {
        for (let n = 0; n < writesPerTick[i] && writtenBytes < totalBytes && allowance.spendOrStop(WRITE); n++) {
          allowance.answered(WRITE, undefined);
          writtenBytes += WRITE;
        }
      }
    }
    if (all.every(({ writes }) => writes.signal.aborted)) break;
    if (ms % commitEveryMs === 0) [committedBytes, commits] = [writtenBytes, commits + 1];
    clock.advance(50);
    for (let i = 0; i < 30; i++) await Promise.resolve();
  }
  for (const { writes, allowances } of all) writes.end(allowances.map((allowance) => allowance.usage()));
  const { reason } = all[0].writes.signal;
  return { writtenBytes, isStopped: reason instanceof NoRoomError, why: reason?.message };
}

describe('the quota guard', () => {
  it.each([
    ['not committed', 0, 0, 8],
    ['half committed', 4, 0, 4],
    ['committed', 8, 0, 0],
    ['compacted long ago', 0, 3_000, 0],
  ])('counts an earlier fill once if it is %s', async (_, committedMiB, afterMs, unseenMiB) => {
    const clock = new ManualClock();
    let inUseBytes = 0;
    const guard = new QuotaGuard(() => Promise.resolve({ sizes: [size(inUseBytes)], keys: 0 }), [size(0)], clock);
    const start = (preloadBytes) => guard.start({ ...PLANNED, largestWriteBytes: 0, preloadBytes }, [{}]);
    (await start(8 * MIB)).end();
    inUseBytes = committedMiB * MIB;
    clock.advance(afterMs);
    const next = await start(0);
    next.end();
    expect(next.allowedBytes / MIB).toBeCloseTo((95 - committedMiB) / 8 - unseenMiB);
  });

  const delays = {
    commitEveryMs: fc.constantFrom(100, 1_000, 10_000),
    readTakesMs: fc.constantFrom(0, 300, 3_000, 60_000),
  };

  it('stops below 80% of the quota, however late commits and readings are', async () => {
    const writesPerTick = fc.array(fc.integer({ min: 4, max: 2_000 }), { minLength: 1, maxLength: 8 });
    await fc.assert(
      fc.property(fc.record({ writesPerTick, ...delays }), async (load) => {
        const { writtenBytes, isStopped } = await simulate(load);
        expect(writtenBytes).toBeLessThanOrEqual(0.8 * QUOTA);
        expect(isStopped).toBe(true);
      }),
    );
  });

  it('keeps five runs at once below the quota, also if four have held their portions for a while', async () => {
    const load = fc.record({
      writesPerTick: fc.array(fc.integer({ min: 4, max: 200 }), { minLength: 1, maxLength: 2 }),
      othersStartMs: fc.integer({ min: 0, max: 8_000 }),
      commitEveryMs: delays.commitEveryMs,
    });
    await fc.assert(
      fc.property(load, async (drawn) => {
        expect((await simulate({ ...drawn, runs: 5 })).writtenBytes).toBeLessThan(QUOTA);
      }),
    );
  });

  it('does not stop a workload that needs half of the room within a second or more', async () => {
    const load = fc.record({ writers: fc.integer({ min: 1, max: 8 }), writes: fc.integer({ min: 8, max: 32 }) });
    await fc.assert(
      fc.property(load, async ({ writers, writes }) => {
        const writesPerTick = new Array(writers).fill(Math.max(2, Math.floor(writes / writers)));
        const { writtenBytes, isStopped } = await simulate({ writesPerTick, totalBytes: 40 * MIB });
        expect({ writtenBytes, isStopped }).toEqual({ writtenBytes: 40 * MIB, isStopped: false });
      }),
    );
  });

  it('says so if a workload spends a whole portion between two readings', async () => {
    const { writtenBytes, why } = await simulate({ writesPerTick: [2_000] });
    expect(Math.round(writtenBytes / MIB)).toBe(12);
    expect(why).toMatch(/writes over 11\.9 MiB between two checks/);
  });

  it('starts a workload only when the sizes show its preload', async () => {
    const clock = new ManualClock();
    const allowance = new Allowance(0);
    const read = () => Promise.resolve({ sizes: [size(clock.nowMs() < 500 ? 0 : 10 * MIB)], keys: 0 });
    const writer = { allow: (bytes) => Promise.resolve(allowance.renew(bytes)) };
    const writes = await new QuotaGuard(read, [size(0)], clock).start({ ...PLANNED, preloadBytes: 10 * MIB }, [writer]);
    allowance.renew(writes.allowedBytes);
    allowance.spend(10 * MIB, WRITE);
    allowance.answered(10 * MIB, undefined);
    let settledMs;
    void writes.settle().then(() => (settledMs = clock.nowMs()));
    while (settledMs === undefined) {
      clock.advance(50);
      for (let i = 0; i < 50; i++) await Promise.resolve();
    }
    expect(settledMs).toSatisfy((ms) => ms >= 500 && ms < 1_000);
    expect(allowance.spend(10 * MIB)).toBe(true);
    writes.end();
  });

  it('moves the room of idle generators to the one that writes', async () => {
    const { writtenBytes } = await simulate({ writesPerTick: [4, 0, 0, 0, 0, 0, 0, 0] });
    expect(writtenBytes).toBeGreaterThan(70 * MIB);
  });

  it('lets a workload write more than the quota if compactions keep the database small', async () => {
    const { writtenBytes, isStopped } = await simulate({ writesPerTick: [16, 16], keptBytes: 20 * MIB });
    expect(writtenBytes).toBeGreaterThan(5 * QUOTA);
    expect(isStopped).toBe(false);
  });

  it('refuses a preload that does not fit the fullest member, and counts the keys that are left to delete', async () => {
    const sizes = [size(0), size(60 * MIB, { member: 'b' })];
    const guard = (keys) => new QuotaGuard(() => Promise.resolve({ sizes, keys }), [size(0)], new ManualClock());
    const preload = { ...PLANNED, largestWriteBytes: 0, preloadBytes: 19 * MIB };
    await guard(0).assertRoom(preload);
    await expect(guard(50_000).assertRoom(preload)).rejects.toThrow(/needs about 19 MiB, but b has only 15\.\d MiB/);
  });

  it('gives up on a preload that waits for room in vain', async () => {
    const clock = new ManualClock();
    const usage = { sentBytes: 0, answeredBytes: 0, inFlight: 0, largestWriteBytes: 0, state: 'waiting' };
    const guard = new QuotaGuard(() => Promise.resolve({ sizes: [], keys: 0 }), [size(0)], clock);
    const { signal } = await guard.start(PLANNED, [{ allow: () => Promise.resolve(usage) }]);
    while (!signal.aborted && clock.nowMs() < 60_000) {
      clock.advance(200);
      for (let i = 0; i < 50; i++) await Promise.resolve();
    }
    expect(signal.reason).toBeInstanceOf(NoRoomError);
  });
});

describe('the write budget', () => {
  const reading = (sizes, bytes) => ({
    sizes,
    reserve: NOTHING,
    answeredBeforeBytes: bytes,
    sentAfterBytes: bytes,
    isQuiet: false,
  });

  it('shrinks when other clients fill the database', () => {
    const budget = new WriteBudget([size(0)], NOTHING);
    budget.update(reading([size(70 * MIB)], 5 * MIB));
    expect(budget.fullest.limitBytes).toBe(15 * MIB);
  });

  it('does not grow on the size of a member that has not applied the writes', () => {
    const both = (leader, follower) => [
      size(leader, { appliedIndex: 1_000 }),
      size(follower, { member: 'behind', appliedIndex: 1 }),
    ];
    const budget = new WriteBudget(both(0, 50 * MIB), NOTHING);
    budget.update(reading(both(20 * MIB, 50 * MIB + 4096), 20 * MIB));
    budget.update(reading(both(21 * MIB, 50 * MIB + 8192), 21 * MIB));
    expect(budget.fullest).toMatchObject({ size: { member: 'behind' }, limitBytes: 30 * MIB });
  });

  it('does not grow while a stalled commit keeps the size unchanged', () => {
    const budget = new WriteBudget([size(0)], NOTHING);
    for (let i = 0; i < 3; i++) budget.update(reading([size(0)], 40 * MIB));
    expect(budget.fullest.limitBytes).toBe(80 * MIB);
  });

  it('covers a member that missed the first reading', () => {
    const budget = new WriteBudget([size(0)], NOTHING);
    budget.update(reading([size(0), size(70 * MIB, { member: 'late' })], 0));
    expect(budget.fullest).toMatchObject({ size: { member: 'late' }, limitBytes: 10 * MIB });
  });

  it('refuses a preload of which not even one write would be allowed', () => {
    const fragmented = size(0, { fileBytes: 79 * MIB });
    expect(totalRoomBytes(fragmented, { ...NOTHING, largestWriteBytes: 3 * MIB })).toBe(0);
    expect(totalRoomBytes(fragmented, { ...NOTHING, largestWriteBytes: MIB })).toBe(74 * MIB);
  });

  it('does not rely on free pages, which may be too scattered for large values', () => {
    expect(roomBytes(size(5 * MIB, { fileBytes: 75 * MIB }), NOTHING)).toBe(20 * MIB);
    expect(roomBytes(size(5 * MIB, { fileBytes: 80 * MIB }), NOTHING)).toBe(0);
  });

  it.each([
    [0, 0, 40],
    [0, 30, 10],
    [60, 60, 10],
    [60, 20, 50],
  ])('leaves half of the room that was free at the start: %i MiB then, %i MiB now', (startMiB, nowMiB, roomMiB) => {
    const start = { fileBytes: startMiB * MIB, inUseBytes: startMiB * MIB };
    expect(roomBytes(size(nowMiB * MIB, { start }), NOTHING)).toBe(roomMiB * MIB);
  });

  it('lets a fragmented file grow by half of its room', () => {
    const start = { fileBytes: 75 * MIB, inUseBytes: 5 * MIB };
    expect(roomBytes(size(5 * MIB, { ...start, start }), NOTHING)).toBe(10 * MIB);
  });

  it.each([
    ['half of the free space, less a WAL segment, for the WAL and the database', 1, 1_000, 1_000, (500 - 61) / 2],
    ['the same for a member that has just taken a segment', 1, 1_000 - 61, 1_000, (500 - 2 * 61) / 2],
    ['a third for each of three members', 3, 1_000, 1_000, (500 - 3 * 61) / 6],
  ])('gives a run %s', (_, wals, freeMiB, startMiB, roomMiB) => {
    const volume = { freeBytes: freeMiB * MIB, startFreeBytes: startMiB * MIB, wals, copies: 2 * wals };
    const member = size(0, { quotaBytes: -1, volumes: [volume] });
    expect(roomBytes(member, NOTHING) / MIB).toBeCloseTo(roomMiB, 0);
    expect(portionBytes(member) / MIB).toBeCloseTo((freeMiB - 61 * wals) / (2 * wals) / 8, 0);
  });

  it('has no limit if the quota is negative', () => {
    expect(roomBytes(size(0, { quotaBytes: -1 }), NOTHING)).toBe(Infinity);
  });

  it('hands out nothing that another writer may still spend', () => {
    const writers = [
      { sentBytes: 50, allowedBytes: 50 },
      { sentBytes: 0, allowedBytes: 50 },
    ];
    expect(divideBudget(100, writers)).toEqual([50, 12.5]);
  });

  it('keeps counting a write that timed out', () => {
    const allowance = new Allowance(100);
    allowance.spendOrStop(60);
    allowance.answered(60, { mayHaveHappened: true });
    expect(allowance.usage()).toMatchObject({ sentBytes: 60, answeredBytes: 0, inFlight: 0 });
  });

  it('counts whole pages, and the tombstone', () => {
    // Two revisions of 10 KiB take six pages.
    expect(putBytes(50, 10_240) - tombstoneBytes(50)).toBeCloseTo(3 * 4096, -2);
    expect(tombstoneBytes(50)).toBeGreaterThan(50 + 33);
  });
});
