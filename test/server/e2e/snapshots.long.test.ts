/** Moves data between the bundled server and a real etcd, in both directions, with etcd's own tools. */
import { copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { describeWithPeers } from '../../support/peers.ts';
import { addMember, grow, runOnFile } from './clusters/support/etcdctl.ts';
import { ready, Workbench, type BenchMember } from './clusters/support/workbench.ts';

describeWithPeers(['etcd', 'etcdctl'], 'saving, restoring and importing data', () => {
  let bench: Workbench;
  beforeEach(() => {
    bench = new Workbench();
  });
  afterEach(() => bench.close());

  it.each([
    ['etcd', 'bundled'],
    ['bundled', 'etcd'],
  ] as const)(
    'the %s server starts with the same data from a snapshot saved by the %s server',
    async (target, source) => {
      const member = await bench.member({ program: source }, 'source');
      await fill(member);
      const file = await save(member);
      const content = await contentOf(member);
      await member.process.terminate();
      const restored = await bench.planCluster(1, { program: target });
      restore(file, restored[0]!);
      await start(restored);
      expect(await contentOf(restored[0]!)).toEqual(content);
      await ctl(restored[0]!, 'put', 'written-later', 'x');
    },
  );

  it('starts the bundled server on the data directory of a stopped etcd, and keeps its data', async () => {
    const flags = ['--snapshot-count=20'];
    const member = await bench.member({ program: 'etcd', flags });
    await fill(member);
    const content = await contentOf(member);
    await member.process.terminate();
    const taken = await bench.member({ dataDir: member.dataDir, flags });
    expect(await contentOf(taken)).toEqual(content);
    await ctl(taken, 'put', 'written-later', 'x');
    await taken.process.terminate();
    const again = await bench.member({ dataDir: member.dataDir, flags });
    expect(await ctl(again, 'get', 'written-later', '--print-value-only')).toBe('x\n');
  });

  it('starts a promoted member as a voter even if the imported database marks it as a learner', async () => {
    const member = await bench.member({});
    await ctl(member, 'put', 'a', 'x');
    const file = readFileSync(await save(member), 'latin1');
    await member.process.terminate();
    // The length of the record stays the same. The checksum of 32 bytes at the end is left out.
    const changed = file.replaceAll(/"name":"m1","clientURLs":\[.*?\]/g, (found) =>
      '"isLearner":true'.padEnd(found.length),
    );
    expect(changed).not.toBe(file);
    const database = join(member.dataDir, 'member/snap/db');
    rmSync(database, { recursive: true });
    writeFileSync(database, changed.slice(0, -32), 'latin1');
    const taken = await bench.member({ dataDir: member.dataDir });
    expect(await ctl(taken, 'get', 'a', '--print-value-only')).toBe('x\n');
    expect(await ctl(taken, 'member', 'list')).toMatch(/, false\n$/);
  });

  it('restores three members, from a restored data directory or a plain copy of the snapshot', async () => {
    const member = await bench.member({}, 'source');
    await fill(member);
    const file = await save(member);
    const content = await contentOf(member);
    await member.process.terminate();
    const restored = await bench.planCluster(3);
    for (const [i, each] of restored.entries()) (i === 0 ? restore : copy)(file, each);
    await start(restored);
    await ctl(restored[0]!, 'put', 'written-later', 'x');
    for (const each of restored) {
      const { keys, ...rest } = await contentOf(each);
      expect({ ...rest, keys: keys.filter(({ key }) => key !== encoded('written-later')) }).toEqual(content);
    }
  });

  it.each(['a copy of the snapshot', 'etcdutl snapshot restore'])(
    'replicates the data to a new member of a cluster that was restored with %s',
    async (how) => {
      const member = await bench.member({}, 'source');
      await fill(member);
      const file = await save(member);
      const content = await contentOf(member);
      await member.process.terminate();
      const [first] = (await bench.planCluster(1)) as [BenchMember];
      if (how === 'etcdutl snapshot restore') restore(file, first);
      else copy(file, first);
      await start([first]);
      const { member: joined } = await grow(bench, [first], 'm2');
      expect(await contentOf(joined)).toEqual(content);
    },
  );

  it('refuses to start a member from a snapshot file if it joins a running cluster', async () => {
    const member = await bench.member({});
    const file = await save(member);
    const { member: joining } = await addMember(bench, [member], 'm2');
    copy(file, joining);
    joining.process.start();
    await joining.process.waitForLine(/only a new cluster can begin with a snapshot/, 60_000);
  });

  it('refuses a damaged snapshot and keeps it', async () => {
    const member = await bench.member({}, 'source');
    await fill(member);
    const file = await save(member);
    const bytes = readFileSync(file);
    bytes[bytes.length - 3000]! ^= 1;
    const [planned] = (await bench.planCluster(1)) as [BenchMember];
    const database = join(planned.dataDir, 'member/snap/db');
    mkdirSync(dirname(database), { recursive: true });
    writeFileSync(database, bytes);
    planned.process.start();
    await planned.process.waitForLine(/cannot import .*: its checksum does not match; use another copy/, 60_000);
    expect(readFileSync(database).equals(bytes)).toBe(true);
  });

  it('rejects a fifth concurrent snapshot download, and frees the slots when clients disconnect', async () => {
    const member = await bench.member({});
    const put = (i: number): Promise<Response> =>
      fetch(`${member.clientUrl}/v3/kv/put`, {
        method: 'POST',
        body: JSON.stringify({ key: encoded(`large-${i}`), value: encoded('x'.repeat(1_000_000)) }),
      });
    for (let i = 0; i < 24; i++) expect((await put(i)).status).toBe(200);
    // These clients read nothing but the start, so their backups do not end.
    const backup = (signal?: AbortSignal): Promise<Response> =>
      fetch(`${member.clientUrl}/v3/maintenance/snapshot`, { method: 'POST', body: '{}', signal: signal ?? null });
    const leaving = new AbortController();
    const waiting = await Promise.all(Array.from({ length: 4 }, () => backup(leaving.signal)));
    expect(waiting.map(({ status }) => status)).toEqual([200, 200, 200, 200]);
    expect(await (await backup()).text()).toContain('too many requests');
    leaving.abort();
    await expect.poll(async () => (await (await backup()).text()).length).toBeGreaterThan(24_000_000);
  });

  async function ctl(member: BenchMember, ...args: string[]): Promise<string> {
    const { stdout, stderr, code } = await bench.ctl([member], args);
    expect({ args, stderr: code === 0 ? '' : stderr, code }).toEqual({ args, stderr: '', code: 0 });
    return stdout;
  }

  async function fill(member: BenchMember): Promise<void> {
    const lease = /lease ([0-9a-f]+) granted/.exec(await ctl(member, 'lease', 'grant', '36000'))![1]!;
    await ctl(member, 'put', 'leased', 'x', `--lease=${lease}`);
    await ctl(member, 'put', 'large', 'x'.repeat(20_000));
    await ctl(member, 'put', '/registry/pods/default/a', 'first');
    await ctl(member, 'put', '/registry/pods/default/a', 'second');
    await ctl(member, 'del', 'large');
    await ctl(member, 'compact', '4');
    await ctl(member, 'role', 'add', 'reader');
    await ctl(member, 'role', 'grant-permission', 'reader', 'read', '/registry/', '/registry0');
    await ctl(member, 'user', 'add', 'ann:secret');
    await ctl(member, 'user', 'grant-role', 'ann', 'reader');
  }

  async function save(member: BenchMember): Promise<string> {
    const file = join(bench.root, 'backup.db');
    await ctl(member, 'snapshot', 'save', file);
    return file;
  }

  async function start(members: readonly BenchMember[]): Promise<void> {
    for (const { process } of members) process.start();
    await Promise.all(members.map((member) => ready(member)));
  }

  /** What must be the same after a restore. */
  async function contentOf(
    member: BenchMember,
  ): Promise<{ keys: { key: string }[]; leases: string; user: string; role: string }> {
    const { kvs } = JSON.parse(await ctl(member, 'get', '', '--prefix', '-w', 'json')) as { kvs: { key: string }[] };
    return {
      keys: kvs,
      leases: await ctl(member, 'lease', 'list'),
      user: await ctl(member, 'user', 'get', 'ann'),
      role: await ctl(member, 'role', 'get', 'reader'),
    };
  }
});

const encoded = (key: string): string => Buffer.from(key).toString('base64');

function copy(file: string, { dataDir }: BenchMember): void {
  mkdirSync(join(dataDir, 'member/snap'), { recursive: true });
  copyFileSync(file, join(dataDir, 'member/snap/db'));
}

function restore(file: string, { name, dataDir, peerUrl, process: { args } }: BenchMember): void {
  const flags = [`--name=${name}`, `--data-dir=${dataDir}`, `--initial-advertise-peer-urls=${peerUrl}`];
  const cluster = args.filter((arg) => arg.startsWith('--initial-cluster='));
  expect(runOnFile(['snapshot', 'restore', file, ...flags, ...cluster])).toMatchObject({ code: 0 });
}
