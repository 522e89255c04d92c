import { nameDisk } from './disk/rules/disk-names.ts';
import { isMeasured, listRequestClasses, type Latency, type Run } from '../results/run/index.ts';
import { family, seconds, type Labels, type Sample } from '../report/formats/exposition.ts';

const QUANTILES = [
  ['0.5', 'p50'],
  ['0.9', 'p90'],
  ['0.99', 'p99'],
  ['0.999', 'p999'],
] as const;

const VERDICT_HELP = 'Verdict of the run: 1 for the verdict that applies, otherwise 0.';
const WAL_HELP = 'WAL fsync latency, from the disk probe or the members.';

/**
 * The Run in Prometheus' text format, for the textfile collector of node_exporter or the Pushgateway. Both refuse the types that
 * only OpenMetrics has.
 */
export function renderPrometheusText(run: Run): string {
  const classes = Object.entries(run.operations);
  const counts = (label: string, of: (stats: Run['total']) => number): Sample[] =>
    listRequestClasses(run).map(([name, stats]) => ({ labels: { class: name, result: label }, value: of(stats) }));
  const families = [
    family('etcdmark_run_info', 'gauge', 'Profile, target and etcdmark version of the run.', [
      {
        labels: {
          id: run.id,
          profile: run.profile.name,
          target: run.target.kind,
          target_version: run.target.version,
          version: run.environment.etcdmark,
        },
        value: 1,
      },
    ]),
    family(
      'etcdmark_run_label_info',
      'gauge',
      'Labels set with --label.',
      Object.entries(run.environment.labels ?? {}).map(([name, value]) => ({ labels: { name, value }, value: 1 })),
    ),
    family('etcdmark_verdict', 'gauge', VERDICT_HELP, verdictSamples(run)),
    family('etcdmark_run_partial', 'gauge', 'Whether the run ended early.', [{ value: run.partial ? 1 : 0 }]),
    family('etcdmark_run_duration_seconds', 'gauge', 'Duration of the run.', [{ value: run.durationS }]),
    family('etcdmark_requests_total', 'counter', 'Requests of the run by class and outcome.', [
      ...counts('completed', (stats) => stats.completed),
      ...counts('error', (stats) => stats.errors),
      ...counts('skipped', (stats) => stats.skipped),
    ]),
    family(
      'etcdmark_response_seconds',
      'summary',
      'Request latency, measured from the scheduled send time.',
      classes.flatMap(([name, stats]) => summary(stats.responseMs, { class: name })),
    ),
    family(
      'etcdmark_service_seconds',
      'summary',
      'Request latency, measured from the actual send time.',
      classes.flatMap(([name, stats]) => summary(stats.serviceMs, { class: name })),
    ),
    family('etcdmark_wal_fsync_seconds', 'summary', WAL_HELP, walSamples(run)),
    gauge('etcdmark_leader_changes', 'Leader changes during the run.', run.server.leaderChanges),
    gauge('etcdmark_db_size_bytes', 'Size of the database file at the end of the run.', run.server.dbSizeBytes),
    gauge('etcdmark_generator_saturated', 'Whether the load generator was saturated.', run.generator.saturated ? 1 : 0),
  ];
  return [...families, ...resultFamilies(run)].join('');
}

/** The main figures again, with labels that keep the runs of different disks and workloads apart. */
function resultFamilies(run: Run): string[] {
  const { target, profile, total } = run;
  const labels = {
    disk: nameDisk(run) ?? target.volume?.mountPoint ?? target.endpoints?.join(',') ?? '',
    workload: profile.name,
  };
  return [
    family('etcdmark_result_verdict', 'gauge', VERDICT_HELP, verdictSamples(run, labels)),
    family('etcdmark_result_wal_fsync_seconds', 'summary', WAL_HELP, walSamples(run, labels)),
    family(
      'etcdmark_result_response_seconds',
      'summary',
      'Latency of all requests, measured from the scheduled send time.',
      summary(total.responseMs, labels),
    ),
    family('etcdmark_result_requests_per_second', 'gauge', 'Throughput of the run.', [
      { labels, value: total.ratePerS },
    ]),
    family('etcdmark_result_errors', 'gauge', 'Requests that failed or timed out.', [{ labels, value: total.errors }]),
  ];
}

function verdictSamples(run: Run, labels: Labels = {}): Sample[] {
  return ['pass', 'fail', 'inconclusive'].map((verdict) => ({
    labels: { ...labels, verdict },
    value: run.verdict === verdict ? 1 : 0,
  }));
}

function walSamples({ disk, server }: Run, labels: Labels = {}): Sample[] {
  return [
    ...summary(disk?.walFsyncMs, { ...labels, source: 'probe' }),
    ...summary(server.walFsyncMs, { ...labels, source: 'members' }),
  ];
}

function gauge(name: string, help: string, value: number | null): string {
  return family(name, 'gauge', help, value === null ? [] : [{ value }]);
}

function summary(latency: Latency | undefined, labels: Labels): Sample[] {
  if (!isMeasured(latency)) return [];
  return [
    ...QUANTILES.map(([quantile, figure]) => ({ labels: { ...labels, quantile }, value: seconds(latency[figure]) })),
    { suffix: '_count', labels, value: latency.count },
    { suffix: '_sum', labels, value: seconds(latency.mean * latency.count) },
  ];
}
