/** Prometheus alerts, with the same limits as `diagnose`. */
import { COUNTERS, GAUGES, HISTOGRAMS } from '../../../measure/cluster/metrics/names.ts';
import { LINK_QUANTILE, MAX_HANDSHAKE_ROUND_TRIPS } from '../../../rules/peer-rtt.ts';
import { DEFAULT_THRESHOLDS, ETCD_MIXIN, type Limit, type Thresholds } from '../../../rules/thresholds.ts';
import type { Alert } from '../../../results/documents.ts';
import { etcdmarkCommand } from '../../../results/commands.ts';

const MEMBER = '{{ $labels.instance }}';
/** An alert's instance label is a metrics address, so the client endpoints are unknown. */
const command = (call: string): string => etcdmarkCommand(call, undefined);
const DIAGNOSE = command('diagnose');
const { dbSizeBytes: SIZE, dbInUseBytes: IN_USE, quotaBytes: QUOTA } = GAUGES;

const LINK = 'job, instance, To';

function quantile(q: number, metric: string, by: string): string {
  return `histogram_quantile(${q}, sum by (${by}, le) (rate(${metric}_bucket[5m])))`;
}

function p99(metric: string, by = 'job, instance'): string {
  return quantile(0.99, metric, by);
}

/** Matches the job names used by etcd's monitoring guide, kube-prometheus-stack (kube-etcd) and OpenShift, but not etcdmark's. */
export const ETCD_JOBS = '(.*[-_/])?etcd([-_/].*)?';
/** The labels that distinguish clusters within one Prometheus. */
const CLUSTER = 'cluster, namespace, job';
/** The first bucket bound of etcd's fsync histogram above the default election timeout. */
const STALL_BUCKET_S = 1.024;

/** `jobs` is a regular expression for etcd's scrape jobs. It is needed because a member that is down exports no metrics. */
export function alerts(limits: Thresholds = DEFAULT_THRESHOLDS, jobs: string = ETCD_JOBS): Alert[] {
  const etcdSelector = `{job=~${JSON.stringify(jobs)}}`;
  const { walFsyncHealthyP99, walFsyncCriticalP99, backendCommitP99, peerRttP99, quotaFullShare } = limits;
  const inSeconds = ({ value }: Limit): number => value / 1_000;
  const fsync = {
    title: 'WAL fsync p99',
    value: p99(HISTOGRAMS.walFsync),
    comparison: '>',
    unit: 's',
    nextStep: DIAGNOSE,
  } as const;
  return [
    {
      name: 'EtcdMemberDown',
      title: 'Member up',
      severity: 'warning',
      value: `up${etcdSelector}`,
      comparison: '==',
      limit: 0,
      forMinutes: 5,
      unit: 'short',
      text: `${MEMBER} is down, or Prometheus cannot scrape it.`,
      nextStep: `${DIAGNOSE}, then ${command('runbook replace-member')} if the member is permanently lost`,
      source: ETCD_MIXIN,
    },
    {
      // Service discovery drops a member whose pod or node is gone, but its peers still report send failures.
      name: 'EtcdPeerUnreachable',
      title: 'Peer send failures per second',
      severity: 'warning',
      value: `max by (${CLUSTER}, To) (rate(etcd_network_peer_sent_failures_total[5m]))`,
      comparison: '>',
      limit: 0.01,
      forMinutes: 10,
      unit: 'short',
      text: 'Other members cannot reach member {{ $labels.To }}.',
      nextStep: DIAGNOSE,
      source: ETCD_MIXIN,
    },
    {
      name: 'EtcdMajorityDown',
      title: 'Members up (%)',
      severity: 'critical',
      value: `avg by (${CLUSTER}) (up${etcdSelector})`,
      comparison: '<=',
      limit: 0.5,
      forMinutes: 3,
      unit: 'percentunit',
      text: 'Only {{ $value | humanizePercentage }} of the members in job {{ $labels.job }} are up. Quorum requires more than half.',
      nextStep: `${DIAGNOSE}, to see whether etcd is down or only its metrics endpoint`,
      source: ETCD_MIXIN,
    },
    {
      name: 'EtcdMetricsMissing',
      title: 'etcd metrics missing',
      severity: 'warning',
      value: `absent(${GAUGES.hasLeader}${etcdSelector})`,
      comparison: '>',
      limit: 0,
      forMinutes: 10,
      unit: 'short',
      text: 'Prometheus has no etcd metrics, so the other etcd alerts cannot fire.',
      nextStep: 'check the Prometheus targets; if the etcd job has a different name, use etcdmark alerts --job NAME',
      source: 'assumed: longer than a Prometheus restart',
    },
    {
      name: 'EtcdNoLeader',
      title: 'Has leader',
      severity: 'critical',
      value: GAUGES.hasLeader,
      comparison: '==',
      limit: 0,
      forMinutes: 1,
      unit: 'short',
      text: `${MEMBER} has no leader, so it rejects all writes.`,
      nextStep: `${DIAGNOSE}, then ${command('runbook lost-quorum')} if a majority of the members is lost`,
      source: ETCD_MIXIN,
    },
    {
      name: 'EtcdLeaderChanges',
      title: 'Leader changes per hour',
      severity: 'warning',
      value: `increase(${COUNTERS.leaderChanges}[1h])`,
      comparison: '>',
      limit: limits.leaderChangesPerHour.value,
      forMinutes: 5,
      unit: 'short',
      text: `The leader changed {{ $value | printf "%.0f" }} times in the last hour.`,
      nextStep: `${DIAGNOSE} --for 10m`,
      source: limits.leaderChangesPerHour.source,
    },
    {
      ...fsync,
      name: 'EtcdDiskSlow',
      severity: 'warning',
      limit: inSeconds(walFsyncHealthyP99),
      forMinutes: 10,
      text: `WAL fsync p99 on ${MEMBER} is {{ $value | humanizeDuration }}.`,
      source: walFsyncHealthyP99.source,
    },
    {
      ...fsync,
      name: 'EtcdDiskTooSlow',
      severity: 'critical',
      limit: inSeconds(walFsyncCriticalP99),
      forMinutes: 5,
      text: `WAL fsync p99 on ${MEMBER} is {{ $value | humanizeDuration }}. Leader elections are likely.`,
      source: walFsyncCriticalP99.source,
    },
    {
      name: 'EtcdDiskStalls',
      title: 'WAL fsyncs over 1 s per hour',
      severity: 'warning',
      value: `increase(${HISTOGRAMS.walFsync}_bucket{le="+Inf"}[1h]) - ignoring (le) increase(${HISTOGRAMS.walFsync}_bucket{le="${STALL_BUCKET_S}"}[1h])`,
      comparison: '>',
      // Fires on one stall or more. increase() extrapolates, so its result is fractional.
      limit: 0.5,
      forMinutes: 0,
      unit: 'short',
      text: `The disk on ${MEMBER} stalled for over 1 s, which can trigger a leader election.`,
      nextStep: `${DIAGNOSE} --for 10m`,
      source: limits.electionDefault.source,
    },
    {
      name: 'EtcdCommitSlow',
      title: 'Backend commit p99',
      severity: 'warning',
      value: p99(HISTOGRAMS.backendCommit),
      comparison: '>',
      limit: inSeconds(backendCommitP99),
      forMinutes: 10,
      unit: 's',
      text: `Backend commit p99 on ${MEMBER} is {{ $value | humanizeDuration }}.`,
      nextStep: DIAGNOSE,
      source: backendCommitP99.source,
    },
    {
      name: 'EtcdNetworkSlow',
      title: 'Peer RTT (established connections)',
      severity: 'warning',
      value: quantile(LINK_QUANTILE, HISTOGRAMS.peerRtt, LINK),
      comparison: '>',
      limit: inSeconds(peerRttP99),
      forMinutes: 10,
      unit: 's',
      text: `Peer RTT from ${MEMBER} to member {{ $labels.To }} is {{ $value | humanizeDuration }}.`,
      nextStep: DIAGNOSE,
      source: peerRttP99.source,
    },
    {
      name: 'EtcdPeerConnectionsSlow',
      title: 'Peer RTT p99 (including new connections)',
      severity: 'warning',
      value: p99(HISTOGRAMS.peerRtt, LINK),
      comparison: '>',
      limit: MAX_HANDSHAKE_ROUND_TRIPS * inSeconds(peerRttP99),
      forMinutes: 10,
      unit: 's',
      text: `Peer RTT p99 from ${MEMBER} to member {{ $labels.To }} is {{ $value | humanizeDuration }}. Unless EtcdNetworkSlow is also firing, this suggests slow DNS or TLS on new connections.`,
      nextStep: DIAGNOSE,
      source: `${MAX_HANDSHAKE_ROUND_TRIPS} times the peer RTT limit (assumed)`,
    },
    {
      name: 'EtcdDatabaseAlmostFull',
      title: 'Quota usage',
      severity: 'critical',
      value: `${SIZE} / ${QUOTA}`,
      comparison: '>',
      limit: quotaFullShare.value,
      forMinutes: 10,
      unit: 'percentunit',
      text: `The database on ${MEMBER} uses {{ $value | humanizePercentage }} of its quota. At 100%, etcd rejects all writes.`,
      nextStep: command('runbook recover-space'),
      source: quotaFullShare.source,
    },
    {
      name: 'EtcdDatabaseFillsSoon',
      title: 'Predicted quota usage in 24 h',
      severity: 'warning',
      value: `predict_linear(${IN_USE}[4h], 86400) / ${QUOTA}`,
      comparison: '>',
      limit: 1,
      // A burst affects one window, but a trend affects both. Growth of a small database is noise.
      and: `predict_linear(${IN_USE}[1h], 86400) > ${QUOTA} and ${IN_USE} > 0.5 * ${QUOTA}`,
      forMinutes: 30,
      unit: 'percentunit',
      text: `At the current growth rate, the database on ${MEMBER} will exceed its quota within 24 hours.`,
      nextStep: `${command('plan')}, to see which objects use the space`,
      source: 'assumed: a day is enough time to react',
    },
    {
      name: 'EtcdDatabaseFragmented',
      title: 'Database file in use',
      severity: 'warning',
      value: `${IN_USE} / ${SIZE}`,
      comparison: '<',
      limit: limits.fragmentedShare.value,
      and: `${SIZE} > ${limits.fragmentedAbove.value}`,
      forMinutes: 60,
      unit: 'percentunit',
      text: `Only {{ $value | humanizePercentage }} of the database file on ${MEMBER} is in use.`,
      nextStep: command('runbook defragment'),
      source: limits.fragmentedShare.source,
    },
    {
      name: 'EtcdClientsReadTooMuch',
      title: 'Client traffic out',
      severity: 'warning',
      value: `rate(${COUNTERS.clientSentBytes}[5m])`,
      comparison: '>',
      limit: limits.clientBytesPerS.value,
      forMinutes: 10,
      unit: 'Bps',
      text: `${MEMBER} is sending {{ $value | humanize1024 }}B/s to clients.`,
      nextStep: DIAGNOSE,
      source: limits.clientBytesPerS.source,
    },
    {
      name: 'EtcdWatchBehind',
      title: 'Pending watch events',
      severity: 'warning',
      value: GAUGES.pendingEvents,
      comparison: '>',
      limit: limits.pendingEvents.value,
      forMinutes: 5,
      unit: 'short',
      text: `A client of ${MEMBER} is not keeping up with its watch.`,
      nextStep: DIAGNOSE,
      source: limits.pendingEvents.source,
    },
  ];
}
