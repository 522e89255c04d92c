/** Shows what a run would send, and whether its preload fits a running cluster. Writes nothing. */
import { errorMessage, OperationError } from '../../../common/base/errors.ts';
import { startTarget, type TargetSpec } from '../../cluster/index.ts';
import { assertPreloadFits, chooseRunPrefix, DEFAULT_PREFIX, NoRoomError, withCompaction } from '../../runner/index.ts';
import type { DryRun } from '../../workload/estimate.ts';
import { dryRun, fitProfile, keySizeWarnings, type Profile } from '../../workload/index.ts';
import type { TaskContext } from '../context.ts';
import { resolveMemberArguments, withSnapshot } from '../targets/started-members.ts';
import { resolveWorkload, RUN_OPTIONS, type RunArguments } from './run.ts';

export async function dryRunTask(args: RunArguments, context: TaskContext): Promise<DryRun> {
  const usable = resolveMemberArguments(RUN_OPTIONS, args, context);
  const { profile, spec } = resolveWorkload(args, context);
  const plan = await withSnapshot(usable, args.dataRoot, context, ({ databaseBytes = 0 }) =>
    Promise.resolve(dryRun({ ...args, profile: withCompaction(profile, databaseBytes) })),
  );
  const warning = await preloadWarning(fitProfile(profile, args), spec, args, context);
  const prefix = chooseRunPrefix(args.prefix ?? DEFAULT_PREFIX, { kind: spec.kind, snapshot: usable.snapshot });
  const keys = keySizeWarnings(profile, prefix).map(({ text }) => text);
  const warnings = [...(warning === undefined ? [] : [warning]), ...keys, ...(plan.warnings ?? [])];
  return warnings.length === 0 ? plan : { ...plan, warnings };
}

async function preloadWarning(
  profile: Profile,
  spec: TargetSpec,
  { prefix, seed }: RunArguments,
  { clock, signal }: TaskContext,
): Promise<string | undefined> {
  if (spec.kind !== 'endpoints') return undefined;
  try {
    await assertPreloadFits({ profile, target: await startTarget(spec, { clock, signal }), prefix, seed, clock });
    return undefined;
  } catch (error) {
    if (error instanceof NoRoomError) return `The run would stop before it writes anything: ${error.message}.`;
    if (!(error instanceof OperationError) || signal.aborted) throw error;
    return `Cannot check whether the preload fits the cluster: ${errorMessage(error)}`;
  }
}
