/** Builds the cluster model of a plan from the selected input source. */
import { errorMessage, OperationError, UsageError } from '../../../common/base/errors.ts';
import type { DiskModel } from '../../../common/disk-models/index.ts';
import { nodeDisk } from '../../../common/platform/node-disk.ts';
import { modelFromProbe } from '../../assemble/disk-model.ts';
import { estimateFilePassS } from '../../backup/time-estimate.ts';
import { withUnpacked } from '../../backup/unpack.ts';
import {
  clusterFromRun,
  resolveCompaction,
  EVENT_TTL_S,
  findStore,
  hasKnownRates,
  UNSEEN_RETENTION,
  observeApiserver,
  observeBackup,
  observedCluster,
  observeEtcd,
  observeProfile,
  PODS_PER_NODE,
  readCurrentDatabase,
  readMetricAlarms,
  computeTrend,
  typicalCluster,
  withTrend,
  type Cluster,
  type Observed,
  type PlanOptions,
  type StatedCompaction,
  type Trend,
} from '../../capacity/index.ts';
import { controlOptions, withControl } from '../../cluster/control/index.ts';
import { parseAlarms } from '../../cluster/members.ts';
import { etcdmarkCommand } from '../../results/commands.ts';
import { commandTarget } from '../../cluster/command-target.ts';
import { findProxies, withoutCache } from '../../cluster/non-members.ts';
import type { Run, StatedCluster } from '../../results/run/index.ts';
import { loadRun } from '../../store/read-result.ts';
import type { Profile } from '../../workload/index.ts';
import { progressFromFraction } from '../../progress/progress.ts';
import type { TaskContext } from '../context.ts';
import { givenFlags } from '../options/options.ts';
import { PLAN_OPTIONS, type PlanArguments } from './options.ts';
import { prometheusServer, readPrometheusHistory } from '../diagnosis/prometheus-options.ts';
import { connectionSettings, DEFAULT_MEMBERS } from '../targets/target-options.ts';
import { type ClusterArguments, selectProfileNames, loadSelectedProfiles } from '../options/your-cluster.ts';
import { definedOf } from '../../../common/base/defined.ts';
import { pollSignals } from '../../../common/platform/interrupt.ts';
import { parseAutoCompaction } from '../../judge/plan/compaction.ts';
import { isManagedProvider } from '../../judge/plan/managed.ts';
import { resolveConflicts } from '../options/conflicts.ts';
import { storedObjects } from '../../store/capacity-inputs.ts';

/** The cluster model, and any other measurements from its source. */
interface ClusterDescription extends Pick<PlanOptions, 'cluster' | 'source' | 'peerRttMs' | 'headroom'> {
  readonly apiserverBytes?: number | undefined;
  readonly stated?: StatedCluster | undefined;
  readonly version?: string | undefined;
  readonly growthPerMonth?: number | undefined;
  readonly disk?: DiskModel | undefined;
}

const HISTORY_S = 30 * 86_400;

/** Rejects conflicting input sources. An observed cluster takes precedence over a description in `etcdmark.yaml`. */
export function resolveInputSource(args: PlanArguments, context: TaskContext): PlanArguments {
  const givenFlagsFor = (...names: (keyof PlanArguments)[]): string[] => givenFlags(PLAN_OPTIONS, args, ...names);
  // --prometheus can be combined with any of these sources.
  const real = givenFlagsFor('apiserver', 'snapshot', 'endpoints');
  const [first, second] = [...(real.length > 0 ? real : givenFlagsFor('prometheus')), ...givenFlagsFor('run')];
  if (second !== undefined) throw new UsageError(`${first} and ${second} cannot be combined: remove one of them`);
  const hasOnlyObjects = args.object.length > 0 && givenFlagsFor('pods', 'churn', 'eventTtl').length === 0;
  const hasOnlySize = isManagedProvider(args.provider) && Boolean(args.databaseBytes);
  if (args.databaseInUse !== undefined && args.databaseInUse > (args.databaseBytes ?? 0))
    throw new UsageError(
      '--database-in-use is the used part of the database file: add a --database-size that is at least as large',
    );
  if (first === undefined && args.nodes === undefined && !hasProfile(args) && !hasOnlyObjects && !hasOnlySize) {
    throw new UsageError('no cluster specified: add --apiserver URL, --endpoints HOST:PORT, or --nodes N --pods N');
  }
  return resolveConflicts(PLAN_OPTIONS, args, context);
}

function hasProfile({ profile, set }: PlanArguments): boolean {
  return profile.length + set.length > 0;
}

interface NamedProfile {
  /** A valid --profile value. */
  readonly name: string;
  readonly profile: Profile;
}

/** The profiles to plan for. One without fixed rates is skipped with a warning, unless no other remains. */
export function selectPlannedProfiles(
  args: PlanArguments,
  context: TaskContext,
): { loads: NamedProfile[]; warnings: string[] } {
  if (!hasProfile(args)) return { loads: [], warnings: [] };
  const names = selectProfileNames(args, context);
  const all = loadSelectedProfiles(args, context)
    .map((profile, i) => ({ name: names[i]!, profile }))
    .filter(({ name }, i) => names.indexOf(name) === i);
  const loads = all.filter(({ profile }) => hasKnownRates(profile));
  const warnings = all.filter((load) => !loads.includes(load)).map(({ name }) => unplannedWarning(name));
  return { loads: loads.length > 0 ? loads : all, warnings };
}

export function unplannedWarning(name: string): string {
  return `The plan does not cover ${name}, which has no fixed request rate. Use plan --run with a run of that workload.`;
}

export function profilesSource(names: readonly string[]): string {
  return `From the ${names.length > 1 ? 'profiles' : 'profile'} ${names.join(', ')}`;
}

export async function describeCluster(
  args: PlanArguments,
  profile: Profile | undefined,
  context: TaskContext,
): Promise<ClusterDescription> {
  const trend = await readTrend(args, context);
  const stated = statedCompaction(args);
  if (args.run !== undefined) return describeRunCluster(await loadRun(args.run), stated);
  if (args.nodes !== undefined && profile === undefined) return assumedCluster(args, args.nodes, stated);
  const seen: ObservedEtcd | undefined =
    profile === undefined
      ? await observe(args, context)
      : observeProfile(profile, { compactEveryS: args.compactionInterval, eventTtlS: args.eventTtl });
  if (trend === undefined && isManagedProvider(args.provider) && !seen?.kinds.length)
    return clusterFromFileSize(seen, stated);
  if (seen === undefined && trend === undefined) return clusterFromObjects(args, stated);
  if (trend === undefined && seen!.kinds.length + args.object.length === 0 && args.apiserver !== undefined) {
    throw new UsageError(
      '--apiserver: the metrics have only the database size: use the full output of kubectl get --raw /metrics, or --nodes N with --database-size',
    );
  }
  // etcd's metrics do not show whether it serves Kubernetes, but its own auto-compaction suggests that it does not.
  const withoutApiserver = seen === undefined && stated.auto && { retention: UNSEEN_RETENTION };
  const observed = { ...(trend === undefined ? seen! : withTrend(seen, trend)), ...withoutApiserver };
  const { version, members = trend?.members ?? DEFAULT_MEMBERS } = seen ?? {};
  return {
    source: `From ${observed.source}`,
    cluster: {
      ...observedCluster(observed, { members, ...resolveCompaction(observed, stated) }),
      version,
    },
    version,
    apiserverBytes: seen?.apiserverBytes,
    growthPerMonth: trend?.growthPerMonth,
  };
}

async function readTrend(args: PlanArguments, context: TaskContext): Promise<Trend | undefined> {
  const history = await readPrometheusHistory(args, context, HISTORY_S);
  if (history === undefined) return undefined;
  const trend = computeTrend(history);
  // etcd itself knows its alarms better than its metrics do.
  if (args.endpoints !== undefined) return trend;
  const alarms = await readMetricAlarms(
    prometheusServer(args.prometheus!, args, context.signal),
    args.selector ?? '',
    history.toMs,
  );
  return { ...trend, present: { ...trend.present, alarms } };
}

function statedCompaction({
  compactionInterval,
  autoCompactionMode,
  autoCompactionRetention,
}: PlanArguments): StatedCompaction {
  const auto = parseAutoCompaction(definedOf({ autoCompactionMode, autoCompactionRetention }));
  if (auto !== undefined || (autoCompactionMode ?? autoCompactionRetention) === undefined)
    return { everyS: compactionInterval, auto };
  throw new UsageError(
    autoCompactionMode === 'revision'
      ? '--auto-compaction-mode revision needs a number of revisions: write --auto-compaction-retention 10000'
      : '--auto-compaction-retention needs a duration or a number of hours: write 30m, 24h or 0',
  );
}

/** The cluster model that `plan` assumes for these node and pod counts. */
export function clusterFromSize({ nodes, pods, databaseBytes }: ClusterArguments): Cluster {
  const { cluster } = assumedCluster({ pods }, nodes ?? Math.ceil(pods! / PODS_PER_NODE));
  return withGivenSize(cluster, databaseBytes);
}

/** The cluster model that `plan` assumes for this workload. */
export function clusterFromLoad(observed: Observed, databaseBytes: number | undefined): Cluster {
  const settings = { members: DEFAULT_MEMBERS, ...resolveCompaction(observed) };
  return withGivenSize(observedCluster(observed, settings), databaseBytes);
}

export function withGivenSize(cluster: Cluster, fileBytes: number | undefined, inUseBytes?: number): Cluster {
  const isFilling = cluster.hasKubernetes === false;
  return fileBytes
    ? { ...cluster, measured: { fileBytes, inUseBytes, hasSizes: true, isGiven: true, isFilling } }
    : cluster;
}

function assumedCluster(
  { pods, churn, eventTtl = EVENT_TTL_S }: Partial<PlanArguments>,
  nodes: number,
  stated?: StatedCompaction,
): ClusterDescription {
  return {
    source: 'Assumes typical object sizes and write rates',
    cluster: {
      ...typicalCluster({ nodes, pods: pods ?? PODS_PER_NODE * nodes, podsPerS: churn, eventTtlS: eventTtl }),
      members: DEFAULT_MEMBERS,
      ...resolveCompaction({}, stated),
      leftOut: 'operators',
      inputs: [
        { name: 'number of nodes', origin: 'given' },
        { name: 'number of pods', origin: pods === undefined ? 'assumed' : 'given' },
        { name: 'rate of new pods', origin: churn === undefined ? 'assumed' : 'given' },
        { name: 'other objects, their sizes and writes', origin: 'assumed' },
      ],
    },
  };
}

/** Models a managed cluster of which only the database size, and possibly some --object types, are known. */
function clusterFromFileSize(seen: Observed | undefined, stated: StatedCompaction): ClusterDescription {
  const { cluster } = assumedCluster({ pods: 0 }, 0, stated);
  const { present } = seen ?? {};
  // Only the Leases of a typical cluster exist without nodes and pods.
  const kinds = cluster.kinds.filter(({ name }) => name !== 'leases');
  return {
    source: seen ? `From ${seen.source}` : 'From the command line',
    cluster: withGivenSize({ ...cluster, kinds, present, inputs: [], leftOut: 'all-but-load' }, present?.fileBytes),
  };
}

/** Models an etcd without Kubernetes. `makePlan` adds the objects later; here they only determine the page overhead. */
function clusterFromObjects({ object }: PlanArguments, stated: StatedCompaction): ClusterDescription {
  const kinds = object.map(({ updatesPerS = 0, ...kind }) => ({ ...kind, updatesPerS, createsPerS: 0 }));
  const warnings = ['The plan includes only the objects given with --object. For a Kubernetes cluster, add --nodes.'];
  const source = 'From --object';
  const exact = { origin: 'given', sizeSpread: 1, rateSpread: 1 } as const;
  const ratesOrigin = object.every(({ updatesPerS }) => updatesPerS !== undefined) ? 'given' : 'assumed';
  const given: Observed = { kinds, source, ratesOrigin, warnings, retention: UNSEEN_RETENTION, ...exact };
  const settings = { members: DEFAULT_MEMBERS, ...resolveCompaction(given, stated) };
  return { source, cluster: observedCluster(given, settings) };
}

type ObservedEtcd = Observed & { readonly members?: number; readonly version?: string | undefined };

async function observe(args: PlanArguments, context: TaskContext): Promise<ObservedEtcd | undefined> {
  const { clock, env, progress, signal } = context;
  const { apiserver, snapshot, compactionInterval: compactEveryS } = args;
  if (apiserver !== undefined) return observeApiserver(apiserver, clock.wallMs(), { context: args.context, signal });
  if (snapshot !== undefined) {
    const phase = 'reading the backup';
    progress.update({ phase, elapsedS: 0, leftS: estimateFilePassS(snapshot) });
    const read = async (path: string): Promise<Observed> => {
      const startMs = clock.nowMs();
      const onRead = async (share: number): Promise<void> => {
        progress.update(progressFromFraction(phase, (clock.nowMs() - startMs) / 1_000, share));
        await pollSignals();
        signal.throwIfAborted();
      };
      const file = nodeDisk().open(path, 'read');
      try {
        return await observeBackup(file, connectionSettings(args, {}).keyPrefix, compactEveryS, onRead);
      } finally {
        file.close();
      }
    };
    return withUnpacked(snapshot, read, { signal }).catch((error: unknown) => {
      signal.throwIfAborted();
      throw new OperationError(`--snapshot ${snapshot}: ${errorMessage(error)}`);
    });
  }
  if (args.endpoints === undefined) return undefined;
  const connection = controlOptions(connectionSettings(args, env), signal);
  return withControl(connection, async (control) => {
    progress.update({ phase: 'counting objects', elapsedS: 0 });
    const { members } = await control.memberList({});
    const [proxy] = await findProxies(control);
    if (proxy !== undefined)
      progress.note(`${proxy} is an etcd grpc-proxy, which hides the member count: add --members N`);
    const reader = proxy === undefined ? control : withoutCache(control);
    const { version, dbSize = 0, dbSizeInUse = 0, errors } = (await control.status({}).catch(() => undefined)) ?? {};
    const usage = { fileBytes: dbSize, inUseBytes: dbSizeInUse };
    const current = await readCurrentDatabase(usage, connection, clock);
    const alarms = errors && [...new Set(parseAlarms(errors).alarms)];
    const store = await findStore(reader, connection.keyPrefix).catch((error: unknown) => {
      if (!alarms?.length || signal.aborted) throw error;
      const command = etcdmarkCommand('diagnose', commandTarget(connectionSettings(args, env), context));
      throw new OperationError(`${errorMessage(error)}. A ${alarms[0]} alarm is active, so first run: ${command}`);
    });
    const file = dbSizeInUse > 0 ? usage : undefined;
    return {
      ...(await observeEtcd(reader, clock, { store, file, compactEveryS })),
      ...current,
      present: { ...current.present, alarms },
      ...(proxy === undefined && { members: members.length }),
      version,
    };
  });
}

/** Builds the cluster model from a stored run, including its probed disk and its headroom. */
export function describeRunCluster(run: Run, stated?: StatedCompaction): ClusterDescription {
  const { profile, target, knee, disk, facts } = run;
  return {
    source: `From the ${profile.name} run on ${run.startedAt.slice(0, 10)}`,
    stated: run.cluster,
    cluster: withGivenSize(
      clusterFromRun(run, storedObjects(run), stated),
      target.snapshot ? undefined : (run.cluster?.databaseBytes ?? target.fill?.sizeBytes),
    ),
    version: target.kind === 'bundled' ? undefined : target.version,
    peerRttMs: facts?.peerRtt?.meanMs,
    disk: disk && modelFromProbe(disk, disk.path),
    headroom: knee?.headroom,
  };
}
