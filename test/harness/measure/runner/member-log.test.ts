import { expect, it } from 'vitest';
import { MemberLog } from '../../../../src/harness/measure/runner/metrics/member-log.ts';

it.each([
  ['an election just before the first term is read', [1, 2, 2], [3, 3, 3], 1],
  ['an election just after the first term is read', [1, 2, 2], [2, 3, 3], 1],
  ['a member that finds the same leader again', [1, 1, 2], [2, 2, 2], 0],
])('counts each real election exactly once, given %s', (_, counts, terms, elections) => {
  const log = new MemberLog(0, undefined);
  for (const [i, leaderChanges] of counts.entries()) {
    log.addReading({ member: 'a', atMs: 1_000 * i, values: { hasLeader: 1, leaderChanges } });
    if (log.needsTerm('a')) log.addTerm('a', terms[i]);
  }
  expect(log.elections()).toBe(elections);
});
