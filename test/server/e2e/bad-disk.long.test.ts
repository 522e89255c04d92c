/** A full disk or address space, and a damaged database: the error says what to do, and no data is lost. */
import { closeSync, openSync, readdirSync, statSync, writeFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { connectControl } from '../../../src/harness/measure/cluster/control/index.ts';
import { openEnvironment } from '../../../src/server/disk/backend/lmdb-environment.ts';
import { ready, Workbench, type BenchMember } from './clusters/support/workbench.ts';
import { itOnLinux } from '../../support/linux.ts';
import { mountRefusal, SmallVolume } from '../../support/small-volume.ts';

const VALUE = Buffer.alloc(65_536, 'v');
const REMEDY = /no space left on (the )?device.*free some space and start the member again/i;

let bench: Workbench;
beforeEach(() => void (bench = new Workbench()));
afterEach(() => bench.close());

/** Puts keys until a put fails. Returns the acknowledged keys. */
async function fill({ endpoint }: BenchMember, most: number): Promise<string[]> {
  const client = connectControl({ endpoints: [endpoint], timeoutMs: 20_000 });
  const acknowledged: string[] = [];
  try {
    while (acknowledged.length < most) {
      const key = `key-${acknowledged.length}`;
      await client.put({ key, value: VALUE });
      acknowledged.push(key);
    }
  } catch {
    // Expected, because the disk is full.
  } finally {
    client.close();
  }
  return acknowledged;
}

async function keysOf({ endpoint }: BenchMember): Promise<Map<string, number>> {
  const client = connectControl({ endpoints: [endpoint], timeoutMs: 20_000 });
  try {
    const { kvs } = await client.range({ key: 'key-', rangeEnd: 'key.' });
    return new Map(kvs.map(({ key, value }) => [key, value.length]));
  } finally {
    client.close();
  }
}

itOnLinux('stops a member that outgrows ulimit -v, and loses no acknowledged write once it is raised', async () => {
  const limitFile = join(bench.root, 'limit');
  writeFileSync(limitFile, 'unlimited');
  const member = await bench.member({ wrapper: ['sh', '-c', 'ulimit -v "$(cat "$0")"; exec "$@"', limitFile] });
  const startWith = async (limitKib: number): Promise<void> => {
    writeFileSync(limitFile, String(limitKib));
    member.process.start();
    await ready(member);
  };
  // The file now records the size of an unlimited map.
  await member.process.kill();
  await startWith(3_300_000);
  const acknowledged = await fill(member, 3000);
  expect(acknowledged.length).toBeGreaterThan(500);
  expect(acknowledged.length).toBeLessThan(3000);
  expect((await member.process.ended()).code).toBe(1);
  expect(member.process.log.trim().split('\n').at(-1)).toMatch(/outgrown the 64 MiB .* ulimit -v/);
  await startWith(4_000_000);
  const keys = await keysOf(member);
  expect(acknowledged.filter((key) => keys.get(key) !== VALUE.length)).toEqual([]);
  expect(await fill(member, 1)).toHaveLength(1);
});

const refusal = mountRefusal();

describe.skipIf(refusal !== undefined)(`a full volume${refusal === undefined ? '' : ` (${refusal})`}`, () => {
  let volume: SmallVolume | undefined;
  afterEach(() => volume?.close());

  // The first log file takes 64 MB. The rest is too small for a second one.
  it.each([
    ['backend', 68, (path: string) => ({ dataDir: join(path, 'data') })],
    ['WAL', 66, (path: string) => ({ flags: [`--wal-dir=${join(path, 'wal')}`] })],
  ] as const)(
    'stops the member when the %s cannot grow, and loses no acknowledged write once space is freed',
    async (_what, megabytes, options) => {
      volume = new SmallVolume(join(bench.root, 'volume'), megabytes);
      const member = await bench.member(options(volume.path));
      const acknowledged = await fill(member, 1500);
      expect(acknowledged.length).toBeGreaterThan(5);
      expect((await member.process.ended()).code).toBe(1);
      expect(member.process.log.trim().split('\n').at(-1)).toMatch(REMEDY);
      volume.resize(400);
      member.process.start();
      await ready(member);
      const keys = await keysOf(member);
      expect(acknowledged.filter((key) => keys.get(key) !== VALUE.length)).toEqual([]);
      expect(await fill(member, 1)).toHaveLength(1);
    },
  );
});

describe.skipIf(refusal !== undefined)('a new database on a volume without free space', () => {
  it('fails to open with an error instead of SIGBUS', () => {
    const volume = new SmallVolume(join(bench.root, 'volume'), 1);
    try {
      volume.fill();
      expect(() => openEnvironment(join(volume.path, 'db'))).toThrow('no space left on the device');
      expect(readdirSync(volume.path)).toEqual(['filler']);
    } finally {
      volume.close();
    }
  });
});

describe('a damaged database file', () => {
  it('fails startup with recovery advice, and is not truncated', async () => {
    const member = await bench.member();
    expect(await fill(member, 40)).toHaveLength(40);
    await member.process.terminate();
    const folder = join(member.dataDir, 'member', 'snap', 'db');
    const name = readdirSync(folder).find((each) => each.endsWith('.mdb'))!;
    const path = join(folder, name);
    const bytes = statSync(path).size;
    const file = openSync(path, 'r+');
    for (let at = 20_000; at < bytes; at += 50_000) writeSync(file, Buffer.from('rotten'), 0, 6, at);
    closeSync(file);
    member.process.start();
    expect((await member.process.ended()).code).toBe(1);
    expect(member.process.log).toMatch(
      /backend file .*is damaged: .*; remove the member from the cluster and add it again with an empty data directory, or restore it from a snapshot/,
    );
    expect(statSync(path).size).toBe(bytes);
  });
});
