import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { runCli } from '../../support/cli.ts';
import { describeWithPeers, peerPath } from '../../support/peers.ts';

const root = mkdtempSync(join(tmpdir(), 'etcdmark-test-'));
afterAll(() => rmSync(root, { recursive: true }));

async function readRunLog(...flags: string[]): Promise<string> {
  const run = ['run', 'event-flood', '--members=1', '--duration=1s', `--output=${root}`, '--verbose'];
  const { stderr } = await runCli([...run, ...flags]);
  expect(stderr).toContain('stored the run');
  return stderr;
}

it('warms up the bundled server', async () => {
  expect(await readRunLog()).toContain('warmed up the members');
});

describeWithPeers(['etcd'], 'a run that starts a real etcd', () => {
  it('does not warm it up', async () => {
    expect(await readRunLog(`--etcd=${peerPath('etcd')}`)).not.toContain('warmed up the members');
  });
});
