/** Options of every command that drives load, and the steps that those commands share. */
import { realpathSync } from 'node:fs';
import { OperationError } from '../../common/base/errors.ts';
import { capacityFacts, objectsOf } from '../capacity/index.ts';

import {
  freeBytesOf,
  fullVolume,
  settingsOf,
  startTarget,
  type StartedSpec,
  type Target,
  type TargetSpec,
} from '../cluster/index.ts';
import { environmentOf } from '../host/environment.ts';
import { hostTree, volumeFacts } from '../host/index.ts';
import { withSizing } from '../assemble/probe.ts';
import { advised } from '../assemble/run.ts';
import { volumeOf } from '../probe/index.ts';
import { progressByShare } from '../results/progress.ts';
import {
  clusterField,
  fullVolumeText,
  type Facts,
  type Knee,
  type Probe,
  type Run,
  type Sizing,
  type Warning,
} from '../results/run/index.ts';
import {
  fillDatabase,
  holdsKubernetes,
  profileNames,
  preloadedBytes,
  startRestored,
  timeUpkeep,
  timeWrites,
  warmUp,
  withCompaction,
  withRoomFor,
  type Progress,
  type RunProfileOptions,
  type Upkeep,
} from '../runner/index.ts';
import { timeCpuSuite } from '../runner/cpu-suite.ts';
import { partialRunWriter } from '../store/run-directory.ts';
import { fitProfile, leastJobsDurationS, type Profile, silentSourcesText } from '../workload/index.ts';
import { commandText, type TaskContext } from './context.ts';
import { LABEL_OPTION } from './label-option.ts';
import { STRICT_OPTION } from './limit-option.ts';
import { LIVE_ETCD_OPTION } from './live-etcd.ts';
import type { LoadSteps } from './load-steps.ts';
import { measureRun, type MeasureRunOptions } from './measure-run.ts';
import { METRICS_LISTEN_OPTION, withLiveMetrics } from './metrics-listen.ts';
import { besideNeighbour, NEIGHBOUR_OPTIONS, neighbourFlags } from './neighbour.ts';
import {
  oneOf,
  option,
  positiveNumber,
  measuredSeconds,
  seed,
  text,
  toggle,
  wholeNumber,
  type OptionTable,
  type Values,
} from './options.ts';
import { resolveEtcd } from './released-etcd.ts';
import { forStartedMembers, type WithBackup } from './started-members.ts';
import { PEER_OPTIONS, TARGET_OPTIONS } from './target-options.ts';
import { statedCluster, without, type YOUR_CLUSTER } from './your-cluster.ts';
import { definedOf } from '../../common/base/defined.ts';

/** The commands always store their runs; the API only if `output` is given. */
export type LoadArguments<Table extends OptionTable = typeof LOAD_OPTIONS & typeof YOUR_CLUSTER> = Omit<
  Values<Table>,
  'output'
> & {
  readonly output: string | undefined;
} & WithBackup;

export const GENERATORS_OPTION = option(
  '--generators',
  wholeNumber(1, 256),
  'Number of load generator processes (default: automatic)',
);

export const LOAD_OPTIONS = {
  durationS: option('--duration', measuredSeconds, 'Scale the workload to this duration, such as 30s'),
  rateScale: option('--rate-scale', positiveNumber, 'Multiply all request rates by this factor'),
  seed: option('--seed', seed, 'Random seed, for a reproducible request schedule', '1'),
  client: option(
    '--client',
    oneOf(['lean', 'grpc-js']),
    'gRPC client; use grpc-js to cross-check the built-in one',
    'lean',
  ),
  generators: GENERATORS_OPTION,
  allowKubernetes: toggle('--allow-kubernetes', 'Allow load on a cluster that holds Kubernetes data'),
  allowCompaction: toggle('--allow-compaction', 'Allow compaction of a running cluster, as kube-apiserver does'),
  output: option('--output', text('DIRECTORY'), 'Directory to store results in', 'reports/runs'),
  label: LABEL_OPTION,
  metricsListen: METRICS_LISTEN_OPTION,
  strictCommits: STRICT_OPTION,
  ...NEIGHBOUR_OPTIONS,
  liveEtcdAtRisk: LIVE_ETCD_OPTION,
  peer: PEER_OPTIONS.peer,
  ...TARGET_OPTIONS,
};

/** A running cluster has its own database, certificates and network. */
export function forTarget<Arguments extends LoadArguments>(given: Arguments, context: TaskContext): Arguments {
  if (given.endpoints === undefined) return forStartedMembers(given, context);
  const args = without(given, ['snapshot', 'tls', 'linkRttMs'], context, (flag) => {
    const instead =
      flag === '--tls' ? 'use --cacert, --cert and --key for a running cluster' : `remove ${flag} or --endpoints`;
    return `${flag} applies only to members that etcdmark starts: ${instead}`;
  });
  if (!args.databaseBytes) return args;
  const refusal = '--database-size applies only to members that etcdmark starts: remove --database-size or --endpoints';
  return without(args, ['databaseBytes'], context, () => refusal);
}

/** A smaller preload fits into etcd's default quota of 2 GiB together with a load, even at twice its size on disk. */
const LARGE_PRELOAD_BYTES = 512 * 1024 ** 2;

/** The members with the flags that the profile needs. Throws UsageError if those set too small a quota. */
export function specFor(
  profile: Profile,
  spec: StartedSpec,
  args: LoadArguments,
): StartedSpec & { readonly isQuotaRaised: boolean } {
  const { databaseBytes = 0, backup } = args;
  const own = [...profile.memberFlags, ...neighbourFlags(spec, args), ...(spec.flags ?? [])];
  const preloaded = preloadedBytes([profile]);
  const sizeBytes = databaseBytes + (preloaded >= LARGE_PRELOAD_BYTES ? preloaded : 0);
  const smaller = backup ? 'a smaller backup' : databaseBytes > 0 ? undefined : 'fewer objects in the profile';
  const flags = withRoomFor(sizeBytes, own, smaller);
  const isQuotaRaised = settingsOf(flags, '').quotaBackendBytes !== settingsOf(own, '').quotaBackendBytes;
  return { ...spec, flags, isQuotaRaised };
}

/** Starts the target, warms up members that are new, and adds the neighbour. */
async function startTargetFor(
  profile: Profile,
  given: TargetSpec,
  upkeep: Upkeep | undefined,
  args: LoadArguments,
  { clock, signal, log, progress, warmUpS }: TaskContext,
): Promise<Target> {
  const { databaseBytes: sizeBytes = 0, backup } = args;
  const spec = given.kind === 'endpoints' ? given : specFor(profile, given, args);
  let target: Target;
  if (spec.kind !== 'endpoints' && backup && upkeep) {
    progress.update({ phase: 'restoring the backup', elapsedS: 0 });
    target = await startRestored(spec, backup, { upkeep, profiles: [profile], clock, signal });
  } else target = await startTarget(spec, { clock, signal });
  const { kind, version, settings } = target;
  const members = target.members.map(({ name, clientUrl, pid, dataDir }) => ({ name, clientUrl, pid, dataDir }));
  log.info('target is ready', { kind, version, members, settings });
  if (spec.kind === 'endpoints') return target;
  // etcd needs no warm-up, which would take the free pages of the backup.
  if (backup === undefined || kind === 'bundled') {
    progress.update({ phase: 'warming up the members', elapsedS: 0 });
    const failure = await warmUp(target, { clock, signal, warmUpS });
    log.info('warmed up the members', { failure });
  }
  const directory = realpathSync(target.members[0]!.dataDir!);
  const { isQuotaRaised } = spec;
  const conditions = definedOf({
    volume: volumeOf(volumeFacts(hostTree(), directory), freeBytesOf(directory)),
    fill: sizeBytes > 0 && backup === undefined ? { sizeBytes, isQuotaRaised } : undefined,
    isQuotaRaised: isQuotaRaised || undefined,
    links: target.links && { ...target.links, ...(await timeWrites(target, clock)) },
  });
  return besideNeighbour({ ...target, ...conditions }, args);
}

/** Undefined without a backup. */
async function upkeepFor(
  profile: Profile,
  spec: TargetSpec,
  args: LoadArguments,
  context: TaskContext,
): Promise<Upkeep | undefined> {
  if (args.backup === undefined || spec.kind === 'endpoints') return undefined;
  context.progress.update({ phase: 'timing the start, compaction and defragmentation of the backup', elapsedS: 0 });
  return timeUpkeep(specFor(profile, spec, args), args.backup, context);
}

async function fill(target: Target, sizeBytes: number, { clock, signal, progress, log }: TaskContext): Promise<void> {
  if (sizeBytes === 0 || target.snapshot !== undefined) return;
  const startMs = clock.nowMs();
  const elapsedS = (): number => (clock.nowMs() - startMs) / 1_000;
  const onProgress = (share: number): void =>
    progress.update(progressByShare('filling the database', elapsedS(), share));
  await fillDatabase(target, { sizeBytes, prefix: '/etcdmark/content', clock, signal, onProgress });
  log.info('filled the database', { sizeBytes, tookS: elapsedS() });
}

/** Prepares what every load needs from its options: the metrics endpoint, and the binary of `--etcd VERSION`. */
export function withLoadSetup<Arguments extends LoadArguments, Outcome>(
  args: Arguments,
  context: TaskContext,
  task: (args: Arguments, context: TaskContext) => Promise<Outcome>,
): Promise<Outcome> {
  return withLiveMetrics(args.metricsListen, context, async (live) => {
    const isStarted = args.etcd !== undefined && (args.endpoints ?? args.diskModel) === undefined;
    return task(isStarted ? { ...args, etcd: await resolveEtcd(args.etcd, args, context) } : args, live);
  });
}

/** Adds a workload's requests to the live metrics, and returns the rest for the progress line. */
export function publishRequests(
  workload: string,
  { requests, ...state }: Progress,
  { liveMetrics }: TaskContext,
): Omit<Progress, 'requests'> {
  liveMetrics?.addRequests(workload, requests, state);
  return state;
}

interface Load extends Pick<RunProfileOptions, 'profile' | 'prefix' | 'remote'> {
  readonly spec: TargetSpec;
  /** They are in the plan of the progress. */
  readonly steps: LoadSteps;
  readonly facts: Facts;
  /** The sizing of the cluster that the options describe. The run's own sizing covers it. */
  readonly described?: Sizing | undefined;
  /** The sizing of --plan, which replaces that of members that were started for the run. */
  readonly planned?: Sizing | undefined;
  readonly disk?: Probe | undefined;
  /** If an earlier load on the same backup and disk has timed it. */
  readonly upkeep?: Upkeep | undefined;
  readonly findKnee?: ((options: MeasureRunOptions) => Promise<Knee | undefined>) | undefined;
}

/** The CPU suite runs while no member that was started here does, so that a wasteful etcd cannot pass for a slow machine. */
export async function measureLoad(load: Load, args: LoadArguments, context: TaskContext): Promise<Run> {
  const { timeCpu = timeCpuSuite, signal } = context;
  context.progress.begin(load.steps.start);
  const before = timeCpu();
  const run = await loadNewTarget(load, args, context);
  if (signal.aborted) return run;
  const after = timeCpu();
  return { ...run, cpuSuite: { p50Ms: (before.p50Ms + after.p50Ms) / 2, before, after } };
}

/** Each load gets a new cluster, so that keys, history and leader of the last one do not affect it. */
async function loadNewTarget(
  { spec, steps, facts, described, planned, disk, findKnee, upkeep: known, ...load }: Load,
  args: LoadArguments,
  context: TaskContext,
): Promise<Run> {
  const { clock, signal, progress } = context;
  const isStartedHere = spec.kind !== 'endpoints';
  const { databaseBytes = 0 } = args;
  const upkeep = known ?? (await upkeepFor(load.profile, spec, args, context));
  const start = (): Promise<Target> => startTargetFor(load.profile, spec, upkeep, args, context);
  let target = await start();
  const options: Omit<MeasureRunOptions, 'target'> = {
    ...load,
    clock,
    signal,
    seed: args.seed,
    client: args.client,
    workers: args.generators,
    durationS: args.durationS,
    rateScale: args.rateScale,
    allowKubernetes: args.allowKubernetes,
    command: commandText(context.argv),
    environment: environmentOf(context.version, args.label),
    facts: {
      ...facts,
      ...definedOf({ plannedQuotaBytes: (planned ?? described)?.quotaBytes }),
      ...(args.strictCommits && { isStrict: true }),
      ...(!isStartedHere && { hasKubernetesData: args.allowKubernetes && (await holdsKubernetes(target.connection)) }),
      ...(!isStartedHere && args.allowCompaction && { mayCompact: true }),
    },
    allowCompaction: isStartedHere || args.allowCompaction,
  };
  try {
    if (steps.fill) progress.begin(steps.fill);
    await fill(target, databaseBytes, context);
    const knee = await findKnee?.({ ...options, target });
    // The search has compacted the history.
    if (knee !== undefined && !signal.aborted) {
      if (upkeep !== undefined) target = await target.stop().then(start);
      await fill(target, databaseBytes, context);
    }
    progress.begin(steps.load);
    const run = await measureRun({
      ...options,
      onProgress: (reported) => {
        const state = publishRequests(steps.name, reported, context);
        progress.update({ ...state, phase: `${steps.name}: ${state.phase}`, leftS: state.totalS - state.elapsedS });
      },
      target,
      profile: withCompaction(load.profile, databaseBytes),
      disk,
      knee,
      leaveKeys: isStartedHere,
      onPartial: args.output === undefined ? undefined : partialRunWriter(args.output, (text) => progress.note(text)),
    });
    // A shorter run stands for the same load, so only its rate counts.
    const profile = fitProfile(load.profile, { rateScale: args.rateScale });
    const warnings = [
      ...(run.warnings ?? []),
      ...fewerJobs(load.profile, args.durationS),
      ...silentSources(load.profile, args),
    ];
    const cluster = clusterField(statedCluster(args, [profile]), run.server.walFsyncMs.p50);
    const objects = objectsOf(profile, { reachedPerS: run.total.ratePerS });
    const capacity = capacityFacts({ ...run, ...cluster }, objects, planned ?? described);
    const sizing = planned && isStartedHere ? planned : capacity.sizing;
    const probed = disk && { disk: withSizing(disk, sizing) };
    return advised({ ...run, ...cluster, ...probed, warnings }, { ...capacity, sizing });
  } catch (error) {
    throw (error instanceof OperationError ? fullVolume(target) : undefined) ?? error;
  } finally {
    await target.stop();
  }
}

function fewerJobs(profile: Profile, durationS = Infinity): Warning[] {
  const leastS = Math.ceil(leastJobsDurationS(profile));
  const text = `The run was too short for ${profile.name} to reach its full number of concurrent jobs: use --duration ${leastS}s or more.`;
  return durationS < leastS ? [{ code: 'fewer-jobs', text }] : [];
}

/** The shipped profiles have housekeeping that is rarer than a short run, on purpose. */
function silentSources(profile: Profile, args: LoadArguments): Warning[] {
  const text = profileNames().includes(profile.name) ? undefined : silentSourcesText({ ...args, profile });
  return text === undefined ? [] : [{ code: 'silent-source', text }];
}

/** After a volume ran full, errors and slow answers say nothing about the target. */
export function assertSpaceLasted(runs: readonly Run[]): void {
  const [full] = runs.flatMap((run) => fullVolumeText(run) ?? []);
  if (full !== undefined) throw new OperationError(full);
}
