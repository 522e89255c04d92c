/** Shows what a run would send, and whether its preload fits a running cluster. Writes nothing. */
import { DEFAULT_MAX_REQUEST_BYTES } from '../../../common/api/index.ts';
import { errorMessage, OperationError, UsageError } from '../../../common/base/errors.ts';
import { startTarget, type TargetSpec } from '../../cluster/index.ts';
import { type ControlOptions, withControl } from '../../cluster/control/index.ts';
import { TwoClustersError } from '../../cluster/running/target.ts';
import { writeWarnings } from '../../cluster/running/warnings.ts';
import { readAlarm } from '../../runner/alarms.ts';
import { noRoomWarning } from '../../runner/quota/messages.ts';
import { assertNoKubernetes } from '../../runner/safety.ts';
import { formatBytes, formatSeconds } from '../../format/figures.ts';
import { sum } from '../../stats/index.ts';
import { assertPreloadFits, chooseRunPrefix, DEFAULT_PREFIX, NoRoomError, withCompaction } from '../../runner/index.ts';
import type { DryRun } from '../../workload/estimate.ts';
import { largestSize, dryRun, fitProfile, keySizeWarnings, type Profile } from '../../workload/index.ts';
import type { TaskContext } from '../context.ts';
import { resolveMemberArguments, withSnapshot } from '../targets/started-members.ts';
import { resolveWorkload, type RunArguments } from './run.ts';
import { RUN_OPTIONS } from './options.ts';
import type { SweepRequest } from './sweep-option.ts';
import { planPoints, sharedArguments } from './sweep.ts';

const WOULD_STOP = 'The run would stop before it writes anything';

export async function dryRunTask(args: RunArguments, context: TaskContext): Promise<DryRun> {
  const usable = resolveMemberArguments(RUN_OPTIONS, args, context);
  return preview(resolveWorkload(args, context), args, usable, context);
}

/** Checks every point of a sweep, and previews the last one. */
export async function dryRunSweepTask(
  request: SweepRequest,
  given: RunArguments,
  context: TaskContext,
): Promise<DryRun> {
  const { parameter, values } = request;
  const shared = sharedArguments(request, given, context);
  const usable = resolveMemberArguments(RUN_OPTIONS, shared, context);
  // A dry run does not use disk models.
  const points = planPoints(request, { ...shared, diskModel: undefined }, context);
  const last = points.at(-1)!;
  const plan = await preview(last, { ...shared, ...last.own }, usable, context);
  const total = formatSeconds(sum(points, ({ profile }) => dryRun({ ...shared, profile }).durationS));
  const scope = `This shows only ${last.name}. The sweep of ${parameter}=${values.join(',')} would send load for ${total} in total.`;
  return { ...plan, warnings: [scope, ...(plan.warnings ?? [])] };
}

async function preview(
  { profile, spec }: ReturnType<typeof resolveWorkload>,
  args: RunArguments,
  usable: RunArguments,
  context: TaskContext,
): Promise<DryRun> {
  const prefix = chooseRunPrefix(args.prefix ?? DEFAULT_PREFIX, { kind: spec.kind, snapshot: usable.snapshot });
  const plan = await withSnapshot(usable, args.dataRoot, context, ({ databaseBytes = 0 }) =>
    Promise.resolve(dryRun({ ...args, prefix, profile: withCompaction(profile, databaseBytes) })),
  );
  const found = await runningClusterWarnings(fitProfile(profile, args), spec, args, context);
  const keys = keySizeWarnings(profile, prefix).map(({ text }) => text);
  const warnings = [...found, ...keys, ...largeValueWarnings(profile), ...(plan.warnings ?? [])];
  return warnings.length === 0 ? plan : { ...plan, warnings };
}

function largeValueWarnings({ objects }: Profile): string[] {
  const largestBytes = Math.max(0, ...Object.values(objects).map(largestSize));
  const text = `etcd rejects values of ${formatBytes(largestBytes)} unless its --max-request-bytes is raised.`;
  return largestBytes > DEFAULT_MAX_REQUEST_BYTES ? [text] : [];
}

/** What a run would say about a running cluster, and why it would stop. */
async function runningClusterWarnings(
  profile: Profile,
  spec: TargetSpec,
  { prefix, seed, allowKubernetes }: RunArguments,
  { clock, signal }: TaskContext,
): Promise<string[]> {
  if (spec.kind !== 'endpoints') return [];
  const warnings: string[] = [];
  let suggested = spec.connection.commandTarget;
  try {
    const target = await startTarget(spec, { clock, signal });
    const cluster = target.cluster!;
    suggested = target.connection.commandTarget;
    warnings.push(...writeWarnings(cluster, spec.connection.quotaBytes, 'preview').map(({ text }) => text));
    const alarm = await withControl(target.connection, (control) => readAlarm(control, cluster));
    if (alarm !== undefined) return [`${WOULD_STOP}: ${alarm.text}`, ...warnings];
    if (!allowKubernetes) warnings.push(...(await kubernetesWarnings(target.connection)));
    await assertPreloadFits({ profile, target, prefix, seed, clock });
    return warnings;
  } catch (error) {
    if (error instanceof TwoClustersError) return [`${WOULD_STOP}: ${error.message}.`];
    if (error instanceof NoRoomError)
      return [`${WOULD_STOP}: ${error.message}. ${noRoomWarning(error.size, true, suggested).text}`, ...warnings];
    if (!(error instanceof OperationError) || signal.aborted) throw error;
    return [`Cannot check whether the preload fits the cluster: ${errorMessage(error)}`, ...warnings];
  }
}

function kubernetesWarnings(connection: ControlOptions): Promise<string[]> {
  return withControl(connection, (control) => assertNoKubernetes(control, connection.keyPrefix)).catch(
    (error: unknown) => {
      if (!(error instanceof UsageError)) throw error;
      return [`${WOULD_STOP}: ${error.message}.`];
    },
  );
}
