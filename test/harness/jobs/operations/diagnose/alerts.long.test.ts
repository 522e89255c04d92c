/** Continues what was recorded from a real etcd for hours, and asks Prometheus which alerts that raises. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { parse, stringify } from 'yaml';
import { alerts } from '../../../../../src/harness/jobs/operations/diagnose/alerts.ts';
import { rulesText } from '../../../../../src/harness/report/formats/prometheus-rules.ts';
import { addBuckets, type Buckets } from '../../../../../src/harness/results/run/buckets.ts';
import type { MemberSample, Timeline } from '../../../../../src/harness/results/diagnosis/timeline.ts';
import { runCli } from '../../../../support/cli.ts';
import { describeWithPeers, peerPath } from '../../../../support/peers.ts';
import { durations, recordings } from '../../../rules/diagnosis/support.ts';

/** The longest window of a rule is four hours. */
const MINUTES = 280;
const STEP_MINUTES = 2;

interface Series {
  readonly series: string;
  readonly values: string;
}

/** A series that starts at `start` and grows by `perMinute`. */
function growing(series: string, perMinute: number, start = 0): Series {
  const [from, step] = [start, perMinute * STEP_MINUTES].map((value) => Number(value.toPrecision(12)));
  return { series, values: `${from}${step! < 0 ? '' : '+'}${step}x${MINUTES / STEP_MINUTES}` };
}

function histogram(name: string, labels: string, { bounds }: Buckets, factor: number): Series[] {
  return bounds.map(({ leS, count }) =>
    growing(`${name}_bucket{${labels},le="${leS === Infinity ? '+Inf' : leS}"}`, count * factor),
  );
}

/** The metrics of every member, as if the recorded seconds went on. */
function seriesOf({ members, samples }: Timeline): Series[] {
  return members.flatMap(({ name }) => {
    const own = samples.filter(({ member, answerMs }) => member === name && answerMs !== null);
    const seconds = own.reduce((sum, sample) => sum + sample.seconds, 0);
    const perMinute = 60 / seconds;
    const total = (of: (sample: MemberSample) => number | undefined): number =>
      own.reduce((sum, sample) => sum + (of(sample) ?? 0), 0) * perMinute;
    const last = own.at(-1)!;
    const labels = `job="etcd",instance="${name}"`;
    const all = (of: (sample: MemberSample) => Buckets | undefined): Buckets => addBuckets(own.map(of));
    return [
      growing(`etcd_server_has_leader{${labels}}`, 0, 1),
      growing(
        `etcd_server_leader_changes_seen_total{${labels}}`,
        total((one) => one.leaderChanges),
      ),
      growing(
        `etcd_network_client_grpc_sent_bytes_total{${labels}}`,
        total((one) => one.sentBytes),
      ),
      growing(`etcd_mvcc_db_total_size_in_bytes{${labels}}`, 0, last.databaseBytes),
      growing(`etcd_mvcc_db_total_size_in_use_in_bytes{${labels}}`, 0, last.inUseBytes),
      growing(`etcd_server_quota_backend_bytes{${labels}}`, 0, last.quotaBytes),
      growing(`etcd_debugging_mvcc_pending_events_total{${labels}}`, 0, last.pendingEvents),
      ...histogram(
        'etcd_disk_wal_fsync_duration_seconds',
        labels,
        all((one) => one.syncs),
        perMinute,
      ),
      ...histogram(
        'etcd_disk_backend_commit_duration_seconds',
        labels,
        all((one) => one.commits),
        perMinute,
      ),
    ];
  });
}

const recorded = (name: string): Series[] => seriesOf(new Map(recordings()).get(name)!);

describeWithPeers(['promtool'], 'the alerts', () => {
  const folder = mkdtempSync(join(tmpdir(), 'etcdmark-alerts-'));
  const rules = join(folder, 'rules.yaml');
  beforeAll(() => writeFileSync(rules, rulesText(alerts())));
  afterAll(() => rmSync(folder, { recursive: true }));

  const promtool = (...args: string[]): string => {
    const { status, stdout, stderr } = spawnSync(peerPath('promtool'), args, { encoding: 'utf8' });
    return `${status} ${stdout}${stderr}`;
  };

  it('pass promtool check rules', () => {
    expect(promtool('check', 'rules', rules)).toMatch(new RegExp(`^0 .*${alerts().length} rules found`, 's'));
  });

  /** Each fault is a cluster of its own, named after the alert that it must raise. */
  const labels = 'job="etcd",instance="etcd-1"';
  const only = (name: string, value: number, perMinute = 0): Series => growing(`${name}{${labels}}`, perMinute, value);
  const slowLink = durations(2, 256);
  const probes = (newMs: number): Series[] =>
    histogram(
      'etcd_network_peer_round_trip_time_seconds',
      `${labels},To="a1"`,
      addBuckets([durations(2, 1), durations(2, newMs)]),
      1,
    );
  const rareStall = addBuckets([durations(100_000, 2), durations(1, 2_048)]);
  const OF_TARGETS = ['EtcdMemberDown', 'EtcdMajorityDown', 'EtcdMetricsMissing'];
  const FAULTS: Readonly<Record<string, readonly Series[]>> = {
    healthy: [...recorded('none'), ...probes(128)],
    EtcdPeerConnectionsSlow: probes(2_048),
    EtcdDiskSlow: recorded('disk'),
    EtcdDiskTooSlow: recorded('disk'),
    EtcdCommitSlow: recorded('disk'),
    EtcdLeaderChanges: recorded('timeouts'),
    EtcdDatabaseAlmostFull: recorded('quota'),
    EtcdClientsReadTooMuch: recorded('clients'),
    EtcdDiskStalls: histogram('etcd_disk_wal_fsync_duration_seconds', labels, rareStall, 1 / 60),
    EtcdPeerUnreachable: [only('etcd_network_peer_sent_failures_total', 0, 600)],
    EtcdNoLeader: [only('etcd_server_has_leader', 0)],
    EtcdWatchBehind: [only('etcd_debugging_mvcc_pending_events_total', 50_000)],
    EtcdDatabaseFillsSoon: [
      only('etcd_mvcc_db_total_size_in_use_in_bytes', 1.2e9, 2e6),
      only('etcd_server_quota_backend_bytes', 2_147_483_648),
    ],
    EtcdDatabaseFragmented: [
      only('etcd_mvcc_db_total_size_in_use_in_bytes', 1e8),
      only('etcd_mvcc_db_total_size_in_bytes', 9e8),
    ],
    EtcdNetworkSlow: histogram('etcd_network_peer_round_trip_time_seconds', `${labels},To="a1"`, slowLink, 1),
  };

  it('stay silent on hours of healthy metrics, and each fires on its fault', () => {
    const test = {
      rule_files: [rules],
      evaluation_interval: '5m',
      tests: [
        {
          interval: `${STEP_MINUTES}m`,
          input_series: Object.entries(FAULTS).flatMap(([fault, all]) =>
            all.map(({ series, values }) => ({ series: series.replace('job="etcd"', `job="${fault}"`), values })),
          ),
          // promtool only compares, so a wrong guess makes it print what fires.
          promql_expr_test: [
            {
              expr: 'count by (alertname, job) (ALERTS{alertstate="firing"})',
              eval_time: `${MINUTES}m`,
              exp_samples: [{ labels: 'none', value: -1 }],
            },
          ],
        },
      ],
    };
    const file = join(folder, 'test.yaml');
    writeFileSync(file, stringify(test, { lineWidth: 0 }));
    const got = /got:(.*)/s.exec(promtool('test', 'rules', file))?.[1] ?? '';
    const firing = [...got.matchAll(/alertname="(\w+)", job="(\w+)"/g)].map(([, alert, job]) => ({ alert, job }));
    expect(firing.filter(({ job }) => job === 'healthy')).toEqual([]);
    const raised = firing.filter(({ alert, job }) => alert === job).map(({ alert }) => alert);
    expect(raised.sort()).toEqual(
      alerts()
        .map(({ name }) => name)
        .filter((name) => !OF_TARGETS.includes(name))
        .sort(),
    );
  });

  it.each([
    ['kube-etcd', [1, 1, 1], []],
    ['kube-etcd', [1, 1, 0], ['EtcdMemberDown']],
    ['etcd', [1, 1, 1, 0, 0], ['EtcdMemberDown']],
    ['etcd', [1, 1, 0, 0], ['EtcdMemberDown', 'EtcdMajorityDown']],
    ['etcd', [0, 0, 0], OF_TARGETS],
    ['etcd', [], ['EtcdMetricsMissing']],
    ['database', [1, 1, 1], ['EtcdMetricsMissing']],
  ])('for the scrape job %s with `up` values %j, fire the alerts %j', (job, ups, expected) => {
    const members = ups.flatMap((up, i) =>
      (up ? ['up', 'etcd_server_has_leader'] : ['up']).map((name) =>
        growing(`${name}{job="${job}",instance="m${i}"}`, 0, up),
      ),
    );
    const query = {
      expr: 'group by (alertname) (ALERTS{alertstate="firing"})',
      eval_time: '20m',
      exp_samples: expected.map((name) => ({ labels: `{alertname="${name}"}`, value: 1 })),
    };
    const input_series = [...members, growing('up{job="etcdmark/etcdmark-watch"}', 0)];
    const file = join(folder, 'targets.yaml');
    writeFileSync(
      file,
      stringify({ rule_files: [rules], tests: [{ interval: '1m', input_series, promql_expr_test: [query] }] }),
    );
    expect(promtool('test', 'rules', file)).toMatch(/^0 .*SUCCESS/s);
  });

  it('escape --job in queries, and add --rule-label to the PrometheusRule', async () => {
    const { stdout } = await runCli(['alerts', '--format=prometheus-rule', '--job=db"\\.1', '--rule-label=release=on']);
    const { metadata, spec } = parse(stdout, { version: '1.1' }) as { metadata: object; spec: object };
    expect(metadata).toEqual({ name: 'etcdmark', labels: { release: 'on' } });
    writeFileSync(join(folder, 'own.yaml'), stringify(spec));
    expect(promtool('check', 'rules', join(folder, 'own.yaml'))).toMatch(/^0 /);
    expect(stdout).toContain('up{job=~"db');
    expect((await runCli(['alerts', '--job=*etcd'])).exitCode).toBe(2);
  });

  it('are printed as a rules file, a PrometheusRule and a Grafana dashboard', async () => {
    expect((await runCli(['alerts'])).stdout).toBe(readFileSync(rules, 'utf8'));
    expect((await runCli(['alerts', '--format', 'prometheus-rule'])).stdout).toContain('kind: PrometheusRule');
    const { panels } = JSON.parse((await runCli(['alerts', '--format', 'grafana'])).stdout) as {
      panels: { title: string }[];
    };
    const titles = panels.map(({ title }) => title);
    expect(titles.slice(0, titles.indexOf('etcdmark'))).toEqual([...new Set(alerts().map(({ title }) => title))]);
  });
});
