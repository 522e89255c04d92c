import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { realClock } from '../../../../src/common/platform/clock.ts';
import { fsyncHistogram } from '../../../../src/harness/jobs/disk/fleet/watch-disk.ts';
import type { ProbeOptions } from '../../../../src/harness/measure/probe/index.ts';
import type { WorkerRunner } from '../../../../src/harness/measure/probe/load/worker-runner.ts';
import { loadProfile } from '../../../../src/harness/workload/profiles/load.ts';
import { probeText, probeVerdictLine } from '../../../../src/harness/jobs/disk/report/probe-line.ts';
import { schemaWarning, type Probe } from '../../../../src/harness/results/run/index.ts';
import { runProbe, type JudgedEnvironment } from '../../../../src/harness/jobs/disk/run-probe.ts';
import { recordedTree } from '../../../support/recorded-tree.ts';
import { simulatedRunner } from './support/simulated-runner.ts';

const path = mkdtempSync(join(tmpdir(), 'etcdmark-test-member-'));
afterAll(() => rmSync(path, { recursive: true }));

type SyncMsAt = (nowMs: number) => number;

function disk(wal: SyncMsAt, commit: SyncMsAt = () => 5): WorkerRunner {
  const [wals, commits] = [simulatedRunner(wal), simulatedRunner(commit)];
  return {
    ...wals,
    start: (spec, onBatch) =>
      spec.shape.kind === 'commits' ? commits.start({ ...spec, ratePerS: 10 }, onBatch) : wals.start(spec, onBatch),
  };
}

/** Stands still at the end of each period. */
function stalling(stallMs: number, everyS: number): SyncMsAt {
  return (nowMs) => {
    const leftMs = everyS * 1000 - (nowMs % (everyS * 1000));
    return 4 + (leftMs <= stallMs ? leftMs : 0);
  };
}

function probe(
  runner: WorkerRunner,
  options: Partial<ProbeOptions> = {},
  more: Partial<JudgedEnvironment> = {},
): Promise<Probe> {
  const tree = recordedTree({ files: {}, links: {} });
  return runProbe(
    { path, ...options },
    { clock: realClock(), random: seededRandom(1), tree, watchBeforeMs: 0, runner, ...more },
  );
}

describe('the default disk probe', () => {
  it('runs for a full minute before passing, and reports the workload and the longest stall', async () => {
    const result = await probe(disk(stalling(100, 40)));
    expect(schemaWarning(result)).toBeUndefined();
    expect(result.checks.find(({ id }) => id === 'stall').measured).toBeCloseTo(104, -1);
    expect(probeText(result)).toMatch(/^meets .* Tested for 60 s with ci-200-jobs /);
  });

  it('passes only provisionally after a 5 s run, and names the chosen workload profile', async () => {
    const result = await probe(
      disk(() => 2),
      { durationS: 5, profile: loadProfile('steady-state') },
    );
    expect(probeText(result)).toMatch(/^meets .*provisional.* Tested for 5 s with steady-state /);
  });

  it('fails a slow disk early', async () => {
    const result = await probe(disk(() => 25));
    expect(result).toMatchObject({ verdict: 'fail', causeCode: 'slow-sync' });
    expect(result.durationS).toBeLessThan(31);
  });

  it.each([
    ['one stall', disk(stalling(1200, 45)), /Longest stall: 1\.2 s/],
    ['a stall that outlasts the probe', disk(stalling(2500, 62)), /Longest stall: 2\.5 s/],
    ['many short stalls', disk(stalling(600, 12)), /Write latency p99 \(with queueing\): 488 ms .* stalled 5 times/],
    [
      'slow commits',
      disk(
        () => 4,
        () => 110,
      ),
      /Backend commit p99: 110 ms/,
    ],
  ])('fails a disk with %s, although the WAL fsync p99 is healthy', async (_, runner, headline) => {
    const result = await probe(runner);
    expect(result).toMatchObject({ verdict: 'fail', band: 'healthy' });
    expect(probeText(result)).toMatch(headline);
  });

  it('rejects with the error of a failed commit, and leaves no files', async () => {
    const full = (): number => {
      throw new Error('no space left');
    };
    await expect(
      probe(
        disk(() => 1, full),
        { durationS: 600_000 },
      ),
    ).rejects.toThrow('no space left');
    expect(readdirSync(path)).toEqual([]);
  });

  it('limits itself to 30 WAL records/s on the disk of a running etcd', async () => {
    const runner = simulatedRunner(() => 1);
    const result = await probe(runner, {}, { liveEtcd: { evidence: 'an etcd runs here' } });
    expect(runner.specs).toHaveLength(1);
    expect(probeText(result)).toMatch(/^meets .* 60 s at 30 writes\/s, without backend commits/);
  });
});

it('a probe that emulates a fio job reports a stall but does not fail on it', async () => {
  const line = probeVerdictLine(await probe(disk(stalling(2500, 15)), { recipe: 'fio-8000' }));
  expect(line).toMatch(/^PASS.* Longest stall: 2\.5 s .* The fio recipes report stalls but do not fail on them/);
});

it('the exported stall counter counts fsyncs of 900 ms or more', () => {
  const histogram = fsyncHistogram();
  for (const ms of [1, 899, 900]) histogram.add(ms);
  expect(histogram.text()).toContain('\netcdmark_disk_stalls_total 1\n');
});
