import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it, vi } from 'vitest';
import { realClock } from '../../../src/common/platform/clock.ts';
import { startTarget } from '../../../src/harness/measure/cluster/index.ts';
import type { Run } from '../../../src/harness/results/run/index.ts';
import { startNeighbour } from '../../../src/harness/jobs/benchmark/neighbour.ts';
import { runCli } from '../../support/cli.ts';

const directory = mkdtempSync(join(tmpdir(), 'etcdmark-neighbour-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

it('delays WAL fsyncs on a simulated disk with --neighbour image-pull', async () => {
  // Tests skip most of the warm-up, so the run must outlast the neighbor's delay of 3 s and its first layers.
  const command = 'run ci-200-jobs --duration 6s --members 1 --disk-model gp3 --neighbour image-pull --json';
  const run = JSON.parse((await runCli([...command.split(' '), '--output', directory])).stdout) as Run;
  expect(run.target).toMatchObject({ neighbour: 'image-pull', diskModelConfidence: 'high' });
  expect(run.server.walFsyncMs.max).toBeGreaterThanOrEqual(256);
  expect(run.warnings?.map(({ code }) => code)).toContain('fewer-jobs');
});

it('runs a noisy neighbor that writes to the members’ disk, and removes its files', async () => {
  const dataRoot = mkdtempSync(join(directory, 'data-'));
  const started = await startTarget({ kind: 'bundled', members: 1, dataRoot }, { clock: realClock() });
  const target = startNeighbour(started, { neighbour: 'log-writer' });
  try {
    await vi.waitFor(() => {
      const log = readdirSync(dataRoot, { recursive: true, encoding: 'utf8' }).find((name) =>
        name.endsWith('log-writer.dat'),
      );
      expect(statSync(join(dataRoot, log!)).size).toBeGreaterThan(0);
    }, 60_000);
  } finally {
    await target.stop();
  }
  expect(readdirSync(dataRoot)).toEqual([]);
});

it('rejects --neighbour with --endpoints', async () => {
  const { exitCode, stderr } = await runCli([
    'run',
    'ci-200-jobs',
    '--endpoints',
    '127.0.0.1:1',
    '--neighbour',
    'image-pull',
  ]);
  expect([exitCode, stderr]).toEqual([2, expect.stringContaining('use --etcd instead of --endpoints')]);
});
