/** etcd commits its backend once for each lease revocation. */
import { expect, it } from 'vitest';
import { seededRandom } from '../../../../src/common/base/random.ts';
import { commitLog } from '../../../../src/harness/measure/probe/load/commit-log.ts';
import { commitsLoad } from '../../../../src/harness/measure/probe/load/database-load.ts';
import { appendLoad } from '../../../../src/harness/measure/probe/load/member-load.ts';
import { fixedSize } from '../../../../src/harness/measure/probe/load/record-sizes.ts';
import { stallLog } from '../../../../src/harness/measure/probe/load/stall-log.ts';
import { plannedChains } from '../../../../src/harness/measure/probe/recipes/member.ts';
import { loadProfile } from '../../../../src/harness/workload/profiles/load.ts';
import { plannedNeeds } from '../../../../src/harness/store/capacity-inputs.ts';
import { writeChains } from '../../../../src/harness/workload/index.ts';
import { runCli } from '../../../support/cli.ts';

const cycleMs = 10_000;
const chains = writeChains(loadProfile('lease-churn'), cycleMs, 1);
const countRevocations = (all: typeof chains) => all.filter((chain) => chain.endsWithRevocation).length;

/** Runs the WAL and the backend, each on its own simulated clock. */
function simulate(syncMs: number) {
  const backend = new Int32Array(4);
  const compaction = { batches: 20, rewrites: 0, firstAtMs: 5000, everyMs: 60_000 };
  const start = (open, spec) => {
    const thread = { atMs: 0, samples: [] };
    const file = { write() {}, datasync: () => (thread.atMs += syncMs), sizeBytes: () => 64 << 20 };
    const files = { take: () => file, database: () => file };
    return Object.assign(thread, { load: open(spec, { nowMs: () => thread.atMs, random: seededRandom(1), files }) });
  };
  const wal = start(appendLoad, { fileBytes: 1e9, recordSizes: fixedSize(1), schedule: { chains, cycleMs, backend } });
  const database = start(commitsLoad, { backend, compaction, hasRevocations: true });
  while (wal.atMs < cycleMs) {
    const thread = wal.atMs <= database.atMs ? wal : database;
    const dueMs = thread.load.dueMs(thread.atMs);
    if (dueMs > thread.atMs) thread.atMs = dueMs;
    else thread.samples.push({ ...thread.load.step(), atMs: thread.atMs });
  }
  return { syncs: wal.samples, commits: database.samples, compaction };
}

it('makes one backend commit per lease revocation', () => {
  const forced = simulate(0.1).commits.filter(({ isForced }) => isForced);
  expect(forced.length).toBeGreaterThan(900);
  expect(forced.length).toBeCloseTo(countRevocations(chains), -1);
  expect(countRevocations(writeChains(loadProfile('event-flood'), cycleMs, 1))).toBe(0);
});

it('counts a simulated compaction once, even if commits for lease revocations fall between its batches', () => {
  const { commits, compaction } = simulate(1);
  const log = commitLog(compaction, () => {});
  log.add(commits);
  expect([log.compactions().count, log.periods()!.length]).toEqual([1, 1]);
});

it.each([
  [2, false],
  [6, true],
])('queued lease revocations push write p99 over 150 ms only on a slow disk (%d ms fsyncs: %s)', (syncMs, isSlow) => {
  const log = stallLog(() => {});
  for (const { atMs, applyWaitMs } of simulate(syncMs).syncs) log.add(atMs, syncMs, false, applyWaitMs);
  expect(log.writeWaitMs(1).p99! > 150).toBe(isSlow);
});

it('includes lease revocations in a capacity plan’s requirements and in the disk probe derived from it', async () => {
  const { stdout } = await runCli(['plan', '--profile', 'lease-churn', '--disk', 'gp3', '--growth', '0%', '--json']);
  const needs = plannedNeeds(JSON.parse(stdout));
  expect(needs).toMatchObject({ revocationsPerS: 100, burstRevocationsPerS: 300 });
  expect(needs.minimum.iops).toBeGreaterThan(6 * 300);
  expect(countRevocations(plannedChains(needs, 60_000, seededRandom(1))) / (50 * 100 + 10 * 300)).toBeCloseTo(1, 1);
});
