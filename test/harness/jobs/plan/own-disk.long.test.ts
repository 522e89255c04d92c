/** A running cluster's own latencies judge its disk. */
import { expect, it } from 'vitest';
import { judgeOwnDisk } from '../../../../src/harness/jobs/plan/rules/own-disk.ts';
import type { History } from '../../../../src/harness/measure/cluster/metrics/history.ts';
import type { Buckets } from '../../../../src/harness/results/run/buckets.ts';
import { historyOf } from './backtest/histories.ts';
import { planFor, stepIds } from './backtest/plans.ts';
import { fileSaver } from './planned.ts';

const save = fileSaver();

function histogram(ms: number, count: number): Buckets {
  const bounds = [1, 2, 4, 8, 16, 32, 64, 128, 256, 512, Infinity].map((leMs) => ({
    leS: leMs / 1_000,
    count: ms <= leMs ? count : 0,
  }));
  return { bounds, count, sumS: (count * ms) / 1_000 };
}

/** Three members. The last has the given latencies, or no histograms. */
function clusterWith(syncMs: number | undefined, commitMs = 3): History {
  const history = historyOf([() => 500, () => 500, () => 500], { days: 8 });
  for (const [i, { readings }] of history.members.entries()) {
    const [sync, commit] = i < 2 ? [1.5, 3] : [syncMs, commitMs];
    if (sync === undefined) continue;
    for (const [hour, reading] of readings.entries())
      Object.assign(reading, {
        walFsync: histogram(sync, 36_000 * hour),
        backendCommit: histogram(commit, 9_000 * hour),
      });
  }
  return history;
}

it.each<[string, History, string, string, string[]]>([
  ['fast fsyncs', clusterWith(1.5), '--disk ssd:480GB', 'pass', []],
  ['fast fsyncs and the default growth', clusterWith(1.5), '--disk ssd:480GB --growth 2%', 'pass', []],
  ['a larger load', clusterWith(1.5), '--disk ssd:480GB --object jobs=100:2kB:200/s', 'inconclusive', ['probe']],
  ['a p99 in the bucket of the limit', clusterWith(10), '--disk ssd:480GB', 'inconclusive', ['probe']],
  ['a member without histograms', clusterWith(undefined), '--disk ssd:480GB', 'inconclusive', ['probe']],
  ['one slow member', clusterWith(20), '--disk ssd:480GB', 'fail', ['replace-disk']],
  ['one slow member on a fast product', clusterWith(20), '--disk gp3:50GiB', 'fail', ['replace-disk']],
  ['one slow member and no --disk', clusterWith(20), '', 'fail', ['replace-disk']],
  ['slow commits', clusterWith(1.5, 400), '--disk ssd:480GB', 'fail', ['replace-disk']],
  ['no evidence and no --disk', clusterWith(undefined), '', 'pass', []],
])('judges a disk with %s', async (_, history, flags, verdict, steps) => {
  const plan = await planFor(history, flags);
  expect([plan.verdict, stepIds(plan)]).toEqual([verdict, steps]);
});

it('passes a saved plan once its slow disk has been replaced', async () => {
  const path = save('slow.json', JSON.stringify(await planFor(clusterWith(20))));
  const { exitCode, warnings } = await planFor(clusterWith(1.5), `--plan ${path}`);
  expect([exitCode, warnings.filter((text) => text.includes('--disk'))]).toEqual([0, []]);
});

it.each([
  ['that carried today’s load', 3_600, 36_000, 'pass'],
  ['that was idle until now', 360_000, 36_000, undefined],
  ['that has just started', 60, 36_000, undefined],
  ['with a few fsyncs', 3_600, 20, undefined],
])('judges the disk of a member %s', (_, seconds, count, verdict) => {
  const use = { member: 'a', seconds, writes: 36_000, syncs: histogram(1.5, count), commits: histogram(3, count) };
  const today = { writesPerS: 10, walBytesPerS: 10_000, burstFactor: 3, pods: undefined };
  expect(judgeOwnDisk([use], today, 1e9)?.verdict).toBe(verdict);
});
