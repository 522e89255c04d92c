/** Saves partial results during a long measurement, so that a crash or kill -9 loses at most one minute. */
import { dirname } from 'node:path';
import { makeDirectories } from '../../common/platform/node-disk.ts';
import { reason, replaceFile } from './new-file.ts';

/**
 * Returns a writer that never throws, so the measurement continues. `tell` is called for the first success and for each
 * distinct failure.
 */
export function partialWriter(tell: (text: string) => void): (path: string, text: string) => Promise<void> {
  const told = new Set<string>();
  return async (path, text) => {
    let news = `Saving partial results every minute to ${path}`;
    try {
      makeDirectories(dirname(path));
      await replaceFile(path, text);
    } catch (error) {
      news = `Cannot save partial results to ${path}: ${reason(error)}`;
    }
    if (!told.has(news)) tell(news);
    told.add(news);
  };
}
