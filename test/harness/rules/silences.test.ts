/** Which elections count as silences of the leader, and the timeouts that follow from them. */
import { describe, expect, it } from 'vitest';
import { handoverTimes, loggedSilences, sampledSilences } from '../../../src/harness/rules/silences.ts';
import { electionNeed, plannedTimeouts } from '../../../src/harness/rules/timeouts.ts';
import {
  alternativeTimeouts,
  shortestHeldMs,
  silencesToReplayMs,
} from '../../../src/harness/jobs/benchmark/rules/timeout-trials.ts';
import type { MemberEvent } from '../../../src/harness/results/diagnosis/events.ts';

const defaults = () => ({ heartbeatMs: 100, electionMs: 1_000 });
const silencesOf = (lengthsMs: number[], electionMs = 1_000) => lengthsMs.map((ms) => ({ ms, electionMs }));
const sampledSilencesMs = (samples: object[], changes: number[], handovers: number[]) =>
  sampledSilences(samples, changes, defaults, handovers).map(({ ms }) => ms);

describe('leader silences (time out of contact around an election) derived from metrics', () => {
  const leader = { t: 1, isLeader: true };
  it.each([
    [
      'a measured silence',
      [
        { ...leader, leaderSilentMs: 2 },
        { t: 3, isLeader: false, leaderSilentMs: 1_700 },
      ],
      [1_700],
    ],
    [
      'a silence that continues after the election',
      [leader, { t: 2, isLeader: false, leaderSilentMs: 900 }, { t: 4, leaderSilentMs: 2_500 }],
      [2_500],
    ],
    ['a leader that is elected again', [leader, { t: 3, isLeader: true, leaderSilentMs: 1_700 }], [1_700]],
    [
      'a leadership transfer',
      [
        { ...leader, leaderSilentMs: 2 },
        { t: 2, isLeader: false, leaderSilentMs: 40 },
      ],
      [],
    ],
    [
      'a requested leadership transfer on a slow host',
      [leader, { t: 2, isLeader: false, leaderSilentMs: 1_150, handovers: 1 }],
      [],
    ],
    ['a requested leadership transfer seen in Prometheus', [leader, { t: 31, isLeader: false, handovers: 1 }], []],
    ['a leader whose silence was not timed', [leader, { t: 31, isLeader: false }], [0]],
    ['a leader that restarted', [leader, { t: 31, isLeader: false, isRestarted: true }], []],
    [
      'a wait that etcdmark’s own lag prolonged',
      [leader, { t: 3, isLeader: false, leaderSilentMs: 8_500, lagMs: 6_000 }],
      [2_500],
    ],
    [
      'a wait that etcdmark caused entirely',
      [leader, { t: 3, isLeader: false, leaderSilentMs: 6_100, lagMs: 6_000 }],
      [0],
    ],
    [
      'an fsync that explains the wait',
      [leader, { t: 3, isLeader: false, leaderSilentMs: 3_500, longestSyncMs: 2_320 }],
      [2_320],
    ],
    [
      'a read that still waits after the member has rejoined',
      [leader, { t: 3, isLeader: false, hasLeader: true, leaderSilentMs: 2_900 }, { t: 9, leaderSilentMs: 8_590 }],
      [2_900],
    ],
    [
      'a read that waited for a restart',
      [leader, { t: 3, isLeader: false, isRestarted: true, leaderSilentMs: 1_770 }],
      [],
    ],
    [
      'etcdmark’s own lag before the leader exits',
      [leader, { t: 2, isLeader: true, leaderSilentMs: 900, lagMs: 800 }],
      [],
    ],
    ['a leader that never returned', [leader], []],
    [
      'a follower',
      [
        { t: 1, isLeader: false },
        { t: 3, isLeader: false, leaderSilentMs: 1_700 },
      ],
      [],
    ],
  ])('measures how long the leader was silent, if at all, for %s', (_, samples, expected) => {
    expect(sampledSilencesMs(samples, [3], handoverTimes(samples))).toEqual(expected);
  });

  it.each([
    [0.9, []],
    [5.1, []],
    [20, [1_700]],
  ])(
    'counts a slow read around an election unless a leadership transfer was close in time: transfer at %d s',
    (t, expected) => {
      expect(sampledSilencesMs([leader, { t: 3, isLeader: true, leaderSilentMs: 1_700 }], [1.1], [t])).toEqual(
        expected,
      );
    },
  );

  it('ignores a slow read without an election', () => {
    expect(sampledSilencesMs([leader, { t: 3, isLeader: true, leaderSilentMs: 1_700 }], [], [])).toEqual([]);
  });
});

describe('leader silences (time out of contact around an election) derived from logs', () => {
  const members = ['a', 'b', 'c'].map((name) => ({ name, endpoint: '', loggedFromT: 0 }));
  const event = (kind: MemberEvent['kind'], t: number, ms?: number) => ({
    kind,
    t,
    endT: t,
    ms,
    member: 'a',
    count: 1,
  });
  it.each([
    ['a late heartbeat', members.slice(2), [event('late-heartbeat', 101, 1_400)], [1_500]],
    ['every member running', members, [], [0]],
    ['an fsync that ends long after the election', members, [event('slow-sync', 123, 25_000)], [25_000]],
    ['a missing log', members.slice(1), [], []],
    ['a crash', members, [event('crash', 99)], []],
    ['a log that ends before the election', members, [event('log-end', 60)], []],
  ])('measures how long the leader was silent, if at all, for an election with %s', (_, logged, events, expected) => {
    expect(loggedSilences(logged, [...events, event('election', 100)], defaults)).toEqual(silencesOf(expected));
  });
});

it.each([
  [[], undefined, 1_000, 'default'],
  [[0], undefined, 2_000, 'election'],
  [[0], 5_000, 10_000, 'election'],
  [[900], 1_000, 2_000, 'election'],
  [[1_200, 1_900], 1_000, 3_000, 'election'],
  [[11_000], 1_000, 1_000, 'outage'],
])(
  'for a leader unresponsive for %j ms and an election timeout of %s ms, recommends %i ms (%s)',
  (silencesMs, electionTimeoutMs, neededMs, id) => {
    const settings = electionTimeoutMs ? { electionTimeoutMs } : {};
    const silences = silencesOf(silencesMs, electionTimeoutMs);
    expect(plannedTimeouts(1, 0, settings, silences).electionMs).toBe(neededMs);
    expect(electionNeed(100, { settings, rttMs: 1, syncMs: 0, silences })).toMatchObject({ id, needed: neededMs });
  },
);

it('bases the election timeout on the leader’s unresponsive time plus one heartbeat, with a safety margin on both', () => {
  const settings = { heartbeatIntervalMs: 500, electionTimeoutMs: 2_500 };
  expect(plannedTimeouts(1, 0, settings, silencesOf([4_000], 2_500)).electionMs).toBe(7_000);
});

it.each([
  [10_000, 15_200],
  [10_001, 1_000],
])('for an fsync of %i ms, recommends an election timeout of %i ms', (syncMs, electionMs) => {
  expect(plannedTimeouts(1, syncMs, {}).electionMs).toBe(electionMs);
});

it('does not raise a 10 s election timeout further after an election', () => {
  expect(plannedTimeouts(1, 0, { electionTimeoutMs: 10_000 }, silencesOf([0], 10_000)).electionMs).toBe(10_000);
});

it('keeps an election timeout that was already raised after the observed election', () => {
  expect(plannedTimeouts(1, 0, { electionTimeoutMs: 2_000 }, silencesOf([0])).electionMs).toBe(2_000);
});

describe('replaying leader pauses to verify timeouts', () => {
  const current = { heartbeatMs: 100, electionMs: 1_000 };
  it.each([
    [4, [], []],
    [1_900, [1_200, 0], [1_900, 1_450]],
    [0, [0], [1_500]],
    [0, [11_000], []],
    [25_000, [], []],
  ])(
    'replays an fsync of %i ms and a leader unresponsive for %j ms as pauses of %j ms',
    (syncMs, silencesMs, expected) => {
      expect(silencesToReplayMs({ syncMs, silences: silencesOf(silencesMs) })).toEqual(expected);
    },
  );

  it('never tries less than the current timeout', () => {
    expect(alternativeTimeouts(current, current)).toEqual([{ heartbeatMs: 100, electionMs: 1_500 }]);
  });

  it.each([
    [[9, 0, 0], 2_000],
    [[0, 1, 0], 3_000],
    [[9, 2, 1], undefined],
  ])('picks the shortest reliably safe timeout from trials with %j false elections: %s ms', (counts, expected) => {
    const trials = counts.map((falseElections, i) => ({
      ...current,
      electionMs: 1_000 * (i + 1),
      falseElections,
      failoverMs: 1,
    }));
    expect(shortestHeldMs(trials)).toBe(expected);
  });
});
