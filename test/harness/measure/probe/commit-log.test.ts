import { expect, it } from 'vitest';
import { commitLog } from '../../../../src/harness/measure/probe/load/commit-log.ts';

/** Logs one commit of 250 ms at the end of each second. `c` is a commit of a compaction. */
function periodsOf(seconds: string) {
  const log = commitLog(undefined, () => {});
  for (const [i, type] of [...seconds].entries())
    log.add([{ atMs: 1000 * (i + 1), syncMs: 200, writeMs: 50, switchMs: 0, bytes: 1, isCompacting: type === 'c' }]);
  return log.periods();
}

it('records when each compaction ran, including an unfinished one', () => {
  expect(periodsOf('..ccc..c')).toEqual([
    { fromS: 2.75, toS: 5 },
    { fromS: 7.75, toS: 8 },
  ]);
});

it('records up to 12 compaction periods, and omits the list instead of truncating it beyond that', () => {
  expect(periodsOf('.cc'.repeat(12))).toHaveLength(12);
  for (const count of [13, 14, 100]) expect(periodsOf('.cc'.repeat(count))).toBeUndefined();
});
