import { describe, expect, it } from 'vitest';
import { TestCluster } from './cluster.ts';

describe('check-quorum (thesis 6.2)', () => {
  it('a leader that does not hear from a quorum for an election timeout steps down', () => {
    const cluster = new TestCluster([1n, 2n, 3n]);
    cluster.elect(1n);
    cluster.isolate(1n);
    // The first check still counts the answers from the election.
    cluster.tick(1n, 19);
    expect(cluster.raft(1n).status().role).toBe('leader');
    cluster.tick(1n);
    expect(cluster.raft(1n).status()).toMatchObject({ role: 'follower', leader: 0n, term: 1 });
  });

  it('the leader of a three-member cluster stays leader if only one follower responds', () => {
    const cluster = new TestCluster([1n, 2n, 3n]);
    cluster.elect(1n);
    cluster.isolate(3n);
    for (let i = 0; i < 40; i++) {
      cluster.tick(1n);
      cluster.settle();
    }
    expect(cluster.raft(1n).status().role).toBe('leader');
  });

  it('without check-quorum, an isolated leader does not step down', () => {
    const cluster = new TestCluster([1n, 2n, 3n], { checkQuorum: false });
    cluster.elect(1n);
    cluster.isolate(1n);
    cluster.tick(1n, 100);
    expect(cluster.raft(1n).status().role).toBe('leader');
  });
});

describe('pre-vote (thesis 9.6)', () => {
  it('a disconnected member does not raise its term, so it does not depose the leader when it is back', () => {
    const cluster = new TestCluster([1n, 2n, 3n]);
    cluster.elect(1n);
    cluster.isolate(3n);
    for (let i = 0; i < 200; i++) {
      for (const id of [1n, 2n, 3n]) cluster.tick(id);
      cluster.settle();
    }
    expect(cluster.raft(3n).status()).toMatchObject({ role: 'preCandidate', term: 1 });
    cluster.heal();
    for (let i = 0; i < 50; i++) {
      for (const id of [1n, 2n, 3n]) cluster.tick(id);
      cluster.settle();
    }
    expect(cluster.raft(1n).status()).toMatchObject({ role: 'leader', term: 1 });
    expect(cluster.raft(3n).status()).toMatchObject({ role: 'follower', leader: 1n, term: 1 });
  });

  it('without pre-vote, the leader steps down when it hears of a disconnected member’s later term', () => {
    const cluster = new TestCluster([1n, 2n, 3n], { preVote: false });
    cluster.elect(1n);
    cluster.isolate(3n);
    cluster.tick(3n, 100);
    cluster.settle();
    expect(cluster.raft(3n).status().term).toBeGreaterThan(1);
    cluster.heal();
    cluster.tick(1n);
    cluster.settle();
    expect(cluster.raft(1n).status()).toMatchObject({ role: 'follower', term: cluster.raft(3n).status().term });
  });
});
