import { describe, expect, it } from 'vitest';
import type { MemberSample, Timeline } from '../../../../src/harness/results/diagnosis/timeline.ts';
import { durations, findCause, MIB, recordings, timeline } from './support.ts';

const local = { pid: 7, disks: ['sda'], dataDirectory: '/var/lib/etcd' };
const onThisMachine = timeline().members.map((member, i) => (i === 0 ? { ...member, local } : member));

describe('the diagnosed cause', () => {
  it('is none in a healthy cluster', () => {
    expect(findCause(timeline())).toMatchObject({ id: 'healthy', cause: 'none', syncUnderMs: 2, stops: [] });
  });

  const slowSyncs = (member: string, t: number): Partial<MemberSample> =>
    member === 'etcd-1' && t % 10 === 0
      ? { syncs: durations(20, 1_024), ...(t === 30 ? { leaderChanges: 1 } : {}) }
      : {};

  it('is the disk of the member with slow fsyncs', () => {
    const answer = findCause(timeline({ sample: slowSyncs }));
    expect(answer).toMatchObject({ cause: 'disk', member: 'etcd-1' });
    expect(answer).toMatchObject({ isDisk: true, changesAfterStalls: 1, disk: { verdict: 'fail' } });
  });

  it('is a noisy neighbor on the same disk, and names the process', () => {
    const answer = findCause(
      timeline({
        members: onThisMachine,
        sample: slowSyncs,
        machine: (t) => ({
          disks: [{ name: 'sda', readBytes: 0, writtenBytes: 180 * MIB, busyMs: 900 }],
          ...(t % 5 === 0 ? { writers: [{ command: 'containerd', pid: 12, bytesPerS: 170 * MIB }] } : {}),
        }),
      }),
    );
    expect(answer).toMatchObject({ cause: 'disk-neighbour', member: 'etcd-1' });
    expect(answer).toMatchObject({ neighbour: { writer: { command: 'containerd', pid: 12, bytesPerS: 170 * MIB } } });
  });

  it('is the CPU if the member is throttled, even though its fsyncs are slow too', () => {
    const answer = findCause(
      timeline({
        members: onThisMachine,
        sample: (member, t) =>
          member === 'etcd-1' ? { ...slowSyncs(member, t), process: { isStopped: false, throttledS: 0.8 } } : {},
      }),
    );
    expect(answer).toMatchObject({ cause: 'cpu', member: 'etcd-1' });
    expect(answer).toMatchObject({ id: 'cpu-limit', shortage: { share: expect.closeTo(0.8) as number } });
  });

  it('is the CPU of a remote member if both its responses and its fsyncs are slow', () => {
    const answer = findCause(
      timeline({ sample: (member) => (member === 'etcd-2' ? { answerMs: 300, syncs: durations(30, 64) } : {}) }),
    );
    expect(answer).toMatchObject({ cause: 'cpu', member: 'etcd-2' });
  });

  it('is the network of the member with slow reads', () => {
    const answer = findCause(timeline({ sample: (member) => (member === 'etcd-3' ? { readMs: 200 } : {}) }));
    expect(answer).toMatchObject({ cause: 'network', member: 'etcd-3' });
  });

  it('is the network of the leader if all reads are slow', () => {
    expect(findCause(timeline({ sample: (member) => ({ readMs: 200, isLeader: member === 'etcd-2' }) }))).toMatchObject(
      {
        cause: 'network',
        member: 'etcd-2',
      },
    );
  });

  it('is not the peer network if only the latency to the client is high', () => {
    expect(findCause(timeline({ sample: () => ({ answerMs: 80, readMs: 82 }) })).cause).toBe('none');
  });

  it('is not the network with a single member, a lagging etcdmark, or low peer RTTs in etcd’s metrics', () => {
    const slowReads = { readMs: 200 };
    const alone = timeline({ members: timeline().members.slice(0, 1), sample: () => slowReads });
    const late = timeline({ sample: () => slowReads, machine: () => ({ lagMs: 180 }) });
    const quick = timeline({ sample: () => ({ ...slowReads, roundTrips: { a1: durations(1, 1) } }) });
    for (const watched of [alone, late, quick]) expect(findCause(watched).cause).toBe('none');
  });

  it('is none in an idle cluster', () => {
    expect(findCause(timeline({ sample: () => ({ syncs: durations(0, 1) }) })).cause).toBe('none');
  });

  it('is a pause of the member that did not answer for two seconds', () => {
    const answer = findCause(
      timeline({
        sample: (member, t) => ({
          ...(member === 'etcd-1' && t === 20 ? { answerMs: 1_900 } : {}),
          ...(t === 21 ? { leaderChanges: 1 } : {}),
        }),
      }),
    );
    expect(answer).toMatchObject({ cause: 'pause', member: 'etcd-1' });
    expect(answer).toMatchObject({ isDisk: false, count: 1, measured: 1_900, changesAfterPauses: 1 });
  });

  it('is not a member pause if etcdmark itself lagged', () => {
    const late = timeline({
      sample: (_, t) => (t === 20 ? { answerMs: 1_900 } : {}),
      machine: (t) => (t === 20 ? { lagMs: 1_850 } : {}),
    });
    expect(findCause(late).cause).toBe('none');
  });

  it('names a member that exited, and also a member that restarted', () => {
    const gone = timeline({
      sample: (member, t) => (member === 'etcd-2' && t > 30 ? { answerMs: null, error: 'refused' } : {}),
    });
    expect(findCause(gone)).toMatchObject({ cause: 'pause', member: 'etcd-2' });
    const restarted = timeline({
      sample: (member, t) => (member === 'etcd-2' && t === 30 ? { isRestarted: true } : {}),
    });
    expect(findCause(restarted)).toMatchObject({ id: 'restarted-member', member: 'etcd-2', count: 1 });
  });

  const silent = (names: readonly string[], fromS: number) => (member: string, t: number) =>
    names.includes(member) && t > fromS ? { answerMs: null, error: 'refused' } : {};

  it('is a lost quorum if two of three members do not respond', () => {
    expect(findCause(timeline({ sample: silent(['etcd-2', 'etcd-3'], 0) }))).toMatchObject({
      id: 'lost-majority',
      cause: 'pause',
      silent: [{ member: 'etcd-2' }, { member: 'etcd-3' }],
    });
  });

  it('is not a lost quorum while a member without metrics still serves linearizable reads', () => {
    const hidden = silent(['etcd-2', 'etcd-3'], 0);
    expect(findCause(timeline({ sample: (member, t) => ({ metricsError: '404', ...hidden(member, t) }) })).cause).toBe(
      'unknown',
    );
  });

  it('is unknown if a member stopped responding only just before monitoring ended', () => {
    expect(findCause(timeline({ sample: silent(['etcd-2'], 58) }))).toMatchObject({
      cause: 'unknown',
      id: 'silent-at-the-end',
      on: ['etcd-2'],
    });
  });

  it('is unknown, not a member outage, if peers still receive traffic from an unreachable member', () => {
    const isHidden = silent(['etcd-2'], 0);
    const hidden = timeline({ sample: (member, t) => ({ heardBytes: { a1: 900 }, ...isHidden(member, t) }) });
    expect(findCause(hidden)).toMatchObject({ id: 'hidden-members', cause: 'unknown', silent: [{ member: 'etcd-2' }] });
    // etcd goes on to report round trips to a member that is gone.
    const gone = timeline({ sample: (member, t) => ({ roundTrips: { a1: durations(1, 1) }, ...isHidden(member, t) }) });
    expect(findCause(gone).cause).toBe('pause');
  });

  it('is a pause if a slow status call coincides with a leader change and no slow commit explains it', () => {
    const late = (more: Partial<MemberSample>) =>
      timeline({ sample: (member, t) => (member === 'etcd-1' && t === 20 ? { statusMs: 2_000, ...more } : {}) });
    expect(findCause(late({ leaderChanges: 1 })).cause).toBe('pause');
    expect(findCause(late({ leaderChanges: 1, commits: durations(2, 2_048) })).cause).not.toBe('pause');
    expect(findCause(late({})).cause).toBe('none');
  });

  it('is the disk if a slow commit delayed a Status call but appeared in the metrics only later', () => {
    const answer = findCause(
      timeline({
        sample: (member, t) => {
          if (member !== 'etcd-1' || t < 20 || t > 22) return {};
          if (t === 20) return { statusMs: 2_000, leaderChanges: 1, syncs: durations(5, 2) };
          return t === 21 ? { syncs: durations(0, 2) } : { syncs: durations(2, 8_192), commits: durations(1, 8_192) };
        },
      }),
    );
    expect(answer).toMatchObject({ cause: 'disk', member: 'etcd-1' });
  });

  it('is not a pause if the member was waiting for CPU, or if all members responded slowly', () => {
    const waiting = { answerMs: 1_400, process: { isStopped: false, waitedS: 4 } };
    expect(findCause(timeline({ sample: (member, t) => (member === 'etcd-1' && t === 20 ? waiting : {}) })).cause).toBe(
      'none',
    );
    expect(findCause(timeline({ sample: (_, t) => (t === 20 ? { answerMs: 1_400 } : {}) })).cause).toBe('none');
    const elsewhere = timeline({
      sample: (member, t) => (member === 'etcd-1' && t === 20 ? { answerMs: 1_400 } : {}),
      machine: () => ({ pressure: { cpu: 0.9 } }),
    });
    expect(findCause(elsewhere).cause).toBe('none');
  });

  it('is a pause that was still ongoing when monitoring ended', () => {
    const paused = (member: string, t: number): Partial<MemberSample> =>
      member === 'etcd-1' && t === 60 ? { answerMs: null, silentMs: 3_000 } : {};
    expect(findCause(timeline({ sample: paused }))).toMatchObject({
      id: 'paused-member',
      member: 'etcd-1',
      count: 1,
      measured: 3_000,
      isDisk: false,
    });
  });

  it('is the timeout settings if the leader changes repeatedly with no other symptom', () => {
    const changes = (_: string, t: number): Partial<MemberSample> => (t % 20 === 0 ? { leaderChanges: 1 } : {});
    expect(findCause(timeline({ sample: changes })).cause).toBe('timeouts');
    const members = onThisMachine.map((member, i) =>
      i === 0 ? { ...member, local: { ...local, electionMs: 50 } } : member,
    );
    expect(findCause(timeline({ members, sample: changes }))).toMatchObject({ cause: 'timeouts', measured: 50 });
  });

  it('is unknown after a single leader change with no other symptom', () => {
    expect(findCause(timeline({ sample: (_, t) => (t === 20 ? { leaderChanges: 1 } : {}) })).cause).toBe('unknown');
  });

  it('is the quota if the database is almost full, or if a NOSPACE alarm is raised', () => {
    expect(findCause(timeline({ sample: () => ({ databaseBytes: 1_900 * MIB }) })).cause).toBe('quota');
    expect(findCause(timeline({ sample: () => ({ alarms: ['NOSPACE'] }) })).id).toBe('no-space');
  });

  it('is a client that floods etcd with reads, or a slow watcher', () => {
    expect(findCause(timeline({ sample: () => ({ sentBytes: 90 * MIB, ranges: 2 }) })).cause).toBe('clients');
    expect(findCause(timeline({ sample: () => ({ slowWatchers: 1, pendingEvents: 50_000 }) })).cause).toBe('clients');
  });

  it('is a cluster-wide pause if responses and heartbeats were late, and unknown if only responses were', () => {
    const stalls = (lateHeartbeats: number) =>
      timeline({ sample: (_, t) => (t % 2 === 0 ? { answerMs: 1_300, lateHeartbeats } : {}) });
    expect(findCause(stalls(2))).toMatchObject({ isTogether: true, count: 30, measured: 1_300, isDisk: false });
    expect(findCause(stalls(0)).cause).toBe('unknown');
  });

  it('is the network if etcd reports high peer RTTs, unless the metrics scrapes were slow too', () => {
    const stored = (answerMs: number) =>
      timeline({
        sample: (member) => ({
          source: 'prometheus',
          answerMs,
          roundTrips: member === 'etcd-3' ? {} : { a2: durations(1, 128) },
        }),
      });
    expect(findCause(stored(5))).toMatchObject({ cause: 'network', member: 'etcd-3' });
    expect(findCause(stored(90)).cause).toBe('unknown');
  });

  it('is the CPU if scrapes of the leader time out while peers get its traffic, and otherwise a pause', () => {
    const stored = (bytes: number): Timeline => ({
      ...timeline({
        sample: (member, t) => ({
          source: 'prometheus',
          heardBytes: { a0: bytes },
          lateHeartbeats: member === 'etcd-1' && t === 31 ? 20 : 0,
        }),
      }),
      events: [{ kind: 'no-answer', member: 'etcd-1', t: 10, endT: 30, ms: 21_000, count: 1, isOver: true }],
    });
    expect([findCause(stored(500)).cause, findCause(stored(0)).cause]).toEqual(['cpu', 'pause']);
  });

  it('names every member that paused', () => {
    const both = timeline({ sample: (member, t) => (member === `etcd-${t / 25}` ? { answerMs: 3_000 } : {}) });
    expect(findCause(both)).toMatchObject({ count: 2, paused: [{ member: 'etcd-1' }, { member: 'etcd-2' }] });
  });

  it('is the corrupt member, which takes priority over other alarms', () => {
    const answer = findCause(
      timeline({ sample: () => ({ alarms: ['NOSPACE', 'CORRUPT'], alarmedIds: { CORRUPT: 'a2' } }) }),
    );
    expect(answer).toMatchObject({ id: 'members-differ', cause: 'corrupt', member: 'etcd-3' });
  });

  it('is unknown without metrics', () => {
    const found = findCause(timeline({ sample: () => ({ metricsError: '/metrics answers 404' }) }));
    expect(found).toMatchObject({ cause: 'unknown', remedy: 'metrics-endpoints' });
  });

  it('is unknown if no member could be read', () => {
    expect(findCause({ ...timeline(), samples: [] }).cause).toBe('unknown');
  });
});

describe('a fault that test/bench/diagnose.mjs injected into a real etcd 3.6', () => {
  it.each(recordings())('is diagnosed from its recording: %s', (planted, recorded) => {
    expect(findCause(recorded).cause).toBe(planted);
  });
});
