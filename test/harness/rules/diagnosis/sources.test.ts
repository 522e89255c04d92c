/** What logs, scrapes and a live watch say together. */
import { describe, expect, it } from 'vitest';
import { buildDiagnosisContext } from '../../../../src/harness/rules/diagnosis/context.ts';
import type { MemberEvent } from '../../../../src/harness/results/diagnosis/events.ts';
import { buildIncident } from '../../../../src/harness/jobs/operations/rules/incident.ts';
import { mergeTimelines } from '../../../../src/harness/jobs/operations/rules/merge.ts';
import type { MemberSample, Timeline } from '../../../../src/harness/results/diagnosis/timeline.ts';
import { DEFAULT_THRESHOLDS } from '../../../../src/harness/rules/thresholds.ts';
import { addBuckets } from '../../../../src/harness/results/run/buckets.ts';
import { event, logs, MEMBERS, watch } from './short-watch.ts';
import { durations, findCause, MIB, UNDECIDED_SYNCS } from './support.ts';

/** These figures in the sixth second of m1. */
const once = (figures: Partial<MemberSample>, ...events: MemberEvent[]): Timeline => ({
  ...watch((t) => (t === 6 ? figures : {})),
  events,
});
const always = (figures: Partial<MemberSample>, ...events: MemberEvent[]): Timeline => ({
  ...watch(() => figures),
  events,
});
const causesOf = (timeline: Timeline) => findCause(timeline).causes.map(({ cause, member }) => `${cause} ${member}`);

describe('logs and metrics merged into one timeline', () => {
  const later = { ...once({}, event('warning', 2, { endT: 3 })), startedAt: '1970-01-01T00:01:40.000Z' };

  it('are aligned to the start of the earliest source', () => {
    const members = MEMBERS.map((one) => ({ ...one, loggedFromT: 1 }));
    const merged = mergeTimelines([{ ...later, members }, watch(() => ({}))]);
    expect(merged).toMatchObject({ durationS: 112, observedS: 24, isUndated: false, events: [{ t: 102, endT: 103 }] });
    const times = [merged.samples[0], merged.samples.at(-1), merged.machine[0]].map((one) => one?.t);
    expect([...times, merged.members[0]?.loggedFromT]).toEqual([1, 112, 101, 101]);
  });

  it('ignore the start time of a source without timestamps', () => {
    const undated = { ...watch(() => ({})), isUndated: true };
    expect(mergeTimelines([undated, later])).toMatchObject({ startedAt: later.startedAt, durationS: 12 });
    expect(mergeTimelines([undated]).isUndated).toBe(true);
  });

  it.each([
    [{ name: 'other', id: 'a1' }, 'm2'],
    [{ name: 'm2' }, 'm2'],
    [{ name: 'm2', id: 'b' }, 'm2 (b)'],
    [{ name: 'other' }, 'other'],
  ])('identify the member %j as %s', (member, name) => {
    const part = { ...logs(event('warning', 1, { member: member.name })), members: [{ endpoint: '', ...member }] };
    expect(mergeTimelines([logs(), part]).events).toMatchObject([{ member: name }]);
  });
});

it.each<[number, Partial<MemberSample>, number[]]>([
  [4, {}, [4, 6]],
  [4.1, {}, [4.1]],
  [6.9, {}, [6.9]],
  [7, {}, [6, 7]],
  [1, { source: 'saved-again' }, [1]],
  [1, { isRestarted: true }, [1]],
])(
  'counts each election once, given one logged at %d s and one in the metrics at 6 s (%j): changes at %j',
  (t, figures, changes) => {
    const timeline = once({ leaderChanges: 1, ...figures }, event('election', t));
    expect(buildDiagnosisContext(timeline, DEFAULT_THRESHOLDS).changes).toEqual(changes);
  },
);

describe('a scrape that failed from 5 to 7 s', () => {
  const failed = event('no-answer', 5, { endT: 7, ms: 2000, isOver: true });

  it.each([
    [4, 'unknown'],
    [4.1, 'pause'],
    [8.9, 'pause'],
    [9, 'unknown'],
  ])('with a late heartbeat at %d s is diagnosed as %s', (t, cause) => {
    expect(findCause(once({ t, lateHeartbeats: 1 }, failed)).cause).toBe(cause);
  });

  it.each([
    [1, 'pause'],
    [2, 'unknown'],
  ])('with a late heartbeat and %i fsyncs of over 250 ms is diagnosed as %s', (count, cause) => {
    const syncs = addBuckets([durations(100, 2), durations(count, 512)]);
    expect(findCause(once({ lateHeartbeats: 1, syncs }, failed)).cause).toBe(cause);
  });

  it.each([
    [5, 1, 'pause'],
    [6, 0, 'pause'],
    [6, 1, 'unknown'],
    [7, 1, 'pause'],
  ])('is a member pause unless peers received its traffic meanwhile (at %i s, %i bytes: %s)', (second, a0, cause) => {
    const timeline = watch((t) => ({ lateHeartbeats: t === 6 ? 1 : 0 }), {
      others: (_, t) => (t === second ? { heardBytes: { a0 } } : {}),
    });
    expect(findCause({ ...timeline, events: [failed] }).cause).toBe(cause);
  });
});

describe('high peer RTTs from Prometheus', () => {
  const trips = (figures: Partial<MemberSample>, ...events: MemberEvent[]): Timeline => {
    const far = { source: 'prometheus', roundTrips: { a0: durations(1, 256) }, ...figures } as const;
    return { ...watch(() => figures, { others: () => far }), events };
  };

  it.each([
    ['scrapes are no slower', 'network', trips({ answerMs: 128 })],
    ['scrapes are slower', 'unknown', trips({ answerMs: 129 })],
    ['a scrape failed', 'unknown', trips({}, event('no-answer', 1))],
    ['fsyncs are slow too', 'unknown', trips({ syncs: UNDECIDED_SYNCS })],
  ])('if %s, give the cause "%s"', (_, cause, timeline) => {
    expect(findCause(timeline).cause).toBe(cause);
  });
});

describe('the list of diagnosed causes', () => {
  const slow = { syncs: durations(100, 64) };
  const throttled = { process: { isStopped: false, throttledS: 0.5 } };
  const beats = (count: number) => Array.from({ length: count }, (_, i) => event('late-heartbeat', i, { ms: 200 }));
  const sync = (count: number) => event('slow-sync', 50, { ms: 1500, count });
  const lost = event('peer-lost', 50);
  const corrupt = (rest: Partial<MemberEvent>) => logs(event('corrupt', 1, rest));

  it.each<[string, string[], Timeline]>([
    ['a CORRUPT alarm for m2', ['corrupt m2'], once({ alarms: ['CORRUPT'], alarmedIds: { CORRUPT: 'a1' } })],
    ['an alarm without a member ID', ['corrupt undefined'], once({ alarms: ['CORRUPT'] })],
    ['a logged hash mismatch of m3', ['corrupt m3'], corrupt({ peer: 'a2', text: 'hash mismatch' })],
    ['a hash mismatch without a member ID', ['corrupt undefined'], corrupt({ text: 'hash mismatch' })],
    ['a damaged file', ['corrupt m1'], corrupt({ text: 'crc mismatch' })],
    ['an I/O error', ['disk m1'], logs(event('disk-error', 1))],
    ['a logged quota error', ['quota m1'], logs(event('no-space', 1))],
    ['a quota alarm that has cleared', [], once({ alarms: ['NOSPACE'] })],
    ['a restart', ['pause m1'], once({ isRestarted: true })],
    ['a restart that Prometheus saw', [], once({ isRestarted: true, source: 'prometheus' })],
    ['slow syncs of a throttled member', ['cpu m1', 'disk m1'], always({ ...slow, ...throttled })],
    [
      'slow fsyncs on the peers of a throttled member',
      ['disk m2', 'cpu m1'],
      watch(() => ({ ...throttled, answerMs: 200 }), { others: () => slow }),
    ],
    [
      'a pause and a high fsync p99',
      ['disk m1', 'pause m1'],
      watch((t) => ({ ...slow, answerMs: t === 6 ? 2000 : 3 })),
    ],
    ['two slow fsyncs of a generally slow member', [], logs(...beats(4), sync(2), lost)],
    ['three slow fsyncs of a generally slow member', ['disk m1'], logs(...beats(4), sync(3), lost)],
    ['two slow fsyncs with few late heartbeats', ['disk m1'], logs(...beats(3), sync(2), lost)],
    ['two slow fsyncs without peer errors', ['disk m1'], logs(...beats(4), sync(2))],
    ['as many large reads as slow syncs', ['disk m1'], logs(event('large-read', 1, { count: 3 }), sync(3))],
    [
      'more large reads than slow syncs',
      ['disk m1', 'clients m1'],
      logs(event('large-read', 1, { count: 4 }), sync(3)),
    ],
    ['timeouts of one peer', ['network m2'], logs(event('peer-unreachable', 1, { peer: 'a1', count: 2 }))],
    [
      'timeouts of both peers',
      ['network m1'],
      logs(...['a1', 'a2'].map((peer) => event('peer-unreachable', 1, { peer }))),
    ],
  ])('given %s, is %j', (_, causes, timeline) => {
    expect(causesOf(timeline)).toEqual(causes);
  });

  it.each([
    ['leader changes', event('election', 5000)],
    ['warnings', event('warning', 5000, { count: 9 })],
  ])('starts with the cause from the part of a long log that had the most %s', (_, more) => {
    const events = [event('crash', 100), event('large-read', 5000, { ms: 2000 }), event('warning', 100), more];
    const early = [event('slow-sync', 100, { ms: 1500, member: 'm2' })];
    expect(causesOf({ ...logs(...early, ...events), durationS: 9000 })[0]).toBe('clients m1');
  });
});

describe('the markers on an incident timeline', () => {
  const marksOf = (timeline: Timeline) =>
    buildIncident(buildDiagnosisContext(timeline, DEFAULT_THRESHOLDS))?.marks.map((one) => [
      one.kind,
      one.t,
      one.endT,
      one.longestMs,
    ]);

  it.each<[Partial<MemberSample>, Partial<MemberSample>, unknown[]]>([
    [{ syncs: durations(9, 64) }, { syncs: durations(9, 128) }, ['disk', 5, 6, 64]],
    [{ roundTrips: { a1: durations(9, 64) } }, { roundTrips: { a1: durations(9, 128) } }, ['peer', 5, 6, 64]],
    [{ sentBytes: 40 * MIB, seconds: 2 }, { sentBytes: 41 * MIB, seconds: 2 }, ['request', 4, 6, 0]],
    [{ slowRequests: 1, source: 'saved' }, { slowRequests: 1 }, ['request', 5, 6, 0]],
    [{ isRestarted: true, source: 'prometheus' }, { isRestarted: true }, ['still', 5, 6, 0]],
    [{}, { answerMs: null }, ['still', 5, 6, 0]],
    [{ answerMs: 999 }, { answerMs: 2000 }, ['still', 4, 6, 2000]],
  ])('appear only when a metric crosses its threshold (%#)', (within, beyond, mark) => {
    expect([marksOf(once(within)), marksOf(once(beyond))]).toEqual([[], [mark]]);
  });

  it('start before the log entry if the entry reports how long a request took', () => {
    const events = (['slow-request', 'no-answer', 'clock-drift'] as const).map((kind, i) =>
      event(kind, 10 + i, { ms: 2000 }),
    );
    expect(marksOf(logs(...events))?.map(([, t]) => t)).toEqual([8, 11, 12]);
  });

  it('are merged per member if they are within 1/300 of the total duration', () => {
    const events = [event('warning', 400), ...[100, 101, 102.1].map((t) => event('warning', t))];
    const marks = marksOf(logs(...events, event('warning', 100.5, { member: 'm2' })));
    expect(marks?.map(([, t, endT]) => [t, endT])).toEqual([
      [100, 101],
      [100.5, 100.5],
      [102.1, 102.1],
      [400, 400],
    ]);
  });

  it('are omitted if the source has no timestamps', () => {
    expect(marksOf({ ...logs(), isUndated: true })).toBeUndefined();
  });
});
