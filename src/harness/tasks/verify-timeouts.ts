/** Tests the current and the recommended timeouts, each on its own bundled cluster. */
import { writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { UsageError } from '../../common/base/errors.ts';
import { serializeModel } from '../../common/disk-models/index.ts';
import { modelFromProbe } from '../assemble/disk-model.ts';
import type { Recommendation, Run } from '../results/run/index.ts';
import { tryTimeouts } from '../runner/index.ts';
import { WATCH_S } from '../runner/try-timeouts.ts';
import type { TriedTimeouts } from '../results/documents.ts';
import type { TaskContext } from './context.ts';
import { makeTempDirectory } from '../host/temp-directory.ts';

/** Both clusters simulate the run's peer RTT and its measured disk. */
export async function verifyTimeouts(
  run: Run,
  recommendations: readonly Recommendation[],
  { clock, signal, progress }: TaskContext,
): Promise<TriedTimeouts[]> {
  const rtt = run.facts?.peerRtt;
  if (rtt === undefined) {
    throw new UsageError('--verify needs the peer RTT: add --peer-rtt-ms MS or --peer HOST:PORT');
  }
  const { heartbeatIntervalMs = 100, electionTimeoutMs = 1000 } = run.target.settings ?? {};
  const recommended = (setting: string, current: number): number =>
    Number(recommendations.find((one) => one.setting === setting)?.recommended ?? current);
  const current = { heartbeatMs: heartbeatIntervalMs, electionMs: electionTimeoutMs };
  const proposed = {
    heartbeatMs: recommended('heartbeat-interval', heartbeatIntervalMs),
    electionMs: recommended('election-timeout', electionTimeoutMs),
  };
  const isUnchanged = current.heartbeatMs === proposed.heartbeatMs && current.electionMs === proposed.electionMs;
  const tempDirectory = makeTempDirectory(tmpdir());
  try {
    let diskModel: string | undefined;
    if (run.disk !== undefined) {
      diskModel = join(tempDirectory.directory, 'disk.json');
      writeFileSync(diskModel, serializeModel(modelFromProbe(run.disk, 'measured-disk')));
    }
    const tried: TriedTimeouts[] = [];
    const trials = (isUnchanged ? [current] : [current, proposed]).map((timeouts) => ({
      timeouts,
      phase: `trying a heartbeat of ${timeouts.heartbeatMs} ms`,
      // One election starts the cluster, and one replaces its leader.
      aboutS: WATCH_S + (3 * timeouts.electionMs) / 1_000,
    }));
    progress.plan(trials);
    for (const trial of trials) {
      const { timeouts } = trial;
      progress.begin(trial);
      const jitterMs = Math.max(0, (rtt.p99Ms ?? rtt.meanMs) - rtt.meanMs);
      tried.push(
        await tryTimeouts(timeouts, { rttMs: rtt.meanMs, jitterMs, diskModel, watchS: WATCH_S, clock, signal }),
      );
    }
    return tried;
  } finally {
    tempDirectory.remove();
  }
}
