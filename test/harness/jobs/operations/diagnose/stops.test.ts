/** Restarts and stops in logs, and what the programs around etcd report. */
import { describe, expect, it } from 'vitest';
import { A, fromFiles, START_MS, zap } from './support.ts';

const elected = (atS: number): string => zap(atS, `raft.node: ${A} elected leader ${A} at term ${atS + 2}`);
const started = (atS: number, fields = {}): string =>
  zap(atS, 'starting an etcd server', { name: 'm1', ...fields }) + elected(atS + 1);
const stopped = (atS: number): string => zap(atS, 'received signal; shutting down');
const restarts = (downS: number, ...times: number[]): string =>
  started(0) + times.map((t) => stopped(t) + started(t + downS)).join('');
const every = (s: number, count: number): number[] => Array.from({ length: count }, (_, i) => (i + 1) * s);
const tailOfStart = (atS: number): string => elected(atS) + zap(atS + 1, 'ready to serve client requests');

it.each([
  ['two restarts in a row', 'none', restarts(5, 100, 200)],
  ['three restarts in over an hour', 'none', restarts(5, 100, 200, 3_600)],
  ['three restarts within an hour', 'pause', restarts(5, 100, 200, 3_590)],
  ['a restart every four hours', 'none', restarts(5, ...every(14_400, 9))],
  ['a restart every three hours', 'pause', restarts(5, ...every(10_800, 9))],
  ['a stop of under ten minutes', 'none', restarts(599, 100)],
  ['a stop of ten minutes', 'pause', restarts(600, 100)],
  ['two stops of five minutes', 'pause', restarts(300, 100, 500)],
])('reports only frequent restarts or long downtime: %s gives the cause code "%s"', async (_, cause, log) =>
  expect((await fromFiles('log', log)).cause).toBe(cause),
);

it.each([
  ['nothing', '', /^No problems found in 100 s. The log of m1 ends with a shutdown at 2025-03-04 10:01:40 UTC/],
  [
    'much later lines without a startup',
    zap(9_000, 'compact tree index'),
    /^No problems found in [^.]+\. All leader elections were planned/,
  ],
  ['the end of a prompt startup', tailOfStart(130), /^No problems found in [^.]+\. All leader elections were planned/],
  ['the end of a startup 20 min later', tailOfStart(1_300), /^m1 was stopped at .* Downtime was 20 min\.$/],
])('reports downtime only for a late restart: a shutdown, then %s in the next container log', async (_, next, text) => {
  const log = `==> etcd [b] <==\n${next}==> etcd [a] <==\n${started(0)}${stopped(100)}`;
  expect((await fromFiles('log', log)).text).toMatch(text);
});

/** A journal whose stamps are one hour ahead of UTC. */
function journal(atS: number, program: string, text: string): string {
  const time = new Date(START_MS + (atS + 3_600) * 1_000).toISOString().slice(11, 19);
  return `${text.trim().replace(/^/gm, `Mar 04 ${time} node-1 ${program}[7]: `)}\n`;
}

describe('in the journal of k3s', () => {
  const k3s = (atS: number, level: string, message: string): string =>
    journal(atS, 'k3s', `time="2025-03-04T10:00:00Z" level=${level} msg="${message}"`);
  const temporary = (atS: number): string =>
    k3s(atS, 'info', 'Starting temporary etcd to reconcile with datastore') +
    journal(atS, 'k3s', started(atS, { 'data-dir': '/var/lib/rancher/k3s/server/db/etcd-tmp' }) + stopped(atS + 2));
  const boot = (atS: number): string => temporary(atS) + journal(atS + 3, 'k3s', started(atS + 3));
  const stop = (atS: number): string => journal(atS, 'systemd', 'Stopping Lightweight Kubernetes...');

  it.each([
    ['two restarts, each with a temporary etcd', 'none', stop(900) + boot(905) + stop(1_900) + boot(1_905)],
    ['a shutdown with no restart for hours', 'pause', stop(900) + journal(9_000, 'cron', 'session opened')],
    ['a NOSPACE alarm', 'quota', k3s(9, 'warning', 'Alarm on etcd member 963: NOSPACE')],
    [
      'a CORRUPT alarm in the cluster status',
      'corrupt',
      k3s(9, 'warning', 'Errors present on etcd cluster: memberID:9 alarm:CORRUPT '),
    ],
    ['a k3s exit on "leaderelection lost"', 'unknown', k3s(90, 'fatal', 'leaderelection lost')],
    ['an error unrelated to etcd', 'none', k3s(90, 'error', 'Failed to pull an image')],
    ['an OOM kill', 'pause', journal(90, 'kernel', 'Out of memory: Killed process 7 (k3s-server) total-vm:1kB')],
    [
      'a restart back-off of the etcd container',
      'pause',
      journal(
        90,
        'kubelet',
        'E0304 11:01:30.000000 7 a.go:1] "back-off 5m0s restarting failed container=etcd pod=etcd-1"',
      ),
    ],
  ])('diagnoses %s with the cause code "%s"', async (_, cause, lines) => {
    expect(await fromFiles('log', boot(0) + lines)).toMatchObject({ cause, members: { length: 1 } });
  });

  it('rejects a log that covers only the temporary etcd that k3s runs at startup', async () => {
    await expect(fromFiles('log', temporary(0))).rejects.toThrow('only the temporary etcd');
  });
});

it.each([
  ['corrupt', 'failed to read WAL, cannot be repaired', 'unexpected EOF'],
  ['corrupt', 'failed to open WAL', 'wal: file not found'],
  ['corrupt', 'failed to open database', 'invalid database'],
  ['pause', 'failed to open WAL', 'open /var/lib/etcd/member/wal: permission denied'],
])('reports the cause code "%s" for the fatal error "%s: %s"', async (cause, message, error) => {
  expect((await fromFiles('log', zap(0, message, { level: 'fatal', error }))).cause).toBe(cause);
});
