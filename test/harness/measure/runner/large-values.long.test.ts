/** Values above etcd's default --max-request-bytes. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { runCli } from '../../../support/cli.ts';
import { describeWithPeers, peerPath } from '../../../support/peers.ts';

/** On a busy host, one request of 5 MB can take a second. */
const SHORT = '--duration 3s --set keys=4 --set clients=2 --set rate=6 --set reads=50%';

function newDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'etcdmark-test-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

const run = (args: string) =>
  runCli(['run', ...args.split(' '), '--etcd', peerPath('etcd'), '--members=1', '--output', newDirectory(), '--json']);

describeWithPeers(['etcd'], 'values above 1.5 MiB', () => {
  it.each(['lean', 'grpc-js'])('are written, read and watched by %s if etcd accepts them', async (client) => {
    const large = '--set value-size=5MB --set watchers=1 --etcd-flag=--max-request-bytes=10485760';
    const { total, audit, watch } = JSON.parse(
      (await run(`mixed-read-write ${SHORT} ${large} --client ${client}`)).stdout,
    );
    expect([total.errors, audit.violations]).toEqual([0, []]);
    expect(Math.min(total.completed, watch.events)).toBeGreaterThan(0);
  });

  it.each([
    ['lean', '1600KiB'],
    ['lean', '5MB'],
    ['grpc-js', '5MB'],
  ])('stop the preload of %s at %s, with the name of the flag', async (client, size) => {
    const { exitCode, stdout, stderr } = await run(
      `mixed-read-write ${SHORT} --set value-size=${size} --client ${client}`,
    );
    expect(exitCode).not.toBe(0);
    expect(stdout + stderr).toContain('--max-request-bytes');
  });

  it('fail a run in which etcd rejects less than 1% of the requests', async () => {
    const file = join(newDirectory(), 'rare.yaml');
    const source = (name: string, rate: string) => ({
      name,
      model: 'create',
      object: name,
      arrivals: { kind: 'constant', rate },
    });
    const profile = {
      schemaVersion: 1,
      name: 'rare',
      description: 'a test',
      phases: [{ name: 'hold', kind: 'hold', duration: '1s' }],
      objects: { small: { resource: 'small', size: '100B' }, large: { resource: 'large', size: '3MB' } },
      sources: [source('small', '200/s'), source('large', '1/s')],
    };
    writeFileSync(file, JSON.stringify(profile));
    const { verdict, warnings, reasons } = JSON.parse((await run(file)).stdout);
    expect(verdict).toBe('fail');
    expect(warnings).toContainEqual({
      code: 'request-too-large',
      text: expect.stringContaining('--max-request-bytes'),
    });
    expect(reasons).toContainEqual(expect.objectContaining({ metric: 'total.errorShare', verdict: 'fail' }));
  });
});
