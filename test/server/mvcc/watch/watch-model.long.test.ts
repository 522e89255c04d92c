import fc from 'fast-check';
import { it } from 'vitest';
import { SOURCE } from '../subject.ts';
import { watchProperty } from './watch-program.ts';

it('WatchHub delivers all matching events to every watcher, in order and exactly once', () => {
  fc.assert(watchProperty(SOURCE), { numRuns: 250 });
});
