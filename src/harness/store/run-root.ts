/** The directory that holds a user's runs: the names in it, and the partial results of a run in progress. */
import { join } from 'node:path';
import { OperationError } from '../../common/base/errors.ts';
import { makeDirectories } from '../../common/platform/node-disk.ts';
import { serializeRun, type Run } from '../results/run/index.ts';
import { assertDirectoryWritable, describeFileError } from './new-file.ts';
import { partialWriter } from './partial.ts';

/** Returns a writer for partial runs. `writeRunDirectory` removes the partial file once the final run is stored. */
export function partialRunWriter(root: string, notify: (text: string) => void): (run: Run) => Promise<void> {
  const write = partialWriter(notify);
  return (run) => write(partialRunPath(run, root), serializeRun(run));
}

export function partialRunPath({ startedAt, profile }: Run, root: string): string {
  return join(root, `${directoryName(startedAt, profile.name)}-partial-${process.pid}`, 'run.json');
}

export function directoryName(startedAt: string, title: string): string {
  const time = new Date(startedAt).toISOString().slice(0, 19).replaceAll(':', '-');
  const name = title.replaceAll(/[^A-Za-z0-9._-]+/g, '-').replaceAll(/^[-.]+|[-.]+$/g, '');
  return `${time}Z-${name.slice(0, 60) || 'run'}`;
}

/** Checks before a measurement that its result can be stored. Creates the directory if it does not exist. */
export async function prepareRunRoot(root: string): Promise<void> {
  try {
    makeDirectories(root);
    await assertDirectoryWritable(root);
  } catch (error) {
    throw new OperationError(
      `cannot store runs under ${root}: ${describeFileError(error)}; choose another directory with --output`,
    );
  }
}
