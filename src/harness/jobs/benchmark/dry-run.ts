/** Shows what a run would send, and whether it fits a running cluster. Writes nothing. */
import { DEFAULT_MAX_REQUEST_BYTES } from '../../../common/api/index.ts';
import { errorMessage, OperationError, UsageError } from '../../../common/base/errors.ts';
import { startTarget, type TargetSpec } from '../../measure/cluster/index.ts';
import { type ControlOptions, withControl } from '../../measure/cluster/control/index.ts';
import { describeLostQuorum, LostQuorumError } from '../../measure/cluster/running/quorum.ts';
import { writeWarnings } from '../../measure/cluster/running/warnings.ts';
import { readAlarm } from '../../measure/runner/alarms.ts';
import { planWrites } from '../../measure/runner/quota/cost.ts';
import { noRoomWarning, roomText } from '../../measure/runner/quota/messages.ts';
import { totalRoomBytes, withNewSegments } from '../../measure/runner/quota/room.ts';
import { assertNoKubernetes, assertQuotasKnown } from '../../measure/runner/safety.ts';
import { formatBytes, formatSeconds } from '../../base/format/figures.ts';
import { sum } from '../../base/stats/index.ts';
import {
  chooseRunPrefix,
  DEFAULT_PREFIX,
  measureRoom,
  NoRoomError,
  withCompaction,
} from '../../measure/runner/index.ts';
import type { DryRun } from '../../workload/estimate.ts';
import {
  largestSize,
  dryRun,
  estimateStoredBytes,
  fitProfile,
  keySizeWarnings,
  type Profile,
} from '../../workload/index.ts';
import type { TaskContext } from '../../measure/setup/context.ts';
import { resolveMemberArguments, withSnapshot } from '../../measure/setup/targets/started-members.ts';
import { resolveWorkload, type RunArguments } from './task.ts';
import { RUN_OPTIONS } from './options.ts';
import type { SweepRequest } from './sweep-option.ts';
import { planPoints, sharedArguments } from './sweep.ts';

/** The estimate comes from a sample, and leaves out conflict retries. Source: assumed, the error that is allowed for its rates. */
const GROWTH_MARGIN = 1.1;

const WOULD_STOP = 'The run would stop before it writes anything';

export async function dryRunTask(args: RunArguments, context: TaskContext): Promise<DryRun> {
  const usable = resolveMemberArguments(RUN_OPTIONS, args, context);
  return preview([resolveWorkload(args, context)], args, usable, context);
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
  const plan = await preview(points, { ...shared, ...last.own }, usable, context);
  const total = formatSeconds(sum(points, ({ profile }) => dryRun({ ...shared, profile }).durationS));
  const scope = `This shows only ${last.name}. The sweep of ${parameter}=${values.join(',')} would send load for ${total} in total.`;
  return { ...plan, warnings: [scope, ...(plan.warnings ?? [])] };
}

/** Previews the last of `points`. They share the room of a running cluster. */
async function preview(
  points: readonly ReturnType<typeof resolveWorkload>[],
  args: RunArguments,
  usable: RunArguments,
  context: TaskContext,
): Promise<DryRun> {
  const { profile, spec } = points.at(-1)!;
  const prefix = chooseRunPrefix(args.prefix ?? DEFAULT_PREFIX, { kind: spec.kind, snapshot: usable.snapshot });
  const options = { ...args, prefix, isPreview: true };
  const plan = await withSnapshot(usable, args.dataRoot, context, ({ databaseBytes = 0 }) =>
    Promise.resolve(dryRun({ ...options, profile: withCompaction(profile, databaseBytes) })),
  );
  const eachBytes = points.map(
    (point) =>
      planWrites(fitProfile(point.profile, args), prefix, args.seed).preloadBytes +
      estimateStoredBytes({ ...options, profile: point.profile }),
  );
  const keepsHistory = spec.kind === 'endpoints' && !args.allowCompaction;
  const growthBytes = keepsHistory ? sum(eachBytes, (bytes) => bytes) : Math.max(...eachBytes);
  const found = await previewOnCluster(fitProfile(profile, args), growthBytes, spec, args, context);
  const maxGrowthBytes = Math.ceil(Math.min(GROWTH_MARGIN * growthBytes, found.roomBytes ?? Infinity));
  const keys = keySizeWarnings(profile, prefix).map(({ text }) => text);
  const warnings = [...found.warnings, ...keys, ...largeValueWarnings(profile), ...(plan.warnings ?? [])];
  return { ...plan, ...(maxGrowthBytes < Infinity && { maxGrowthBytes }), ...(warnings.length > 0 && { warnings }) };
}

function largeValueWarnings({ objects }: Profile): string[] {
  const largestBytes = Math.max(0, ...Object.values(objects).map(largestSize));
  const text = `etcd rejects values of ${formatBytes(largestBytes)} unless its --max-request-bytes is raised.`;
  return largestBytes > DEFAULT_MAX_REQUEST_BYTES ? [text] : [];
}

/** What a run would say about a running cluster, why it would stop, and how much it may write. */
async function previewOnCluster(
  profile: Profile,
  growthBytes: number,
  spec: TargetSpec,
  { prefix, seed, allowKubernetes, allowCompaction }: RunArguments,
  { clock, signal }: TaskContext,
): Promise<{ warnings: string[]; roomBytes?: number }> {
  const warnings: string[] = [];
  if (spec.kind !== 'endpoints') return { warnings };
  const stops = (why: string): { warnings: string[] } => ({ warnings: [`${WOULD_STOP}: ${why}`, ...warnings] });
  let suggested = spec.connection.commandTarget;
  try {
    const target = await startTarget(spec, { clock, signal });
    const cluster = target.cluster!;
    suggested = target.connection.commandTarget;
    const lostQuorum = await describeLostQuorum(cluster);
    if (lostQuorum !== undefined) throw new LostQuorumError(lostQuorum, target.connection);
    warnings.push(...writeWarnings(cluster).map(({ text }) => text));
    const alarm = await withControl(target.connection, (control) => readAlarm(control, cluster));
    if (alarm !== undefined) return stops(alarm.text);
    if (!allowKubernetes) warnings.push(...(await kubernetesWarnings(target.connection)));
    assertQuotasKnown(cluster);
    const { roomBytes, fullest, sizes, reserve } = await measureRoom({
      profile,
      target,
      prefix,
      seed,
      clock,
      allowCompaction,
    });
    const tight = sizes.map(withNewSegments).find((size) => growthBytes > totalRoomBytes(size, reserve));
    // Clients without a rate have no estimate. The room is their limit.
    if (growthBytes > roomBytes && growthBytes < Infinity)
      warnings.unshift(
        `The run would stop early, unless a compaction frees space: it writes about ${formatBytes(growthBytes)}, but ${roomText(roomBytes, fullest)}. ${noRoomWarning({ size: fullest }, false, suggested).text}`,
      );
    else if (tight && growthBytes < Infinity)
      warnings.unshift(
        `The run can stop early, if ${tight.member} starts a new WAL segment meanwhile. ${noRoomWarning({ size: tight }, false, suggested).text}`,
      );
    return { warnings, roomBytes };
  } catch (error) {
    if (error instanceof LostQuorumError) return stops(error.message);
    if (error instanceof UsageError) return stops(`${error.message}.`);
    if (error instanceof NoRoomError)
      return stops(`${error.message}. ${noRoomWarning(error.shortage, true, suggested).text}`);
    if (!(error instanceof OperationError) || signal.aborted) throw error;
    return { warnings: [`Cannot check whether the run fits the cluster: ${errorMessage(error)}`, ...warnings] };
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
