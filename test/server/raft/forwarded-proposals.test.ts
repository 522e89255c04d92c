import { expect, it } from 'vitest';
import { ForwardedProposals } from '../../../src/server/raft/state.ts';

it('rejects duplicate and out-of-order forwarded proposals', () => {
  const proposals = new ForwardedProposals();
  expect(proposals.take(1n, 10, 1)).toBe(true);
  expect(proposals.take(1n, 10, 1)).toBe(false);
  expect(proposals.take(1n, 10, 3)).toBe(true);
  expect(proposals.take(1n, 10, 2)).toBe(false);
  // Another sender, or the same one after a restart, has numbers of its own.
  expect(proposals.take(2n, 10, 1)).toBe(true);
  expect(proposals.take(1n, 11, 1)).toBe(true);
  expect(proposals.take(1n, 10, 3)).toBe(false);
  proposals.clear();
  expect(proposals.take(1n, 10, 1)).toBe(true);
});

it('accepts forwarded proposals from a follower’s first 64 process starts in a term, and drops those from later ones', () => {
  const proposals = new ForwardedProposals();
  const taken = Array.from({ length: 1000 }, (_, session) => proposals.take(1n, session, 1)).filter(Boolean);
  expect(taken.length).toBe(64);
});
