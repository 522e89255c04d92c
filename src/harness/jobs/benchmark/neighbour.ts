/** Adds competing I/O to the disk, or the disk model, of started members. */
import { mkdtempSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { errorMessage, UsageError } from '../../../common/base/errors.ts';
import { withNeighbour } from '../../../common/disk-models/neighbours.ts';
import { nodeDisk } from '../../../common/platform/node-disk.ts';
import { type Target, type TargetSpec } from '../../measure/cluster/index.ts';
import { readModel } from '../../measure/cluster/read-model.ts';
import { NEIGHBOUR_FILE_BYTES, neighbourSpec } from '../../measure/probe/load/neighbour-load.ts';
import { workerRunner } from '../../measure/probe/load/worker-runner.ts';
import type { Values } from '../../measure/setup/options/options.ts';
import type { NEIGHBOUR_OPTIONS } from '../../measure/setup/load-options.ts';

type NeighbourArguments = Values<typeof NEIGHBOUR_OPTIONS>;

/** Returns the free space that the neighbour needs. Throws UsageError if it cannot be applied to the target. */
export function checkNeighbour(spec: TargetSpec, { neighbour }: NeighbourArguments): number {
  if (neighbour === undefined) return 0;
  if (spec.kind === 'endpoints') {
    throw new UsageError('--neighbour only works with members that etcdmark starts: use --etcd instead of --endpoints');
  }
  if (spec.diskModel === undefined) return NEIGHBOUR_FILE_BYTES;
  if (spec.kind === 'etcd') {
    throw new UsageError(
      '--neighbour competes for a disk model’s IOPS, which only the bundled server simulates: remove --etcd, --disk-model or --neighbour',
    );
  }
  withNeighbour(readModel(spec.diskModel), neighbour);
  return 0;
}

/** With a disk model, each member simulates its own neighbour. */
export function neighbourFlags(spec: TargetSpec, { neighbour }: NeighbourArguments): string[] {
  const isModelled = spec.kind === 'bundled' && spec.diskModel !== undefined;
  return isModelled && neighbour !== undefined ? [`--experiment-disk-neighbour=${neighbour}`] : [];
}

/** Runs the neighbour until the returned target is stopped. If the neighbour fails, so does the run. */
export function startNeighbour(target: Target, { neighbour }: NeighbourArguments): Target {
  if (neighbour === undefined) return target;
  if (target.diskModel !== undefined) return { ...target, neighbour };
  // Create it next to the data directories, so that it is removed with them even if this process is killed.
  const directory = mkdtempSync(join(dirname(target.members[0]!.dataDir!), 'neighbour-'));
  const load = workerRunner(nodeDisk()).start({ ...neighbourSpec(neighbour, directory), seed: 1 }, () => undefined);
  let failure: string | undefined;
  const ended = load.ended.catch((error: unknown) => (failure = `${neighbour} failed: ${errorMessage(error)}`));
  const stop = async (): Promise<void> => {
    load.stop();
    await ended;
    await target.stop();
  };
  return { ...target, neighbour, failure: () => target.failure() ?? failure, stop, [Symbol.asyncDispose]: stop };
}
