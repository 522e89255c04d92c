/** Real etcd members judge the recommended election timeout, and its replay. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, it } from 'vitest';
import { withControl } from '../../../../../src/harness/measure/cluster/control/index.ts';
import { runSilences } from '../../../../../src/harness/rules/silences.ts';
import type { Diagnosis } from '../../../../../src/harness/results/diagnosis/schema.ts';
import type { ResultOf } from '../../../../../src/harness/results/result.ts';
import type { Run } from '../../../../../src/harness/results/run/index.ts';
import { runCli } from '../../../../support/cli.ts';
import { describeWithPeers, peerPath } from '../../../../support/peers.ts';
import { type StallingCluster, startStallingCluster, whileStalling } from '../../../../support/stalling-cluster.ts';

/** Longer than any follower waits with the default timeout. */
const STALL_MS = 2_200;
/** Long enough that a busy host causes no election. */
const STEADY_ELECTION_MS = 10_000;
const GAP_MS = 4_000;
const scratch = mkdtempSync(join(tmpdir(), 'etcdmark-timeouts-'));
afterAll(() => rmSync(scratch, { recursive: true }));

async function json<Result>(args: string[], substitutes = {}): Promise<Result> {
  const { stdout, stderr } = await runCli([...args, '--json', '--quiet'], substitutes);
  if (stdout === '') throw new Error(stderr);
  return JSON.parse(stdout) as Result;
}

async function withCluster<T>(
  electionMs: number,
  use: (cluster: StallingCluster) => Promise<T>,
  rttMs = 0,
): Promise<T> {
  const cluster = await startStallingCluster({ binary: peerPath('etcd'), electionMs, rttMs });
  return use(cluster).finally(() => cluster.stop());
}

const diagnose = ({ endpoints }: StallingCluster, seconds: number) =>
  json<Diagnosis>(['diagnose', `--endpoints=${endpoints}`, `--for=${seconds}s`]);
const run = ({ endpoints }: StallingCluster, nodes = 5, substitutes = {}) =>
  json<Run>(
    [
      'run',
      'steady-state',
      `--nodes=${nodes}`,
      '--duration=60s',
      `--endpoints=${endpoints}`,
      `--output=${scratch}`,
      '--live-etcd-at-risk',
    ],
    substitutes,
  );

/** Waits until a new cluster has applied this many writes. */
function written({ endpoints }: StallingCluster, writes: number) {
  return withControl({ endpoints: endpoints.split(',') }, async (control) => {
    while ((await control.status({})).header!.revision < writes) await sleep(20);
  });
}

describeWithPeers(['etcd'], 'leader stalls and election timeout advice on a real etcd', () => {
  it.concurrent.for(['pause', 'freeze'] as const)(
    'recommends a timeout that prevents the elections that the fault "%s" caused',
    async (kind, { expect }) => {
      const advisedMs = await withCluster(1_000, async (cluster) => {
        const { timeouts } = await whileStalling(cluster, kind, [STALL_MS], GAP_MS, diagnose(cluster, 16));
        const { recommendations } = await whileStalling(cluster, kind, [STALL_MS], GAP_MS, run(cluster));
        expect(cluster.elections()).toBeGreaterThan(2);
        return [timeouts!.recommended.electionMs, Number(recommendations[1]!.recommended)];
      });
      await withCluster(Math.min(...advisedMs), async (cluster) => {
        const before = cluster.elections();
        await whileStalling(cluster, kind, [STALL_MS], 1_500, sleep(12_000));
        expect(cluster.elections()).toBe(before);
      });
    },
  );

  it.concurrent('recommends the default timeouts for a healthy cluster', async ({ expect }) => {
    const { timeouts } = await withCluster(1_000, (cluster) => diagnose(cluster, 3));
    expect(timeouts!.recommended).toEqual({ heartbeatMs: 100, electionMs: 1_000 });
  });

  it.concurrent('does not mistake a requested leadership transfer for a silent leader', async ({ expect }) => {
    const result = await withCluster(STEADY_ELECTION_MS, async (cluster) => {
      const running = run(cluster);
      // The run may still be preloading, so repeat the handover until it stops the run.
      while (await Promise.race([running.then(() => false), sleep(5_000, true)])) await cluster.moveLeader();
      return running;
    });
    expect(result.server.leaderChanges).toBeGreaterThan(0);
    expect(runSilences(result)).toEqual([]);
  });

  it.concurrent('does not mistake a steadily slow link for a silent leader', async ({ expect }) => {
    const { timeouts } = await withCluster(STEADY_ELECTION_MS, (cluster) => diagnose(cluster, 12), 150);
    expect(timeouts!.silencesMs).toEqual([]);
  });

  it.concurrent(
    'a run that stalls while writing its initial keys returns a partial result that records the leader change',
    async ({ expect }) => {
      const result = await withCluster(1_000, async (cluster) => {
        const running = run(cluster, 1_000, { preloadRetryMs: 0 });
        await Promise.race([running, written(cluster, 100)]);
        // Twice etcd's request timeout.
        await cluster.stall('freeze', 14_000);
        return running;
      });
      expect(result).toMatchObject({ partial: true, total: { completed: 0 } });
      expect(result.verdict).not.toBe('pass');
      expect(result.events!.map(({ kind }) => kind)).toContain('leader-change');
    },
  );

  it.concurrent(
    'counts far fewer elections with the recommended timeout when advise --verify replays a stall',
    async ({ expect }) => {
      const log = join(scratch, 'stall.log');
      writeFileSync(log, '2026-03-03 10:15:11.402113 W | wal: sync duration of 1.9s, expected less than 1s\n');
      const file = join(scratch, 'diagnosis.json');
      writeFileSync(file, JSON.stringify(await json(['diagnose', '--offline', `--log=${log}`])));
      const args = ['advise', file, '--verify', `--etcd=${peerPath('etcd')}`, '--peer-rtt-ms=5', '--live-etcd-at-risk'];
      const { tried = [], alternatives = [], replay } = await json<ResultOf<'advice'>>(args);
      const [current, recommended] = tried;
      expect([...tried, ...alternatives].map(({ electionMs }) => electionMs)).toEqual([1_000, 3_000, 2_000, 4_500]);
      expect(replay).toMatchObject({ server: 'etcd', rounds: 10, silencesMs: [1_900], peerRttMs: 5 });
      expect(current!.falseElections).toBeGreaterThan(recommended!.falseElections + 5);
      // No follower calls an election sooner than its timeout after the last heartbeat.
      expect(recommended!.failoverMs).toBeGreaterThan(2_800);
    },
  );
});
