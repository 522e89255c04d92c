import { beforeEach, describe, expect, it } from 'vitest';
import { CONF_ADD_VOTER, CONF_REMOVE, confChangeIn, type SnapshotMetadata } from '../../../src/server/raft/index.ts';
import { confChangeEntry } from '../../../src/server/start/first-start.ts';
import { openLog, whenOpened, type OpenedLog, type SnapshotStore } from '../../../src/server/start/open-log.ts';
import { memberMetrics } from '../../../src/server/metrics/member-metrics.ts';
import { MemoryBackend, memoryMedia } from '../../support/memory-backend.ts';
import { SimulatedDisk } from '../../support/disks/simulated-disk.ts';
import { ManualClock } from '../../support/manual-clock.ts';
import { DATA_DIRECTORY, inThreadLog } from '../../support/member-parts.ts';

const SEGMENT_BYTES = 1 << 20;
const MARK: SnapshotMetadata = { index: 5, term: 1, confState: { voters: [1n], learners: [] } };

let clock: ManualClock;
let fatal: Error[];

function open(snapshots: SnapshotStore): OpenedLog {
  const disk = new SimulatedDisk();
  disk.makeDirectory(DATA_DIRECTORY);
  let opened: OpenedLog | undefined;
  openLog(
    inThreadLog({
      disk,
      backend: new MemoryBackend(memoryMedia(), { clock, flushDelayMs: () => 1 }),
      snapshots,
      metrics: memberMetrics(),
      firstStart: () => ({ id: 1n, clusterId: 2n, entries: [], hardState: undefined }),
      segmentBytes: SEGMENT_BYTES,
      nowMs: () => clock.nowMs(),
      later: (finish) => clock.soon(finish),
      onFatal: (error) => fatal.push(error),
    }),
    (log) => (opened = log),
  );
  clock.settle();
  return opened!;
}

beforeEach(() => {
  clock = new ManualClock();
  fatal = [];
});

describe('a snapshot that is saved in the background', () => {
  let answer: (error: Error | undefined) => void;
  const snapshots: SnapshotStore = {
    list: () => [],
    save: () => expect.unreachable('this would block the thread'),
    saveInBackground: (_snapshot, done) => (answer = done),
  };

  it('is reported as saved only after the snapshot file is durable', () => {
    const events: string[] = [];
    const log = open(snapshots);
    log.snapshotSaver.save(MARK, () => events.push('saved'));
    clock.settle();
    expect(events).toEqual([]);
    answer(undefined);
    clock.settle();
    expect(events).toEqual(['saved']);
  });

  it('stops the member if it cannot be saved', () => {
    open(snapshots).snapshotSaver.save(MARK, () => expect.unreachable());
    answer(new Error('no space'));
    expect(fatal.map(({ message }) => message)).toEqual(['no space']);
  });

  it('is ignored if it finishes after the WAL is closed', () => {
    const log = open(snapshots);
    log.snapshotSaver.save(MARK, () => expect.unreachable());
    log.close(() => undefined);
    answer(undefined);
    answer(new Error('too late'));
    clock.settle();
    expect(fatal).toEqual([]);
  });
});

it('with --force-new-cluster, removes members whose addition is committed in the WAL but not yet in the database', async () => {
  const disk = new SimulatedDisk();
  disk.makeDirectory(DATA_DIRECTORY);
  const entries = [1n, 2n, 3n, 4n].map((id, i) => confChangeEntry(1, i + 1, CONF_ADD_VOTER, id, ''));
  const options = inThreadLog({
    disk,
    backend: new MemoryBackend(memoryMedia(), { clock, flushDelayMs: () => 1 }),
    snapshots: { list: () => [], save: () => undefined },
    metrics: memberMetrics(),
    firstStart: () => ({ id: 1n, clusterId: 2n, entries, hardState: { term: 1, vote: 0n, commit: 3 } }),
    segmentBytes: SEGMENT_BYTES,
    nowMs: () => clock.nowMs(),
    later: queueMicrotask,
    onFatal: (error) => fatal.push(error),
  });
  const first = await whenOpened(options);
  await new Promise<void>((resolve) => first.close(resolve));

  const { restored } = await whenOpened({ ...options, forceNewCluster: true });
  expect(restored.entries.slice(3).map(({ data }) => confChangeIn(data))).toMatchObject([
    { type: CONF_REMOVE, member: 2n },
    { type: CONF_REMOVE, member: 3n },
  ]);
  expect(restored.hardState.commit).toBe(5);
});

it('fails to open the WAL if its first write fails', async () => {
  const disk = new SimulatedDisk();
  disk.makeDirectory(DATA_DIRECTORY);
  const errors: Error[] = [];
  const opening = whenOpened({
    ...inThreadLog({
      disk,
      backend: new MemoryBackend(memoryMedia(), { clock, flushDelayMs: () => 1 }),
      snapshots: { list: () => [], save: () => undefined },
      metrics: memberMetrics(),
      firstStart: () => ({ id: 1n, clusterId: 2n, entries: [], hardState: { term: 1, vote: 0n, commit: 0 } }),
      segmentBytes: SEGMENT_BYTES,
      nowMs: () => clock.nowMs(),
      later: () => undefined,
      onFatal: (error) => errors.push(error),
    }),
    openHost: () => {
      let report: (error: Error) => void = () => undefined;
      return {
        watch: (onFatal) => void (report = onFatal),
        allocate: (bytes) => new Uint8Array(bytes),
        submit: () => report(new Error('the first write failed')),
        close: (done) => done(),
      };
    },
  });
  await expect(opening).rejects.toThrow('the first write failed');
  expect(errors).toHaveLength(1);
});
