/** `quota` is a setting that all commands share, and was first meant only for plans. */
import { expect, it } from 'vitest';
import { runCli } from '../../support/cli.ts';

it('does not keep a workload from starting its own members', async () => {
  const { exitCode, stderr } = await runCli(['run', 'event-flood', '--dry-run'], { env: { ETCDMARK_QUOTA: '8GiB' } });
  expect([exitCode, stderr]).toEqual([0, '']);
});
