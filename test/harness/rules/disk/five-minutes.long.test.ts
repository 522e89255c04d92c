/** An hour of a member in which a tenth of the syncs, or of the commits, are slow for some minutes: far under 1 % of all. */
import { describe, expect, it } from 'vitest';
import type { Reading } from '../../../../src/harness/measure/cluster/metrics/readings.ts';
import { memberChecks } from '../../../../src/harness/rules/run/disks.ts';
import { runResult } from '../../../../src/harness/rules/run/run.result.ts';
import { addBuckets, type Buckets } from '../../../../src/harness/results/run/buckets.ts';
import { parseRun, serializeRun } from '../../../../src/harness/results/run/index.ts';
import { serverStats } from '../../../../src/harness/measure/runner/metrics/changes.ts';
import { durations, findCause, timeline } from '../diagnosis/support.ts';
import { loaded } from '../loaded.ts';

const STEP_S = 10;
const ENDS_S = Array.from({ length: 3600 / STEP_S }, (_, i) => (i + 1) * STEP_S);

describe.each([
  ['syncs', 32, 250, 'fail'],
  ['syncs', 32, 20, 'pass'],
  ['commits', 256, 250, 'fail'],
  ['commits', 64, 250, 'pass'],
] as const)('%s, a tenth of which take up to %d ms for %d s,', (figure, slowMs, forS, verdict) => {
  const upTo = (t: number): Record<'syncs' | 'commits', Buckets> => {
    const slow = t > 1230 && t <= 1230 + forS ? 10 : 0;
    const usual = { syncs: durations(100, 2), commits: durations(100, 4) };
    return { ...usual, [figure]: addBuckets([durations(100 - slow, 2), durations(slow, slowMs)]) };
  };

  it(`get the verdict ${verdict} in a one-hour run, also after saving and reloading`, () => {
    const none = durations(0, 2);
    const first = { member: 'm1', atMs: 0, values: {}, apply: undefined, peerRtt: undefined };
    const readings: Reading[] = [{ ...first, walFsync: none, backendCommit: none }];
    for (const t of ENDS_S) {
      const [{ walFsync, backendCommit }, { syncs, commits }] = [readings.at(-1)!, upTo(t)];
      const sums = { walFsync: addBuckets([walFsync, syncs]), backendCommit: addBuckets([backendCommit, commits]) };
      readings.push({ ...first, atMs: 1000 * t, ...sums });
    }
    const run = runResult(loaded({ durationS: 3600, server: serverStats([readings], 1) }));
    expect(Math.max(run.server.walFsyncMs.p99!, run.server.backendCommitMs.p99!)).toBeLessThanOrEqual(4);
    expect([run.verdict, runResult(parseRun(serializeRun(run), 'run.json')).verdict]).toEqual([verdict, verdict]);
    if (verdict === 'pass') return;
    const { member, fromS, toS } = memberChecks(run)[0]!;
    expect([member, fromS! <= 1230, toS! >= 1230 + forS, toS! - fromS!]).toEqual(['m1', true, true, 300]);
  });

  it.each([undefined, 'prometheus'] as const)(
    `get the verdict ${verdict} in a one-hour diagnosis (source: %s)`,
    (source) => {
      const minute = timeline();
      const samples = ENDS_S.flatMap((t) =>
        minute.samples.slice(0, 3).map((sample) => ({
          ...sample,
          ...upTo(sample.member === 'etcd-2' ? t : 0),
          ...(source && { source }),
          t,
          seconds: STEP_S,
        })),
      );
      const { cause, member } = findCause({ ...minute, durationS: 3600, samples, machine: [] });
      expect([cause, member]).toEqual(verdict === 'fail' ? ['disk', 'etcd-2'] : ['none', undefined]);
    },
  );
});
