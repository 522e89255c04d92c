/** Follows the recommended settings with a real etcd, and compares the outcome with the prediction. */
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, it } from 'vitest';
import { AlarmAction, AlarmType, ApiError } from '../../../../src/common/api/index.ts';
import { withControl, type ControlClient } from '../../../../src/harness/measure/cluster/control/index.ts';
import type { Run } from '../../../../src/harness/results/run/index.ts';
import { runCli } from '../../../support/cli.ts';
import { versionOfBinary } from '../../../support/peer-version.ts';
import { describeWithPeers, peerPath } from '../../../support/peers.ts';
import { startRealEtcd } from '../../../support/real-etcd.ts';
import { mountRefusal, SmallVolume } from '../../../support/small-volume.ts';
import { planned } from './planned.ts';

const MIB = 2 ** 20;
const APP_PROFILE = join(import.meta.dirname, 'cases/app-without-kubernetes.yaml');

interface Workload {
  readonly keys: number;
  readonly valueBytes: number;
  /** An upper limit. A busy host takes longer for the same writes. */
  readonly writesPerS: number;
  /** Set if the application compacts, as kube-apiserver does. */
  readonly compactEveryS?: number;
}

/** The writes of `APP_PROFILE`, at five times their rate. */
const APP_WRITES: Workload = { keys: 5000, valueBytes: 2000, writesPerS: 500 };
const APP_QUOTA_BYTES = 64 * MIB;
const LARGE_VALUES = { keys: 50, valueBytes: 300_000, compactEveryS: 2 };

async function withEtcd<T>(flags: string[], use: (client: ControlClient, endpoint: string) => Promise<T>): Promise<T> {
  const etcd = await startRealEtcd(flags);
  try {
    return await withControl({ endpoints: [etcd.endpoint], timeoutMs: 200_000 }, (client) =>
      use(client, etcd.endpoint),
    );
  } finally {
    await etcd.stop();
  }
}

/** Sends `count` writes, or stops at a full quota. Returns the number of accepted writes. */
async function write(client: ControlClient, workload: Workload, count: number): Promise<number> {
  const { keys, valueBytes, writesPerS, compactEveryS = Infinity } = workload;
  const value = Buffer.alloc(valueBytes, 'v');
  const batch = writesPerS / 10;
  let [accepted, dueMs, revision] = [0, performance.now(), 0];
  for (let sent = 0; sent < count && accepted === sent; sent += batch) {
    await sleep(Math.max(0, dueMs - performance.now()));
    // Making up for a long stall would exceed the rate.
    dueMs = Math.max(dueMs, performance.now() - 1000) + 100;
    const puts = Array.from({ length: batch }, async (_, i) => {
      try {
        await client.put({ key: `/etcdmark/registry/objects/default/object-${(sent + i) % keys}`, value });
        accepted++;
      } catch (error) {
        if (!(error instanceof ApiError && error.name === 'noSpace')) throw error;
      }
    });
    await Promise.all(puts);
    if ((sent + batch) % (compactEveryS * writesPerS) === 0) {
      if (revision > 0) await client.compact({ revision, physical: true });
      revision = (await client.status({})).header!.revision;
    }
  }
  return accepted;
}

async function databaseBytes(client: ControlClient): Promise<number> {
  return (await client.status({})).dbSize;
}

/** etcd can reject a write before it has raised the alarm. */
async function listAlarms(client: ControlClient): Promise<number[]> {
  const { alarms } = await client.alarm({ action: AlarmAction.GET });
  return alarms.map(({ alarm }) => alarm);
}

/** Includes the preallocated segment. etcd can delete a file at any time. */
function walBytes(dataDirectory: string): number {
  const wal = join(dataDirectory, 'member/wal');
  return readdirSync(wal).reduce(
    (sum, name) => sum + (statSync(join(wal, name), { throwIfNoEntry: false })?.size ?? 0),
    0,
  );
}

/** The highest value of `read` during `work`. */
async function peakDuring(read: () => number, work: () => Promise<unknown>): Promise<number> {
  let peak = 0;
  const timer = setInterval(() => (peak = Math.max(peak, read())), 20);
  await work().finally(() => clearInterval(timer));
  return Math.max(peak, read());
}

/** The write rate that etcd itself reported between the first and the last sample. A busy host can miss the planned rate. */
function sampledWritesPerS({ samples = [] }: Run): number {
  const writes = samples
    .slice(1)
    .reduce((sum, { t, metrics }, i) => sum + (metrics['appliesPerS'] ?? 0) * (t - samples[i]!.t), 0);
  return writes / (samples.at(-1)!.t - samples[0]!.t);
}

/** The verdict of a run depends on the host, so the exit code is ignored. */
async function outputOf(argv: string[]): Promise<string> {
  const { stdout, stderr, exitCode } = await runCli(argv);
  if ((stdout === '' && exitCode !== 0) || exitCode === 2)
    throw new Error(`etcdmark ${argv.join(' ')} failed:\n${stdout}${stderr}`);
  return stdout;
}

async function recommendedFlags(argv: string[]): Promise<string[]> {
  return (await outputOf([...argv, '--format', 'flags'])).split('\n').filter((line) => line.startsWith('--'));
}

/** Plans for the installed etcd, and without growth, so that the plan describes the workload that the test sends. */
async function plan(workload: Required<Workload>, ...options: string[]) {
  const { keys, valueBytes, writesPerS, compactEveryS } = workload;
  const args = [
    ['--object', `config=${keys}:${valueBytes / 1000}kB:${writesPerS}/s`],
    ['--compaction-interval', `${compactEveryS}s`],
    ['--etcd-version', versionOfBinary(peerPath('etcd')).join('.')],
    ['--growth', '0%'],
    options,
  ].flat();
  const { sizing, minimum } = (await planned(...args)).order;
  return { sizing, minimum: minimum!, flags: await recommendedFlags(['plan', ...args]) };
}

describeWithPeers(['etcd'], 'a real etcd, checked against the predictions and advice of its capacity plan', () => {
  let root: string;
  beforeAll(() => void (root = mkdtempSync(join(tmpdir(), 'etcdmark-advice-'))));
  afterAll(() => rmSync(root, { recursive: true, force: true }));

  async function runApp(endpoint: string, ...options: string[]): Promise<{ run: Run; flags: string[] }> {
    const output = mkdtempSync(join(root, 'runs-'));
    const argv = ['run', APP_PROFILE, '--endpoints', endpoint, '--output', output, '--json', ...options];
    const run = JSON.parse(await outputOf(argv)) as Run;
    return { run, flags: await recommendedFlags(['advise', join(output, readdirSync(output)[0]!)]) };
  }

  /** Runs the application on an etcd without compaction, and then continues its writes until the quota is full. */
  async function fillUncompacted() {
    return withEtcd([`--quota-backend-bytes=${APP_QUOTA_BYTES}`], async (client, endpoint) => {
      const { run, flags } = await runApp(endpoint);
      const predictedWrites = run.facts!.sizing!.autoCompaction!.fillsInS! * sampledWritesPerS(run);
      const maxWrites = APP_QUOTA_BYTES / APP_WRITES.valueBytes;
      const writes = await write(client, { ...APP_WRITES, writesPerS: 2000 }, maxWrites);
      return { flags, predictedWrites, writes };
    });
  }
  let uncompacted: ReturnType<typeof fillUncompacted> | undefined;

  it('an uncompacted database fills up within 25% of the prediction', async ({ expect }) => {
    const { predictedWrites, writes } = await (uncompacted ??= fillUncompacted());
    expect(Math.abs(writes / predictedWrites - 1)).toBeLessThanOrEqual(0.25);
  });

  it('an etcd with auto-compaction is not told to enable it', ({ expect }) =>
    // No compaction happens within the run, so only the flag shows the setting.
    withEtcd(['--auto-compaction-retention=10m'], async (_, endpoint) => {
      const { run, flags } = await runApp(endpoint, '--duration', '2s');
      expect(run.facts!.sizing).not.toHaveProperty('autoCompaction');
      expect(flags.join(' ')).not.toContain('auto-compaction');
    }));

  it('the recommended flags do not raise the quota beyond what fits on a minimum-size volume', async ({ expect }) => {
    const { sizing, flags } = await plan({ ...LARGE_VALUES, writesPerS: 40 }, '--quota', '256MiB');
    const quotaFlags = flags.filter((flag) => flag.startsWith('--quota-backend-bytes'));
    expect([[], [`--quota-backend-bytes=${sizing.quotaBytes}`]]).toContainEqual(quotaFlags);
  });

  it.concurrent('the database levels off with the recommended auto-compaction', async ({ expect }) => {
    const { flags, writes } = await (uncompacted ??= fillUncompacted());
    expect(flags).toContainEqual(expect.stringMatching(/^--auto-compaction-retention=\d+[mh]$/));
    const scaledFlags = flags.map((flag) => flag.replace(/(?<=^--auto-compaction-retention=).*/, '2s'));
    await withEtcd(scaledFlags, async (client) => {
      await write(client, APP_WRITES, APP_WRITES.keys + 3000);
      const settledBytes = await databaseBytes(client);
      await write(client, APP_WRITES, writes);
      const finalBytes = await databaseBytes(client);
      // Without compaction, the file would grow by at least the size of these values.
      expect(finalBytes - settledBytes).toBeLessThan(0.25 * writes * APP_WRITES.valueBytes);
      expect(finalBytes).toBeLessThan(APP_QUOTA_BYTES);
    });
  });

  it.concurrent('the WAL of large values peaks between 50% and 100% of its planned size', async ({ expect }) => {
    const workload = { ...LARGE_VALUES, writesPerS: 60 };
    // etcd purges the WAL every 30 s, so these writes span at least two purges.
    const writes = 70 * workload.writesPerS;
    const { sizing, flags } = await plan(workload);
    expect(flags).toContain(`--snapshot-count=${sizing.snapshotCount}`);
    expect(writes * workload.valueBytes, 'an unpurged WAL must exceed the plan').toBeGreaterThan(sizing.walBytes);

    const data = join(root, 'large-values');
    await withEtcd([...flags, '--data-dir', data], async (client) => {
      const startMs = performance.now();
      const peakBytes = await peakDuring(
        () => walBytes(data),
        async () => expect(await write(client, workload, writes)).toBe(writes),
      );
      // A busy host writes less between two purges, so the lower limit uses the plan for the achieved rate.
      const writesPerS = Math.ceil((1000 * writes) / (performance.now() - startMs));
      const achieved = await plan({ ...workload, writesPerS });
      expect(peakBytes).toBeLessThanOrEqual(sizing.walBytes);
      expect(achieved.sizing.walBytes).toBeLessThanOrEqual(2 * peakBytes);
    });
  });

  it.concurrent('etcd recovers from a full quota on a volume of the minimum size', async ({ expect, skip }) => {
    const refusal = mountRefusal();
    if (refusal !== undefined) skip(refusal);
    const workload = { ...LARGE_VALUES, writesPerS: 40 };
    const quotaBytes = 256 * MIB;
    const { sizing, minimum, flags } = await plan(workload, '--quota', `${quotaBytes / MIB}MiB`);
    expect(sizing.quotaBytes).toBe(quotaBytes);

    // Rounded down, so the volume is up to 1 MiB below the minimum.
    const volume = new SmallVolume(join(root, 'volume'), Math.floor(minimum.sizeBytes / MIB));
    const data = join(volume.path, 'data');
    try {
      await withEtcd([...flags, `--quota-backend-bytes=${quotaBytes}`, '--data-dir', data], async (client) => {
        // etcd keeps five segments of 64 MB, and preallocates a sixth.
        expect(await write(client, workload, 1400)).toBe(1400);
        expect(walBytes(data)).toBeGreaterThanOrEqual(6 * 64e6);

        await write(client, { ...workload, compactEveryS: Infinity }, (2 * quotaBytes) / workload.valueBytes);
        await expect.poll(() => listAlarms(client)).toEqual([AlarmType.NOSPACE]);

        // The worst case: nothing was freed, so the copy is as large as the database.
        await client.defragment({});
        expect(await databaseBytes(client)).toBeGreaterThan(0.9 * quotaBytes);

        const { header } = await client.status({});
        await client.compact({ revision: header!.revision, physical: true });
        await client.defragment({});
        await client.alarm({ action: AlarmAction.DEACTIVATE, memberId: header!.memberId, alarm: AlarmType.NOSPACE });
        expect(await write(client, workload, 40)).toBe(40);
        expect(await listAlarms(client)).toEqual([]);
      });
    } finally {
      volume.close();
    }
  });
});
