/** Builds the cluster model and the sizing for a run. */
import { currentDatabase } from '../../../rules/current-database.ts';
import { runMembers } from '../../../rules/run/members.ts';
import { isWorthwhile } from '../../../rules/planning/compaction.ts';
import { combineSizings, isNearQuota, maxQuotaOf, testedQuota } from '../../../rules/sizing.ts';
import { isMeasured, type Facts, type LoadObjects, type Run, type Sizing } from '../../../results/run/index.ts';
import type { PlannedDatabase } from '../../../results/run/maintenance.ts';
import type { Cluster, UnexplainedSpace } from '../../../rules/estimate/cluster.ts';
import { measured } from '../../../rules/estimate/estimate.ts';
import { observedLoad } from './from-profile.ts';
import { withoutSlack } from '../../../rules/estimate/file-parts.ts';
import { TODAY } from '../../../rules/estimate/growth.ts';
import { databaseSize, computeOverhead, expectedDatabaseBytes, type Overhead } from '../../../rules/estimate/needs.ts';
import { observedCluster, resolveCompaction, type Observed, type StatedCompaction } from './observed.ts';
import { sizeCluster, withRetention, withShorterRetention } from '../../../rules/estimate/sizing.ts';
import { UNSEEN_RETENTION } from './store.ts';

export function clusterFromRun(run: Run, objects: LoadObjects, stated?: StatedCompaction): Cluster {
  const { kind, members, version, settings = {}, snapshot, fill } = run.target;
  const { dbSizeBytes, dbSizeStartBytes, walFsyncMs } = run.server;
  const firstInUseBytes = run.samples?.find(({ metrics }) => metrics['dbInUseBytes'])?.metrics['dbInUseBytes'];
  const { hasKubernetesData } = run.facts ?? {};
  const hasKubernetes =
    objects.isKubernetes === true ||
    hasKubernetesData === true ||
    (run.cluster?.nodes ?? run.cluster?.pods) !== undefined;
  const load = observedLoad(objects, `the profile ${run.profile.name}`);
  const retention = hasKubernetes ? undefined : load.retention?.isSeen ? load.retention : observedRetention(run);
  const compaction = resolveCompaction(
    retention ? { retention, settings } : { compactEveryS: load.compactEveryS },
    stated,
  );
  const present = currentDatabase(runMembers(run));
  // A test etcd without Kubernetes data says nothing about the size of a Kubernetes cluster.
  const isUsersDatabase =
    kind === 'endpoints' && Boolean(dbSizeBytes) && !(hasKubernetes && hasKubernetesData === false);
  return {
    ...observedCluster(load, { members, ...compaction }),
    hasKubernetes,
    testedQuotaBytes: testedQuota(run),
    measuredGrowth: measuredGrowth(run),
    hasRealDatabase: isUsersDatabase || (snapshot ?? fill ?? run.cluster?.databaseBytes) !== undefined,
    ...(snapshot && { unexplained: existingData(snapshot.sizeBytes), leftOut: undefined }),
    // Members started for the run are not an existing cluster. A run is also too short for its file size to reflect the workload.
    ...(kind === 'endpoints' && {
      present,
      settings,
      fileBytes: present.fileBytes,
      unexplained: existingData(Math.min(dbSizeStartBytes ?? 0, firstInUseBytes ?? Infinity)),
    }),
    ...(kind !== 'bundled' && { version }),
    ...(isMeasured(walFsyncMs) && { syncMs: measured('WAL fsync latency', walFsyncMs.p50, 'this run', 1.3) }),
  };
}

/** A run does not look into the data that was there before it. */
function existingData(bytes: number): UnexplainedSpace {
  return { bytes, nodeBytes: 0, nodeFactor: 1, unseenBytes: bytes };
}

/** A compaction that the run did not cause shows that a client compacts the target. */
function observedRetention({ target, events = [], facts }: Run): NonNullable<Observed['retention']> {
  const hasCompacted = target.kind === 'endpoints' && events.some(({ kind }) => kind === 'compaction');
  return { ...UNSEEN_RETENTION, isSeen: hasCompacted && !facts?.mayCompact };
}

/** How fast the used part of the file grew on the fullest member. Undefined if that was not sampled, or a compaction hid it. */
function measuredGrowth({ samples = [], events = [] }: Run): Cluster['measuredGrowth'] {
  if (events.some(({ kind }) => kind === 'compaction' || kind === 'defrag')) return undefined;
  const known = samples.flatMap(({ t, member, metrics: { dbInUseBytes: bytes } }) =>
    bytes ? { t, member, bytes } : [],
  );
  const last = known.reduce<(typeof known)[number] | undefined>((a, b) => (a && a.bytes > b.bytes ? a : b), undefined);
  const first = known.find(({ member }) => member === last?.member);
  if (first === undefined || last === undefined || last.t - first.t < 1) return undefined;
  return { usedBytes: last.bytes, growthBytesPerS: (last.bytes - first.bytes) / (last.t - first.t) };
}

/** Shortens etcd's own retention if the database would reach the quota's alert, and the history is a worthwhile part of it. */
function withFittingRetention(cluster: Cluster, overhead: Overhead): Cluster {
  if (cluster.hasKubernetes !== false || cluster.replacedCompaction) return cluster;
  const bytesOf = (each: Cluster): number => expectedDatabaseBytes(withoutSlack(each), overhead);
  const bytes = bytesOf(cluster);
  if (!isNearQuota(bytes, cluster.present?.quotaBytes ?? maxQuotaOf(cluster))) return cluster;
  const shorter = withShorterRetention(cluster, overhead, TODAY);
  return isWorthwhile(bytes - bytesOf(shorter), bytes) ? shorter : cluster;
}

/** The sizing for this workload if it ran continuously, merged with that of the `described` cluster. Only a plan assumes growth. */
export function capacityFacts(
  run: Run,
  objects: LoadObjects,
  described?: Sizing,
  planDatabase?: (cluster: Cluster, overhead: Overhead, sizing: Sizing) => PlannedDatabase,
): Facts {
  const current = withRetention(clusterFromRun(run, objects), TODAY);
  const overhead = computeOverhead(current);
  const cluster = withFittingRetention(current, overhead);
  const sized = sizeCluster(cluster, overhead, TODAY);
  const sizing = planDatabase ? { ...sized, plannedDatabase: planDatabase(cluster, overhead, sized) } : sized;
  return {
    objects,
    expectedDbBytes: databaseSize(cluster, overhead).value,
    horizon: { ...TODAY, dbBytes: sizing.peakBytes },
    sizing: described ? { ...combineSizings([sizing, described]), isKubernetes: sizing.isKubernetes } : sizing,
  };
}
