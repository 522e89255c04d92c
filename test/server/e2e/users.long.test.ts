/** Users log in with etcdctl, the npm client and the JSON gateway. */
import { generateKeyPairSync } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Etcd3 } from 'etcd3';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { describeWithPeers } from '../../support/peers.ts';
import { ready, Workbench, type BenchMember } from './clusters/support/workbench.ts';

const [ROOT_PASSWORD, ALICE_PASSWORD] = ['root-passw0rd', 'alice-passw0rd'];

async function post({ clientUrl }: BenchMember, path: string, body: object, token?: string): Promise<Answer> {
  const headers = token === undefined ? {} : { Authorization: token };
  const answer = await fetch(`${clientUrl}/v3/${path}`, { method: 'POST', headers, body: JSON.stringify(body) });
  return { status: answer.status, ...((await answer.json()) as object) };
}

interface Answer {
  readonly status: number;
  readonly token?: string;
  readonly message?: string;
}

/** Adds root, and Alice, who may do everything with keys from `a` to before `b`. */
async function addUsers(member: BenchMember): Promise<void> {
  const perm = { permType: 'READWRITE', key: btoa('a'), range_end: btoa('b') };
  for (const [path, body] of [
    ['auth/user/add', { name: 'root', password: ROOT_PASSWORD }],
    ['auth/user/add', { name: 'alice', password: ALICE_PASSWORD }],
    ['auth/role/add', { name: 'a-keys' }],
    ['auth/role/grant', { name: 'a-keys', perm }],
    ['auth/user/grant', { user: 'alice', role: 'a-keys' }],
    ['auth/user/grant', { user: 'root', role: 'root' }],
    ['auth/enable', {}],
  ] as const) {
    expect(await post(member, path, body)).toMatchObject({ status: 200 });
  }
}

const range = { key: btoa('a') };
const login = async (member: BenchMember): Promise<string> =>
  (await post(member, 'auth/authenticate', { name: 'alice', password: ALICE_PASSWORD })).token!;

describe('users', () => {
  let bench: Workbench;
  let member: BenchMember;

  beforeAll(async () => {
    bench = new Workbench();
    member = await bench.member({ flags: ['--log-level=debug', '--warning-unary-request-duration=1ns'] });
    await addUsers(member);
  });
  afterAll(() => bench.close());

  it('log in through the JSON gateway', async () => {
    const token = await login(member);
    for (const sent of [token, `Bearer ${token}`]) {
      expect(await post(member, 'kv/range', range, sent)).toMatchObject({ status: 200 });
    }
    expect(await post(member, 'kv/range', { key: btoa('b') }, token)).toMatchObject({ status: 403 });
    expect(await post(member, 'kv/range', range, 'wrong')).toMatchObject({ status: 401 });
    expect(await post(member, 'kv/range', range)).toMatchObject({ status: 400 });
  });

  it('log in with the npm client', async () => {
    const client = new Etcd3({ hosts: member.endpoint, auth: { username: 'alice', password: ALICE_PASSWORD } });
    await client.put('a/npm').value('1');
    expect(await client.get('a/npm').string()).toBe('1');
    await expect(client.get('b')).rejects.toThrow('permission denied');
    client.close();
  });

  describeWithPeers(['etcdctl'], 'etcdctl', () => {
    it("authenticates with --user, and is limited to that user's permissions", async () => {
      const ctl = (...args: string[]) => bench.ctl([member], args);
      const alice = `--user=alice:${ALICE_PASSWORD}`;
      expect(await ctl(alice, 'put', 'a', '1')).toMatchObject({ code: 0, stdout: 'OK\n' });
      expect((await ctl(alice, 'put', 'b', '1')).stderr).toMatch('permission denied');
      expect((await ctl('--user=alice:wrong', 'get', 'a')).stderr).toMatch('authentication failed');
      expect((await ctl('get', 'a')).stderr).toMatch('user name is empty');
      const root = `--user=root:${ROOT_PASSWORD}`;
      expect((await ctl(root, 'user', 'get', 'alice')).stdout).toBe('User: alice\nRoles: a-keys\n');
      expect((await ctl(root, 'role', 'get', 'a-keys')).stdout).toMatch('\t[a, b)');
      expect(await ctl(root, 'endpoint', 'health')).toMatchObject({ code: 0 });
    });
  });

  it('never have their plaintext passwords written to the log or the WAL', () => {
    const wal = join(member.dataDir, 'member', 'wal');
    const files = readdirSync(wal).map((name) => readFileSync(join(wal, name)));
    const log = member.process.lines.map((line) => JSON.stringify(line)).join('\n');
    expect(log).toMatch('/etcdserverpb.Auth/Authenticate');
    const isOnDisk = (text: string): boolean => files.some((file) => file.includes(text));
    expect(isOnDisk('alice')).toBe(true);
    for (const password of [ROOT_PASSWORD, ALICE_PASSWORD]) {
      expect(log).not.toMatch(password);
      expect(isOnDisk(password)).toBe(false);
    }
    expect(log).not.toMatch(/[a-zA-Z]{16}\.\d+/);
  });

  it('can still use their JWTs after the member restarts', async () => {
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const key = join(bench.root, 'jwt.key');
    writeFileSync(key, privateKey.export({ type: 'pkcs8', format: 'pem' }));
    const signed = await bench.member({ flags: [`--auth-token=jwt,sign-method=ES256,priv-key=${key}`] }, 'signed');
    await addUsers(signed);
    const token = await login(signed);
    expect(token.split('.')).toHaveLength(3);
    await signed.process.kill();
    signed.process.start();
    await ready(signed);
    expect(await post(signed, 'kv/range', range, token)).toMatchObject({ status: 200 });
    expect(await post(signed, 'kv/range', range, `${token}x`)).toMatchObject({ status: 401 });
  });
});
