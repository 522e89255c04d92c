import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { withControl } from '../../../../src/harness/measure/cluster/control/index.ts';
import { freePorts } from '../../../../src/harness/measure/cluster/ports.ts';
import type { Diagnosis } from '../../../../src/harness/results/diagnosis/schema.ts';
import type { Run } from '../../../../src/harness/results/run/index.ts';
import { withSlowVolume } from '../../../bench/support/slow-volume.mjs';
import { runCli } from '../../../support/cli.ts';
import { describeWithPeers } from '../../../support/peers.ts';
import { startRealEtcd } from '../../../support/real-etcd.ts';

const hasVolumes = await withSlowVolume({}, () => Promise.resolve(true)).catch(() => false);

async function startMembers(slowVolume: string) {
  const names = ['fast-1', 'fast-2', 'sluggish'];
  const urls = (await freePorts(3)).map((port) => `http://127.0.0.1:${port}`);
  const flagsOf = (name: string, i: number) => [
    `--name=${name}`,
    `--listen-peer-urls=${urls[i]}`,
    `--initial-advertise-peer-urls=${urls[i]}`,
    `--initial-cluster=${names.map((one, n) => `${one}=${urls[n]}`).join()}`,
    // As a leader it would slow the requests down, and give itself away.
    ...(name === 'sluggish' ? [`--data-dir=${slowVolume}/data`, '--election-timeout=10000'] : []),
  ];
  return Promise.all(names.map((name, i) => startRealEtcd(flagsOf(name, i))));
}

describeWithPeers(['etcd'], 'one of three real members on a slow volume (needs root and FUSE)', () => {
  it.skipIf(!hasVolumes)(
    'makes `run` and `diagnose` fail and name the slow member, whether one endpoint or all are given',
    () =>
      withSlowVolume({ SYNC_MS: 150 }, async (volume) => {
        const out = mkdtempSync(join(tmpdir(), 'etcdmark-test-'));
        onTestFinished(() => rmSync(out, { recursive: true }));
        const members = await startMembers(volume);
        try {
          for (const given of [members.slice(0, 1), members]) {
            const endpoints = given.map(({ endpoint }) => endpoint).join();
            const load = ['run', 'event-flood', '--duration', '8s', '--rate-scale', '0.1'];
            const revision = async () =>
              (await withControl({ endpoints: [members[0]!.endpoint] }, (control) => control.status({}))).header!
                .revision;
            const before = await revision();
            const running = runCli([...load, '--endpoints', endpoints, '--output', out, '--json']);
            // On a busy machine, the waits for a CPU of idle seconds could excuse the few syncs of the others.
            await expect.poll(revision).toBeGreaterThan(before);
            const diagnosis = await runCli(['diagnose', '--endpoints', endpoints, '--for', '6s', '--json']);
            const { stdout, stderr, exitCode } = await running;
            expect([exitCode, diagnosis.exitCode], stderr + diagnosis.stdout).toEqual([99, 99]);
            expect((JSON.parse(diagnosis.stdout) as Diagnosis).causes).toContainEqual(
              expect.objectContaining({ cause: expect.stringMatching(/^disk/) as string, member: 'sluggish' }),
            );
            const run = JSON.parse(stdout) as Run;
            expect(run.server.members).toHaveLength(3);
            expect(run.reasons).toContainEqual(
              expect.objectContaining({
                verdict: 'fail',
                text: expect.stringMatching(
                  new RegExp(`^WAL fsync p99 of (sluggish \\()?${members[2]!.endpoint}`),
                ) as string,
              }),
            );
          }
        } finally {
          await Promise.all(members.map((one) => one.stop()));
        }
      }),
  );
});
