/** One short round of the stage in which both sides stay up, with real members. */
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { CLUSTER_METRICS } from '../../../../src/harness/jobs/gate/rules/metrics.ts';
import { render } from '../../../../src/harness/jobs/reports.ts';
import type { GateDocument } from '../../../../src/harness/results/gate.ts';
import { parseResult } from '../../../../src/harness/store/parse-result.ts';
import { runCli } from '../../../support/cli.ts';
import { describeWithPeers, peerPath } from '../../../support/peers.ts';

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'etcdmark-stage-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

async function gate(baseline: string, candidate: string): Promise<GateDocument> {
  const folder = newFolder();
  const sides = [`--baseline=${baseline} data-root=${folder}`, `--candidate=${candidate} data-root=${folder}`];
  const { stdout, stderr } = await runCli(['gate', ...sides, '--profile=gate/cluster', '--time-budget=1s', '--json']);
  expect(stdout, stderr).not.toBe('');
  expect(readdirSync(folder)).toEqual([]);
  return parseResult(stdout, 'stdout') as GateDocument;
}

describeWithPeers(['etcd'], 'one round of the gate’s three-member benchmark (gate/cluster)', () => {
  it('measures the cluster metrics on three members, and is inconclusive after one round', async () => {
    const result = await gate(peerPath('etcd'), peerPath('etcd'));
    const { verdict, rounds } = result;
    // On a busy machine the lease can expire after the round.
    const sure = Object.keys(CLUSTER_METRICS).filter((metric) => metric !== 'expiryWaitMs');
    expect(Object.keys(rounds![0]!.candidate)).toEqual(expect.arrayContaining(sure));
    expect([verdict, rounds!.length, rounds![0]!.series.baseline.longestMs.length]).toEqual(['inconclusive', 1, 12]);
    expect(await render(result, 'html')).toMatch(/Max request latency over time[^]*Resident memory over time/);
  });

  it('reports that retained heap was not compared if one of the two builds has no pprof endpoint', async () => {
    const script = join(newFolder(), 'stand-in');
    const main = join(import.meta.dirname, '../../../../dist/main.js');
    writeFileSync(script, `#!/bin/sh\nexec "${process.execPath}" "${main}" serve "$@"\n`, { mode: 0o755 });
    const { rounds, notes } = await gate(peerPath('etcd'), script);
    expect(rounds![0]!.candidate['watchOpenP50Ms']).toBeGreaterThan(0);
    expect(notes.join(' ')).toMatch(/Not covered: .*Retained heap/);
  });

  // The round would take over five minutes, which is longer than a test may.
  it('ends with Ctrl-C, and leaves nothing behind', async () => {
    const folder = newFolder();
    const sides = ['baseline', 'candidate'].map((side) => `--${side}=${peerPath('etcd')} data-root=${folder}`);
    const argv = ['gate', ...sides, '--profile=gate/cluster', '--time-budget=2h'];
    const { exitCode } = await runCli(argv, { signal: AbortSignal.timeout(8_000) });
    expect([exitCode, readdirSync(folder)]).toEqual([130, []]);
  });

  it('fails a candidate that skips fsync as unsafe', async () => {
    const { verdict, results } = await gate(peerPath('etcd'), `${peerPath('etcd')} --unsafe-no-fsync`);
    expect([verdict, results[0]!.text]).toEqual(['fail', expect.stringContaining('The candidate is unsafe')]);
  });
});
