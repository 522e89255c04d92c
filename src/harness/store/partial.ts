/** Saves partial results during a long measurement, so that a crash or kill -9 loses at most one minute. */
import { dirname } from 'node:path';
import { makeDirectories } from '../../common/platform/node-disk.ts';
import { describeFileError, replaceFile } from './new-file.ts';

/**
 * Returns a writer that never throws, so the measurement continues. `notify` is called for the first success and for each
 * distinct failure.
 */
export function partialWriter(notify: (text: string) => void): (path: string, text: string) => Promise<void> {
  const notified = new Set<string>();
  return async (path, text) => {
    let message = `Saving partial results every minute to ${path}`;
    try {
      makeDirectories(dirname(path));
      await replaceFile(path, text);
    } catch (error) {
      message = `Cannot save partial results to ${path}: ${describeFileError(error)}`;
    }
    if (!notified.has(message)) notify(message);
    notified.add(message);
  };
}
