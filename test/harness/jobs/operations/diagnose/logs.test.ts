import { gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { freePorts } from '../../../../../src/harness/measure/cluster/ports.ts';
import { readLogs } from '../../../../../src/harness/jobs/operations/diagnose/log/read-logs.ts';
import { Tally } from '../../../../../src/harness/jobs/operations/diagnose/log/tally.ts';
import { collectEnvironment } from '../../../../../src/harness/measure/host/environment.ts';
import { diagnose } from '../../../../../src/harness/jobs/operations/rules/diagnosis.result.ts';
import { DEFAULT_THRESHOLDS } from '../../../../../src/harness/rules/thresholds.ts';
import { draw } from '../../../../../src/harness/report/charts/draw.ts';
import { incidentChart } from '../../../../../src/harness/jobs/operations/report/charts/incident.ts';
import { timeline } from '../../../rules/diagnosis/support.ts';
import { A, B, casePath, caseText, fromFiles, offline, START_MS, zap } from './support.ts';

const warn = (atS: number, msg: string, fields = {}): string => zap(atS, msg, { level: 'warn', ...fields });
const elected = (atS: number, term: number, self = A): string =>
  zap(atS, `raft.node: ${self} elected leader ${B} at term ${term}`);
const started = (atS: number, term: number): string =>
  zap(atS, 'starting an etcd server', { name: 'm1' }) + elected(atS + 1, term);
const late = (atS: number, by: string): string =>
  warn(atS, 'leader failed to send out heartbeat on time', { 'exceeded-duration': by });
const probed = (error: string, peer = B): string =>
  [100, 105, 110].map((t) => warn(t, 'prober detected unhealthy status', { 'remote-peer-id': peer, error })).join('');
const DEFRAGMENT_START = zap(30, 'defragmenting (non-blocking)');
const DEFRAGMENT_END = zap(50, 'finished defragmenting directory', { took: '20s' });
const stoppedFor = (took: string): string => zap(50, 'non-blocking defragmentation', { stopTheWorldDuration: took });
const slowWrite = (atS: number): string => warn(atS, 'apply request took too long', { took: '2s' });
const REFUSED = 'dial tcp 192.0.2.12:2380: connect: connection refused';

describe.each([
  ['log-k3s-no-space.log', 'quota', /was full at 2025-03-04 10:00:01 UTC/],
  ['log-peer-timeout.log', 'network', /failed to reach 2b3c4d5e6f708192.*down/],
  ['log-vm-pause.log', 'pause', /node-1 stalled for 2.61 s\. The leader changed once/],
  ['log-large-lists.log', 'clients', /4 lists of up to 584 MiB\. The slowest took 12.7 s/],
  ['log-capnslog.log', 'disk', /2 WAL fsyncs .* 2.88 s\)\. The leader changed once/],
  ['log-journal-text.log', 'disk', /4 WAL fsyncs .* 1.25 s/],
  ['log-docker-json.log', 'disk', /3 WAL fsyncs .* 1.44 s/],
  ['log-rotated.log.gz', 'disk', /3 WAL fsyncs .* 1.44 s/],
])('diagnosing the log %s', (name, cause, text) => {
  const expected = { cause, verdict: 'fail', text: expect.stringMatching(text) as unknown };

  it(`reports the cause code "${cause}"`, async () =>
    expect(await offline({ log: casePath(name) })).toMatchObject(expected));

  it('gives the same diagnosis if the live cluster is now healthy', async () => {
    const options = {
      period: { fromMs: 0, toMs: Infinity },
      nowMs: START_MS,
      signal: new AbortController().signal,
      onProgress: () => {},
    };
    const parts = [timeline(), (await readLogs([casePath(name)], options))!];
    const about = { partial: false, command: '', environment: collectEnvironment('0') };
    expect(diagnose(parts, { atMs: 0, endpoints: [] }, about, DEFAULT_THRESHOLDS)).toMatchObject({
      ...expected,
      durationS: 60,
    });
  });
});

it.each([
  ['restarts-3.4', 'none'],
  ['restarts-3.5', 'none'],
  ['restarts-3.7-console', 'none'],
  ['cpu', 'unknown'],
  ['host-pause', 'pause'],
  ['timeouts', 'timeouts'],
])('diagnoses the three-member log fixture "%s" with the cause code "%s"', async (name, cause) => {
  expect(await offline({ log: casePath(name) })).toMatchObject({ cause, members: { length: 3 } });
});

it('diagnoses logs if the cluster is unreachable, but does not pass', async () => {
  const down = { offline: false, endpoints: `127.0.0.1:${(await freePorts(1))[0]}` };
  expect((await offline({ ...down, log: casePath('log-capnslog.log') })).cause).toBe('disk');
  expect((await offline({ ...down, log: casePath('restarts-3.5') })).text).toContain(
    'the live cluster could not be read',
  );
});

it('draws the incident chart with a row per member, clock times and one election marker', async () => {
  const svg = await draw(incidentChart(await offline({ log: casePath('log-vm-pause.log') }))!, 'wide', 'chart');
  expect(svg).toContain('>node-1<');
  expect(svg).toContain('>10:00:03<');
  expect(svg.match(/>L</g)).toHaveLength(1);
});

const TIME = '2025-03-04T10:00:00.000Z';
describe.each([
  ['zap', warn(0, 'slow fdatasync', { took: '2.5s' }).trim()],
  ['zap with numbers', warn(0, 'slow fdatasync', { took: 2.5, ts: START_MS / 1_000 }).trim()],
  ['console', '2025-03-04T18:00:00.000+0800\twarn\twal/wal.go:805\tslow fdatasync\t{"took": "2.5s"}'],
  ['capnslog', '2025-03-04 10:00:00.000000 W | wal: sync duration of 2.5s, expected less than 1s'],
])('a log line in the format %s', (_, line) => {
  it.each([
    ['alone', line],
    ['in the journal', `-- No entries --\nMar  4 11:00:00 node-1 k3s[7]: ${line}`],
    ["in the journal's JSON", JSON.stringify({ MESSAGE: line, __REALTIME_TIMESTAMP: `${START_MS}000` })],
    ['as a byte array in the journal’s JSON', JSON.stringify({ MESSAGE: [...Buffer.from(line)] })],
    ['split by CRI', `${TIME} stderr P ${line.slice(0, 50)}\n${TIME} stderr F ${line.slice(50)}`],
    ['in Docker', JSON.stringify({ log: `${line}\n`, time: TIME })],
    ['in Compose', `\u001b[36metcd-1  |\u001b[0m ${line}`],
    ['with no-break spaces', line.replaceAll(' ', '\u00a0')],
    ['in talosctl', `192.0.2.11: ${line}`],
    ['with BOM and CRLF', `\ufeff${line}\r\n`],
    ['as gzipped UTF-16', gzipSync(Buffer.from(`\ufeff${line}\r\n`, 'utf16le'))],
  ])('is parsed when it appears %s', async (_, content) => {
    expect((await fromFiles('log', content)).log).toMatchObject({
      lines: 1,
      from: TIME,
      slowSyncs: { count: 1, longestMs: 2_500 },
    });
  });
});

it.each([
  ['an ordinary start', 'none', ''],
  ['a harmless warning', 'none', warn(50, 'failed to receive watch request from gRPC stream')],
  ['a planned restart', 'none', zap(50, 'received signal; shutting down') + elected(50.1, 3) + started(60, 3)],
  [
    'the planned restart of the leader',
    'none',
    zap(99, `received MsgTimeoutNow from ${B} and`) +
      elected(99.1, 3) +
      probed(REFUSED) +
      zap(112, 'peer became active', { 'peer-id': B }),
  ],
  [
    'a leader that disconnects after an election',
    'none',
    elected(99.5, 3) + probed('EOF', 'c3') + zap(112, 'peer became active', { 'peer-id': 'c3' }),
  ],
  [
    'a leader that disconnects before an election',
    'unknown',
    probed('EOF', 'c3') + elected(101.5, 3) + zap(112, 'peer became active', { 'peer-id': 'c3' }),
  ],
  ['a slow put trace and no warning', 'unknown', zap(50, 'trace[1] put', { duration: '2s' })],
  ['a restart without a clean shutdown', 'pause', started(60, 3)],
  ['a peer that stays down', 'pause', probed(REFUSED)],
  ['unexplained elections', 'unknown', elected(30, 3) + elected(60, 4)],
  [
    'an election loop before a restart',
    'pause',
    [3, 4, 5, 6].map((term) => late(term * 20, '2.8s') + elected(term * 20, term)).join('') +
      zap(150, 'received signal; shutting down') +
      started(160, 7),
  ],
  ['a heartbeat delayed by an fsync', 'disk', warn(50, 'slow fdatasync', { took: '2s' }) + late(50, '1.9s')],
  ['a late heartbeat that an unlogged, sub-second fsync could explain', 'unknown', late(50, '600ms')],
  ['continually late heartbeats', 'unknown', [50, 52, 54, 56].map((t) => late(t, '1.8s')).join('')],
  ['an unrecognized warning', 'unknown', warn(50, 'the moon is full')],
  ['clock drift', 'unknown', warn(50, 'prober found high clock drift', { 'clock-drift': '9s' })],
  ['an expired peer certificate', 'network', probed('x509: certificate has expired')],
  ['a full disk', 'disk', zap(50, 'failed to save', { level: 'fatal', error: 'no space left on device' })],
  ['a CORRUPT alarm', 'corrupt', warn(50, 'alarm raised', { alarm: 'CORRUPT', from: B })],
  ['a corrupt database', 'corrupt', 'panic: freepages: failed to get all reachable pages\n'],
  [
    'a defragmentation',
    'pause',
    zap(50, 'finished defragmenting directory', { took: '9s' }) +
      warn(50, 'apply request took too long', { took: '8s' }),
  ],
  [
    'a network outage, and a slow fsync a day later',
    'network',
    probed('no route to host') + elected(101, 3) + warn(86_400, 'slow fdatasync', { took: '1.1s' }),
  ],
])('diagnoses a log that shows %s with the cause code "%s"', async (_, cause, lines) => {
  expect((await fromFiles('log', started(0, 2) + lines)).cause).toBe(cause);
});

it.each([
  ['a short pause', DEFRAGMENT_START + slowWrite(40) + DEFRAGMENT_END + stoppedFor('20ms')],
  ['a short pause during the slow write', DEFRAGMENT_END + stoppedFor('20ms') + slowWrite(50.5)],
  ['a long pause after the slow write', slowWrite(40) + DEFRAGMENT_END + stoppedFor('3s')],
  ['no logged pause', DEFRAGMENT_START + slowWrite(40) + DEFRAGMENT_END],
])('does not blame a non-blocking defragmentation with %s', async (_, lines) => {
  const diagnosis = await fromFiles('log', started(0, 2) + lines);
  expect(diagnosis.cause).not.toBe('pause');
  expect(JSON.stringify(diagnosis)).not.toMatch(/defragmentation blocked/i);
});

it.each([
  ['the pause of a non-blocking', DEFRAGMENT_START + DEFRAGMENT_END + stoppedFor('3s') + slowWrite(50), '3 s'],
  ['all of a later, blocking', zap(10, 'non-blocking defragmentation') + DEFRAGMENT_END + slowWrite(50), '20 s'],
])('blames %s defragmentation', async (_, lines, duration) => {
  const diagnosis = await fromFiles('log', started(0, 2) + lines);
  expect(JSON.stringify(diagnosis)).toContain(`Defragmentation blocked m1 for ${duration}`);
});

it('counts log events, and counts an election once if two members log it', async () => {
  const first = late(1, '5ms') + elected(2, 5) + warn(3, 'apply request took too long', { took: '812.5ms' });
  const { log, incident, members } = await fromFiles('log', first, elected(2.1, 5, B));
  expect(log).toMatchObject({
    lines: 4,
    lateHeartbeats: 1,
    elections: 1,
    slowRequests: { count: 1, longestMs: 812.5 },
  });
  expect(incident?.elections).toEqual([{ t: 1, isPlanned: false }]);
  expect(members).toMatchObject([
    { name: 'm1', id: A },
    { name: 'm2', id: B },
  ]);
});

it('ignores peer errors that coincide with a planned restart in the log of that peer', async () => {
  const restarted = started(0, 2) + zap(99, 'received signal; shutting down') + started(111, 2);
  expect((await fromFiles('log', restarted, probed(REFUSED, A))).cause).toBe('none');
});

it('reads only the lines between --since and --until', async () => {
  const log = casePath('log-docker-json.log');
  expect((await offline({ log, since: '15s', until: '2025-03-04T11:00:20+01:00' })).log?.slowSyncs.count).toBe(1);
  await expect(offline({ log, until: '2025-03-03' })).rejects.toThrow('has no lines in this time range');
});

it.each([
  ['hello\nworld', /m2.log is not an etcd log.*First line: hello$/],
  ['{"level":"info","ts":1,"caller":"app/main.go:1","msg":"ready"}', /m2.log is not an etcd log/],
  [caseText('metrics-rare-stalls.txt'), /use --metrics/],
  ['', /m2.log is empty/],
])('rejects a file that is not an etcd log, even if another file is a valid log (%#)', async (content, message) => {
  await expect(fromFiles('log', started(0, 2), content)).rejects.toThrow(message);
});

it('redacts the password in a slow request', async () => {
  const line = warn(0, 'apply request took too long', {
    took: '2s',
    request: 'authenticate:<name:"root" password:"hunter2" >',
  });
  const shown = JSON.stringify(await fromFiles('log', line));
  expect(shown).toContain('authenticate');
  expect(shown).not.toContain('hunter2');
});

it('aggregates 20,000 events into a bounded list, and keeps the count and the maximum duration', () => {
  const tally = new Tally();
  for (let i = 1; i <= 20_000; i++) tally.add(0, i * 1_000, { kind: 'slow-sync', ms: i });
  const all = tally.all();
  expect(all.length).toBeLessThanOrEqual(4_000);
  expect([all.reduce((sum, { count }) => sum + count, 0), all.at(-1)?.longest.ms]).toEqual([20_000, 20_000]);
});
