/** The cluster that a run stands for. */
import { bytesUnderQuota } from '../judge/quota.ts';
import { isMeasured, type Facts, type LoadObjects, type Run } from '../results/run/index.ts';
import { COMPACT_EVERY_S, grown, logEntriesOf, type Cluster } from './cluster.ts';
import { measured } from './estimate.ts';
import { observedLoad } from './from-profile.ts';
import { databaseSize, overheadOf } from './needs.ts';
import { observedCluster } from './observed.ts';
import { USUAL_GROWTH, USUAL_HORIZON } from './order.ts';

export function clusterOfRun(run: Run, objects: LoadObjects, compactEveryS = COMPACT_EVERY_S): Cluster {
  const { kind, members, version, settings = {} } = run.target;
  const { dbSizeBytes, dbSizeStartBytes, walFsyncMs } = run.server;
  const load = observedLoad(objects, `the profile ${run.profile.name}`);
  return {
    ...observedCluster(load, { members, compactEveryS }),
    ...(run.target.snapshot && { otherBytes: run.target.snapshot.sizeBytes, leftOut: undefined }),
    // The settings of members that were started for the run are not the user's. A run is too short for its file to measure the load.
    ...(kind === 'endpoints' && {
      present: { fileBytes: dbSizeBytes ?? undefined, quotaBytes: settings.quotaBackendBytes },
      settings,
      otherBytes: dbSizeStartBytes ?? 0,
    }),
    ...(kind !== 'bundled' && { logEntries: logEntriesOf(version, settings.snapshotCount) }),
    ...(isMeasured(walFsyncMs) && { syncMs: measured('time of a WAL sync', walFsyncMs.p50, 'this run', 1.3) }),
  };
}

/** What a run stores for `plan --run`, and the database that its load would make if it never ended. */
export function capacityFacts(run: Run, objects: LoadObjects): Facts {
  const cluster = clusterOfRun(run, objects);
  const overhead = overheadOf(cluster);
  const horizon = { ...USUAL_HORIZON, dbBytes: bytesUnderQuota(databaseSize(grown(cluster, USUAL_GROWTH), overhead)) };
  return { objects, expectedDbBytes: databaseSize(cluster, overhead).value, horizon };
}
