import { describe, expect, it } from 'vitest';
import { bytes, TestCluster } from './cluster.ts';

describe('linearizable reads by ReadIndex (thesis 6.4)', () => {
  it('are answered only after a quorum has confirmed the leader', () => {
    const cluster = new TestCluster([1n, 2n, 3n]);
    cluster.elect(1n);
    cluster.raft(1n).readIndex(5);
    cluster.drain(1n);
    expect(cluster.get(1n).reads).toEqual([]);
    cluster.settle();
    expect(cluster.get(1n).reads).toEqual([{ context: 5, index: 1 }]);
  });

  it('a partitioned leader serves no reads, and forwards them to the new leader after healing', () => {
    const cluster = new TestCluster([1n, 2n, 3n], { preVote: false, checkQuorum: false });
    cluster.elect(1n);
    cluster.isolate(1n);
    cluster.elect(2n);
    cluster.raft(2n).propose([bytes('new')]);
    cluster.settle();
    cluster.raft(1n).readIndex(5);
    cluster.settle();
    expect(cluster.get(1n).reads).toEqual([]);
    cluster.heal();
    cluster.tick(2n);
    cluster.settle();
    cluster.tick(1n);
    cluster.settle();
    expect(cluster.get(1n).reads).toEqual([{ context: 5, index: 3 }]);
  });

  it.each([1n, 3n])('reads on member %s wait until the leader, member 1, has committed in its term', (reader) => {
    const cluster = new TestCluster([1n, 2n, 3n]);
    cluster.passes = (message) => message.type !== 'appendAnswer';
    cluster.elect(1n);
    cluster.raft(reader).readIndex(5);
    cluster.tick(1n);
    cluster.settle();
    expect(cluster.get(reader).reads).toEqual([]);
    cluster.heal();
    cluster.tick(1n);
    cluster.settle();
    expect(cluster.get(reader).reads).toEqual([{ context: 5, index: 1 }]);
  });

  it('heartbeat responses from an earlier round do not confirm a later read', () => {
    const cluster = new TestCluster([1n, 2n, 3n]);
    cluster.elect(1n);
    cluster.raft(1n).readIndex(5);
    cluster.drain(1n);
    cluster.wire = [];
    cluster.raft(1n).readIndex(6);
    cluster.drain(1n);
    cluster.raft(1n).step({ type: 'heartbeatAnswer', from: 2n, to: 1n, term: 1, commit: 1, readRound: 1 });
    cluster.drain(1n);
    expect(cluster.get(1n).reads).toEqual([{ context: 5, index: 1 }]);
  });

  it('all waiting reads share one round of heartbeats', () => {
    const cluster = new TestCluster([1n, 2n, 3n]);
    cluster.elect(1n);
    for (let context = 0; context < 1000; context++) cluster.raft(1n).readIndex(context);
    cluster.drain(1n);
    expect(cluster.wire.filter((message) => message.type === 'heartbeat')).toHaveLength(2);
    cluster.settle();
    expect(cluster.get(1n).reads).toHaveLength(1000);
  });

  it('a follower sends its reads to the leader in one message, and repeats it until it is answered', () => {
    const cluster = new TestCluster([1n, 2n, 3n]);
    cluster.elect(1n);
    for (let context = 0; context < 1000; context++) cluster.raft(3n).readIndex(context);
    cluster.drain(3n);
    expect(cluster.wire.filter((message) => message.type === 'readIndex')).toHaveLength(1);
    cluster.wire = [];
    cluster.tick(3n);
    cluster.settle();
    expect(cluster.get(3n).reads).toHaveLength(1000);
    cluster.tick(3n, 3);
    cluster.settle();
    expect(cluster.get(3n).reads).toHaveLength(1000);
  });

  it("a follower's read needs no heartbeat round if the follower and leader form a majority", () => {
    for (const { voters, heartbeats } of [
      { voters: [1n, 2n, 3n], heartbeats: 0 },
      { voters: [1n, 2n, 3n, 4n], heartbeats: 3 },
    ]) {
      const cluster = new TestCluster(voters);
      cluster.elect(1n);
      cluster.raft(3n).readIndex(5);
      cluster.drain(3n);
      const [request] = cluster.wire;
      cluster.wire = [];
      cluster.raft(1n).step(request!);
      cluster.drain(1n);
      expect(cluster.wire.filter(({ type }) => type === 'heartbeat')).toHaveLength(heartbeats);
      cluster.settle();
      expect(cluster.get(3n).reads).toEqual([{ context: 5, index: 1 }]);
    }
  });

  it('a member ignores the response to a ReadIndex request that it sent before a restart', () => {
    const cluster = new TestCluster([1n, 2n, 3n]);
    cluster.elect(1n);
    cluster.raft(3n).readIndex(5);
    cluster.drain(3n);
    cluster.raft(3n).step({ type: 'readIndexAnswer', from: 1n, to: 3n, term: 1, session: 1, request: 1, index: 0 });
    cluster.drain(3n);
    expect(cluster.get(3n).reads).toEqual([]);
  });

  it('a single voter serves reads without a heartbeat round', () => {
    const cluster = new TestCluster([1n]);
    cluster.elect(1n);
    cluster.raft(1n).readIndex(5);
    cluster.drain(1n);
    expect(cluster.get(1n).reads).toEqual([{ context: 5, index: 1 }]);
  });

  it('reads are rejected above the limit of pending reads', () => {
    const cluster = new TestCluster([1n, 2n, 3n], { maxPendingReads: 2 });
    expect([1, 2, 3].map((context) => cluster.raft(1n).readIndex(context))).toEqual([true, true, false]);
  });
});
