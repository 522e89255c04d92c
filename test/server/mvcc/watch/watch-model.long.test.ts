import * as fc from 'fast-check';
import { it } from 'vitest';
import { SOURCE } from '../subject.ts';
import { watchProperty } from './watch-program.ts';

it('WatchHub delivers all matching events to every watcher, in order and exactly once', async () => {
  await fc.assert(watchProperty(SOURCE), { numRuns: 250 });
});
