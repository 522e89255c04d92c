import { beforeEach, describe, expect, it } from 'vitest';
import type { ConfState, MemberId, ProgressStatus, RaftStatus } from '../../../src/server/raft/index.ts';
import { silentLogger } from '../../../src/common/platform/log.ts';
import { LogCompactor, type LogCompactorParts } from '../../../src/server/member/log-compactor.ts';
import { ManualClock } from '../../support/manual-clock.ts';

const COUNT = 100;
const CATCHUP = 10;
const DELAY_MS = 30_000;
const MAX_HELD_BYTES = 1000;
const NO_MEMBERS: ConfState = { voters: [], learners: [] };

let clock: ManualClock;
let compactor: LogCompactor;
let compactedIndex: number;
let logBytes: number;
let released: number[];
let match: Map<MemberId, number>;

beforeEach(() => {
  clock = new ManualClock();
  compactedIndex = 0;
  logBytes = 0;
  released = [];
  match = new Map();
  const progress = (): ReadonlyMap<MemberId, ProgressStatus> =>
    new Map([...match].map(([id, index]) => [id, { match: index } as ProgressStatus]));
  const parts: LogCompactorParts = {
    raft: {
      status: () =>
        ({ applied: 0, confState: NO_MEMBERS, compactedIndex, logBytes, progress: progress() }) as RaftStatus,
      compact: (index) => {
        expect(index).toBeGreaterThan(compactedIndex);
        compactedIndex = index;
      },
    },
    backend: { flushedIndex: Infinity },
    clock,
    log: silentLogger,
    snapshotSaver: { save: (_snapshot, done) => done(), release: (index) => released.push(index) },
    settings: {
      snapshotCount: COUNT,
      snapshotCatchupEntries: CATCHUP,
      snapshotReleaseDelayMs: DELAY_MS,
      heldLogBytes: MAX_HELD_BYTES,
    },
    snapshot: { index: 0, term: 0, confState: NO_MEMBERS },
  };
  compactor = new LogCompactor(parts, { commit: () => undefined });
});

const apply = (index: number): void => compactor.onApplied(index, 1);

describe('LogCompactor', () => {
  it('releases the WAL up to a snapshot, but keeps some earlier entries in memory', () => {
    apply(99);
    expect(released).toEqual([]);
    apply(100);
    expect([released, compactedIndex]).toEqual([[100], 90]);
  });

  it('keeps the entries after a snapshot in memory during the snapshot transfer, and for a while afterwards', () => {
    const end = compactor.hold(2n, 100);
    apply(200);
    clock.advance(10 * DELAY_MS);
    apply(300);
    expect([released, compactedIndex]).toEqual([[200, 300], 100]);
    end(true);
    apply(400);
    clock.advance(DELAY_MS - 1);
    expect(compactedIndex).toBe(100);
    clock.advance(1);
    expect(compactedIndex).toBe(390);
  });

  it('compacts the log right after a failed snapshot transfer, because the retry sends a newer snapshot', () => {
    const end = compactor.hold(2n, 100);
    apply(200);
    end(false);
    expect(compactedIndex).toBe(190);
    // The second call is ignored.
    end(true);
    apply(300);
    expect(compactedIndex).toBe(290);
  });

  it('retains extra entries after a snapshot transfer only until the follower has replicated them', () => {
    compactor.hold(2n, 100)(true);
    match.set(2n, 195);
    apply(200);
    expect(compactedIndex).toBe(190);
    match.set(2n, 250);
    apply(300);
    expect(compactedIndex).toBe(250);
  });

  it('keeps the entries that the slowest of several followers needs', () => {
    const ends = [compactor.hold(2n, 150), compactor.hold(3n, 100), compactor.hold(2n, 180)];
    apply(200);
    expect(compactedIndex).toBe(100);
    ends[1]!(false);
    expect(compactedIndex).toBe(150);
    ends[0]!(false);
    expect(compactedIndex).toBe(180);
  });

  it('stops retaining entries for a lagging follower once the raft log exceeds its size limit', () => {
    compactor.hold(2n, 100);
    logBytes = MAX_HELD_BYTES;
    apply(200);
    expect(compactedIndex).toBe(100);
    logBytes++;
    apply(300);
    expect(compactedIndex).toBe(290);
  });

  it('cancels a delayed log compaction when it is stopped', () => {
    compactor.hold(2n, 100)(true);
    apply(200);
    compactor.stop();
    clock.advance(DELAY_MS);
    expect(compactedIndex).toBe(100);
  });
});
