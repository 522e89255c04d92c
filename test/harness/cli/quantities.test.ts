/** Every place that takes a quantity takes it as people type it. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { parseOptions } from '../../support/command-lines.ts';
import { controlOptions, settingsFromEnvironment } from '../../../src/harness/measure/cluster/control/index.ts';
import { loadProfile } from '../../../src/harness/measure/runner/index.ts';
import { parseSlo } from '../../../src/harness/workload/slo.ts';
import { runCli } from '../../support/cli.ts';
import { COMMANDS } from '../../support/commands.ts';

const directory = mkdtempSync(join(tmpdir(), 'etcdmark-quantities-'));
afterAll(() => rmSync(directory, { recursive: true }));

it.each([
  ['probe', '--budget', '0.01 s', '10ms'],
  ['probe', '--budget', 'OpenShift', 'openshift'],
  ['probe', '--duration', '5min', '300s'],
  ['probe', '--rate', '6k/min', '100'],
  ['probe', '--confidence', '99 %', '0.99'],
  ['probe', '--record-sizes', '900B:60%, 4kB:40%', '900:60,4000:40'],
  ['plan', '--pods', '20k', '20000'],
  ['plan', '--what-if', 'nodes=5,000, Pods=150k', 'nodes=5000,pods=150000'],
  ['plan', '--object', 'Secrets=2,600:4Ki:1 per minute', 'secrets=2600:4096B:1/min'],
  ['assess', '--peer-rtt-ms', '500us', '0.5'],
  ['alerts', '--limit', 'peerRttP99=80ms', 'peerRttP99=80'],
  ['alerts', '--limit', 'compactionAge=20min', 'compactionAge=1200'],
  ['alerts', '--limit', 'quotaFullShare=90%', 'quotaFullShare=0.9'],
  ['alerts', '--limit', 'cpuDenied=40%', 'cpuDenied=40'],
  ['alerts', '--limit', 'fragmentedAbove=8Gi', 'fragmentedAbove=8589934592'],
  ['alerts', '--limit', 'clientBytesPerS=8MB/s', 'clientBytesPerS=8000000'],
  ['alerts', '--limit', 'leaderChangesPerHour=48/day', 'leaderChangesPerHour=2'],
])('parses "%s %s %s" the same as the value %s', (command, flag, typed, plain) => {
  const { options } = COMMANDS.find(({ name }) => name === command)!;
  expect(parseOptions(options, [flag, typed], command)).toEqual(parseOptions(options, [flag, plain], command));
});

it.each([
  ['GP3', 'gp3'],
  ['gp3:100GiB', 'gp3'],
  ['gp3:100Gi:6k IOPS', 'gp3:6000iops'],
  ['gp2:1Ti', 'gp2:1024GiB'],
  ['IO2:5,000iops,hdd', 'io2:5000iops'],
])('normalizes the disk name %s to %s', async (typed, name) => {
  expect((await runCli(['plan', '--nodes=5', '--json', '--disk', typed])).stdout).toContain(`"${name}"`);
});

it('parses an SLO and endpoints with loose case, spacing and punctuation', () => {
  expect(parseSlo('P99.9 < 0,05 s')).toMatchObject({ quantile: 'p999', limitMs: 50 });
  expect(controlOptions(settingsFromEnvironment({ ETCDCTL_ENDPOINTS: 'a:1/ HTTPS://b:2' })).endpoints).toMatchObject([
    { address: { host: 'a', port: 1 } },
    { address: { host: 'b', port: 2 }, secure: true },
  ]);
});

function profileWith(count: string): string {
  const file = join(directory, 'load.yaml');
  const text = `\uFEFFschemaVersion: 1
name: load
description: A test
phases: [{ name: a, kind: hold, duration: 1m30s, level: 1.125 }]
sources: [{ name: q, model: count, object: pod, arrivals: { kind: constant, rate: 2k/s } }]
objects:
  pod:
    resource: pods
    size: 4Ki
    count: ${count}`;
  writeFileSync(file, text, 'utf16le');
  return file;
}

it.each(['20000', '20k', '20,000'])('parses the object count %s in a profile', (count) => {
  expect(loadProfile(profileWith(count))).toMatchObject({
    phases: [{ duration: 90_000, level: 1.125 }],
    objects: { pod: { size: 4096, count: 20_000 } },
  });
});

it('rejects the ambiguous number 20.000, and gives both interpretations', async () => {
  expect(() => loadProfile(profileWith('20.000'))).toThrow("objects.pod.count: '20.000' can mean 20 or 20000");
  expect(await runCli(['plan', '--nodes', '500', '--pods', '20.000'])).toMatchObject({
    exitCode: 2,
    stderr: "etcdmark: --pods: '20.000' can mean 20 or 20000: write one of them\n",
  });
});
