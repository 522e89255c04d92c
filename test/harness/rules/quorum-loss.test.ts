/** Quorum is lost if a majority is silent while another member has no leader. */
import { expect, it } from 'vitest';
import { findQuorumLoss } from '../../../src/harness/rules/quorum-loss.ts';

/** One character per second: `L` has a leader, `-` has none, `x` refused the connection, and a space has no sample. */
function lossOf(...rows: string[]) {
  const samples = rows.flatMap((row, i) =>
    [...row].flatMap((state, s) => {
      const answer = state === 'x' ? { answerMs: null } : { answerMs: 1, hasLeader: state === 'L' };
      return state === ' ' ? [] : { member: `m${i + 1}`, t: s + 1, seconds: 1, ...answer };
    }),
  );
  const voters = rows.map((_, i) => `m${i + 1}`);
  return findQuorumLoss(
    samples.sort((a, b) => a.t - b.t),
    voters,
  );
}

it.each([
  ['two members pause', ['LLL------', 'LL', 'LL'], ['m2', 'm3'], false],
  ['two members pause and resume', ['LLL----LL', 'LL    -LL', 'LL    -LL'], ['m2', 'm3'], true],
  ['a short watch never sees a leader', [' -', 'xxx', 'xxx'], ['m2', 'm3'], false],
  ['a third of five members pauses', ['LLL------', 'LLL------', 'LL', '', ''], ['m3', 'm4', 'm5'], false],
])('finds lost quorum if %s', (_, rows, silent, isOver) => {
  expect(lossOf(...rows)).toMatchObject({ silent, isOver });
});

it.each([
  ['the leader pauses', ['LL       ', 'LLL-LLLLL', 'LLL-LLLLL']],
  ['only this host is cut off from two members', ['LLLLLLLLL', 'LLxxxxxxx', 'LLxxxxxxx']],
  ['hidden members take part in an election', ['LLL-LLLLL', '', '']],
  ['all members respond, but cannot reach each other', ['LL-  -  -', 'LL - -  -', 'LL-  - - ']],
])('finds no silent majority if %s', (_, rows) => {
  expect(lossOf(...rows)).toBeUndefined();
});
