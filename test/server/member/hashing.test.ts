import { expect, it } from 'vitest';
import { Hashing } from '../../../src/server/member/hashing.ts';
import type { HashKV } from '../../../src/server/mvcc/index.ts';
import { ManualClock } from '../../support/manual-clock.ts';

it('computes hashes one at a time, and continues after a compaction aborts a hash', () => {
  const clock = new ManualClock();
  const hashing = new Hashing(clock);
  const events: string[] = [];
  const start = (name: string, steps: number): void => {
    const step = (): boolean => {
      events.push(name);
      if (steps === 0) throw new Error('compacted');
      return --steps === 0;
    };
    hashing.finishHashKV({ step } as unknown as HashKV, (error) => events.push(`${name} done ${String(error)}`));
  };
  start('a', 3);
  start('b', 0);
  start('c', 1);
  expect(events).toEqual(['a']);
  clock.settle();
  expect(events).toEqual(['a', 'a', 'a', 'a done undefined', 'b', 'b done Error: compacted', 'c', 'c done undefined']);
});
