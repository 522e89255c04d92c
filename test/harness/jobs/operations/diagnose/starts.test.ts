/** A member that does not start. Real etcds wrote starts-*.log.gz, which lack only their stack traces. */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { A, casePath, caseText, fromFiles, zap } from './support.ts';

const SETTINGS = 'The etcd configuration is invalid';

describe.each(['3.4', '3.5', '3.7'])('etcd %s', (version) => {
  const sections = gunzipSync(readFileSync(casePath(`starts-${version}.log.gz`)))
    .toString()
    .split(/^==> (.+) <==$/m);

  it.each([
    ['removed', 'pause', 'was removed', 'permanently removed'],
    ['removed-live', 'pause', 'was removed', 'permanently removed'],
    ['removed-again', 'pause', 'was removed', 'permanently removed'],
    ['flag', 'pause', SETTINGS, '-no-such-flag'],
    ['value', 'pause', SETTINGS, '-heartbeat-interval'],
    ['url', 'pause', SETTINGS, 'expected IP'],
    ['env', 'pause', SETTINGS, 'ETCD_NAME'],
    ['envvalue', 'pause', SETTINGS, 'ETCD_HEARTBEAT_INTERVAL'],
    ['timeouts', 'pause', SETTINGS, '--election-timeout'],
    ['config', 'pause', SETTINGS, 'configYAML'],
    ['name', 'pause', SETTINGS, 'local name'],
    ['bootstrapped', 'pause', 'data directory is empty', 'already been bootstrapped'],
    ['count', 'pause', 'does not match the cluster', 'member count is unequal'],
    ['nopeers', 'pause', 'cannot join', 'connection refused'],
    ['port', 'pause', 'Another process', 'already in use'],
    ['addr', 'pause', 'the host does not have', '10.9.9.9'],
    ['cert', 'pause', 'cannot load a certificate', 'no.crt'],
    ['denied', 'pause', 'no permission to access its files', '/data/root'],
    ['wal', 'corrupt', 'The WAL on m1', 'crc mismatch'],
    ['db', 'corrupt', 'The data on m1', 'invalid database'],
    ['dbcut', 'corrupt', 'The data on m1', 'SIGBUS'],
    ['wiped', 'corrupt', 'The data on m3', 'out of range'],
  ])(
    'diagnoses the failed-startup log "%s" with the cause code "%s" and the text "%s"',
    async (name, cause, words, quote) => {
      const { causes, evidence, steps } = await fromFiles('log', sections[sections.indexOf(name) + 1]!);
      expect(causes).toMatchObject([{ cause, text: expect.stringContaining(words) as string }]);
      expect(evidence[0]).toContain(quote);
      expect(steps.join()).not.toMatch(/metrics|what stopped/);
    },
  );
});

const K3S_DATA = '/var/lib/rancher/k3s/server/db/etcd';

it.each([
  ['k3s-wal-damaged', 'corrupt', `crc mismatch.*copy of ${K3S_DATA} .*replace-member --distribution k3s`],
  ['member-removed', 'pause', 'was removed.*permanently removed.*/data/etcd aside.*empty data directory'],
  ['start-refused', 'pause', 'fails to start.*restarted it 8 times.*failed to verify flags: error unmarshaling'],
  ['k3s-slow-disk', 'disk', `etcdmark probe ${K3S_DATA} `],
  ['k3s-redial', 'none', '^No problems found'],
  // Half of its lines are slow requests, as in an excerpt of a worse log.
  ['few-slow-requests', 'unknown', '3 slow requests'],
])('diagnoses the fixture log-%s.log with the cause code "%s"', async (name, wanted, words) => {
  const { cause, text, evidence, steps } = await fromFiles('log', caseText(`log-${name}.log`));
  expect(cause).toBe(wanted);
  expect([text, evidence[0], ...steps].join(' ')).toMatch(new RegExp(words));
  if (cause !== 'unknown') expect(steps.join()).not.toMatch(/metrics|var\/log\/pods/);
});

it('parses RKE2 errors like k3s errors, and quotes an error that a pager truncated', async () => {
  const log = caseText('log-k3s-wal-damaged.log');
  expect((await fromFiles('log', log.replaceAll('k3s', 'rke2'))).steps[1]).toContain('--distribution rke2');
  const { text, evidence } = await fromFiles('log', log.replace(/^(.{118}).+/gm, '$1>'));
  expect([text, evidence[0]].join()).toMatch(/fails to start.*Failed to reconcile with temporary et>/);
});

it.each([
  ['log', 'log-rke2-journal.log', /RKE2 runs etcd in a pod, so use --log \/var\/log\/pods/],
  ['log', 'endpoint-status.txt', /etcdctl endpoint status.*--database-size.*First line: \+-----/],
  ['metrics', 'endpoint-status.txt', /etcdctl endpoint status.*--database-size/],
] as const)('rejects the unsuitable input --%s %s, and suggests what to use instead', async (flag, name, words) => {
  await expect(fromFiles(flag, caseText(name))).rejects.toThrow(words);
});

const start = (atS: number): string => zap(atS, 'starting an etcd server', { name: 'm1' });
const elected = (atS: number): string => zap(atS, `raft.node: ${A} elected leader ${A} at term 2`);
const warned = (atS: number, message: string, error: string): string => zap(atS, message, { level: 'warn', error });
const unanswered = warned(1, 'failed to get cluster response', 'EOF');
const line = (atS: number, program: string, text: string): string =>
  `Mar 04 10:00:${String(atS).padStart(2, '0')} m1 ${program}[7]: ${text.trim()}\n`;
const failed = (atS: number): string => line(atS, 'systemd', "k3s.service: Failed with result 'exit-code'.");
const k3sFatal = (text: string): string => line(5, 'k3s', `time="2025-03-04T10:00:05Z" level=fatal msg="${text}"`);

it.each([
  ['a log that ends during a start', start(0), /incomplete startup.* Add the rest of this log[^|]*$/],
  ['a successful join after one peer did not respond', start(0) + unanswered + elected(2), /^No problems found/],
  [
    'a bootstrap error after a peer did not respond',
    start(0) + unanswered + warned(1, 'bootstrap failed', 'member count is unequal'),
    /does not match the cluster/,
  ],
  ['an unrecognized startup error', start(0) + warned(1, 'failed to start etcd', 'odd'), /^m1 fails to start\. .*odd/],
  [
    'a shutdown before any leader was elected',
    start(0) + warned(1, 'failed to mount', 'odd') + zap(1, 'closing etcd server'),
    /^m1 fails to start\. .*odd/,
  ],
  [
    'a removed member that later starts again',
    caseText('log-member-removed.log').replaceAll('2026', '2024').replace('gateway-etcd-2', 'm1') +
      start(0) +
      elected(1),
    /^m1 failed to start.*\| Add the log since that start, or check that m1 is running now[^|]*$/,
  ],
  [
    'a binary that systemd cannot execute',
    line(0, 'systemd', 'etcd.service: Main process exited, code=exited, status=203/EXEC'),
    /systemd cannot run the unit/,
  ],
  [
    'an error of k3s itself',
    k3sFatal('listen tcp :6443: bind: address already in use') + failed(5),
    /^m1 exited with an error\. .*:6443/,
  ],
  [
    'a join that fails in the same second as the startup',
    line(5, 'k3s', start(5.4)) + k3sFatal('ETCD join failed: etcdserver: unhealthy cluster'),
    /^m1 fails to start\. The member cannot join/,
  ],
  [
    'a k3s server that was removed from the cluster',
    line(5, 'k3s', 'level=info msg="This node has been removed from the cluster - please restart k3s"'),
    /was removed.*restart k3s/,
  ],
  [
    'a k3s that fails when it is told to stop',
    line(0, 'k3s', start(0)) +
      line(1, 'k3s', elected(1)) +
      line(9, 'systemd', 'Stopping Lightweight Kubernetes...') +
      failed(10),
    /^No problems found/,
  ],
  [
    'a flag error from another container',
    `etcd-1 | ${start(0)}etcd-1 | ${elected(1)}web-1 | flag provided but not defined: -x\n`,
    /^No problems found/,
  ],
  [
    'an unreadable certificate on a running member',
    line(0, 'etcd', 'rejected connection from "10.0.0.2:4711" (error "open /etc/a.pem: permission denied")'),
    /^Inconclusive/,
  ],
])('reports whether etcd started, and why not, given %s', async (_, log, words) => {
  const { text, evidence, steps } = await fromFiles('log', log);
  expect(`${text} ${evidence[0]} | ${steps.join(' | ')}`).toMatch(words);
});

it.each([
  [{ 'data-dir': '/data/etcd', 'wal-dir': '/fast/my wal' }, "probe '/fast/my wal'"],
  [{ 'data-dir': '/data/$(reboot)' }, 'probe /var/lib/etcd'],
])('suggests probing the logged directory if shell-safe, or else the default: %j', async (fields, command) => {
  const log = zap(0, 'starting an etcd server', fields) + zap(9, 'slow fdatasync', { level: 'warn', took: '2s' });
  expect((await fromFiles('log', log)).steps[0]).toContain(command);
});
