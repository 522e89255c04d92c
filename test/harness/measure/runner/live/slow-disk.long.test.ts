/** A short form of test/bench/slow-disk.mjs: a disk that stalls for seconds causes leader elections, a fast one does not. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { loadProfile, type RunParts, type RunProfileOptions } from '../../../../../src/harness/measure/runner/index.ts';
import { connectControl } from '../../../../../src/harness/measure/cluster/control/index.ts';
import { startTarget, type Target } from '../../../../../src/harness/measure/cluster/index.ts';
import { runProfile } from '../../../../../src/harness/measure/runner/run-profile.ts';
import type { Profile } from '../../../../../src/harness/workload/index.ts';
import { realClock } from '../../../../../src/common/platform/clock.ts';

const clock = realClock();
const FLOODED = JSON.parse(readFileSync(new URL('../../../../bench/models/flooded.json', import.meta.url), 'utf8'));
/** The benchmark's stalls are random, so an election can take minutes to come. These tests use periodic stalls instead. */
const SLOW = { ...FLOODED, latency: { ...FLOODED.latency, outliers: { ...FLOODED.latency.outliers, share: 0 } } };
/** Each stall is longer than the longest election timeout with etcd's defaults, which is 2 s. */
const STALLING = { ...SLOW, stalls: { everyS: 8, lengthMs: 3_000 } };
/** The run stops at the election. */
const LONGEST_S = 200;

/** Jobs of half a second instead of twenty seconds, so that a run ends soon after its load. */
function jobs(): Profile {
  const profile = loadProfile('ci-200-jobs');
  const sources = profile.sources.map((source) =>
    source.model === 'pod' ? { ...source, bindAfter: 50, statusEvery: 50, runFor: 300 } : source,
  );
  return { ...profile, sources, warmup: 0 };
}

describe('a cluster that runs the ci-200-jobs workload on a simulated disk', () => {
  let root: string;
  let target: Target;

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'etcdmark-test-'));
  });
  afterEach(async () => {
    await target.stop();
    rmSync(root, { recursive: true });
  });

  const drive = (durationS: number, change: Partial<RunProfileOptions> = {}): Promise<RunParts> =>
    runProfile({
      profile: jobs(),
      target,
      seed: 1,
      client: 'lean',
      clock,
      durationS,
      leaveKeys: true,
      ...change,
    });

  it('loses its leader but no acknowledged write if the disk of the leader stalls for seconds', async () => {
    const diskModel = join(root, 'disk.json');
    writeFileSync(diskModel, JSON.stringify(SLOW));
    target = await startTarget({ kind: 'bundled', members: 3, diskModel, dataRoot: root }, { clock });
    // Only the last member gets the stalls, because a follower that stalls cannot vote.
    writeFileSync(diskModel, JSON.stringify(STALLING));
    await target.faults!.kill(target.members[2]!.name);
    await target.faults!.restart(target.members[2]!.name);
    const control = connectControl(target.connection);
    onTestFinished(() => control.close());
    const members = target.endpoints.map((endpoint) => control.at(endpoint));
    const readStatuses = () => Promise.all(members.map((member) => member.status({})));

    const enough = new AbortController();
    let isUnderLoad = false;
    const onProgress = ({ elapsedS }) => void (isUnderLoad = elapsedS >= 2);
    const running = drive(LONGEST_S, { rateScale: 0.2, signal: enough.signal, graceMs: 120_000, onProgress });
    await expect.poll(() => isUnderLoad).toBe(true);
    const ids = (await readStatuses()).map(({ header }) => header!.memberId);
    const readLeaders = async () => (await readStatuses()).map(({ leader }) => ids.indexOf(leader));
    // A handover fails if it coincides with a stall.
    const handOver = async (): Promise<number> => {
      const [leader] = await readLeaders();
      if (leader !== 2) await members[leader!]!.moveLeader({ targetId: ids[2]! });
      return leader === 2 ? 0 : 1;
    };
    const handovers = await vi.waitFor(handOver, { timeout: 200_000 });
    await expect.poll(async () => (await readLeaders()).join()).toMatch(/0,0,0|1,1,1/);
    enough.abort();

    const parts = await running;
    expect(parts.target.diskModel).toBe('flooded');
    expect(parts.server.leaderChanges).toBeGreaterThan(handovers);
    // The median of the model is 30 ms. The tail of a short run would be random.
    expect(parts.server.walFsyncMs.p50).toBeGreaterThan(15);
    expect(parts.audit?.acknowledgedWrites).toBeGreaterThan(0);
    expect(parts.audit?.violations).toEqual([]);
  });

  it('keeps its leader on io2, which does not stall', async () => {
    // Long enough that a busy machine causes no election; the stalls of the model take milliseconds.
    const flags = ['--heartbeat-interval=500', '--election-timeout=5000'];
    target = await startTarget({ kind: 'bundled', members: 3, diskModel: 'io2', flags, dataRoot: root }, { clock });
    const parts = await drive(6);
    expect(parts.target.diskModel).toBe('io2');
    expect(parts.server.leaderChanges).toBe(0);
    expect(parts.audit?.violations).toEqual([]);
  });
});
