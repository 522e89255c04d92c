/** Options and steps shared by all commands that run workloads. */
import { realpathSync } from 'node:fs';
import { MIB } from '../../../common/base/byte-units.ts';
import { OperationError } from '../../../common/base/errors.ts';
import { capacityFacts, deriveObjects } from '../../capacity/index.ts';

import {
  readFreeBytes,
  removalError,
  volumeFault,
  parseMemberSettings,
  startTarget,
  type StartedSpec,
  type Target,
  type TargetSpec,
} from '../../cluster/index.ts';
import { collectEnvironment } from '../../host/environment.ts';
import { hostTree, volumeFacts } from '../../host/index.ts';
import { withSizing } from '../../assemble/probe.ts';
import { withAdvice } from '../../assemble/run.ts';
import { describeVolume } from '../../probe/index.ts';
import { progressFromFraction } from '../../progress/progress.ts';
import {
  clusterField,
  volumeFaultText,
  type Facts,
  type Knee,
  type Probe,
  type Run,
  type Sizing,
  type Warning,
} from '../../results/run/index.ts';
import {
  fillDatabase,
  detectKubernetesData,
  profileNames,
  preloadedBytes,
  startRestored,
  timeMaintenance,
  timeWrites,
  warmUp,
  withCompaction,
  withQuotaFor,
  type Progress,
  type RunProfileOptions,
  type MaintenanceTimes,
} from '../../runner/index.ts';
import { flagValues } from '../../results/run/member-flags.ts';
import { timeCpuSuite } from '../../runner/cpu-suite.ts';
import { partialRunWriter } from '../../store/run-directory.ts';
import {
  fitProfile,
  minJobsDurationS,
  type Profile,
  idleSourcesWarning,
  profileWarnings,
} from '../../workload/index.ts';
import { commandLineFor, type TaskContext } from '../context.ts';
import { LABEL_OPTION } from '../options/label-option.ts';
import { STRICT_OPTION } from '../diagnosis/limit-option.ts';
import { LIVE_ETCD_OPTION } from '../targets/live-etcd.ts';
import type { LoadSteps } from './load-steps.ts';
import { measureRun, type MeasureRunOptions } from './measure-run.ts';
import { METRICS_LISTEN_OPTION, withLiveMetrics } from './metrics-listen.ts';
import { startNeighbour, NEIGHBOUR_OPTIONS, neighbourFlags } from './neighbour.ts';
import { option, toggle, type OptionTable, type Values } from '../options/options.ts';
import { oneOf, positiveNumber, measuredSeconds, seed, text, wholeNumber } from '../options/value-kinds.ts';
import { resolveEtcd } from '../targets/released-etcd.ts';
import { configureMembers, loadMemberSettings, warnIfRefused, type WithBackup } from '../targets/started-members.ts';
import { PEER_OPTIONS, TARGET_OPTIONS, targetSpec, type WithMemberEnv } from '../targets/target-options.ts';
import { statedCluster, type YOUR_CLUSTER } from '../options/your-cluster.ts';
import { definedOf } from '../../../common/base/defined.ts';
import { CleanupError } from '../../../common/platform/interrupt.ts';
import { stoppedRun } from '../conclude.ts';
import { LostGeneratorError } from './knee.ts';
import { INTERRUPTED } from '../../results/run/run.ts';
import { parseImage } from '../../host/config/read-file.ts';
import { toSettings } from '../../judge/settings.ts';
import { givenTimeouts, TIMEOUT_OPTIONS, timeoutFlags } from '../options/timeout-options.ts';

/** Workload options. `output` is optional because the API, unlike the commands, stores runs only on request. */
export type LoadArguments<Table extends OptionTable = typeof LOAD_OPTIONS & typeof YOUR_CLUSTER> = Omit<
  Values<Table>,
  'output'
> & {
  readonly output: string | undefined;
} & WithBackup &
  WithMemberEnv;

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
  ...TIMEOUT_OPTIONS,
  ...TARGET_OPTIONS,
};

/** Below this size, a preload and its workload fit in etcd's default 2 GiB quota, even if the preload doubles in size on disk. */
const LARGE_PRELOAD_BYTES = 512 * MIB;

/** Adds the member flags that the profile needs. Throws UsageError if the flags set too small a quota. */
export function specForProfile(
  profile: Profile,
  spec: StartedSpec,
  args: LoadArguments,
): StartedSpec & { readonly isQuotaRaised: boolean } {
  const { databaseBytes = 0, backup } = args;
  const own = [...profile.memberFlags, ...neighbourFlags(spec, args), ...(spec.flags ?? [])];
  const preloaded = preloadedBytes([profile]);
  const sizeBytes = databaseBytes + (preloaded >= LARGE_PRELOAD_BYTES ? preloaded : 0);
  const shrinkHint = backup ? 'a smaller backup' : databaseBytes > 0 ? undefined : 'fewer objects in the profile';
  const flags = withQuotaFor(sizeBytes, own, shrinkHint);
  const isQuotaRaised =
    parseMemberSettings(flags, '').quotaBackendBytes !== parseMemberSettings(own, '').quotaBackendBytes;
  return { ...spec, flags, isQuotaRaised };
}

/** Starts the target, warms up new members, and attaches the noisy neighbor, if any. */
async function startTargetFor(
  profile: Profile,
  given: TargetSpec,
  maintenanceTimes: MaintenanceTimes | undefined,
  args: LoadArguments,
  { clock, signal, log, progress, warmUpS }: TaskContext,
): Promise<Target> {
  const { databaseBytes: sizeBytes = 0, backup } = args;
  const spec = given.kind === 'endpoints' ? given : specForProfile(profile, given, args);
  let target: Target;
  if (spec.kind !== 'endpoints' && backup && maintenanceTimes) {
    progress.update({ phase: 'restoring the backup', elapsedS: 0 });
    target = await startRestored(spec, backup, { maintenanceTimes, profiles: [profile], clock, signal });
  } else target = await startTarget(spec, { clock, signal });
  const { kind, version, settings } = target;
  const members = target.members.map(({ name, clientUrl, pid, dataDir }) => ({ name, clientUrl, pid, dataDir }));
  log.info('target is ready', { kind, version, members, settings });
  if (spec.kind === 'endpoints') return { ...target, settings: { ...settings, ...toSettings(givenTimeouts(args)) } };
  try {
    // Real etcd needs no warm-up, and a warm-up would consume the backup's free pages.
    if (backup === undefined || kind === 'bundled') {
      progress.update({ phase: 'warming up the members', elapsedS: 0 });
      const failure = await warmUp(target, { clock, signal, warmUpS });
      log.info('warmed up the members', { failure });
      const fault = failure === undefined ? undefined : volumeFault(target);
      if (fault !== undefined) throw fault;
    }
    const directory = realpathSync(target.members[0]!.dataDir!);
    const { isQuotaRaised } = spec;
    const conditions = definedOf({
      volume: describeVolume(volumeFacts(hostTree(), directory), readFreeBytes(directory)),
      fill: sizeBytes > 0 && backup === undefined ? { sizeBytes, isQuotaRaised } : undefined,
      flags: args.etcdFlag.length > 0 ? flagValues(args.etcdFlag) : undefined,
      isQuotaRaised: isQuotaRaised || undefined,
      links: target.links && { ...target.links, ...(await timeWrites(target, clock)) },
    });
    return startNeighbour({ ...target, ...conditions }, args);
  } catch (error) {
    const removal = removalError(target);
    await target.stop();
    throw removal ?? error;
  }
}

/** Times the restore, startup, compaction and defragmentation of the backup. Undefined without a backup. */
async function timeBackupMaintenance(
  profile: Profile,
  spec: TargetSpec,
  args: LoadArguments,
  context: TaskContext,
): Promise<MaintenanceTimes | undefined> {
  if (args.backup === undefined || spec.kind === 'endpoints') return undefined;
  context.progress.update({ phase: 'timing the start, compaction and defragmentation of the backup', elapsedS: 0 });
  return timeMaintenance(specForProfile(profile, spec, args), args.backup, context);
}

async function fill(target: Target, sizeBytes: number, { clock, signal, progress, log }: TaskContext): Promise<void> {
  if (sizeBytes === 0 || target.snapshot !== undefined) return;
  const startMs = clock.nowMs();
  const elapsedS = (): number => (clock.nowMs() - startMs) / 1_000;
  const onProgress = (share: number): void =>
    progress.update(progressFromFraction('filling the database', elapsedS(), share));
  await fillDatabase(target, { sizeBytes, prefix: '/etcdmark/content', clock, signal, onProgress });
  log.info('filled the database', { sizeBytes, tookS: elapsedS() });
}

/** Runs `task` with the setup that every workload needs: the metrics endpoint, and the members' binary and settings. */
export function withLoadSetup<Arguments extends LoadArguments, Outcome>(
  args: Arguments,
  context: TaskContext,
  task: (args: Arguments, context: TaskContext) => Promise<Outcome>,
): Promise<Outcome> {
  return withLiveMetrics(args.metricsListen, context, async (live) =>
    task({ ...args, ...(await resolveMembers(args, context)) }, live),
  );
}

/** Replaces a configuration file with its settings, and a version with its binary. */
async function resolveMembers(args: LoadArguments, context: TaskContext): Promise<Partial<LoadArguments>> {
  const etcdFlag = [...timeoutFlags(givenTimeouts(args), args.configFile !== undefined), ...args.etcdFlag];
  const given = args.endpoints === undefined ? targetSpec({ ...args, etcdFlag }, context) : undefined;
  if (given === undefined || given.kind === 'endpoints') return {};
  const { spec, file } = loadMemberSettings(given, context);
  // A disk model needs the bundled server.
  const named = args.diskModel === undefined ? (args.etcd ?? parseImage(file?.image).version) : undefined;
  const binary = named && (await resolveEtcd(named, args, context));
  const loaded = { spec: binary ? ({ ...spec, kind: 'etcd', binary } as const) : spec, file };
  const { flags = [], env } = await configureMembers(loaded, context);
  await warnIfRefused(loaded, context);
  return { etcd: binary ?? args.etcd, etcdFlag: [...flags], memberEnv: env, configFile: undefined };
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

export type FindKnee = (options: MeasureRunOptions & { readonly onSoFar: (run: Run) => void }) => Promise<Knee>;

interface Load extends Pick<RunProfileOptions, 'profile' | 'prefix' | 'remote'> {
  readonly spec: TargetSpec;
  /** This workload's steps, which must already be in the progress plan. */
  readonly steps: LoadSteps;
  readonly facts: Facts;
  /** The sizing of the cluster described by the options. The run's own sizing is at least as large. */
  readonly described?: Sizing | undefined;
  /** The sizing from --plan. It replaces the run's own sizing if etcdmark started the members. */
  readonly planned?: Sizing | undefined;
  readonly disk?: Probe | undefined;
  /** Maintenance timings from an earlier workload on the same backup and disk. */
  readonly maintenanceTimes?: MaintenanceTimes | undefined;
  readonly findKnee?: FindKnee | undefined;
}

/**
 * Measures one workload. The CPU suite runs before the members start and after they stop, so that a CPU-hungry etcd is
 * not mistaken for a slow host.
 */
export async function measureWorkload(load: Load, args: LoadArguments, context: TaskContext): Promise<Run> {
  const { timeCpu = timeCpuSuite, signal, measurers } = context;
  if (measurers?.workload) return measurers.workload(load, args);
  for (const { text } of profileWarnings({ ...args, profile: load.profile })) context.progress.note(text);
  context.progress.begin(load.steps.start);
  const before = timeCpu();
  const run = await runOnFreshTarget(load, args, context);
  if (signal.aborted) return run;
  const after = timeCpu();
  return { ...run, cpuSuite: { p50Ms: (before.p50Ms + after.p50Ms) / 2, before, after } };
}

/** Starts a new cluster for each workload, so that the previous workload's keys, history and leader cannot affect it. */
async function runOnFreshTarget(
  { spec, steps, facts, described, planned, disk, findKnee, maintenanceTimes: known, ...load }: Load,
  args: LoadArguments,
  context: TaskContext,
): Promise<Run> {
  const { clock, signal, progress } = context;
  const isStartedHere = spec.kind !== 'endpoints';
  const { databaseBytes = 0 } = args;
  const maintenanceTimes = known ?? (await timeBackupMaintenance(load.profile, spec, args, context));
  const start = (): Promise<Target> => startTargetFor(load.profile, spec, maintenanceTimes, args, context);
  let target = await start();
  const options: Omit<MeasureRunOptions, 'target'> = {
    ...load,
    clock,
    signal,
    preloadRetryMs: context.preloadRetryMs,
    seed: args.seed,
    client: args.client,
    workers: args.generators,
    durationS: args.durationS,
    rateScale: args.rateScale,
    allowKubernetes: args.allowKubernetes,
    command: commandLineFor(context.argv, target.connection.commandTarget),
    environment: collectEnvironment(context.version, args.label),
    facts: {
      ...facts,
      ...definedOf({ plannedQuotaBytes: (planned ?? described)?.quotaBytes }),
      ...(args.strictCommits && { isStrict: true }),
      ...(!isStartedHere && {
        hasKubernetesData: args.allowKubernetes && (await detectKubernetesData(target.connection)),
      }),
      ...(!isStartedHere && args.allowCompaction && { mayCompact: true }),
    },
    allowCompaction: isStartedHere || args.allowCompaction,
  };
  let searched: Run | undefined;
  const measure = async (): Promise<Run> => {
    if (steps.fill) progress.begin(steps.fill);
    await fill(target, databaseBytes, context);
    const knee = await findKnee?.({ ...options, target, onSoFar: (run) => (searched = run) });
    // The search compacted the history, so restore or refill the database.
    if (knee !== undefined && !signal.aborted) {
      if (maintenanceTimes !== undefined) target = await target.stop().then(start);
      await fill(target, databaseBytes, context);
    }
    progress.begin(steps.load);
    return measureRun({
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
  };
  try {
    const run = await measure().catch((error: unknown) => keepSearch(searched, error, target, signal));
    // A shortened run represents the same workload, so apply only the rate scale.
    const profile = fitProfile(load.profile, { rateScale: args.rateScale });
    const warnings = [
      ...(run.warnings ?? []),
      ...shortRunWarnings(load.profile, args.durationS),
      ...silentSourceWarnings(load.profile, args),
      ...profileWarnings({ ...args, profile: load.profile }),
    ];
    const cluster = clusterField(statedCluster(args, [profile]), run.server.walFsyncMs.p50);
    const objects = deriveObjects(profile, { reachedPerS: run.total.ratePerS });
    const capacity = capacityFacts({ ...run, ...cluster }, objects, planned ?? described);
    const sizing = planned && isStartedHere ? planned : capacity.sizing;
    const probed = disk && { disk: withSizing(disk, sizing) };
    return withAdvice({ ...run, ...cluster, ...probed, warnings }, { ...capacity, sizing });
  } catch (error) {
    throw (error instanceof OperationError ? volumeFault(target) : removalError(target)) ?? error;
  } finally {
    await target.stop();
  }
}

/** Returns the trials so far as a partial run if an interrupt, a lost generator or a fault of the volume caused `error`, and otherwise throws it. */
function keepSearch(searched: Run | undefined, error: unknown, target: Target, signal: AbortSignal): Run {
  const fault = searched && !signal.aborted && error instanceof OperationError ? volumeFault(target) : undefined;
  const stopReason = signal.aborted
    ? INTERRUPTED
    : (fault?.message ?? (error instanceof LostGeneratorError && error.message));
  if (searched === undefined || !stopReason) throw error;
  if (searched.partial) return searched;
  const warnings = [
    ...(fault ? [{ code: fault.warningCode, text: fault.message }] : []),
    ...(searched.warnings ?? []),
    ...(error instanceof CleanupError ? [{ code: 'keys-left', text: error.message }] : []),
  ];
  return stoppedRun({ ...searched, warnings }, stopReason);
}

function shortRunWarnings(profile: Profile, durationS = Infinity): Warning[] {
  const minDurationS = Math.ceil(minJobsDurationS(profile));
  const text = `The run was too short for ${profile.name} to reach its full number of concurrent jobs: use --duration ${minDurationS}s or more.`;
  return durationS < minDurationS ? [{ code: 'fewer-jobs', text }] : [];
}

/**
 * Warns about sources that sent no requests. Built-in profiles are exempt, because their housekeeping is deliberately
 * rarer than a short run.
 */
function silentSourceWarnings(profile: Profile, args: LoadArguments): Warning[] {
  const text = profileNames().includes(profile.name) ? undefined : idleSourcesWarning({ ...args, profile });
  return text === undefined ? [] : [{ code: 'silent-source', text }];
}

/** Throws if a volume filled up or failed, because errors and latencies after that say nothing about the target. */
export function assertNoVolumeFault(runs: readonly Run[]): void {
  const [fault] = runs.flatMap((run) => volumeFaultText(run) ?? []);
  if (fault !== undefined) throw new OperationError(fault);
}
