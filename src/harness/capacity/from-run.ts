/** The cluster that a run stands for. */
import { isMeasured, type Facts, type LoadObjects, type Run } from '../results/run/index.ts';
import { COMPACT_EVERY_S, logEntriesOf, type Cluster } from './cluster.ts';
import { measured, times } from './estimate.ts';
import { observedLoad } from './from-profile.ts';
import { needsOf } from './needs.ts';
import { observedCluster } from './observed.ts';
import { bytesUnderQuota, USUAL_HORIZON } from './order.ts';

export function clusterOfRun(run: Run, objects: LoadObjects, compactEveryS = COMPACT_EVERY_S): Cluster {
  const { kind, members, version, settings = {} } = run.target;
  const { dbSizeBytes, dbSizeStartBytes, walFsyncMs } = run.server;
  const load = observedLoad(objects, `the profile ${run.profile.name}`);
  return {
    ...observedCluster(load, { members, compactEveryS }),
    // A run is too short to fill the history, so its file is no measure of the load.
    present: {
      fileBytes: dbSizeBytes ?? undefined,
      quotaBytes: (run.target.fill ?? run.target).isQuotaRaised ? undefined : settings.quotaBackendBytes,
    },
    settings,
    ...(run.target.snapshot && { otherBytes: run.target.snapshot.sizeBytes, leftOut: undefined }),
    ...(kind === 'endpoints' && { otherBytes: dbSizeStartBytes ?? 0 }),
    ...(kind !== 'bundled' && { logEntries: logEntriesOf(version, settings.snapshotCount) }),
    ...(isMeasured(walFsyncMs) && { syncMs: measured('time of a WAL sync', walFsyncMs.p50, 'this run', 1.3) }),
  };
}

/** What a run stores for `plan --run`, and the database that its load would make if it never ended. */
export function capacityFacts(run: Run, objects: LoadObjects): Facts {
  return { objects, ...expected(clusterOfRun(run, objects)) };
}

function expected(cluster: Cluster): { expectedDbBytes: number; horizon: NonNullable<Facts['horizon']> } {
  const { databaseBytes } = needsOf(cluster);
  const growth = (1 + USUAL_HORIZON.growthPerMonth) ** USUAL_HORIZON.months;
  const horizon = { ...USUAL_HORIZON, dbBytes: bytesUnderQuota(times(databaseBytes, growth)) };
  return { expectedDbBytes: databaseBytes.value, horizon };
}
