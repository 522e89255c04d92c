/** A real Prometheus with twelve hours of several clusters, which promtool writes into its database. */
import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { hashSync } from 'bcryptjs';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { httpGet } from '../../../../../src/harness/measure/cluster/http.ts';
import { freePorts } from '../../../../../src/harness/measure/cluster/ports.ts';
import { plan } from '../../../../../src/harness/index.ts';
import { describeWithPeers, peerPath } from '../../../../support/peers.ts';
import { histogram, offline, START_MS } from './support.ts';

const MINUTES = 720;
const basics = (startedS: number, minutes: number): string =>
  `up 1\nprocess_start_time_seconds ${startedS}\nprocess_cpu_seconds_total ${minutes}\n`;
const healthy = (minute: number): string => basics(1, minute) + histogram({ 1: 1_000 * minute });

const withAlarm = (minute: number, writes: number): string =>
  [
    'etcd_mvcc_db_total_size_in_bytes 1000000',
    `etcd_server_proposals_applied_total ${1 + minute}`,
    `etcd_debugging_mvcc_total_put_size_in_bytes ${100 * writes}`,
    'etcd_debugging_server_alarms{alarm_type="NOSPACE"} 1\n',
  ].join('\n');

/** What each cluster answers in a minute. */
const CLUSTERS: Record<string, (minute: number) => string> = {
  healthy,
  slow: (minute) =>
    basics(1, minute) + histogram({ 1: 1_000 * minute, 100: 200 * Math.min(5, Math.max(0, minute - 300)) }),
  // 3 % of five minutes, and none long enough to be a stall.
  slower: (minute) =>
    basics(1, minute) + histogram({ 1: 1_000 * minute, 30: 30 * Math.min(5, Math.max(0, minute - 302)) }),
  restarted: (minute) =>
    minute <= 400
      ? healthy(minute)
      : basics(START_MS / 1_000 + 24_010, minute - 400) + histogram({ 1: 1_000 * (minute - 400) }),
  down: (minute) => (minute < 600 ? healthy(minute) : 'up 0\n'),
  forgotten: (minute) => (minute < 600 ? healthy(minute) : ''),
  full: (minute) => withAlarm(minute, Math.min(minute, 700)),
  // The gauge of an alarm that was raised twice stays at 1.
  disarmed: (minute) => withAlarm(minute, minute),
  elections: (minute) => `${healthy(minute)}etcd_server_leader_changes_seen_total ${minute < 100 ? 1 : 5}\n`,
};

describeWithPeers(['prometheus', 'promtool', 'openssl'], 'diagnose --prometheus', () => {
  const folder = mkdtempSync(join(tmpdir(), 'etcdmark-prometheus-'));
  const until = new Date(START_MS + MINUTES * 60_000).toISOString();
  const access = { prometheus: '', prometheusUser: 'reader:hunter2', prometheusCacert: join(folder, 'cert'), until };
  let child: ChildProcess | undefined;

  beforeAll(async () => {
    const lines = Array.from({ length: MINUTES + 1 }, (_, minute) =>
      Object.entries(CLUSTERS).map(([name, at]) =>
        at(minute).replace(
          /^(\w+)(?:\{(.*)\})? (.*)$/gm,
          (_, metric, le, value) =>
            `${metric}{cluster="${name}",instance="m1"${le ? `,${le}` : ''}} ${value} ${START_MS / 1_000 + minute * 60}`,
        ),
      ),
    );
    const web = {
      tls_server_config: { cert_file: 'cert', key_file: 'key' },
      basic_auth_users: { reader: hashSync('hunter2', 4) },
    };
    const files = {
      samples: `${lines.flat().join('')}# EOF\n`,
      web: JSON.stringify(web),
      'prometheus.yml': '{}',
      token: 'abc\r\n',
    };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
    const there = { cwd: folder, stdio: 'ignore' } as const;
    execFileSync(peerPath('promtool'), 'tsdb create-blocks-from openmetrics samples data'.split(' '), there);
    const request =
      'req -x509 -newkey rsa:2048 -nodes -keyout key -out cert -subj /CN=test -addext subjectAltName=IP:127.0.0.1';
    execFileSync(peerPath('openssl'), request.split(' '), there);
    const address = `127.0.0.1:${(await freePorts(1))[0]}`;
    // So few samples that every range must be read in parts.
    const flags =
      '--config.file=prometheus.yml --web.config.file=web --storage.tsdb.path=data --query.max-samples=10000';
    child = spawn(peerPath('prometheus'), [...flags.split(' '), `--web.listen-address=${address}`], there);
    access.prometheus = `https://${address}`;
    const headers = { authorization: `Basic ${btoa(access.prometheusUser)}` };
    const ready = () =>
      httpGet(`${access.prometheus}/-/ready`, 5_000, { tls: { insecureSkipVerify: true } }, { headers });
    await vi.waitFor(async () => expect(await ready()).toMatchObject({ status: 200 }), 60_000);
  });

  afterAll(async () => {
    if (child?.kill('SIGKILL') === true) await once(child, 'exit');
    rmSync(folder, { recursive: true });
  });

  it.each([
    ['full', 'fail', ['NOSPACE']],
    ['disarmed', 'pass', []],
  ])('fails a capacity plan only while a NOSPACE alarm is active (cluster "%s")', async (name, verdict, alarms) => {
    const result = await plan({ ...access, since: '2h', selector: `cluster=${name}`, disk: 'gp3', quota: '2GiB' });
    expect([result.verdict, result.current!.alarms.value]).toEqual([verdict, alarms]);
  });

  it.each([
    ['healthy', 'none', /^No problems found in 12 h/],
    ['slow', 'disk', /over 64 ms.* from 2025-03-04 (14:5|15:0)/],
    ['slower', 'disk', /over 16 ms.* from 2025-03-04 (14:5|15:0)/],
    ['restarted', 'unknown', /m1 had 1 restart/],
    ['down', 'pause', /did not respond .* from 2025-03-04 20:00/],
    ['forgotten', 'unknown', /no data for m1 in the last 2 h/],
    ['elections', 'unknown', /leader changed 4 times/],
  ])('diagnoses the metrics of the test cluster "%s" with the cause code "%s"', async (name, cause, text) => {
    const diagnosis = await offline({ ...access, selector: `cluster=${name}` });
    expect([diagnosis.cause, diagnosis.text], diagnosis.text).toEqual([cause, expect.stringMatching(text)]);
    expect(JSON.stringify(diagnosis)).not.toContain('hunter2');
  });

  it('keeps counting fsyncs across a counter reset', async () => {
    const { memberFigures } = await offline({ ...access, selector: '{cluster="restarted"}' });
    expect(memberFigures).toMatchObject([{ syncs: 1_000 * MINUTES }]);
  });

  it.each([
    [{}, /has 9 etcd clusters: .*--selector 'cluster="slow"' \(m1\)/],
    [{ selector: 'cluster=other' }, /has no data for etcd_server_has_leader\{cluster="other"\}/],
    [{ selector: 'a="b"} or up{' }, /is not a valid label selector/],
    [{ selector: 'a=~"("' }, /rejected the query.*--selector/],
    [{ prometheusUser: 'reader:wrong' }, /denied access \(HTTP 401\)/],
    [{ prometheusCacert: undefined }, /Add --prometheus-cacert/],
  ])('explains why the Prometheus query fails with the options %j', (options, message) =>
    expect(offline({ ...access, ...options })).rejects.toThrow(message),
  );

  it('sends a bearer token, and is inconclusive if Prometheus returns a warning', async () => {
    const proxy = createServer(({ url, headers: { authorization } }, response) => {
      if (authorization !== 'Bearer abc') return void response.writeHead(403).end();
      const headers = { authorization: `Basic ${btoa(access.prometheusUser)}` };
      void httpGet(access.prometheus + url!, 60_000, { tls: { insecureSkipVerify: true } }, { headers }).then(
        ({ body }) => response.end(body.replace('{', '{"warnings":["a store is down"],')),
      );
    }).listen(0, '127.0.0.1');
    await once(proxy, 'listening');
    const prometheus = `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
    const options = {
      prometheus,
      until,
      since: '1h',
      selector: 'cluster=healthy',
      prometheusTokenFile: join(folder, 'token'),
    };
    const { text } = await offline(options).finally(() => proxy.close());
    expect(text).toBe('Inconclusive: Prometheus returned a warning: a store is down');
  });
});
