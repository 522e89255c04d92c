import { describe, expect, it } from 'vitest';
import { PermissionType } from '../../../src/common/api/index.ts';
import { MemoryCluster } from '../../support/memory-cluster.ts';
import { MemberClient, type PendingCall } from '../support/member-client.ts';

const bytes = (value: string): Buffer => Buffer.from(value);

/** A cluster with authentication. Alice may read and write keys from `a` to before `b`. */
function setUp(size = 3) {
  const cluster = new MemoryCluster(size, { snapshotCount: 50, snapshotCatchupEntries: 5 });
  cluster.elect();
  const clientOf = (i: number): MemberClient => new MemberClient(cluster.services(i), cluster.clock);
  const end = <A>(call: PendingCall<A>): string => {
    cluster.clock.advance(100);
    return call.failure?.message ?? (call.answer === undefined ? 'waits' : 'ok');
  };
  const done = <A>(call: PendingCall<A>): A => {
    expect(end(call)).toBe('ok');
    return call.answer!;
  };
  const login = (client: MemberClient, name: string, password: string): string =>
    (client.token = done(client.unary('authenticate', { name, password })).token);
  const root = clientOf(0);
  const perm = { permType: PermissionType.READWRITE, key: 'a', rangeEnd: 'b' };
  done(root.unary('userAdd', { name: 'root', password: 'r' }));
  done(root.unary('userAdd', { name: 'alice', password: 'a' }));
  done(root.unary('roleAdd', { name: 'a-keys' }));
  done(root.unary('roleGrantPermission', { name: 'a-keys', perm }));
  done(root.unary('userGrantRole', { user: 'alice', role: 'a-keys' }));
  done(root.unary('userGrantRole', { user: 'root', role: 'root' }));
  done(root.unary('authEnable', {}));
  login(root, 'root', 'r');
  return { cluster, clientOf, end, done, login, root };
}

const DENIED = 'etcdserver: permission denied';
const BAD_TOKEN = 'etcdserver: invalid auth token';

describe('a cluster with users', () => {
  it("accepts a token on every member, and enforces the user's permissions", () => {
    const { clientOf, end, login } = setUp();
    const token = login(clientOf(1), 'alice', 'a');
    for (const i of [0, 1, 2]) {
      const client = clientOf(i);
      client.token = token;
      expect(end(client.unary('put', { key: 'a1', value: bytes('x') }))).toBe('ok');
      expect(end(client.unary('put', { key: 'b', value: bytes('x') }))).toBe(DENIED);
      expect(end(client.unary('range', { key: 'a', rangeEnd: 'b' }))).toBe('ok');
      expect(end(client.unary('range', { key: 'a', rangeEnd: 'c' }))).toBe(DENIED);
    }
  });

  it('accepts a token on a member that has not yet applied the login', () => {
    const { cluster, clientOf, end, login } = setUp();
    const leader = [0, 1, 2].find((i) => cluster.services(i) === cluster.leader)!;
    const slow = (leader + 1) % 3;
    const id = (i: number) => cluster.services(i).member.parts.id;
    const client = clientOf(slow);
    cluster.cut.add(`${id(leader)}>${id(slow)}`);
    client.token = login(clientOf(leader), 'alice', 'a');
    const put = client.unary('put', { key: 'a1', value: bytes('x') });
    expect(end(put)).toBe('waits');
    cluster.cut.clear();
    cluster.clock.advance(1000);
    expect(end(put)).toBe('ok');
  });

  it('denies access immediately after a role is revoked or the password changes', () => {
    const { clientOf, done, end, login, root } = setUp();
    const alice = clientOf(1);
    login(alice, 'alice', 'a');
    done(root.unary('userRevokeRole', { name: 'alice', role: 'a-keys' }));
    expect(end(alice.unary('put', { key: 'a1', value: bytes('x') }))).toBe(DENIED);
    done(root.unary('userGrantRole', { user: 'alice', role: 'a-keys' }));
    expect(end(alice.unary('put', { key: 'a1', value: bytes('x') }))).toBe('ok');
    done(root.unary('userChangePassword', { name: 'alice', password: 'new' }));
    expect(end(alice.unary('put', { key: 'a1', value: bytes('x') }))).toBe(BAD_TOKEN);
    login(alice, 'alice', 'new');
    expect(end(alice.unary('put', { key: 'a1', value: bytes('x') }))).toBe('ok');
  });

  it('expires an idle token after its TTL, but not a token in use', () => {
    const { cluster, clientOf, end, login } = setUp();
    const [busy, idle] = [clientOf(0), clientOf(0)];
    login(busy, 'alice', 'a');
    // Before that, both would get the same token.
    cluster.clock.advance(1000);
    login(idle, 'alice', 'a');
    for (let i = 0; i < 4; i++) {
      cluster.clock.advance(100_000);
      expect(end(busy.unary('range', { key: 'a1' }))).toBe('ok');
    }
    expect(end(idle.unary('range', { key: 'a1' }))).toBe(BAD_TOKEN);
  });

  it('gives one token to all logins of a user in the same second, so that they do not fill the memory', () => {
    const { cluster, clientOf, end, login, root, done } = setUp();
    const client = clientOf(1);
    const tokens = new Set(Array.from({ length: 5 }, () => login(client, 'alice', 'a')));
    expect(tokens.size).toBe(1);
    expect(end(client.unary('range', { key: 'a1' }))).toBe('ok');
    cluster.clock.advance(1000);
    tokens.add(login(client, 'alice', 'a'));
    expect(tokens.size).toBe(2);
    // A changed password ends the token, also for those who log in at the same moment.
    done(root.unary('userChangePassword', { name: 'alice', password: 'new' }));
    tokens.add(login(client, 'alice', 'new'));
    expect(tokens.size).toBe(3);
    expect(end(client.unary('range', { key: 'a1' }))).toBe('ok');
  });

  it('deletes the keys of a non-root user when their lease expires', () => {
    const { cluster, clientOf, done, login, root } = setUp();
    const alice = clientOf(0);
    login(alice, 'alice', 'a');
    done(alice.unary('leaseGrant', { id: 7n, ttl: 2 }));
    done(alice.unary('put', { key: 'a1', lease: 7n }));
    cluster.clock.advance(5000);
    expect(done(root.unary('range', { key: 'a1' })).count).toBe(0);
  });

  it('keeps its users after a restart of all members', () => {
    const { cluster, clientOf, end, login } = setUp();
    cluster.clock.advance(1000);
    for (const i of [0, 1, 2]) cluster.crash(i);
    for (const i of [0, 1, 2]) cluster.start(i);
    cluster.elect();
    const client = clientOf(2);
    expect(end(client.unary('range', { key: 'a1' }))).toBe('etcdserver: user name is empty');
    login(client, 'alice', 'a');
    expect(end(client.unary('range', { key: 'a1' }))).toBe('ok');
    expect(end(client.unary('range', { key: 'b' }))).toBe(DENIED);
  });

  it('replicates users to a member that catches up from a snapshot', () => {
    const { cluster, clientOf, done, end, login, root } = setUp();
    const late = [1, 2].find((i) => cluster.services(i) !== cluster.leader)!;
    cluster.crash(late);
    done(root.unary('userDelete', { name: 'alice' }));
    done(root.unary('userAdd', { name: 'bob', password: 'b' }));
    for (let i = 0; i < 200; i++) done(root.unary('put', { key: 'a', value: bytes(String(i)) }));
    const before = cluster.snapshotsSent;
    cluster.start(late);
    cluster.clock.advance(3000);
    expect(cluster.snapshotsSent).toBeGreaterThan(before);
    const client = clientOf(late);
    login(client, 'bob', 'b');
    expect(end(client.unary('range', { key: 'a', serializable: true }))).toBe(DENIED);
    expect(end(client.unary('authenticate', { name: 'alice', password: 'a' }))).toMatch('authentication failed');
  });
});
