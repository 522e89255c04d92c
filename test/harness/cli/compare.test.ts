import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { serializeRun } from '../../../src/harness/results/run/index.ts';
import { runCli } from '../../support/cli.ts';
import { NIGHTS } from '../jobs/gate/rules/runs.ts';

it.each([
  [0, 2, /RUN/i],
  [1, 2, /compare needs pairs/],
  [2, 3, /^$/],
  [3, 2, /compare needs pairs/],
])('compare of %i runs exits with %i', async (count, code, message) => {
  const folder = mkdtempSync(join(tmpdir(), 'etcdmark-compare-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const files = NIGHTS.slice(0, count).map((run) => {
    const file = join(folder, `${run.id}.json`);
    writeFileSync(file, serializeRun(run));
    return file;
  });
  const { exitCode, stderr } = await runCli(['compare', ...files]);
  expect([exitCode, stderr]).toEqual([code, expect.stringMatching(message)]);
});
