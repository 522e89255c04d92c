/** Generates competing I/O on a real disk. */
import type { Disk } from '../../../../common/base/disk.ts';
import { NEIGHBOUR_SHAPES } from '../../../../common/disk-models/neighbours.ts';
import type { LoadContext } from './member-load.ts';
import type { Load, LoadSpec, NeighbourName, NeighbourSpec, Sample } from './load.ts';

export const NEIGHBOUR_FILE_BYTES = 256 << 20;

export function neighbourSpec(neighbour: NeighbourName, directory: string): Omit<LoadSpec, 'seed'> {
  return {
    shape: { kind: 'neighbour', neighbour, directory },
    ratePerS: NEIGHBOUR_SHAPES[neighbour].stepsPerS,
    isBulk: true,
  };
}

export function neighbourFile(directory: string, neighbour: NeighbourName): string {
  return `${directory}/${neighbour}.dat`;
}

export function neighbourLoad(
  { neighbour, directory }: NeighbourSpec,
  { nowMs, random, disk }: Omit<LoadContext, 'files'> & { readonly disk: Disk },
): Load {
  const { stepBytes, syncEvery } = NEIGHBOUR_SHAPES[neighbour];
  const bytes = new Uint8Array(Uint32Array.from({ length: stepBytes / 4 }, () => random.uint32()).buffer);
  const file = disk.open(neighbourFile(directory, neighbour), neighbour === 'snapshot-read' ? 'read-write' : 'create');
  let offset = 0;
  let steps = 0;
  return {
    step(): Sample {
      if (offset + stepBytes > NEIGHBOUR_FILE_BYTES) offset = 0;
      const startMs = nowMs();
      if (neighbour === 'snapshot-read') file.read(bytes, offset);
      else file.write(bytes, offset);
      const writtenMs = nowMs();
      offset += stepBytes;
      steps += 1;
      if (syncEvery > 0 && steps % syncEvery === 0) file.datasync();
      return { writeMs: writtenMs - startMs, syncMs: nowMs() - writtenMs, switchMs: 0, bytes: stepBytes };
    },
    close: () => file.close(),
  };
}
