/** Probes a disk, then runs the most demanding workloads against a target on that disk. */
import { definedOf } from '../../common/base/defined.ts';
import { UsageError } from '../../common/base/errors.ts';
import { seededRandom } from '../../common/base/random.ts';
import { shellWord } from '../../common/base/shell.ts';
import { unlessInterrupted } from '../../common/platform/interrupt.ts';
import { VolumeFaultError } from '../cluster/index.ts';
import { hostFacts } from '../host/environment.ts';
import { needsMoreTime, workloadReasons, WORKLOADS_MISSING } from '../judge/assessment.ts';
import { LONG_WORKLOAD_S, overloadsSharedDisk } from '../judge/run/disks.ts';
import { type ProbeOptions, expectedProbeS } from '../probe/index.ts';
import { workloadLine, probeLine, rerunLine, type ResultOf } from '../report/index.ts';
import type { Plan } from '../results/plan.ts';
import type { Step } from '../results/progress.ts';
import { volumeFaultText, type Probe, type Run } from '../results/run/index.ts';
import { bundleAssessment } from '../store/bundles.ts';
import { fitProfile, type Profile } from '../workload/index.ts';
import type { TaskContext } from './context.ts';
import { STRICT_HOST_OPTION } from './limit-option.ts';
import { protectLiveEtcd } from './live-etcd.ts';
import { runPreflightChecks, assertFlagsAccepted } from './load-checks.ts';
import { LOAD_OPTIONS, measureWorkload, withLoadSetup, type LoadArguments } from './load-options.ts';
import { orderSteps, loadSteps } from './load-steps.ts';
import { option, withRules, type Rule } from './options.ts';
import { existingDirectory, measuredSeconds } from './value-kinds.ts';
import { ACCEPTANCE_OPTIONS, profilesFromPlan, readPlan, PLAN_RULE } from './plan-file.ts';
import { ENDURANCE_OPTION, reportProbeProgress } from './probe.ts';
import { describedSizing, workloadFromPlan, probedLoad } from './probed-load.ts';
import { runProbe } from './run-probe.ts';
import { withSnapshot, resolveMemberArguments } from './started-members.ts';
import { DEFAULT_MEMBERS, peerFacts, targetSpec } from './target-options.ts';
import { loadSelectedProfiles, withDefaults, type ClusterArguments, WORKLOAD_FLAGS } from './your-cluster.ts';

/** The workloads that stress a control plane most: a release rollout, an event flood, and many CI jobs. */
const DEFAULT_PROFILES = ['kubectl-apply-storm', 'event-flood', 'ci-200-jobs'];

/**
 * Default workload duration: enough requests for a p99 per request class, and the minimum for ci-200-jobs to reach full
 * concurrency.
 */
const DEFAULT_WORKLOAD_S = 10;

/**
 * The warm-up before a workload of the default duration. A colder member is only slower, so a pass holds, and a rerun gets the full
 * warm-up. Without any warm-up, the bundled server's p99 is up to 2.5 times as high.
 */
const SHORT_WARM_UP_S = 1;

/** One CPU per member and one for the load generator. With fewer, the workloads would measure CPU contention. */
const MIN_CPUS_FOR_THREE_MEMBERS = DEFAULT_MEMBERS + 1;

/** A --profile on the command line replaces the plan's workloads. */
const usesPlannedWorkloads: Rule['when'] = ({ profile }, presetFlags) =>
  (profile as readonly string[]).length === 0 || presetFlags.includes('--profile');

export const ASSESS_OPTIONS = {
  path: option(
    'path',
    existingDirectory,
    'Directory to probe, also used for the members’ data (default: the current directory)',
  ),
  ...ACCEPTANCE_OPTIONS,
  plan: {
    ...ACCEPTANCE_OPTIONS.plan,
    rules: [{ ...PLAN_RULE, overrides: WORKLOAD_FLAGS, when: usesPlannedWorkloads }],
  },
  ...withDefaults({ profile: DEFAULT_PROFILES.join(', ') }),
  probeDurationS: option(
    '--probe-duration',
    measuredSeconds,
    'Duration of the disk probe (default: 1m, or up to 5m if a result is close to its limit)',
  ),
  enduranceBytes: ENDURANCE_OPTION,
  strictHost: STRICT_HOST_OPTION,
  ...LOAD_OPTIONS,
  endpoints: withRules(LOAD_OPTIONS.endpoints, {
    ignores: ['--probe-duration', '--endurance', '--strict-host'],
    without: ['path'],
  }),
  members: {
    ...LOAD_OPTIONS.members,
    help: `Number of members to start (default: 3, or 1 with fewer than ${MIN_CPUS_FOR_THREE_MEMBERS} CPUs)`,
  },
  dataRoot: {
    ...LOAD_OPTIONS.dataRoot,
    help: 'Directory for the members’ data (default: the probed path)',
  },
  durationS: option(
    '--duration',
    measuredSeconds,
    `Duration of each workload (default: ${DEFAULT_WORKLOAD_S}s, rerun for ${LONG_WORKLOAD_S}s if a result is close to its limit)`,
  ),
};

/** Callbacks that receive intermediate results, so that these survive a later error. */
interface Listeners {
  readonly onPartial?: ((soFar: Probe) => void) | undefined;
  readonly onProbe?: (probe: Probe) => void;
  /** Called after each workload. */
  readonly onLoads?: (soFar: ResultOf<'assessment'>) => void;
}

/** Runs the assessment. Stops early if a volume fills up or fails. */
export function assessTask(
  args: LoadArguments<typeof ASSESS_OPTIONS>,
  context: TaskContext,
  listeners: Listeners = {},
): Promise<ResultOf<'assessment'>> {
  return withLoadSetup(args, context, (ready, live) => assessTarget(ready, live, listeners));
}

async function assessTarget(
  given: LoadArguments<typeof ASSESS_OPTIONS>,
  context: TaskContext,
  listeners: Listeners,
): Promise<ResultOf<'assessment'>> {
  if (given.endpoints !== undefined && given.path === undefined && (given.plan !== undefined || given.requireMount)) {
    throw new UsageError('--plan and --require-mount need a directory to probe: etcdmark assess PATH');
  }
  const plan = given.plan === undefined ? undefined : readPlan(given.plan, context);
  const usable = resolveMemberArguments(ASSESS_OPTIONS, given, context);
  const planned = plan !== undefined && usable.profile.length === 0 ? plannedCluster(plan) : {};
  const stated = { ...given, ...planned };
  const args = { ...usable, ...planned, durationS: given.durationS ?? DEFAULT_WORKLOAD_S };
  const dataRoot = args.dataRoot ?? args.path ?? '.';
  const probeHint =
    args.dataRoot === undefined ? `run a rate-limited test with etcdmark probe ${shellWord(dataRoot)}` : undefined;
  const spec = targetSpec(args, context);
  protectLiveEtcd([spec.kind === 'endpoints' ? spec : { ...spec, dataRoot }], args, probeHint);
  return withSnapshot(args, dataRoot, context, (checked) => {
    // The probe uses the stated database size even when the target is a running cluster.
    const databaseBytes = checked.backup?.bytes ?? stated.databaseBytes;
    const described = { ...stated, databaseBytes, peerRttMs: args.linkRttMs || stated.peerRttMs };
    return assess(checked, { described, plan, mayExtend: given.durationS === undefined }, context, listeners);
  });
}

function plannedCluster(plan: Plan): Partial<ClusterArguments> {
  const { nodes, pods, parameters = {} } = workloadFromPlan(plan).cluster ?? {};
  return { nodes, pods, profile: profilesFromPlan(plan), set: Object.entries(parameters) };
}

async function assess(
  args: LoadArguments<typeof ASSESS_OPTIONS>,
  {
    described,
    plan,
    mayExtend,
  }: { readonly described: ClusterArguments; readonly plan: Plan | undefined; readonly mayExtend: boolean },
  context: TaskContext,
  { onPartial, onProbe, onLoads }: Listeners,
): Promise<ResultOf<'assessment'>> {
  const { signal, progress } = context;
  const profiles = loadSelectedProfiles(args, context, DEFAULT_PROFILES);
  const spec = targetSpec({ ...args, members: args.members ?? defaultMemberCount(args, profiles) }, context);
  const isStartedHere = spec.kind !== 'endpoints';
  const peers = await peerFacts(args, context);
  const path = args.path ?? (isStartedHere ? '.' : undefined);
  const onDisk = isStartedHere && spec.dataRoot === undefined && path !== undefined;
  let specOnDisk = onDisk ? { ...spec, dataRoot: path } : spec;
  await runPreflightChecks(profiles, specOnDisk, args);
  const scaled = profiles.map((profile) => fitProfile(profile, { rateScale: args.rateScale }));
  const { probeDurationS: durationS, enduranceBytes, requireMount } = args;
  // The probe's default workload is already the heaviest of the default workloads.
  const isCustomWorkload = args.profile.length + args.set.length > 0 || (args.rateScale ?? 1) !== 1;
  const load = plan ? workloadFromPlan(plan) : probedLoad(described, isCustomWorkload ? scaled : []);
  const sizes = plan
    ? { planned: load.sizing }
    : { described: describedSizing(described, isCustomWorkload ? scaled : []) };
  const options = {
    ...load,
    durationFlag: ASSESS_OPTIONS.probeDurationS.flag,
    ...definedOf({
      durationS,
      enduranceBytes,
      requireMount,
      isStrict: args.strictCommits,
      isStrictHost: args.strictHost,
      liveEtcdAtRisk: args.liveEtcdAtRisk,
    }),
  };
  if (specOnDisk.kind !== 'endpoints' && args.etcdFlag.length > 0) await assertFlagsAccepted(specOnDisk, context);
  const probing = { phase: 'probing the disk', aboutS: expectedProbeS(options) };
  const loads = profiles.map((profile) => ({ profile, steps: loadSteps(profile.name, profile, spec, args) }));
  progress.plan([...(path === undefined ? [] : [probing]), ...loads.flatMap(({ steps }) => orderSteps(steps))]);
  const disk =
    path === undefined ? undefined : await probe({ path, ...options }, args.seed, probing, context, onPartial);
  if (disk !== undefined) {
    progress.note(probeLine(disk));
    onProbe?.(disk);
  }
  signal.throwIfAborted();
  const runs: Run[] = [];
  for (const { profile, steps } of loads) {
    if (signal.aborted) break;
    const maintenanceTimes = runs[0]?.target.snapshot;
    const earlierCommitsMs = runs.map(({ server }) => server.backendCommitMs);
    const measure = (loadS = args.durationS): Promise<Run | undefined> => {
      const load = {
        profile,
        spec: specOnDisk,
        steps,
        ...sizes,
        facts: { ...peers, ...(disk && { earlierCommitsMs }) },
        disk,
        maintenanceTimes,
      };
      const own = mayExtend && loadS === DEFAULT_WORKLOAD_S ? { warmUpS: SHORT_WARM_UP_S, ...context } : context;
      return unlessInterrupted(measureWorkload(load, { ...args, durationS: loadS }, own), signal).catch(
        (error: unknown) => {
          if (error instanceof VolumeFaultError && runs.length > 0) onLoads?.(buildAssessment(runs, profiles, error));
          throw error;
        },
      );
    };
    let run = await measure();
    if (run === undefined) break;
    // Production members do not share a disk, so only a single-member run can show that the disk is too slow.
    if (
      specOnDisk.kind !== 'endpoints' &&
      args.members === undefined &&
      specOnDisk.linkRttMs === undefined &&
      run.verdict !== 'fail' &&
      !run.partial &&
      overloadsSharedDisk(run)
    ) {
      const note = `${specOnDisk.members} members sharing this disk overloaded it during ${profile.name}. Production members each have their own disk, so the assessment continued with one member.`;
      progress.note(note);
      specOnDisk = { ...specOnDisk, members: 1 };
      const singleMemberRun = await measure();
      if (singleMemberRun)
        run = {
          ...singleMemberRun,
          warnings: [...(singleMemberRun.warnings ?? []), { code: 'one-member', text: note }],
        };
    }
    if (mayExtend && !signal.aborted && needsMoreTime(run)) {
      const note = `${profile.name} was inconclusive after ${DEFAULT_WORKLOAD_S} s and was rerun for ${LONG_WORKLOAD_S} s. Result of the first run: ${workloadReasons(run)[0]!.text}`;
      progress.note(rerunLine(run, LONG_WORKLOAD_S));
      const kept = (run.warnings ?? []).filter(({ code }) => code === 'one-member');
      const longer = await measure(LONG_WORKLOAD_S);
      if (longer)
        run = { ...longer, warnings: [...(longer.warnings ?? []), ...kept, { code: 'measured-on', text: note }] };
    }
    runs.push(run);
    onLoads?.(buildAssessment(runs, profiles));
    progress.note(workloadLine(run));
    if (volumeFaultText(run) !== undefined) break;
  }
  if (runs.length === 0) signal.throwIfAborted();
  return buildAssessment(runs, profiles);
}

/** The assessment of the runs so far. It cannot pass while workloads are missing. `fault` prevented the next one. */
function buildAssessment(
  runs: readonly Run[],
  profiles: readonly Profile[],
  fault?: VolumeFaultError,
): ResultOf<'assessment'> {
  const missing = profiles.slice(runs.length).map(({ name }) => name);
  if (missing.length === 0) return bundleAssessment(runs);
  const last = runs.at(-1)!;
  const ended = `The assessment ended before running ${missing.join(' and ')}`;
  const added = fault
    ? [
        { code: WORKLOADS_MISSING, text: `${ended}: ${fault.message}.` },
        { code: fault.warningCode, text: fault.message },
      ]
    : [{ code: WORKLOADS_MISSING, text: `${ended}.` }];
  return bundleAssessment([...runs.slice(0, -1), { ...last, warnings: [...(last.warnings ?? []), ...added] }]);
}

/**
 * Returns 1 if the host has too few CPUs for three members, and otherwise undefined for the default. Profiles that stop
 * members, and simulated links, always need several members.
 */
function defaultMemberCount(
  { endpoints, linkRttMs }: Pick<LoadArguments, 'endpoints' | 'linkRttMs'>,
  profiles: readonly Profile[],
): number | undefined {
  const { cpuCount = 1, cpuLimit } = hostFacts();
  const needsOthers = profiles.some(({ actions }) => actions.some((action) => action.do !== 'compact'));
  return endpoints === undefined &&
    !needsOthers &&
    !linkRttMs &&
    Math.min(cpuCount, cpuLimit ?? Infinity) < MIN_CPUS_FOR_THREE_MEMBERS
    ? 1
    : undefined;
}

function probe(
  options: ProbeOptions,
  seed: number,
  step: Step,
  context: TaskContext,
  onPartial: Listeners['onPartial'],
): Promise<Probe> {
  const { clock, signal, progress } = context;
  return runProbe(options, {
    clock,
    random: seededRandom(seed),
    signal,
    onPartial,
    onSync: context.liveMetrics?.addSync,
    onProgress: (state) => reportProbeProgress(progress, step, 'disk', state),
  });
}
