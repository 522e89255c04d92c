/** A short form of test/bench/slow-disk.mjs: a disk that stalls for seconds causes leader elections, a fast one does not. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { loadProfile, type RunParts, type RunProfileOptions } from '../../../../src/harness/runner/index.ts';
import { httpGet, startTarget, type Target } from '../../../../src/harness/cluster/index.ts';
import { runProfile } from '../../../../src/harness/runner/run-profile.ts';
import type { Profile } from '../../../../src/harness/workload/index.ts';
import { realClock } from '../../../../src/common/platform/clock.ts';

const clock = realClock();
const FLOODED = fileURLToPath(new URL('../../../bench/models/flooded.json', import.meta.url));
/** About every ten seconds a leader stalls for an election timeout. */
const LONGEST_S = 90;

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

  /** The leader changes that each member has counted. */
  const changes = (): Promise<number[]> =>
    Promise.all(
      target.members.map(async ({ metricsUrl }) => {
        const { body } = await httpGet(`${metricsUrl}/metrics`, 5_000, {});
        return Number(/^etcd_server_leader_changes_seen_total (\d+)/m.exec(body)?.[1] ?? 0);
      }),
    );

  it('loses its leader but no acknowledged write if the disk stalls for seconds', async () => {
    target = await startTarget({ kind: 'bundled', members: 3, diskModel: FLOODED, dataRoot: root }, { clock });
    const enough = new AbortController();
    // The first count is taken under load, so that the run also sees the changes after it.
    let atFirst: number[] | undefined;
    const look = async (): Promise<void> => {
      const now = await changes();
      atFirst ??= now;
      if (now.some((count, member) => count > atFirst![member]!)) enough.abort();
    };
    const onProgress = (): void => void look().catch(() => undefined);
    const parts = await drive(LONGEST_S, { signal: enough.signal, onProgress });
    expect(parts.target.diskModel).toBe('flooded');
    expect(parts.server.leaderChanges).toBeGreaterThan(0);
    // The median of the model is 30 ms. The tail of a short run would be random.
    expect(parts.server.walFsyncMs.p50).toBeGreaterThan(15);
    expect(parts.audit?.violations ?? []).toEqual([]);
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
