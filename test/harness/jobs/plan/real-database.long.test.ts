/** Compares a plan's database and memory sizes with a real etcd. The sizes and retentions are scaled down. */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import { describe, it } from 'vitest';
import { realClock } from '../../../../src/common/platform/clock.ts';
import { type ControlClient, withControl } from '../../../../src/harness/measure/cluster/control/index.ts';
import type { Run } from '../../../../src/harness/results/run/index.ts';
import { connectLoadClient } from '../../../../src/harness/measure/runner/client/index.ts';
import { runCli } from '../../../support/cli.ts';
import { versionOfBinary } from '../../../support/peer-version.ts';
import { describeWithPeers, peerPath } from '../../../support/peers.ts';
import { type RealEtcd, startRealEtcd } from '../../../support/real-etcd.ts';
import { fileSaver, planned } from './planned.ts';

const MIB = 2 ** 20;
const save = fileSaver();

async function withEtcd(flags: string[], use: (client: ControlClient, etcd: RealEtcd) => Promise<void>): Promise<void> {
  const etcd = await startRealEtcd(flags);
  const options = { endpoints: [etcd.endpoint], timeoutMs: 200_000 };
  const clock = realClock();
  // The tests send 100,000 puts, for which the control client would need a minute of CPU time.
  const writer = await connectLoadClient({ ...options, client: 'lean', connections: 1 }, clock);
  const fastPut = (request) =>
    new Promise<void>((resolve, reject) => {
      const answered = (error) => (error ? reject(new Error(error.message)) : resolve());
      writer.call({ method: 'put', request }, 0, clock.nowMs(), { answered });
    });
  try {
    await withControl(options, (client) => use({ ...client, put: fastPut }, etcd));
  } finally {
    writer.close();
    await etcd.stop();
  }
}

interface Keys {
  readonly prefix?: string;
  readonly count: number;
  readonly bytes: number;
}

/** Writes the keys in turn, as fast as etcd accepts them. */
async function put(
  client: ControlClient,
  { prefix = '/app/data/', count, bytes }: Keys,
  writes = count,
  first = 0,
): Promise<void> {
  const value = Buffer.alloc(bytes, 'v');
  let next = 0;
  const writer = async (): Promise<void> => {
    while (next < writes) await client.put({ key: `${prefix}${(first + next++) % count}`, value });
  };
  await Promise.all(Array.from({ length: 32 }, writer));
}

/** Writes at a fixed rate until `isDone`. */
async function putSteadily(
  client: ControlClient,
  keys: Keys,
  perS: number,
  isDone: () => Promise<boolean> | boolean,
): Promise<void> {
  const startMs = performance.now();
  for (let sent = 0; !(await isDone()); await sleep(100)) {
    const due = Math.floor((perS * (performance.now() - startMs)) / 1_000) - sent;
    await put(client, keys, due, sent);
    sent += due;
  }
}

const fileBytes = async (client: ControlClient): Promise<number> => (await client.status({})).dbSize;
const after =
  (seconds: number, endMs = performance.now() + 1_000 * seconds) =>
  () =>
    performance.now() > endMs;
const within25Percent = (ratio: number): boolean => Math.abs(ratio - 1) <= 0.25;

function planFor({ count, bytes }: Keys, perS: number, flags: string[]) {
  const version = versionOfBinary(peerPath('etcd')).join('.');
  return planned(`--object=data=${count}:${bytes}B:${perS}/s`, '--months=0', `--etcd-version=${version}`, ...flags);
}

describeWithPeers(['etcd', 'etcdctl'], 'a real etcd', () => {
  describe.concurrent('with a database to plan for', () => {
    it('shrinks to the predicted size after the recommended compaction step', ({ expect, annotate }) =>
      withEtcd([`--quota-backend-bytes=${64 * MIB}`], async (client, { endpoint }) => {
        const keys = { count: 1_000, bytes: 3_000 };
        while ((await fileBytes(client)) < 0.85 * 64 * MIB) await put(client, keys);
        const { verdict, outlook, order } = await planned('--endpoints', endpoint);
        expect([verdict, order.sizing.quotaBytes]).toEqual(['fail', 64 * MIB]);
        expect(outlook.steps.map(({ id }) => id)).toEqual(['compact', 'auto-compact']);
        const { exitCode, stderr } = await runCli(outlook.steps[0]!.command!.split(' ').slice(1));
        expect(exitCode, stderr).toBe(0);
        const ratio = (await fileBytes(client)) / outlook.steps[0]!.leavesBytes!;
        await annotate(`real file / predicted: ${ratio.toFixed(2)}`);
        expect(ratio).toSatisfy(within25Percent);
        expect((await planned('--endpoints', endpoint)).verdict).toBe('pass');
      }));

    const periodic = ['--auto-compaction-mode=periodic', '--auto-compaction-retention=30s'];
    it('levels off at the planned size with a periodic retention', ({ expect, annotate }) =>
      withEtcd(periodic, async (client) => {
        const keys = { count: 200, bytes: 5_000 };
        await putSteadily(client, keys, 50, after(200));
        const ratio = (await fileBytes(client)) / (await planFor(keys, 50, periodic)).databaseBytes.value;
        await annotate(`real file / planned: ${ratio.toFixed(2)}`);
        expect(ratio).toSatisfy(within25Percent);
      }));

    // etcd compacts every five minutes in this mode, and has no flag to change that.
    const byRevision = ['--auto-compaction-mode=revision', '--auto-compaction-retention=6000'];
    it('levels off at the planned size with revision-based retention', { timeout: 600_000 }, ({ expect, annotate }) =>
      withEtcd(byRevision, async (client) => {
        const keys = { count: 200, bytes: 5_000 };
        await put(client, keys, 6_000);
        const isCompacted = () =>
          client.range({ key: 'a', revision: 1 }).then(
            () => false,
            () => true,
          );
        await putSteadily(client, keys, 20, isCompacted);
        await putSteadily(client, keys, 20, after(5));
        const levelBytes = await fileBytes(client);
        // The next five minutes of writes reuse the freed pages.
        await put(client, keys, 5_000);
        const ratios = [levelBytes, await fileBytes(client)];
        const { databaseBytes } = await planFor(keys, 20, byRevision);
        await annotate(
          `real file / planned: ${ratios.map((bytes) => (bytes / databaseBytes.value).toFixed(2)).join(', ')}`,
        );
        for (const bytes of ratios) expect(bytes / databaseBytes.value).toSatisfy(within25Percent);
      }),
    );

    it('gets advice from plan and run to shorten a 24-hour auto-compaction retention', ({ expect }) =>
      withEtcd(['--auto-compaction-retention=24'], async (client, { endpoint }) => {
        let isPlanned = false;
        const planning = planned('--endpoints', endpoint).finally(() => (isPlanned = true));
        await Promise.all([planning, putSteadily(client, { count: 50, bytes: 5_000 }, 20, () => isPlanned)]);
        const { verdict, outlook } = await planning;
        expect([verdict, outlook.steps.at(-1)!.id]).toEqual(['fail', 'shorter-retention']);

        const flags = [
          '--set=rate=20/s',
          '--set=reads=0%',
          '--set=value-size=5kB',
          '--set=keys=500',
          '--duration=3s',
          '--json',
        ];
        const { stdout, stderr } = await runCli([
          'run',
          'mixed-read-write',
          '--endpoints',
          endpoint,
          '--output',
          `${save('a', '')}.runs`,
          ...flags,
        ]);
        expect(stdout, stderr).not.toBe('');
        const answers = (JSON.parse(stdout) as Run).recommendations.map(({ setting, answer }) => [setting, answer]);
        expect(Object.fromEntries(answers)).toMatchObject({
          'auto-compaction-retention': 'change',
          'quota-backend-bytes': 'keep',
        });
      }));

    it.for(['/app/a/', '/app/z/'])(
      'estimates the live data size without bias from a few small values under %s',
      (prefix, { expect }) =>
        withEtcd([], async (client, { endpoint }) => {
          await put(client, { prefix: '/app/documents/', count: 1_000, bytes: 20_000 });
          await put(client, { prefix, count: 30, bytes: 200 });
          // The file's size caps the estimate, and lags until the backend has committed the last writes.
          await expect.poll(async () => (await client.status({})).dbSizeInUse).toBeGreaterThan(20e6);
          const { contents } = await planned('--endpoints', endpoint);
          expect(contents!.liveBytes / 20e6).toBeCloseTo(1, 1);
        }),
    );
  });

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

  it('is planned for its own version from a backup', ({ expect }) =>
    withEtcd([], async (client, { endpoint }) => {
      await put(client, { count: 10, bytes: 1_000 });
      const backup = save('version.db', '');
      const readInputs = async () => {
        await execa(peerPath('etcdctl'), ['--endpoints', endpoint, 'snapshot', 'save', backup]);
        return [...(await planned('--snapshot', backup)).inputs];
      };
      const version = versionOfBinary(peerPath('etcd')).slice(0, 2).join('.');
      // A new cluster agrees on its version a moment after it accepts writes.
      await expect
        .poll(readInputs, { timeout: 60_000 })
        .toContainEqual({ name: `etcd ${version}`, origin: 'measured' });
    }));
});
