/** Assesses several volumes or disk models in turn. */
import { accessSync, constants, realpathSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { GIB } from '../../../common/base/byte-units.ts';
import { errorCode, errorMessage, OperationError, UsageError } from '../../../common/base/errors.ts';
import { splitList } from '../../../common/base/units.ts';
import { unlessInterrupted } from '../../../common/platform/interrupt.ts';
import { readFreeBytes } from '../../measure/cluster/index.ts';
import { parseFlags } from '../../measure/host/config/command.ts';
import { attempt } from '../../measure/host/tree.ts';
import { LONG_WORKLOAD_S } from '../../rules/thresholds.ts';
import type { ResultOf } from '../../results/result.ts';
import type { DiskResult } from '../../results/documents.ts';
import type { Run } from '../../results/run/index.ts';
import { type AssessArguments, type AssessedDisk, type Listeners, withAssessments } from './assess-task.ts';
import type { TaskContext } from '../../measure/setup/context.ts';
import { diskComparison, diskResult } from './grid.ts';
import { assertNoVolumeFault } from '../benchmark/index.ts';

type ComparedDisk = AssessedDisk & { readonly name: string };

/** Returns the disks that the options compare, or undefined if they name only one. */
export function listComparedDisks(
  paths: readonly string[],
  args: AssessArguments,
  { presetFlags = [] }: TaskContext,
): ComparedDisk[] | undefined {
  if (paths.length > 1) {
    const memberFlags = new Map(parseFlags(args.etcdFlag));
    const given = {
      '--data-dir': memberFlags.get('data-dir'),
      '--wal-dir': memberFlags.get('wal-dir'),
      '--disk-model': args.diskModel,
      '--endpoints': args.endpoints,
      '--data-root': args.dataRoot,
    };
    const [flag] = Object.entries(given).find(([name, value]) => value && !presetFlags.includes(name)) ?? [];
    if (flag)
      throw new UsageError(
        `${flag} cannot be combined with several paths, because the members must run on each path: remove ${flag}`,
      );
    assertDistinct(paths, (path) => realpathSync(path));
    return paths.map((path) => ({ name: path, path, dataRoot: undefined, diskModel: undefined, endpoints: undefined }));
  }
  const models = args.diskModel === undefined ? [] : splitList(args.diskModel);
  if (models.length < 2) return undefined;
  assertDistinct(models, (model) => model);
  const dataRoot = args.dataRoot ?? args.path ?? chooseSimulationRoot(args);
  return models.map((diskModel) => ({ name: diskModel, diskModel, dataRoot, skipsProbe: true }));
}

function assertDistinct(names: readonly string[], identify: (name: string) => string): void {
  const repeated = names.map(identify).findIndex((id, i, ids) => ids.indexOf(id) < i);
  if (repeated !== -1) throw new UsageError(`${names[repeated]} is given twice: name each disk once`);
}

const MEMORY_DIRECTORY = '/dev/shm';
/** Assumed: room for the members and the data of a short workload, several times over. */
const MIN_SPARE_BYTES = 2 * GIB;

/** A model can only slow a disk down, so the data stays in memory if it is small enough. */
function chooseSimulationRoot({ databaseBytes, snapshot, durationS = 0 }: AssessArguments): string {
  const spareBytes = attempt(() => {
    accessSync(MEMORY_DIRECTORY, constants.W_OK);
    return Math.min(readFreeBytes(MEMORY_DIRECTORY), process.availableMemory());
  });
  const isSmall = !databaseBytes && snapshot === undefined && durationS <= LONG_WORKLOAD_S;
  return isSmall && (spareBytes ?? 0) >= MIN_SPARE_BYTES ? MEMORY_DIRECTORY : tmpdir();
}

interface GridListeners extends Omit<Listeners, 'onLoads'> {
  /** Called after each disk, once any workload has been measured. The remaining disks are listed as not measured. */
  readonly onDisk: (soFar: ResultOf<'disk-comparison'>) => Promise<void>;
}

/** An error on one disk does not stop the others. Rejects only if no workload was measured. */
export function assessDisks(
  compared: readonly ComparedDisk[],
  args: AssessArguments,
  context: TaskContext,
  { onDisk, ...listeners }: GridListeners,
): Promise<ResultOf<'disk-comparison'>> {
  const { signal, progress } = context;
  return withAssessments(args, compared, context, async (assessments) => {
    const disks: DiskResult[] = [];
    const errors: { model: string; text: string }[] = [];
    const names = compared.map(({ name }) => name);
    let comparison: ResultOf<'disk-comparison'> | undefined;
    for (const [i, name] of names.entries()) {
      if (signal.aborted) break;
      let runs: readonly Run[] = [];
      try {
        await unlessInterrupted(assessments[i]!({ ...listeners, onLoads: (soFar) => (runs = soFar.runs) }), signal);
        assertNoVolumeFault(runs);
      } catch (error) {
        if (!(error instanceof OperationError || error instanceof UsageError || errorCode(error))) throw error;
        const text = errorMessage(error);
        progress.note(text.startsWith(`${name}: `) ? text : `${name}: ${text}`);
        errors.push({ model: name, text });
      }
      disks.push(...runs.map((run) => diskResult(name, run)));
      if (disks.length === 0) continue;
      comparison = diskComparison({ disks, errors }, names);
      await onDisk(comparison);
    }
    if (comparison !== undefined) return comparison;
    signal.throwIfAborted();
    throw new OperationError(errors[0]!.text);
  });
}
