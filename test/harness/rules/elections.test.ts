/** Which leader changes and restarts count, and which delays are the network's. */
import { describe, expect, it } from 'vitest';
import { findCause } from '../../../src/harness/jobs/operations/rules/diagnosis.result.ts';
import { ElectionCounter } from '../../../src/harness/rules/elections.ts';
import { isNetworkDelay } from '../../../src/harness/rules/peer-rtt.ts';
import { bucketsOf } from '../jobs/gate/rules/runs.ts';

it.each([
  ['a leader that is rediscovered in the same term', [1, 1], [2, 3], [0, 1]],
  ['a failed vote', [1], [4], [1]],
  ['two elections between samples', [2], [4], [2]],
  ['a Raft term that is read after the leader change is counted', [1, 0], [undefined, 3], [0, 1]],
  ['a Raft term that is read before the leader change is counted', [0, 1], [3, 3], [1, 0]],
])('counts each election once with %s', (_, changes, terms, expected) => {
  const counter = new ElectionCounter();
  counter.next(0, 2);
  expect(changes.map((count, i) => counter.next(count, terms[i]))).toEqual(expected);
});

describe('member restarts', () => {
  /** Each member is down in the given seconds. Member a leads until second 15. */
  function causeWith(downAt: Record<string, number[]>, failoverMs: number) {
    const members = ['a', 'b', 'c'].map((name) => ({ name, endpoint: name }));
    const samples = Array.from({ length: 25 }, (_, t) =>
      members.map(({ name: member }) => {
        const when = { member, t, seconds: 1 };
        if (downAt[member]?.includes(t)) return { ...when, answerMs: null };
        return {
          ...{ ...when, answerMs: 3, readMs: 2, syncs: bucketsOf(1, 100), hasLeader: true },
          isLeader: member === (t < 15 ? 'a' : 'b'),
          isRestarted: downAt[member]?.includes(t - 1),
          ...(t === 15 && { leaderChanges: 1, readMs: failoverMs }),
        };
      }),
    ).flat();
    return findCause({ startedAt: '2026-03-10T09:00:00Z', durationS: 25, members, samples, machine: [] }).cause;
  }

  it('are not a fault in a rolling restart with a leadership transfer', () => {
    expect(causeWith({ c: [3], b: [9], a: [15] }, 5)).toBe('none');
  });

  it.each([
    ['the leader crashes', { c: [3], b: [9], a: [15] }, 900],
    ['two members are down together', { c: [3], b: [3], a: [15] }, 5],
    ['a member restarts twice', { c: [3, 9], a: [15] }, 5],
    ['only followers restart', { c: [3], b: [9] }, 5],
  ])('are a fault if %s', (_, downAt, failoverMs) => {
    expect(causeWith(downAt, failoverMs)).toBe('pause');
  });
});

it.each([
  ['steady local calls', [2, 3, 2, 4, 90], true],
  ['a distant client', [200, 201, 203, 202, 200], true],
  ['a busy host', [5, 80, 120, 300, 150], false],
  ['too few reads', [2, 3], false],
])(
  'attributes slow reads to the peer network only if member-local calls have a steady latency: %s',
  (_, localMs, expected) => {
    expect(isNetworkDelay(290, [localMs])).toBe(expected);
  },
);
