/** What a long measurement stores while it runs, so that a crash or kill -9 loses only the last minute. */
import { dirname } from 'node:path';
import { makeDirectories } from '../../common/platform/node-disk.ts';
import { reason, replaceFile } from './new-file.ts';

/** The writer never throws: the measurement goes on, and `tell` hears of the first success and of each new failure. */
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
