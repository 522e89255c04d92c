import { describe, expect, it } from 'vitest';
import type { Applied } from '../../../src/server/mvcc/index.ts';
import {
  CONF_ADD_VOTER,
  CONF_REMOVE,
  ENTRY_CONF_CHANGE,
  encodeConfChange,
  type EntryType,
} from '../../../src/server/raft/index.ts';
import { ENTRY_NORMAL } from '../../../src/server/raft/types.ts';
import { MemberRemovedError, memberToJson } from '../../../src/server/peer/membership.ts';
import type { MemberServices } from '../../../src/server/start/services.ts';
import { codecs } from '../../../src/common/wire/messages/index.ts';
import { LeaderRequests, PEER_OPERATIONS } from '../../../src/server/member/forwarding.ts';
import { MemberClient } from '../support/member-client.ts';
import { SETTINGS } from '../../support/member-parts.ts';
import { MemoryCluster } from '../../support/memory-cluster.ts';

const KEY = 'k';

function put(services: MemberServices, key: string, value: string): { outcome: string } {
  const result = { outcome: 'waiting' };
  services.member.propose('put', codecs.PutRequest.encode({ key, value: Buffer.from(value) }), {
    applied: ({ error }: Applied) => (result.outcome = error?.message ?? 'ok'),
    failed: (error) => (result.outcome = error.message),
  });
  return result;
}

function read(services: MemberServices, key: string): string | undefined {
  const request = codecs.RangeRequest.decode(codecs.RangeRequest.encode({ key }));
  const [kv] = services.member.store.range(request).kvs;
  return kv === undefined ? undefined : Buffer.from(codecs.KeyValue.decode(kv).value).toString();
}

describe('a new cluster', () => {
  it('has a leader long before an election timeout', () => {
    const cluster = new MemoryCluster(3, {}, undefined, undefined, true);
    cluster.clock.advance(SETTINGS.heartbeatMs);
    expect(cluster.leader).toBeDefined();
    expect(cluster.fatal).toEqual([]);
  });
});

describe('one member', () => {
  it('acknowledges a put only after the sync, and still holds it after a crash', () => {
    const cluster = new MemoryCluster(1);
    const leader = cluster.elect();
    const result = put(leader, KEY, 'v1');
    cluster.clock.settle();
    expect(result.outcome).toBe('waiting');
    cluster.clock.advance(2);
    expect(result.outcome).toBe('ok');
    cluster.crash(0);
    cluster.start(0);
    expect(read(cluster.elect(), KEY)).toBe('v1');
    expect(cluster.fatal).toEqual([]);
  });

  it('skips malformed raft entries, and can restart with them in its log', () => {
    const cluster = new MemoryCluster(1);
    const leader = cluster.elect();
    // A request of 127 bytes of which one is there, and a put whose field `lease` is cut short.
    leader.member.proposeEntries([Buffer.of(0x22, 0x7f, 1), Buffer.of(0x22, 2, 0x18, 0x80)]);
    cluster.clock.advance(20);
    leader.member.proposeConfChange({ id: 1n, type: CONF_ADD_VOTER, member: 7n, context: Buffer.from('{') });
    cluster.clock.advance(20);
    const after = put(leader, KEY, 'v1');
    cluster.clock.advance(20);
    expect(after.outcome).toBe('ok');
    cluster.crash(0);
    cluster.start(0);
    const restarted = cluster.elect();
    expect(read(restarted, KEY)).toBe('v1');
    expect(restarted.member.parts.raft.status().confState.voters).toHaveLength(1);
    expect(cluster.fatal).toEqual([]);
  });

  it('includes the time to reach the disk in the duration of a backend commit', () => {
    const cluster = new MemoryCluster(1, {}, undefined, 40);
    const leader = cluster.elect();
    put(leader, KEY, 'v1');
    cluster.clock.advance(500);
    const text = leader.member.parts.metrics.registry.expose();
    const [, count] = /^etcd_disk_backend_commit_duration_seconds_count (\d+)$/m.exec(text)!;
    const [, seconds] = /^etcd_disk_backend_commit_duration_seconds_sum (\S+)$/m.exec(text)!;
    expect(Number(count)).toBeGreaterThan(0);
    expect(Number(seconds)).toBeCloseTo(Number(count) * 0.04, 9);
  });

  it('applies only the entries that the backend lacks after a restart', () => {
    const cluster = new MemoryCluster(1);
    const leader = cluster.elect();
    for (let i = 0; i < 50; i++) {
      put(leader, KEY, `v${i}`);
      cluster.clock.advance(20);
    }
    cluster.crash(0);
    cluster.start(0);
    const again = cluster.elect();
    expect(read(again, KEY)).toBe('v49');
    expect(again.member.store.currentRevision).toBe(51);
  });

  it('compacts its log at snapshots, and restarts from them', () => {
    const cluster = new MemoryCluster(1, { snapshotCount: 100, snapshotCatchupEntries: 10 });
    const leader = cluster.elect();
    for (let i = 0; i < 500; i++) {
      put(leader, KEY, `v${i}`);
      cluster.clock.advance(10);
    }
    expect(leader.member.parts.raft.status().compactedIndex).toBeGreaterThan(300);
    cluster.crash(0);
    cluster.start(0);
    expect(read(cluster.elect(), KEY)).toBe('v499');
  });
});

describe('the members of a cluster', () => {
  it('replicate writes sent to the leader or a follower, and survive the loss of the leader', () => {
    const cluster = new MemoryCluster(3);
    const leader = cluster.elect();
    const follower = [0, 1, 2].map((i) => cluster.services(i)).find((services) => services !== leader)!;
    const results = [put(leader, 'a', '1'), put(follower, 'b', '2')];
    cluster.clock.advance(500);
    expect(results.map(({ outcome }) => outcome)).toEqual(['ok', 'ok']);
    for (const i of [0, 1, 2])
      expect([read(cluster.services(i), 'a'), read(cluster.services(i), 'b')]).toEqual(['1', '2']);

    const index = [0, 1, 2].find((i) => cluster.services(i) === leader)!;
    cluster.crash(index);
    const next = cluster.elect();
    const later = put(next, 'c', '3');
    cluster.clock.advance(500);
    expect(later.outcome).toBe('ok');
    cluster.start(index);
    cluster.clock.advance(2000);
    expect(['a', 'b', 'c'].map((key) => read(cluster.services(index), key))).toEqual(['1', '2', '3']);
    expect(cluster.fatal).toEqual([]);
  });

  it("queue a follower's request until the leader is reachable", () => {
    const cluster = new MemoryCluster(3);
    const leader = cluster.elect();
    const follower = [0, 1, 2].map((i) => cluster.services(i)).find((services) => services !== leader)!;
    const way = `${follower.member.parts.id}>${leader.member.parts.id}`;
    cluster.cut.add(way);
    const late = put(follower, 'a', '1');
    cluster.clock.advance(400);
    cluster.cut.delete(way);
    const next = put(follower, 'b', '2');
    cluster.clock.advance(400);
    expect([late.outcome, next.outcome]).toEqual(['ok', 'ok']);
  });

  it('persist a member removal even if both members of a two-member cluster crash right after it', () => {
    const cluster = new MemoryCluster(2);
    const leader = cluster.elect();
    const [stays, leaves] = leader === cluster.services(0) ? [0, 1] : [1, 0];
    const { member } = leader;
    const removed = cluster.services(leaves).member.parts.id;
    const id = member.changes.register(() => undefined);
    member.proposeConfChange({ id, type: CONF_REMOVE, member: removed, context: new Uint8Array(0) });
    // Long enough to apply the removal, but not for the backend's next commit.
    for (let i = 0; i < 50 && member.parts.membership.get(removed) !== undefined; i++) cluster.clock.advance(1);
    cluster.clock.advance(10);
    // The removed member never comes back.
    cluster.crash(leaves);
    cluster.crash(stays);
    cluster.start(stays);
    const alone = cluster.elect();
    const result = put(alone, KEY, 'alone');
    cluster.clock.advance(500);
    expect(result.outcome).toBe('ok');
  });

  it('send a snapshot to a member whose next entries are compacted', () => {
    const cluster = new MemoryCluster(3, { snapshotCount: 50, snapshotCatchupEntries: 5 });
    const leader = cluster.elect();
    const index = [0, 1, 2].find((i) => cluster.services(i) !== leader)!;
    cluster.crash(index);
    for (let i = 0; i < 200; i++) {
      put(leader, KEY, `v${i}`);
      cluster.clock.advance(20);
    }
    cluster.start(index);
    cluster.clock.advance(5000);
    const member = cluster.services(index).member;
    expect(read(cluster.services(index), KEY)).toBe('v199');
    expect(member.store.currentRevision).toBe(leader.member.store.currentRevision);
    expect(member.parts.membership.list().map(({ name }) => name)).toEqual(
      leader.member.parts.membership.list().map(({ name }) => name),
    );
    put(leader, KEY, 'last');
    cluster.clock.advance(500);
    expect(read(cluster.services(index), KEY)).toBe('last');
    cluster.crash(index);
    cluster.start(index);
    cluster.clock.advance(2000);
    expect(read(cluster.services(index), KEY)).toBe('last');
    expect(cluster.fatal).toEqual([]);
  });

  it('a stopped member ignores a snapshot whose installation finishes after the stop', () => {
    const cluster = new MemoryCluster(3, { snapshotCount: 50, snapshotCatchupEntries: 5 });
    cluster.elect();
    const behind = [0, 1, 2].find((i) => !cluster.services(i).member.isLeader)!;
    cluster.crash(behind);
    const leader = cluster.elect();
    for (let i = 0; i < 200; i++) {
      put(leader, KEY, `v${i}`);
      cluster.clock.advance(5);
    }
    cluster.start(behind);
    const backend = cluster.backend(behind);
    let install: (() => void) | undefined;
    const restore = backend.restore.bind(backend);
    backend.restore = () => {
      const restored = restore();
      return { ...restored, finish: (done) => (install = () => restored.finish(done)) };
    };
    cluster.clock.advance(3000);
    const { member } = cluster.services(behind);
    const { store } = member;
    cluster.services(behind).stop();
    install!();
    expect(member.store).toBe(store);
    expect(cluster.fatal).toEqual([]);
  });

  it('need only one snapshot for a member, even if many entries are written while it is sent', () => {
    const cluster = new MemoryCluster(3, { snapshotCount: 50, snapshotCatchupEntries: 5 });
    const leader = cluster.elect();
    const index = [0, 1, 2].find((i) => cluster.services(i) !== leader)!;
    const write = (times: number): void => {
      for (let i = 0; i < times; i++) {
        put(leader, KEY, `v${i}`);
        cluster.clock.advance(10);
      }
    };
    cluster.crash(index);
    write(200);
    cluster.start(index);
    cluster.snapshotMs = 3000;
    write(1000);
    expect(cluster.snapshotsSent).toBe(1);
    const { member } = cluster.services(index);
    expect(leader.member.appliedIndex - member.appliedIndex).toBeLessThan(10);
    // The entries that were kept for it are compacted after the delay.
    cluster.clock.advance(1000);
    write(50);
    const { compactedIndex, applied } = leader.member.parts.raft.status();
    expect(applied - compactedIndex).toBeLessThan(110);
    expect(cluster.fatal).toEqual([]);
  });

  it('publish their names and client URLs', () => {
    const cluster = new MemoryCluster(3);
    const leader = cluster.elect();
    cluster.clock.advance(1000);
    expect(
      leader.member.parts.membership
        .list()
        .map(({ name, clientUrls }) => [name, clientUrls[0]])
        .sort(),
    ).toEqual([
      ['m1', 'http://m1:2379'],
      ['m2', 'http://m2:2379'],
      ['m3', 'http://m3:2379'],
    ]);
  });
});

describe('the remaining member when one of two is removed', () => {
  /** A cluster of two, one of which is being removed, and the index of each. */
  function removing(leaving: string): { cluster: MemoryCluster; stays: number; leaves: number } {
    const cluster = new MemoryCluster(2);
    const { member } = cluster.elect();
    const leads = cluster.services(0).member === member ? 0 : 1;
    const leaves = leaving === 'leader' ? leads : 1 - leads;
    const removed = cluster.services(leaves).member.parts.id;
    const id = member.changes.register(() => undefined);
    member.proposeConfChange({ id, type: CONF_REMOVE, member: removed, context: new Uint8Array(0) });
    put(cluster.services(leads), KEY, 'on the way');
    return { cluster, stays: 1 - leaves, leaves };
  }

  it('can accept writes alone once MemberRemove for the leader has returned, even after a crash', () => {
    for (let crashMs = 0; crashMs <= 200; crashMs += 5) {
      const cluster = new MemoryCluster(2, { strictReconfigCheck: false });
      const leader = cluster.elect();
      const [stays, leaves] = leader === cluster.services(0) ? [1, 0] : [0, 1];
      const answer = new MemberClient(leader, cluster.clock).unary('memberRemove', { id: leader.member.parts.id });
      cluster.clock.advance(crashMs);
      const isSaid = answer.answer !== undefined;
      // An operator deletes the removed member after the answer, and the other one crashes at the same time.
      if (isSaid) cluster.crash(leaves);
      cluster.crash(stays);
      cluster.start(stays);
      cluster.clock.advance(5000);
      const result = put(cluster.services(stays), KEY, 'alone');
      cluster.clock.advance(5000);
      expect([crashMs, isSaid || crashMs < 200, result.outcome]).toEqual([crashMs, true, 'ok']);
    }
  });

  it.each(['leader', 'follower'])(
    'leads alone after the removed %s has stopped itself within one election timeout',
    (leaving) => {
      const { cluster, stays } = removing(leaving);
      cluster.clock.advance(SETTINGS.electionMs);
      expect(cluster.fatal.map(({ message }) => message)).toEqual([new MemberRemovedError().message]);
      cluster.clock.advance(2 * SETTINGS.electionMs);
      expect(cluster.services(stays).member.isLeader).toBe(true);
    },
  );

  it.each(['leader', 'follower'])(
    'can lead alone after a crash at any time during the removal of the %s',
    (leaving) => {
      // The removal is committed, sent, persisted and applied within this time.
      for (let crashMs = 0; crashMs <= 40; crashMs++) {
        const { cluster, stays, leaves } = removing(leaving);
        cluster.clock.advance(crashMs);
        cluster.crash(stays);
        cluster.clock.advance(5000);
        // The removed member never comes back.
        if (cluster.fatal.length > 0) cluster.crash(leaves);
        cluster.start(stays);
        cluster.clock.advance(5000);
        const result = put(cluster.services(stays), KEY, 'alone');
        cluster.clock.advance(5000);
        expect([crashMs, result.outcome]).toEqual([crashMs, 'ok']);
      }
    },
  );
});

it('rejects malformed forwarded requests and responses', () => {
  const { member } = new MemoryCluster(1).elect();
  const requests = new LeaderRequests(member);
  const answers: unknown[] = [];
  const operation = requests.register({
    code: PEER_OPERATIONS.hashKV,
    request: 'HashKVRequest',
    response: 'HashKVResponse',
    answer: () => answers.push('handled'),
  });
  requests.onForward(Buffer.of(PEER_OPERATIONS.hashKV, 0x08), (answer) => answers.push(answer[0]));
  member.parts.transport.forward = (_to, _request, _timeoutMs, done) => done(Buffer.of(0, 0x08));
  requests.askMember(2n, operation, { revision: 0 }, 1, (answer) => answers.push((answer as Error).message));
  expect(answers).toEqual([1, 'etcdserver: request timed out']);
});

describe('an invalid proposal received on the peer port', () => {
  const request: EntryType = ENTRY_NORMAL;
  const change: EntryType = ENTRY_CONF_CHANGE;
  const txn = codecs.TxnRequest.encode({ success: [{ requestPut: { key: '' } }] });
  const context = Buffer.from(memberToJson({ id: 8n, name: '', peerUrls: [], clientUrls: [], isLearner: false }));

  it.each<[string, EntryType, Uint8Array]>([
    ['invalid protobuf', request, Buffer.of(0xff, 0xff)],
    ['an empty entry', request, Buffer.alloc(0)],
    ['a request that is cut short', request, Buffer.of(0x22, 0x7f, 1)],
    ['a put that cannot be decoded', request, Buffer.of(0x22, 2, 0x18, 0x80)],
    ['a put without a key', request, Buffer.of(0x22, 0)],
    ['a transaction with an empty key', request, Buffer.concat([Buffer.of(0x32, txn.length), txn])],
    ['a malformed membership change', change, Buffer.of(0x28)],
    ['a member addition without member metadata', change, addition(7n, Buffer.alloc(0))],
    ['a member addition whose metadata has a different ID', change, addition(7n, context)],
  ])('is refused before it gets into the log: %s', (_name, entryType, data) => {
    const cluster = new MemoryCluster(3);
    const leader = cluster.elect();
    cluster.clock.advance(500);
    const { member } = leader;
    const { lastIndex } = member.parts.raft.status();
    const [stranger] = member.parts.membership.list().filter(({ id }) => id !== member.parts.id);
    const envelope = { type: 'propose', from: stranger!.id, to: member.parts.id, term: member.term } as const;
    member.step({ ...envelope, session: 1, sequence: 1, entryType, data: [data] });
    cluster.clock.advance(500);
    expect(member.parts.raft.status().lastIndex).toBe(lastIndex);
    expect(cluster.fatal).toEqual([]);
  });

  function addition(member: bigint, record: Uint8Array): Uint8Array {
    return encodeConfChange({ id: 1n, type: CONF_ADD_VOTER, member, context: record });
  }
});
