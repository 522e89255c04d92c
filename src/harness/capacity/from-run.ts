/** Builds the cluster model and the sizing for a run. */
import { DURATION_MS, parseQuantity } from '../../common/base/units.ts';
import { sizingWithoutWorkload } from '../judge/capacity.ts';
import { combineSizings } from '../judge/sizing.ts';
import { isMeasured, type Facts, type LoadObjects, type Run, type Sizing } from '../results/run/index.ts';
import { COMPACT_EVERY_S, type Cluster, UNKNOWN_RETENTION_S } from './cluster.ts';
import { measured } from './estimate.ts';
import { isKubernetesLoad, observedLoad } from './from-profile.ts';
import { databaseSize, computeOverhead } from './needs.ts';
import { observedCluster } from './observed.ts';
import { sizeCluster, DEFAULT_GROWTH_FACTOR, DEFAULT_HORIZON, withRetention } from './sizing.ts';

/** `statedEveryS` is a compaction interval that the user has stated. */
export function clusterFromRun(run: Run, objects: LoadObjects, statedEveryS?: number): Cluster {
  const { kind, members, version, settings = {}, snapshot, fill } = run.target;
  const { dbSizeBytes, dbSizeStartBytes, walFsyncMs } = run.server;
  const { hasKubernetesData } = run.facts ?? {};
  const hasKubernetes =
    isKubernetesLoad(objects) || hasKubernetesData === true || (run.cluster?.nodes ?? run.cluster?.pods) !== undefined;
  const everyS =
    statedEveryS ??
    (hasKubernetes
      ? (objects.learned?.compactEveryS ?? COMPACT_EVERY_S)
      : (objects.compactEveryS ?? targetCompactsEveryS(run)));
  const load = observedLoad(objects, `the profile ${run.profile.name}`);
  // A test etcd without Kubernetes data says nothing about the size of a Kubernetes cluster.
  const isUsersDatabase =
    kind === 'endpoints' && Boolean(dbSizeBytes) && !(hasKubernetes && hasKubernetesData === false);
  return {
    ...observedCluster(load, { members, compactEveryS: everyS ?? UNKNOWN_RETENTION_S }),
    hasKubernetes,
    isUncompacted: everyS === undefined,
    measuredGrowth: measuredGrowth(run),
    hasRealDatabase: isUsersDatabase || (snapshot ?? fill ?? run.cluster?.databaseBytes) !== undefined,
    ...(snapshot && { otherBytes: snapshot.sizeBytes, leftOut: undefined }),
    // Members started for the run do not have the user's settings. A run is also too short for its file size to reflect the workload.
    ...(kind === 'endpoints' && {
      present: { fileBytes: dbSizeBytes ?? undefined, quotaBytes: settings.quotaBackendBytes },
      settings,
      otherBytes: dbSizeStartBytes ?? 0,
    }),
    ...(kind !== 'bundled' && { version }),
    ...(isMeasured(walFsyncMs) && { syncMs: measured('WAL fsync latency', walFsyncMs.p50, 'this run', 1.3) }),
  };
}

/** Source: etcd's v3compactor. It compacts once per retention, but at least hourly; in revision mode, every five minutes. */
const COMPACTOR = { maxIntervalS: 3600, revisionIntervalS: 300 };

/**
 * The equivalent compaction interval: half of the longest history that the target keeps. Undefined unless its flags or metrics show
 * compaction.
 */
function targetCompactsEveryS({ target, total, events = [], facts }: Run): number | undefined {
  const { autoCompactionMode, autoCompactionRetention: text = '0' } = target.settings ?? {};
  if (autoCompactionMode === 'revision' && Number(text) > 0)
    return (Number(text) / Math.max(1, total.ratePerS) + COMPACTOR.revisionIntervalS) / 2;
  // A number without a unit is in hours.
  const retentionS = 3600 * Number(text) || (parseQuantity(text, DURATION_MS) ?? 0) / 1000;
  if (retentionS > 0) return (retentionS + Math.min(retentionS, COMPACTOR.maxIntervalS)) / 2;
  const isSeen = target.kind === 'endpoints' && events.some(({ kind }) => kind === 'compaction');
  return isSeen && !facts?.mayCompact ? UNKNOWN_RETENTION_S : undefined;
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

/** The sizing for this workload if it ran continuously, merged with that of the `described` cluster. */
export function capacityFacts(run: Run, objects: LoadObjects, described?: Sizing): Facts {
  const cluster = withRetention(clusterFromRun(run, objects), DEFAULT_GROWTH_FACTOR);
  const overhead = computeOverhead(cluster);
  const sizing = sizeCluster(cluster, overhead, DEFAULT_GROWTH_FACTOR);
  return {
    objects,
    expectedDbBytes: databaseSize(cluster, overhead).value,
    horizon: { ...DEFAULT_HORIZON, dbBytes: sizing.peakBytes },
    sizing: described ? { ...combineSizings([sizing, described]), isKubernetes: sizing.isKubernetes } : sizing,
  };
}

/** Computes the sizing for a run from an earlier release, which stored none. */
export function missingSizing(run: Run): Facts {
  const { facts = {} } = run;
  if (facts.sizing !== undefined) return {};
  const stored = sizingWithoutWorkload({ run, facts });
  if (facts.objects === undefined) return { sizing: stored };
  const { sizing } = capacityFacts(run, facts.objects, facts.plannedQuotaBytes === undefined ? undefined : stored);
  return { sizing };
}
