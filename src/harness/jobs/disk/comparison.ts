/** Runs one profile with several disk models. */
import { OperationError, UsageError } from '../../../common/base/errors.ts';
import { unlessInterrupted } from '../../../common/platform/interrupt.ts';
import { DataDirectoryError } from '../../measure/cluster/index.ts';
import type { ResultOf } from '../../results/result.ts';
import type { DiskResult } from '../../results/documents.ts';
import { type Run, volumeFaultText } from '../../results/run/index.ts';
import type { TaskContext } from '../../measure/setup/context.ts';
import { diskComparison, diskResult } from './grid.ts';
import { protectLiveEtcd } from '../../measure/setup/targets/live-etcd.ts';
import {
  runPreflightChecks,
  measureWorkload,
  withLoadSetup,
  orderSteps,
  loadSteps,
  resolveWorkload,
  type RunArguments,
  RUN_OPTIONS,
} from '../benchmark/index.ts';
import { withSnapshot, resolveMemberArguments } from '../../measure/setup/targets/started-members.ts';
import { peerFacts, targetSpec } from '../../measure/setup/targets/target-options.ts';

/** Receives a finished run before the next model starts. */
type OnRun = (run: Run) => Promise<void>;

export async function compareDisks(
  models: readonly string[],
  args: RunArguments,
  context: TaskContext,
  onRun: OnRun,
): Promise<ResultOf<'disk-comparison'>> {
  const usable = resolveMemberArguments(RUN_OPTIONS, args, context);
  protectLiveEtcd([targetSpec(args, context)], args);
  return withLoadSetup(usable, context, (ready, live) =>
    withSnapshot(ready, args.dataRoot, live, (checked) => compare(models, checked, live, onRun)),
  );
}

async function compare(
  models: readonly string[],
  args: RunArguments,
  context: TaskContext,
  onRun: OnRun,
): Promise<ResultOf<'disk-comparison'>> {
  const { signal, progress } = context;
  const { profile, spec } = resolveWorkload(args, context);
  if (args.findKnee) throw new UsageError('--find-knee needs a single --disk-model');
  const facts = await peerFacts(args, context);
  const specs = models.map((diskModel) => ({ ...spec, diskModel }));
  for (const each of specs) await runPreflightChecks([profile], each, args);
  const steps = models.map((model) => loadSteps(model, profile, spec, args));
  progress.plan(steps.flatMap((own) => orderSteps(own)));
  const disks: DiskResult[] = [];
  const errors: { model: string; text: string }[] = [];
  for (const [i, each] of specs.entries()) {
    if (signal.aborted) break;
    const load = { profile, spec: each, steps: steps[i]!, facts, prefix: args.prefix };
    const model = each.diskModel;
    const run = await unlessInterrupted(measureWorkload(load, args, context), signal).catch((error: unknown) => {
      if (!(error instanceof DataDirectoryError)) throw error;
      errors.push({ model, text: error.message });
    });
    if (run === undefined) continue;
    const fault = volumeFaultText(run);
    if (fault !== undefined) errors.push({ model, text: fault });
    disks.push(diskResult(model, run));
    if (i < specs.length - 1) await onRun(run);
  }
  if (disks.length === 0) {
    signal.throwIfAborted();
    throw new OperationError(errors[0]!.text);
  }
  return diskComparison({ disks, errors }, models);
}
