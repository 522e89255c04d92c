/** Compares a plan's memory with what a real etcd uses. */
import { readFileSync } from 'node:fs';
import { it } from 'vitest';
import { describeWithPeers } from '../../../support/peers.ts';
import { planned } from './planned.ts';
import { fileBytes, planFor, put, withEtcd } from './written-etcd.ts';

const MIB = 2 ** 20;

describeWithPeers(['etcd'], 'a real etcd', () => {
  it('stays within the planned memory limit while listing all keys twice in parallel', ({ expect, annotate }) =>
    withEtcd(['--unsafe-no-fsync'], async (client, { pid }) => {
      const keys = { count: 16_000, bytes: 24_000 };
      await put(client, keys, 2.5 * keys.count);
      const list = () => client.range({ key: '/app/', rangeEnd: '/app0' }).then(({ count }) => count);
      for (let pair = 0; pair < 4; pair++)
        expect(await Promise.all([list(), list()])).toEqual([keys.count, keys.count]);
      const peakBytes = 1024 * Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]);
      // An hour at this rate writes the 24,000 old revisions.
      const { host, databaseBytes } = await planFor(keys, 24_000 / 3_600, ['--auto-compaction-retention=30m']);
      await annotate(
        `file ${await fileBytes(client)}, planned ${databaseBytes.value}; peak ${peakBytes}, limit ${host.reserveBytes}`,
      );
      expect(host.reserveBytes).toBeGreaterThan(peakBytes);
      expect(host.reserveBytes).toBeLessThanOrEqual(2 * peakBytes);
    }));

  it('is not passed on a host that lacks the memory to list objects that the sample missed', ({ expect, annotate }) =>
    withEtcd(['--unsafe-no-fsync', '--snapshot-count=100'], async (client, { endpoint, pid }) => {
      for (let team = 0; team < 40; team++) {
        await put(client, { prefix: `/app/data/team-${team}/a-`, count: 400, bytes: 500 });
        await put(client, { prefix: `/app/data/team-${team}/z-`, count: 8, bytes: 500_000 });
      }
      // The Raft log then no longer holds the large values.
      await put(client, { prefix: '/app/data/team-0/a-', count: 400, bytes: 500 }, 6_000);
      const options = ['--endpoints', endpoint, '--cpus=4', '--memory=2GiB', '--dedicated-host', '--growth=0'];
      const { answer, host } = await planned(...options);
      const list = () => client.range({ key: '/app/', rangeEnd: '/app0' });
      for (let pair = 0; pair < 3; pair++) await Promise.all([list(), list()]);
      const peakBytes = 1024 * Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]);
      await annotate(`peak ${peakBytes}, reserved ${host.reserveBytes} plus ${answer.unseenMemoryBytes}`);
      expect(answer.rows.find(({ resource }) => resource === 'memoryBytes').state).toBe('unknown');
      expect(host.reserveBytes + answer.unseenMemoryBytes).toBeGreaterThan(peakBytes);
    }));

  it('gets no less memory than it uses after a burst of large writes', ({ expect }) =>
    withEtcd(['--unsafe-no-fsync'], async (client, { endpoint, pid }) => {
      // The Raft log keeps these writes in memory, although the database no longer has them.
      await put(client, { count: 10, bytes: 500_000 }, 1_200);
      await client.compact({ revision: (await client.status({})).header!.revision, physical: true });
      await client.defragment({});
      const options = ['--endpoints', endpoint, '--cpus=4', '--memory=1GiB', '--dedicated-host', '--growth=0'];
      const [own, embedded] = await Promise.all([planned(...options), planned(...options, '--distribution=k3s')]);
      const residentBytes = 1024 * Number(/VmRSS:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]);
      expect(own.answer.observedMemoryBytes).toBeGreaterThan(500 * MIB);
      expect(own.host.reserveBytes).toBeGreaterThan(0.8 * residentBytes);
      expect(embedded.answer.observedMemoryBytes).toBeUndefined();
    }));
});
