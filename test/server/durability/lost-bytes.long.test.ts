/**
 * Durability, shown and not assumed: the machine goes down at any instant and loses, or tears, every byte that no completed
 * sync covers; the members start again on what is left; nothing that was acknowledged may be missing.
 */
import { describe, expect, it } from 'vitest';
import type { Disk } from '../../../src/common/base/disk.ts';
import { seededRandom } from '../../../src/common/base/random.ts';
import type { MemberServices } from '../../../src/server/start/services.ts';
import { codecs } from '../../../src/common/wire/messages/index.ts';
import { LOSE_UNSYNCED, tearAtRandom, type CrashChoice } from '../../support/disks/simulated-disk.ts';
import { MemoryCluster } from '../../support/memory-cluster.ts';

const ROUNDS = 12;

/** Puts acknowledged before each crash that are gone after it. */
function lostAcrossCrashes(size: number, seed: number, wrapDisk?: (disk: Disk) => Disk): string[] {
  const random = seededRandom(seed);
  const cluster = new MemoryCluster(size, { snapshotCount: 40, snapshotCatchupEntries: 10 }, wrapDisk);
  const acknowledged = new Map<string, string>();
  const lost: string[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    const leader = cluster.elect();
    for (let i = 0; i < 30; i++) {
      const key = `k${round}-${i}`;
      put(leader, key, `v${i}`, () => acknowledged.set(key, `v${i}`));
      cluster.clock.advance(random.float() * 4);
    }
    for (let i = 0; i < size; i++) cluster.crash(i, crashChoice(random));
    for (let i = 0; i < size; i++) cluster.start(i);
    const after = cluster.elect();
    for (const [key, value] of acknowledged) if (read(after, key) !== value) lost.push(key);
    for (const key of lost) acknowledged.delete(key);
  }
  expect(acknowledged.size + lost.length).toBeGreaterThan(ROUNDS * 5);
  expect(cluster.fatal).toEqual([]);
  return lost;
}

function crashChoice(random: ReturnType<typeof seededRandom>): CrashChoice {
  return random.float() < 0.5 ? LOSE_UNSYNCED : tearAtRandom(random);
}

function put(services: MemberServices, key: string, value: string, acknowledged: () => void): void {
  services.member.propose('put', codecs.PutRequest.encode({ key, value: Buffer.from(value) }), {
    applied: ({ error }) => {
      if (error === undefined) acknowledged();
    },
    failed: () => undefined,
  });
}

function read(services: MemberServices, key: string): string | undefined {
  const request = codecs.RangeRequest.decode(codecs.RangeRequest.encode({ key }));
  const [kv] = services.member.store.range(request).kvs;
  return kv === undefined ? undefined : Buffer.from(codecs.KeyValue.decode(kv).value).toString();
}

/** A disk that answers syncs without doing them: what a server without fdatasync would be. */
function forgetsSyncs(disk: Disk): Disk {
  return {
    ...bound(disk),
    open: (path, mode) => {
      const file = disk.open(path, mode);
      return path.endsWith('.wal') ? { ...bound(file), path, datasync: () => undefined } : file;
    },
  };
}

/** The methods of an object of a class, as a plain object that can be spread. */
function bound<T extends object>(object: T): T {
  const methods = Object.getOwnPropertyNames(Object.getPrototypeOf(object)).filter((name) => name !== 'constructor');
  const entries = [...Object.entries(object), ...methods.map((name) => [name, object[name as keyof T]] as const)];
  return Object.fromEntries(
    entries.map(([name, value]) => [name, typeof value === 'function' ? (value as () => unknown).bind(object) : value]),
  ) as T;
}

describe('a crash that loses or tears unsynced writes', () => {
  it.each([1, 2, 3])('loses no acknowledged write on a single member (seed %i)', (seed) => {
    expect(lostAcrossCrashes(1, seed)).toEqual([]);
  });

  it.each([4, 5])('loses no acknowledged write on a three-member cluster (seed %i)', (seed) => {
    expect(lostAcrossCrashes(3, seed)).toEqual([]);
  });

  it('loses data if WAL syncs are disabled (negative control)', () => {
    let lost: string[];
    try {
      lost = lostAcrossCrashes(1, 1, forgetsSyncs);
    } catch (error) {
      // A log whose segments were never synced may not even open again.
      lost = [String(error)];
    }
    expect(lost).not.toEqual([]);
  });
});
