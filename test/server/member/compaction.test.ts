import { describe, expect, it } from 'vitest';
import { CompactionDriver, periodicSchedule, revisionSchedule } from '../../../src/server/member/compaction.ts';
import type { Member } from '../../../src/server/member/member.ts';
import { MetricsRegistry } from '../../../src/server/metrics/registry.ts';
import { ManualClock } from '../../support/manual-clock.ts';

const MINUTE_MS = 60_000;

describe('periodic auto-compaction', () => {
  it('compacts once per retention period, at the revision from one period earlier', () => {
    const schedule = periodicSchedule(10 * MINUTE_MS);
    expect(schedule.intervalMs).toBe(MINUTE_MS);
    const compactions: [minute: number, revision: number][] = [];
    for (let minute = 0; minute <= 40; minute++) {
      const revision = schedule.tick(minute * MINUTE_MS, 1000 + minute);
      if (revision !== undefined) compactions.push([minute, revision]);
    }
    expect(compactions).toEqual([
      [10, 1000],
      [20, 1010],
      [30, 1020],
      [40, 1030],
    ]);
  });

  it('compacts every hour if the retention is longer than an hour', () => {
    const schedule = periodicSchedule(120 * MINUTE_MS);
    expect(schedule.intervalMs).toBe(6 * MINUTE_MS);
    const compactions: [minute: number, revision: number][] = [];
    for (let minute = 0; minute <= 240; minute += 6) {
      const revision = schedule.tick(minute * MINUTE_MS, minute);
      if (revision !== undefined) compactions.push([minute, revision]);
    }
    expect(compactions).toEqual([
      [120, 0],
      [180, 60],
      [240, 120],
    ]);
  });

  it('restarts the retention period after a reset', () => {
    const schedule = periodicSchedule(10 * MINUTE_MS);
    for (let minute = 0; minute < 10; minute++) schedule.tick(minute * MINUTE_MS, minute);
    schedule.reset();
    expect(schedule.tick(10 * MINUTE_MS, 10)).toBeUndefined();
    expect(schedule.tick(20 * MINUTE_MS, 20)).toBe(10);
  });
});

describe('revision-based auto-compaction', () => {
  it('retains the configured number of revisions', () => {
    const schedule = revisionSchedule(1000);
    expect(schedule.intervalMs).toBe(5 * MINUTE_MS);
    expect(schedule.tick(0, 1000)).toBeUndefined();
    expect(schedule.tick(0, 1500)).toBe(500);
  });
});

describe('CompactionDriver', () => {
  /** A store that has `revisions` to compact, and records the steps. */
  function setUp(revisions: number, batchRevisions: number, isWaiting = false) {
    const clock = new ManualClock();
    const steps: { readonly revisions: number; readonly atMs: number }[] = [];
    let left = revisions;
    const store = {
      get compactor() {
        return { isRunning: left > 0, isInIndex: left > revisions / 2, hasBegun: !isWaiting };
      },
      compactStep: (most: number) => {
        steps.push({ revisions: most, atMs: clock.nowMs() });
        left -= most;
        return most;
      },
    };
    const commits: number[] = [];
    const registry = new MetricsRegistry();
    const member = {
      store,
      parts: {
        clock,
        metrics: { registry },
        settings: { compactionBatchRevisions: batchRevisions, compactionSleepMs: 10 },
      },
      commitBackend: () => commits.push(steps.length),
    };
    const driver = new CompactionDriver(member as unknown as Member);
    return { clock, driver, steps, commits, registry, addWork: (more: number) => (left += more) };
  }

  it('spreads a batch over several event loop turns, and sleeps between batches', () => {
    const { clock, driver, steps, commits } = setUp(4000, 1000);
    let finished = 0;
    driver.whenFinished(() => finished++);
    driver.wake();
    let turns = 0;
    const soon = clock.soon.bind(clock);
    clock.soon = (callback) => (turns++, soon(callback));
    clock.advance(9);
    expect(steps.reduce((sum, { revisions }) => sum + revisions, 0)).toBe(3000);
    expect(Math.max(...steps.map(({ revisions }) => revisions))).toBeLessThanOrEqual(500);
    expect(turns).toBe(steps.length - 1);
    expect([commits, finished]).toEqual([[], 0]);
    clock.advance(1);
    expect(steps.reduce((sum, { revisions }) => sum + revisions, 0)).toBe(4000);
    expect([commits, finished]).toEqual([[steps.length], 1]);
  });

  it('compacts no more revisions at a time than a small batch limit allows', () => {
    const { clock, driver, steps } = setUp(10, 3);
    driver.wake();
    clock.advance(30);
    expect(steps).toEqual([0, 0, 0, 10].map((atMs) => ({ revisions: 3, atMs })));
  });

  it('sleeps between attempts while an open read blocks the compaction', () => {
    const { clock, driver, steps } = setUp(2000, 500, true);
    driver.wake();
    clock.advance(10);
    expect(steps.map(({ atMs }) => atMs)).toEqual([0, 10]);
  });

  it('starts again when there is a new compaction, but not after `stop`', () => {
    const { clock, driver, steps, addWork } = setUp(400, 1000);
    driver.wake();
    clock.advance(100);
    const first = steps.length;
    driver.wake();
    clock.advance(100);
    expect(steps.length).toBe(first);
    addWork(5000);
    driver.wake();
    clock.advance(1);
    expect(steps.length).toBeGreaterThan(first);
    const second = steps.length;
    driver.stop();
    clock.advance(1000);
    expect(steps.length).toBe(second);
  });

  it('records compaction pauses of the key index and of the backend in separate metrics', () => {
    const { clock, driver, steps, registry } = setUp(4000, 1000);
    driver.wake();
    clock.advance(1000);
    const pauses = ['index', 'db'].map((part) =>
      Number(
        new RegExp(`mvcc_${part}_compaction_pause_duration_milliseconds_count (\\d+)`).exec(registry.expose())![1],
      ),
    );
    expect(steps).toHaveLength(8);
    expect(pauses).toEqual([4, 4]);
  });
});
