/** What a planned stop, start or transfer excuses, and for how long. */
import { expect, it } from 'vitest';
import { splitIntoEpisodes } from '../../../../src/harness/rules/diagnosis/episodes.ts';
import type { EventKind, MemberEvent } from '../../../../src/harness/results/diagnosis/events.ts';
import { withoutPlanned } from '../../../../src/harness/jobs/operations/rules/planned.ts';
import { event, logs } from './short-watch.ts';

const stop = [event('stop', 1000)];
const restart = [...stop, event('start', 1005)];
const start = [event('start', 1000), event('election', 1003, { peer: 'a1', term: 2 })];
const transfer = [event('transfer', 1000, { member: 'm2', peer: 'a0' })];
const returned = [...transfer, event('peer-up', 1100, { member: 'm2', peer: 'a0' })];
const ofM2 = { member: 'm2', peer: 'a0' };
const kinds = (...events: MemberEvent[]): EventKind[] => withoutPlanned(logs(...events)).map(({ kind }) => kind);

it.each<[string, EventKind, number, number, MemberEvent[], Partial<MemberEvent>]>([
  ['a graceful stop', 'slow-request', 999, 1021, stop, {}],
  ['a graceful stop', 'no-leader', 999, 1007, stop, ofM2],
  ['a graceful stop', 'peer-down', 1000, 1010, stop, ofM2],
  ['a restart', 'slow-request', 999, 1005, restart, {}],
  ['a restart', 'down', 1000, 1065, restart, {}],
  ['a member start', 'slow-request', 999, 1004, start, {}],
  ['a member start', 'no-leader', 999, 1007, start, {}],
  ['a member start', 'peer-lost', 1000, 1013, start, { peer: 'a1' }],
  ['a member start', 'peer-down', 400, 1013, start, ofM2],
  ['a leadership transfer', 'slow-request', 999, 1001, transfer, {}],
  ['a leadership transfer', 'peer-down', 1000, 1010, transfer, ofM2],
  ['a leadership transfer by a member that later reconnects', 'peer-down', 1000, 1110, returned, ofM2],
])('treats events around %s at 1,000 s as expected: %s from %i to %i s', (_, kind, fromT, toT, planned, rest) => {
  const isExcused = (t: number): boolean => !kinds(...planned, event(kind, t, rest)).includes(kind);
  expect([fromT - 0.1, fromT, toT, toT + 0.1].map(isExcused)).toEqual([false, true, true, false]);
});

it.each<[EventKind, Partial<MemberEvent>]>([
  ['slow-sync', {}],
  ['down', { member: 'm3' }],
  ['peer-down', { member: 'm2', peer: 'a2' }],
  ['late-heartbeat', ofM2],
])('still reports a %s event with %j during planned maintenance', (kind, rest) => {
  expect(kinds(...restart, ...start, ...transfer, event(kind, 1001, rest))).toContain(kind);
});

const restarts = (...times: number[]) => times.flatMap((t) => [event('stop', t - 1), event('start', t)]);

it.each([
  ['7 s into the log', [event('start', 7)], [event('start', 7.1)]],
  ['after an orderly stop', restarts(100), [event('start', 1), event('start', 100)]],
])('does not report a member start %s as an unexpected restart', (_, ...sides) => {
  expect(sides.map((events) => kinds(...events).includes('restart'))).toEqual([false, true]);
});

const elected = (t: number, term = 2, member = 'm2') => event('election', t, { member, peer: 'a1', term });
const hangsUp = (t: number, backT: number, rest: Partial<MemberEvent> = {}) => [
  elected(100),
  event('peer-lost', t, { ...ofM2, ...rest }),
  event('peer-up', backT, { ...ofM2, ...rest }),
];

it.each([
  ['up to 7 s after a graceful stop', [...stop, elected(1007)], [...stop, elected(1007.1)]],
  ['just before a stop is logged', [...stop, elected(999.1)], [...stop, elected(999)]],
  ['only once per graceful stop', [...stop, elected(1001)], [...stop, elected(1001), elected(1002, 3)]],
  ['if the old leader then disconnects', hangsUp(100, 200), hangsUp(99.9, 200)],
  ['if the old leader disconnects within 1.5 s', hangsUp(101.5, 200), hangsUp(101.6, 200)],
  ['if the old leader is back within ten minutes', hangsUp(101, 699), hangsUp(101, 700)],
  ['if the old leader was away for over a second', hangsUp(101, 102.1), hangsUp(101, 102)],
  ['if the old leader did not time out', hangsUp(101, 200), hangsUp(101, 200, { text: 'i/o timeout' })],
  ['unless the new leader is the one that disconnects', hangsUp(101, 200), hangsUp(101, 200, { peer: 'a1' })],
])('treats an election as planned %s', (_, ...sides) => {
  expect(sides.map((events) => kinds(...events).includes('election'))).toEqual([false, true]);
});

it('splits a timeline of over ten minutes into five-minute windows that overlap by half', () => {
  const events = [0, 150, 299, 300].map((t) => event('warning', t));
  const timesIn = (durationS: number) =>
    splitIntoEpisodes({ ...logs(...events), durationS }).map(({ timeline }) => timeline.events?.map(({ t }) => t));
  expect(timesIn(600)).toEqual([]);
  expect(timesIn(601)).toEqual([[0, 150, 299], [150, 299, 300], [300]]);
});

it.each<[EventKind, number[]]>([
  ['slow-sync', [120, 150, 299, 300, 479]],
  ['planned-election', [120, 150, 299, 300, 479]],
  ['down', [150, 299]],
  ['peer-up', [119, 120, 150, 299, 300, 479, 480]],
])('for a timeline window from 150 to 450 s, keeps the %s events at the seconds %j', (kind, times) => {
  const events = [119, 120, 150, 299, 300, 479, 480].map((t) => event(kind, t));
  const episode = splitIntoEpisodes({ ...logs(...events), durationS: 900 }).find(({ fromT }) => fromT === 150);
  expect(episode?.timeline.events?.map(({ t }) => t)).toEqual(times);
});
