/** Each check on both sides of its limits. */
import { expect, it } from 'vitest';
import type { MemberEvent } from '../../../../src/harness/results/diagnosis/events.ts';
import type { ClusterFacts, EndpointFacts } from '../../../../src/harness/results/diagnosis/facts.ts';
import type { Timeline } from '../../../../src/harness/results/diagnosis/timeline.ts';
import { event, type Figures, logs, MEMBERS, watch } from './short-watch.ts';
import { checksOf, durations, MIB } from './support.ts';

const DAY_S = 86_400;
const healthy = watch(() => ({}));
const verdictOf = (name: string, timeline: Timeline, facts: Partial<ClusterFacts> = {}) =>
  checksOf(timeline, { atMs: 1_000_000, endpoints: [], kinds: [], ...facts }).find((one) => one.id === name)?.verdict;

/** The last of the members differs. */
const last = (own: Figures, usual: Figures = {}): Timeline =>
  watch(() => usual, { others: (name) => (name === 'm3' ? own : usual) });
const file = (inUse: number, size: number) => ({ inUseBytes: inUse * MIB, databaseBytes: size * MIB });
const filled = (databaseBytes: number) => ({ databaseBytes, quotaBytes: 100 });
/** It grows by one byte a second, for this long. */
const growing = (seconds: number, leftS: number): Timeline =>
  watch((t) => ({
    t: t === 12 ? seconds : t,
    inUseBytes: t === 12 ? 1 + seconds : 1,
    quotaBytes: 1 + seconds + leftS,
  }));
const elections = (durationS: number, ...times: number[]): Timeline => ({
  ...logs(...times.map((t) => event('election', t))),
  durationS,
});
const up = (seconds: number, leadersSeen: number): Timeline => watch(() => ({ leadersSeen, startedAtS: 12 - seconds }));
const timeouts = (...all: number[]): Timeline => ({
  ...healthy,
  members: MEMBERS.map((member, i) => ({ ...member, electionMs: all[i] ?? 5000 })),
});
/** One fsync takes one to two seconds. */
const stalled = (electionMs: number): Timeline =>
  watch((t) => (t === 6 ? { syncs: durations(1, 2048) } : {}), {
    members: MEMBERS.map((member) => ({ ...member, electionMs })),
  });
const silenced = (...more: MemberEvent[]): Timeline => ({
  ...logs(event('late-heartbeat', 10, { ms: 1500 }), ...more),
  members: MEMBERS.map((member) => ({ ...member, endpoint: '', electionMs: 1000 })),
});
/** Its RTT calls for a longer timeout, but only as a precaution. */
const distant = (electionMs: number): Timeline =>
  watch(() => ({ readMs: 200 }), {
    others: () => ({ readMs: 200 }),
    members: MEMBERS.map((member) => ({ ...member, electionMs })),
  });
const learner = { name: 'm4', endpoint: 'm4:2379', isLearner: true };

it.each<[string, string | undefined, string | undefined, Timeline, Timeline]>([
  ['room in the database', 'pass', 'fail', last(filled(79), filled(1)), last(filled(80), filled(1))],
  ['room in the database', undefined, undefined, last({ databaseBytes: 1 }), last({ quotaBytes: 1 })],
  ['growth', 'pass', 'fail', growing(600, 7 * DAY_S + 1), growing(600, 7 * DAY_S)],
  ['growth', undefined, 'fail', growing(599, 1), growing(600, 1)],
  ['fragmentation', 'pass', 'fail', last(file(50, 100), file(9, 10)), last(file(49, 100), file(9, 10))],
  ['fragmentation', 'pass', 'fail', last(file(1, 99)), last(file(1, 100))],
  ['fragmentation', undefined, undefined, last(file(0, 0)), last({ databaseBytes: 1 })],
  ['compaction', 'pass', 'fail', last({ compactedAtS: 100 }), last({ compactedAtS: 99 })],
  ['compaction', undefined, undefined, last({ compactedAtS: 0 }), last({ startedAtS: 1 })],
  [
    'followers keep up',
    'pass',
    'fail',
    last({ appliedIndex: 1 }, { appliedIndex: 5001 }),
    last({ appliedIndex: 1 }, { appliedIndex: 5002 }),
  ],
  [
    'followers keep up',
    undefined,
    undefined,
    last({ appliedIndex: 1 }),
    last({}, { appliedIndex: 1, source: 'saved' }),
  ],
  ['stable leader', 'pass', 'fail', elections(7200, 1, 2, 3, 3601), elections(7200, 1, 2, 3, 3600)],
  ['stable leader', 'inconclusive', 'pass', elections(3599), elections(3600)],
  ['stable leader', 'inconclusive', 'pass', elections(3599, 1), elections(3600, 1)],
  ['stable leader', 'inconclusive', 'pass', up(3599, 1), up(3600, 1)],
  ['stable leader', 'pass', 'inconclusive', up(7200, 4), up(7200, 5)],
  ['stable leader', undefined, 'inconclusive', { ...healthy, members: MEMBERS.slice(0, 1) }, healthy],
  ['stable leader', 'pass', 'fail', { ...up(3600, 4), durationS: 3600 }, { ...up(3600, 5), durationS: 3600 }],
  [
    'stable leader',
    'pass',
    'inconclusive',
    { ...up(7200, 5), durationS: 3600 },
    { ...up(7200, 1), events: [event('election', 1)] },
  ],
  ['election timeout', 'pass', 'fail', timeouts(5000, 1000), timeouts(5000, 999)],
  ['election timeout', 'pass', 'fail', stalled(5000), stalled(1000)],
  ['election timeout', 'pass', 'fail', silenced(), silenced(event('election', 11))],
  ['election timeout', 'pass', 'fail', distant(1000), distant(999)],
  ['odd number of members', undefined, 'pass', logs(), { ...healthy, members: [...MEMBERS, learner] }],
  [
    'clocks',
    undefined,
    'fail',
    logs(event('clock-drift', 1, { ms: 1000 })),
    logs(event('clock-drift', 1, { ms: 1001 })),
  ],
  ['quick disk', 'pass', 'inconclusive', healthy, last({ syncs: undefined })],
  [
    'quick disk',
    'inconclusive',
    'fail',
    last({ syncs: undefined }),
    last({ syncs: undefined }, { syncs: durations(100, 64) }),
  ],
])(
  'the health check "%s" gives %s and %s for two contrasting inputs (undefined: omitted) (%#)',
  (name, before, after, ...sides) => {
    expect(sides.map((timeline) => verdictOf(name, timeline))).toEqual([before, after]);
  },
);

const endpoints = (...all: Partial<EndpointFacts>[]): Partial<ClusterFacts> => ({
  endpoints: all.map((one, i) => ({ member: `m${i + 1}`, usesTls: true, isLoopback: false, ...one })),
});
const clocks = (...all: number[]) => endpoints(...all.map((clockAheadS) => ({ clockAheadS })));
const ending = (...days: number[]) =>
  endpoints(...days.map((one) => ({ certificateEndsAtMs: 1000 * (1000 + one * DAY_S) })));
const scheduler = (isRotational: boolean) => ({
  host: { swapBytes: 0, schedulers: [{ disk: 'sda', scheduler: 'bfq', isRotational }] },
});

it.each<[string, Partial<ClusterFacts>, Partial<ClusterFacts>]>([
  ['clocks', clocks(3, 1, 2), clocks(3.1, 1, 2)],
  ['certificates', ending(300, 30), ending(300, 29.9)],
  ['I/O scheduler', scheduler(true), scheduler(false)],
  ['encrypted connections', endpoints({ usesTls: false, isLoopback: true }), endpoints({}, { usesTls: false })],
  ['closed client port', endpoints({ acceptsAnybody: false }), endpoints({}, { acceptsAnybody: true })],
])('the check "%s" passes within its limit and fails beyond it', (name, ...sides) => {
  expect(sides.map((facts) => verdictOf(name, healthy, facts))).toEqual(['pass', 'fail']);
});

it('passes no check for which it has no data', () => {
  const facts = { atMs: 0, endpoints: [], host: { swapBytes: 1, schedulers: [] } };
  expect(checksOf(logs(), facts).filter(({ verdict }) => verdict === 'pass')).toEqual([]);
});
