/** Runs one profile once for each value of a parameter. */
import { OperationError, UsageError } from '../../../common/base/errors.ts';
import { splitList } from '../../../common/base/units.ts';
import { unlessInterrupted } from '../../../common/platform/interrupt.ts';
import { hasLostData } from '../../rules/run/sweep.ts';
import { SERIES } from '../../report/charts/draw.ts';
import type { ResultOf } from '../../results/result.ts';
import { type Run, type SuiteTimes, volumeFaultText } from '../../results/run/index.ts';
import { timeCpuSuite } from '../../measure/runner/cpu-suite.ts';
import { bundleSweep } from '../../store/bundles.ts';
import type { TaskContext } from '../../measure/setup/context.ts';
import { protectLiveEtcd } from '../../measure/setup/targets/live-etcd.ts';
import { resolveMemberArguments, withSnapshot } from '../../measure/setup/targets/started-members.ts';
import { runPreflightChecks } from './load-checks.ts';
import { measureWorkload } from './measure-workload.ts';
import { withLoadSetup } from './load-setup.ts';
import { loadSteps, orderSteps } from './load-steps.ts';
import { describeLoad, resolveWorkload, type RunArguments, withGenerators } from './task.ts';
import { RUN_OPTIONS } from './options.ts';
import type { SweepRequest } from './sweep-option.ts';

/** Receives a finished point while the next one preloads. */
type OnRun = (run: Run) => Promise<void>;

interface PlannedPoint extends ReturnType<typeof resolveWorkload> {
  readonly name: string;
  readonly own: Pick<RunArguments, 'diskModel' | 'set'>;
}

export async function sweepTask(
  request: SweepRequest,
  given: RunArguments,
  context: TaskContext,
  onRun: OnRun,
): Promise<ResultOf<'runs'>> {
  return withLoadSetup(sharedArguments(request, given, context), context, (ready, live) => {
    const args = resolveMemberArguments(RUN_OPTIONS, ready, live);
    const points = planPoints(request, args, live);
    // A compressed backup is unpacked onto the members' disk.
    protectLiveEtcd([points[0]!.spec], args);
    return withSnapshot(args, args.dataRoot, live, (checked) => sweep(request, points, checked, live, onRun));
  });
}

/** The arguments that all points share. Throws UsageError for one that conflicts with the sweep. */
export function sharedArguments({ parameter }: SweepRequest, given: RunArguments, context: TaskContext): RunArguments {
  if (given.findKnee) throw new UsageError('--sweep and --find-knee both choose the load: remove one of them');
  const set = given.set.filter(([name]) => name !== parameter);
  if (set.length < given.set.length && !context.presetFlags?.includes(`--set ${parameter}`))
    throw new UsageError(`--sweep and --set both set ${parameter}: remove one of them`);
  return { ...given, set };
}

/** Loads the profile of every point, so that a bad value is reported before any load. Each disk model gets all points. */
export function planPoints(
  { parameter, values }: SweepRequest,
  shared: RunArguments,
  context: TaskContext,
): PlannedPoint[] {
  const models = shared.diskModel === undefined ? [undefined] : splitList(shared.diskModel);
  if (models.length > SERIES.length)
    throw new UsageError(`--sweep charts at most ${SERIES.length} disk models: remove some from --disk-model`);
  // The command line's value replaces that of the settings.
  const presetFlags = (context.presetFlags ?? []).filter((flag) => flag !== `--set ${parameter}`);
  try {
    return models.flatMap((diskModel) =>
      values.map((value) => {
        const own = { diskModel, set: [...shared.set, [parameter, value] as const] };
        const name = `${models.length > 1 ? `${diskModel}, ` : ''}${parameter}=${value}`;
        return { name, own, ...resolveWorkload({ ...shared, ...own }, { ...context, presetFlags }) };
      }),
    );
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    throw new UsageError(error.message.replace(`--set ${parameter}`, `--sweep ${parameter}`));
  }
}

async function sweep(
  request: SweepRequest,
  planned: readonly PlannedPoint[],
  shared: RunArguments,
  context: TaskContext,
  onRun: OnRun,
): Promise<ResultOf<'runs'>> {
  const { clock, signal, progress, timeCpu = timeCpuSuite } = context;
  const points = planned.map(({ own, ...point }) => ({ ...point, args: { ...shared, ...own } }));
  // The points of a disk model share their target, so one check covers them.
  for (let i = 0; i < points.length; i += request.values.length) {
    const { spec, args } = points[i]!;
    const profiles = points.slice(i, i + request.values.length).map(({ profile }) => profile);
    for (const text of await runPreflightChecks(profiles, spec, args)) progress.note(text);
  }
  const steps = points.map(({ name, profile, spec, args }) => loadSteps(name, profile, spec, args));
  progress.plan(steps.flatMap((own) => orderSteps(own)));
  const { parameter, values } = request;
  let startedAt = '';
  const runs: Run[] = [];
  let failure: string | undefined;
  let storing: Promise<void> | undefined;
  const storeLastRun = (): Promise<void> => (storing = onRun(runs.at(-1)!));
  // The CPU speed after one point is also the speed before the next.
  let speed: SuiteTimes | undefined;
  const timeCpuOnce = (): SuiteTimes => {
    const known = speed;
    speed = undefined;
    return known ?? timeCpu();
  };
  await withGenerators(points[0]!.isRemote, shared, context, async (place) => {
    for (const [i, { name, profile, spec, args }] of points.entries()) {
      // Each disk model has its own sweep.
      if (i % values.length === 0) startedAt = new Date(clock.wallMs()).toISOString();
      const measure = async (): Promise<Run> => {
        const load = { profile, spec, steps: steps[i]!, ...(await describeLoad(profile, args, context)) };
        return measureWorkload(
          { ...load, remote: await place(), duringPreload: i > 0 ? storeLastRun : undefined },
          args,
          { ...context, timeCpu: timeCpuOnce },
        );
      };
      const measured = await unlessInterrupted(measure(), signal)
        .finally(() => storing)
        .catch((error: unknown) => {
          if (runs.length === 0 || !(error instanceof OperationError || error instanceof UsageError)) throw error;
          failure = `${name} could not run: ${error.message}`;
        });
      if (!measured) return;
      const run = { ...measured, sweep: { parameter, values: [...values], startedAt } };
      runs.push(run);
      speed = run.cpuSuite?.after;
      if (signal.aborted || mustStopAfter(run)) return;
    }
  });
  if (runs.length === 0) signal.throwIfAborted();
  return bundleSweep(runs, points.length, failure);
}

/** More load after a safety stop or lost data could harm the cluster, and keys that were left would affect the next point. */
function mustStopAfter(run: Run): boolean {
  const hasLeftKeys = run.warnings?.some(({ code }) => code === 'keys-left' || code === 'leases-left') === true;
  return run.partial || hasLostData(run) || hasLeftKeys || volumeFaultText(run) !== undefined;
}
