import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { runCli } from '../../support/cli.ts';

const dryRun = async (args: string) =>
  JSON.parse((await runCli(['run', ...args.split(' '), '--dry-run', '--json'])).stdout);

/** Writes a profile in which 20 agents per second take a lease, for 3 s. */
function registry(keepAlives: number): string {
  const directory = mkdtempSync(join(tmpdir(), 'etcdmark-test-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const lease = { model: 'lease', object: 'instance', ttl: '10s', keepAlives, keepAliveEvery: '3s' };
  const profile = {
    schemaVersion: 1,
    name: 'registry',
    description: 'a test',
    phases: [{ name: 'usual', kind: 'hold', duration: '3s' }],
    objects: { instance: { resource: 'instances', size: '200B' } },
    sources: [{ name: 'agents', ...lease, arrivals: { kind: 'constant', rate: '20/s' } }],
  };
  const file = join(directory, 'registry.yaml');
  writeFileSync(file, JSON.stringify(profile));
  return file;
}

it('includes operations that outlast the phases in the length and the rate', async () => {
  const { durationS, tailS, sources } = await dryRun(registry(10));
  expect([durationS, tailS, sources[0].requestsPerS].map(Math.round)).toEqual([33, 30, 24]);
});

it('leaves out the requests that are due after the run has stopped waiting', async () => {
  const { durationS, tailS, sources } = await dryRun(`${registry(1_200)} --duration 8s`);
  expect([durationS, tailS, Math.round(sources[0].requestsPerS)]).toEqual([68, 60, 54]);
});

it('includes the keys in the size of the preload', async () => {
  const plan = await dryRun('mixed-read-write --set key-size=4KiB --set value-size=24B --set keys=15000');
  expect(plan.preloadedBytes).toBe(15_000 * (4_096 + 24));
});

it('includes the prefix in the size of the preload', async () => {
  const short = await dryRun('mixed-read-write --set keys=10 --prefix /a');
  const long = await dryRun('mixed-read-write --set keys=10 --prefix /abcd');
  expect(long.preloadedBytes - short.preloadedBytes).toBe(10 * 3);
});

it.each(['23B', '101MiB'])('rejects values of %s', async (size) => {
  const { exitCode, stderr } = await runCli(['run', 'mixed-read-write', `--set=value-size=${size}`, '--dry-run']);
  expect(exitCode).toBe(2);
  expect(stderr).toContain('between 24 B and 100 MiB');
});
