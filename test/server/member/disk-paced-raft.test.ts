import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import { RAFT_DEFAULTS, RaftNode } from '../../../src/server/raft/index.ts';
import { DiskPacedRaft } from '../../../src/server/member/disk-paced-raft.ts';

const ELECTION_TICKS = 10;
const MOST_TICKS = 2 * ELECTION_TICKS;

function follower<Kind extends RaftNode>(Kind: new (...args: ConstructorParameters<typeof RaftNode>) => Kind): Kind {
  return new Kind(
    { ...RAFT_DEFAULTS, id: 1n, electionTicks: ELECTION_TICKS, random: seededRandom(1) },
    {
      hardState: { term: 1, vote: 0n, commit: 0 },
      confState: { voters: [1n, 2n, 3n], learners: [] },
      snapshot: { index: 0, term: 0, confState: { voters: [1n, 2n, 3n], learners: [] } },
      entries: [],
      applied: 0,
    },
  );
}

function pacedFollower() {
  const raft = follower(DiskPacedRaft);
  const saves: (() => void)[] = [];
  const disk = { save: (_write: unknown, done: () => void) => void saves.push(done), noteCommit: () => undefined };
  const log = raft.pacedBy(disk);
  const save = (done: () => void = () => undefined): void => log.save({ entries: [], mustSync: true }, done);
  const ticks = (count: number): void => {
    for (let i = 0; i < count; i++) raft.tick();
  };
  return { raft, save, ticks, finishSave: () => saves.shift()!() };
}

describe('pausing a raft node during WAL writes', () => {
  it('starts an election as usual while no WAL write is in progress', () => {
    const { ticks, raft } = pacedFollower();
    ticks(MOST_TICKS);
    expect(raft.hasReady()).toBe(true);
  });

  it("counts at most one election tick during a WAL write, like etcd's ticker", () => {
    const { ticks, raft, save, finishSave } = pacedFollower();
    save();
    ticks(10 * MOST_TICKS);
    finishSave();
    // Only one of these ticks was counted, so there is no candidate yet.
    ticks(ELECTION_TICKS - 2);
    expect(raft.hasReady()).toBe(false);
    ticks(MOST_TICKS);
    expect(raft.hasReady()).toBe(true);
  });

  it('withholds the next raft Ready until the WAL write has finished', () => {
    const { ticks, raft, save, finishSave } = pacedFollower();
    ticks(MOST_TICKS);
    save();
    expect(raft.hasReady()).toBe(false);
    let wasReady = false;
    finishSave();
    save(() => (wasReady = raft.hasReady()));
    finishSave();
    expect(wasReady).toBe(true);
  });

  it('a plain RaftNode counts every tick and reaches its election timeout (control case)', () => {
    const raft = follower(RaftNode);
    for (let i = 0; i < MOST_TICKS; i++) raft.tick();
    expect(raft.hasReady()).toBe(true);
  });
});
