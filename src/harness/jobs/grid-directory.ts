/** Stores a disk comparison while it is being measured, so that a crash or kill -9 keeps the finished disks. */
import { errorMessage } from '../../common/base/errors.ts';
import type { ResultOf } from '../results/result.ts';
import { createResultDirectory, writeComparisonFile } from './run-directory.ts';

interface GridWriter {
  /** Never throws, so that the measurement continues. */
  readonly write: (soFar: ResultOf<'disk-comparison'>) => Promise<void>;
  /** The directory for the final result, if `write` has created it. */
  readonly directory: () => string | undefined;
}

export function createGridWriter(root: string, notify: (text: string) => void): GridWriter {
  let directory: string | undefined;
  return {
    directory: () => directory,
    write: async (soFar) => {
      const isFirst = directory === undefined;
      try {
        directory ??= await createResultDirectory(soFar, root);
        await writeComparisonFile(soFar, directory);
        if (isFirst) notify(`Saving each finished disk to ${directory}`);
      } catch (error) {
        notify(errorMessage(error));
      }
    },
  };
}
