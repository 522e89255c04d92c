/** Each cause on both sides of its limits. */
import { describe, expect, it } from 'vitest';
import type { MemberSample, Timeline } from '../../../../src/harness/results/diagnosis/timeline.ts';
import { addBuckets } from '../../../../src/harness/results/run/buckets.ts';
import { event, type Figures, logs, MEMBERS, watch } from './short-watch.ts';
import { durations, findCause, MIB, UNDECIDED_SYNCS } from './support.ts';

type Row = [name: string, before: string, within: number, after: string, beyond: number, (value: number) => Timeline];

function turns(...[, before, within, after, beyond, build]: Row): void {
  expect([within, beyond].map((value) => findCause(build(value)).cause)).toEqual([before, after]);
}
const TURNS = 'varying %s gives the cause %s at %d and %s at %d';

const local = (electionMs = 1000) => MEMBERS.map((one) => ({ ...one, local: { pid: 7, disks: ['sda'], electionMs } }));
const process = (figures: Partial<MemberSample['process']>) => ({ process: { isStopped: false, ...figures } });
/** These figures in the seconds up to `last`. */
const until = (last: number, figures: Figures) => (t: number) => (t <= last ? figures : {});
const at =
  <Given>(second: number, figures: Given) =>
  (t: number) =>
    t === second ? figures : {};
const repeated = <T>(count: number, make: (i: number) => T): T[] => Array.from({ length: count }, (_, i) => make(i));

describe('thresholds for blaming the disk', () => {
  const shared = (othersMiB: number, ownMiB = 0, elsewhereMiB = 0): Timeline =>
    watch(() => ({ syncs: durations(100, 64), ...process({ writtenBytes: ownMiB * MIB }) }), {
      members: local(),
      machine: () => ({
        disks: [
          { name: 'sda', readBytes: MIB, writtenBytes: (othersMiB + ownMiB - 1) * MIB, busyMs: 0 },
          { name: 'sdb', readBytes: 99 * MIB, writtenBytes: 0, busyMs: 0 },
        ],
        elsewhereBytes: elsewhereMiB * MIB,
        writers: [1, 10].map((pid) => ({ command: `p${pid}`, pid, bytesPerS: pid * MIB })),
      }),
    });
  const commits = (underMs: number): Timeline => watch(() => ({ commits: durations(100, underMs) }));
  const longSyncs = (count: number, underMs: number, more: Figures = {}): Timeline =>
    watch(until(count, { syncs: addBuckets([durations(1000, 2), durations(1, underMs)]), ...more }));

  it.each<Row>([
    ['other processes’ MiB/s', 'disk', 4, 'disk-neighbour', 5, (mib) => shared(mib)],
    ['other processes’ MiB/s while etcd writes 10', 'disk', 9, 'disk-neighbour', 10, (mib) => shared(mib, 10)],
    ['the number of 768 ms fsyncs', 'unknown', 1, 'disk', 2, (count) => longSyncs(count, 1024)],
    [
      'late heartbeats during one 768 ms fsync',
      'unknown',
      0,
      'disk',
      1,
      (late) => longSyncs(1, 1024, { lateHeartbeats: late }),
    ],
    ['backend commit latency', 'none', 64, 'unknown', 128, commits],
    ['backend commit latency', 'unknown', 128, 'disk', 256, commits],
  ])(TURNS, turns);

  it('names the process that writes most only if it writes over twice the traffic of the other disks', () => {
    expect([4.9, 5].map((elsewhere) => findCause(shared(10, 0, elsewhere)))).toMatchObject([
      { neighbour: { writer: { command: 'p10', pid: 10 } } },
      { neighbour: { writer: undefined, bytesPerS: 10 * MIB, ownBytesPerS: 0 } },
    ]);
  });
});

describe('thresholds for blaming the CPU', () => {
  const starved = (figures: Partial<MemberSample['process']>, rest: Figures = { answerMs: 200 }) =>
    watch(() => ({ ...process(figures), ...rest }), { members: local() });
  const limited = { throttledS: 0.5 };
  const afar = (answerMs: number, othersMs = 3): Timeline =>
    watch(() => ({ answerMs, syncs: UNDECIDED_SYNCS }), { others: () => ({ answerMs: othersMs }) });
  const crawling = (lateHeartbeats: number, syncs = durations(100, 2)): Timeline =>
    watch((t) => ({ answerMs: 200, ...(t === 1 && { lateHeartbeats, syncs }) }));
  const busy = (cpu: number, readMs: number): Timeline =>
    watch(() => ({ readMs, answerMs: readMs }), { members: local(), machine: () => ({ pressure: { cpu } }) });

  it.each<Row>([
    ['the fraction of time throttled', 'none', 0.29, 'cpu', 0.31, (throttledS) => starved({ throttledS })],
    ['the number of waits totaling 375 ms', 'none', 125, 'cpu', 124, (waits) => starved({ waitedS: 0.375, waits })],
    ['a throttled member’s latency', 'none', 100, 'cpu', 101, (answerMs) => starved(limited, { answerMs })],
    ['fsync latency when throttled', 'none', 8, 'cpu', 16, (ms) => starved(limited, { syncs: durations(100, ms) })],
    ['elections when throttled', 'none', 0, 'cpu', 1, (leaderChanges) => starved(limited, { leaderChanges })],
    ['a remote member’s latency', 'unknown', 100, 'cpu', 101, (ms) => afar(ms)],
    ['remote latency with peers at 40 ms', 'unknown', 200, 'cpu', 201, (ms) => afar(ms, 40)],
    ['late heartbeats of a slow member', 'none', 5, 'cpu', 6, (late) => crawling(late)],
    ['late heartbeats with 3 long fsyncs', 'unknown', 6, 'cpu', 7, (late) => crawling(late, durations(3, 256))],
    ['host CPU pressure', 'none', 0.49, 'cpu', 0.5, (share) => busy(share, 100)],
    ['read latency under CPU pressure', 'none', 99, 'cpu', 100, (ms) => busy(0.5, ms)],
  ])(TURNS, turns);
});

describe('thresholds for blaming the network', () => {
  const trips = (underMs: number, more: Figures = {}): Timeline =>
    watch(() => ({ roundTrips: { a1: durations(1, underMs) }, ...more }));
  const unreachable = (count: number): Timeline => logs(event('peer-unreachable', 1, { peer: 'a1', count }));

  it.each<Row>([
    ['read latency with 3 ms local calls', 'none', 53, 'network', 54, (readMs) => watch(() => ({ readMs }))],
    [
      'the number of slow reads',
      'unknown',
      9,
      'network',
      10,
      (n) => watch((t) => ({ readMs: t <= n ? 80 : undefined })),
    ],
    [
      'the fastest read when all others take 200 ms',
      'none',
      100,
      'network',
      101,
      (ms) => watch((t) => ({ readMs: t > 1 ? 200 : ms })),
    ],
    ['etcd’s peer RTT during slow reads', 'none', 8, 'network', 16, (ms) => trips(ms, { readMs: 80 })],
    ['the peer RTT from Prometheus', 'none', 64, 'network', 128, (ms) => trips(ms, { source: 'prometheus' })],
    ['timeouts of a peer', 'unknown', 1, 'network', 2, unreachable],
    ['rejections by a peer', 'none', 0, 'network', 1, (n) => logs(...repeated(n, () => event('peer-rejected', 1)))],
  ])(TURNS, turns);

  it('blames the leader if all followers read slowly, and otherwise the slow follower', () => {
    const slowAt = (...names: string[]) =>
      findCause(watch(() => ({}), { others: (name) => (names.includes(name) ? { readMs: 80 } : {}) })).member;
    expect([slowAt('m2', 'm3'), slowAt('m3')]).toEqual(['m1', 'm3']);
  });
});

describe('thresholds for diagnosing a pause or an outage', () => {
  const late = { answerMs: 2000 };
  const silent = (seconds: number, others = (): Figures => ({})): Timeline =>
    watch((t) => (t > 12 - seconds ? { answerMs: null } : {}), { others });
  const beside = (ms: number): Timeline => watch(at(6, late), { others: (_, t) => at(6, { answerMs: ms })(t) });
  const status = (t: number): Timeline =>
    watch((now) => ({ ...at(6, { statusMs: 2000 })(now), leaderChanges: +(now === t) }));
  const down = (seconds: number, isOver: boolean): Timeline => logs(event('down', 10, { endT: 10 + seconds, isOver }));
  const refused = (endT: number, backT = 999): Timeline =>
    logs(event('peer-down', 10, { endT, peer: 'a1' }), event('peer-up', backT, { peer: 'a1' }));
  const defragmented = (ms: number, requestMs = 2000, requestT = 10): Timeline =>
    logs(event('defragment', 10, { ms }), event('slow-request', requestT, { ms: requestMs }));

  it.each<Row>([
    ['the latency of one response', 'none', 999, 'pause', 1000, (answerMs) => watch(at(6, { answerMs }))],
    ['etcdmark’s own lag', 'none', 1001, 'pause', 1000, (lagMs) => watch(at(6, late), { machine: at(6, { lagMs }) })],
    [
      'the CPU wait of a slow member',
      'none',
      2,
      'pause',
      1.9,
      (waitedS) => watch(at(6, { ...late, ...process({ waitedS, waits: 1e4 }) })),
    ],
    [
      'host CPU pressure',
      'none',
      0.5,
      'pause',
      0.49,
      (cpu) => watch(at(6, late), { machine: () => ({ pressure: { cpu } }) }),
    ],
    ['the other members’ latency during a slow response', 'none', 1000, 'pause', 999, beside],
    ['the time of an election after a slow Status call', 'unknown', 12, 'pause', 7, status],
    ['seconds without a response', 'unknown', 4, 'pause', 5, (seconds) => silent(seconds)],
    [
      'the bytes that peers receive from an unresponsive member',
      'unknown',
      1,
      'pause',
      0,
      (a0) => silent(6, () => ({ heardBytes: { a0 } })),
    ],
    ['the length of a past outage', 'unknown', 299, 'pause', 300, (seconds) => down(seconds, true)],
    ['the length of an ongoing outage', 'unknown', 3, 'pause', 4, (seconds) => down(seconds, false)],
    ['the end of a peer outage that began at 10 s', 'unknown', 13, 'pause', 14, (endT) => refused(endT)],
    ['the time at which a down peer returns', 'unknown', 309, 'pause', 310, (backT) => refused(20, backT)],
    ['unexplained restarts', 'unknown', 1, 'pause', 2, (n) => logs(...repeated(n, (i) => event('restart', i)))],
    ['the duration of a defrag', 'unknown', 999, 'pause', 1000, (ms) => defragmented(ms)],
    ['request latency during a defrag', 'unknown', 999, 'pause', 1000, (ms) => defragmented(2000, ms)],
    ['the end of a request after a defrag', 'unknown', 12, 'pause', 11.9, (t) => defragmented(2000, 2000, t)],
    ['the end of a request before a defrag', 'unknown', 8, 'pause', 8.1, (t) => defragmented(2000, 2000, t)],
    ['a logged heartbeat delay', 'unknown', 999, 'pause', 1000, (ms) => logs(event('late-heartbeat', 10, { ms }))],
    [
      'the time of a second late heartbeat',
      'unknown',
      12.4,
      'pause',
      12.5,
      (t) => logs(...[10, t].map((one) => event('late-heartbeat', one, { ms: 2000 }))),
    ],
  ])(TURNS, turns);

  it.each([
    [3, 1, false],
    [3, 2, true],
    [2, 1, true],
  ])('with %i members and %i down, reports a lost quorum: %s', (size, gone, isLost) => {
    const others = (name: string) => (name === 'm2' && gone > 1 ? { answerMs: null } : {});
    const { id } = findCause(watch(() => ({ answerMs: null }), { members: MEMBERS.slice(0, size), others }));
    expect(id).toBe(isLost ? 'lost-majority' : 'absent-member');
  });
});

describe('thresholds for blaming timeouts, clients and the quota', () => {
  const elected = (electionMs: number | undefined, elections = 1, answerMs = 3): Timeline =>
    watch(until(elections, { leaderChanges: 1, answerMs }), electionMs ? { members: local(electionMs) } : {});
  const behind = (seconds: number, pendingEvents: number): Timeline =>
    watch(until(seconds, { slowWatchers: 1, pendingEvents }));
  const lists = (count: number, ms: number): Timeline => logs(event('large-read', 1, { count, ms }));

  it.each<Row>([
    ['the election timeout', 'unknown', 1000, 'timeouts', 999, (ms) => elected(ms)],
    ['elections with a short timeout', 'none', 0, 'timeouts', 1, (count) => elected(500, count)],
    ['elections with an unknown timeout', 'unknown', 1, 'timeouts', 2, (count) => elected(undefined, count)],
    ['latency during elections', 'unknown', 500, 'timeouts', 499, (ms) => elected(undefined, 2, ms)],
    ['MiB/s to clients', 'none', 20, 'clients', 21, (mib) => watch(() => ({ sentBytes: mib * MIB }))],
    ['pending watch events', 'none', 10_000, 'clients', 10_001, (count) => behind(12, count)],
    ['seconds (out of 12) with a slow watcher', 'none', 6, 'clients', 7, (seconds) => behind(seconds, 20_000)],
    ['the number of large reads', 'unknown', 2, 'clients', 3, (count) => lists(count, 200)],
    ['the duration of one large read', 'unknown', 999, 'clients', 1000, (ms) => lists(1, ms)],
    [
      'the percentage of the quota in use',
      'none',
      79,
      'quota',
      80,
      (databaseBytes) => watch(() => ({ databaseBytes, quotaBytes: 100 })),
    ],
  ])(TURNS, turns);
});

describe('thresholds for reporting a problem of unknown cause', () => {
  const counted = (name: string) => (count: number) => watch(at(6, { [name]: count }));
  const requests = (count: number, everyS: number, ms = 200) =>
    logs(...repeated(count, (i) => event('slow-request', i * everyS, { ms })));

  it.each<Row>([
    ['late heartbeats', 'none', 6, 'unknown', 7, counted('lateHeartbeats')],
    ['failed proposals', 'none', 6, 'unknown', 7, counted('failedProposals')],
    ['slow requests', 'none', 60, 'unknown', 61, counted('slowRequests')],
    [
      'slow requests in two hours',
      'none',
      120,
      'unknown',
      121,
      (slowRequests) => watch(at(6, { slowRequests, seconds: 7189 })),
    ],
    ['the number of 1 s reads', 'none', 2, 'unknown', 3, (count) => watch(until(count, { readMs: 1000 }))],
    ['seconds without a leader', 'none', 0, 'unknown', 1, (count) => watch(until(count, { hasLeader: false }))],
    [
      'leaders seen in one hour of uptime',
      'none',
      4,
      'unknown',
      5,
      (leadersSeen) => watch(() => ({ leadersSeen, startedAtS: -3588 })),
    ],
    [
      'leaders seen in two hours of uptime',
      'none',
      7,
      'unknown',
      8,
      (leadersSeen) => watch(() => ({ leadersSeen, startedAtS: -7188 })),
    ],
    [
      'etcdmark’s own lag around a late heartbeat',
      'none',
      999,
      'unknown',
      1000,
      (lagMs) => watch(at(6, { lateHeartbeats: 1 }), { machine: at(7, { lagMs }) }),
    ],
    [
      'the median latency of a few reads',
      'none',
      50,
      'unknown',
      51,
      (readMs) => watch((t) => ({ readMs: t < 5 ? readMs : undefined })),
    ],
    ['slow requests logged in a minute', 'none', 5, 'unknown', 6, (count) => requests(count, 1)],
    ['seconds between six slow requests', 'none', 12, 'unknown', 11, (everyS) => requests(6, everyS)],
    ['the duration of a slow request', 'none', 499, 'unknown', 500, (ms) => requests(1, 1, ms)],
    [
      'the line count of a log with five slow requests',
      'none',
      20,
      'unknown',
      19,
      (logLines) => ({ ...requests(5, 1), logLines }),
    ],
    ['slow traces per minute', 'none', 20, 'unknown', 21, (count) => logs(event('slow-trace', 1, { count, ms: 200 }))],
    [
      'seconds without an fsync histogram',
      'none',
      11,
      'unknown',
      12,
      (count) => watch(until(count, { syncs: undefined })),
    ],
  ])(TURNS, turns);
});
