/**
 * Competing I/O from other processes on an etcd node:
 *
 * - image-pull: large buffered writes with an fsync after each layer, like a container runtime unpacking an image;
 * - log-writer: small buffered appends with infrequent fsyncs;
 * - snapshot-read: a sequential read of a large file, like sending a snapshot to a member;
 * - defragmentation: copies a database to a new file and syncs it, like `etcdctl defrag`.
 *
 * Sizes and rates are assumed from the defaults of these programs.
 */
import { MIB } from '../base/byte-units.ts';
import { UsageError } from '../base/errors.ts';
import { type DiskModel, INSTANT_BYTES_PER_S } from './model.ts';

/**
 * The I/O pattern of each competing process: `stepsPerS` reads or writes per second, of `stepBytes` each, with an fsync
 * after every `syncEvery` of them (0 means never).
 */
export const NEIGHBOUR_SHAPES = {
  'image-pull': { stepBytes: MIB, syncEvery: 64, stepsPerS: 100 },
  'log-writer': { stepBytes: 512, syncEvery: 500, stepsPerS: 1000 },
  'snapshot-read': { stepBytes: MIB, syncEvery: 0, stepsPerS: 100 },
  defragmentation: { stepBytes: 256 * 1024, syncEvery: 256, stepsPerS: 400 },
} as const;

/**
 * Adds the competing I/O pattern `name` to a disk model. Throws UsageError if the name is unknown, or if the model has
 * no throughput limit to compete for.
 */
export function withNeighbour(model: DiskModel, name: string): DiskModel {
  if (!Object.hasOwn(NEIGHBOUR_SHAPES, name)) {
    throw new UsageError(`unknown neighbour '${name}': use ${Object.keys(NEIGHBOUR_SHAPES).join(', ')}`);
  }
  if (model.bytesPerS >= INSTANT_BYTES_PER_S && !model.limits.some(({ unit }) => unit === 'bytes')) {
    throw new UsageError(
      `the disk model ${model.name} has no throughput limit, so ${name} cannot be simulated: save it again with etcdmark probe PATH --save-model FILE`,
    );
  }
  return { ...model, neighbour: NEIGHBOUR_SHAPES[name as keyof typeof NEIGHBOUR_SHAPES] };
}
