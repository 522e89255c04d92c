import {
  countOf,
  type Band,
  type Evidence,
  type Facts,
  formatMs,
  isMeasured,
  type Latency,
  type Probe,
  type MeasuredRun,
  type Verdict,
} from '../results/run/index.ts';
import { confirmTimesMs } from './diagnosis/run/time-spent.ts';
import { DISK_METRICS, longestSyncMs, memberChecks } from './disk/members.ts';
import { longestProbedMs } from './disk/stored.ts';
import { bandOf } from './disk/percentile.ts';

/** What advice is based on. */
export interface Case {
  readonly run: MeasuredRun;
  readonly facts: Facts;
}

/** The disk latency that all advice uses: from the probe, or from the members' metrics if there is none or they show a fault that it missed. */
export interface DiskFigure {
  readonly band: Band;
  /** It is not certain whether the p99 is over the limit of a healthy disk. */
  readonly isUndecided: boolean;
  readonly evidence: Evidence;
}

export function diskFigure({ run }: Case): DiskFigure | undefined {
  const probed = run.disk && probedFigure(run.disk);
  const { walFsyncMs } = run.server;
  const { diskModel } = run.target;
  const verdict = memberChecks(run).find(({ id }) => id === 'wal-fsync')?.verdict;
  if (verdict === undefined || !isMeasured(walFsyncMs)) return probed;
  const isNews = verdict === 'fail' && (probed === undefined || probed.band === 'healthy' || probed.isUndecided);
  if (!isNews && (probed !== undefined || diskModel !== undefined)) return probed;
  const origin = diskModel === undefined ? 'from the members’ metrics' : `on the simulated disk ${diskModel}`;
  const text = `WAL fsync p99 ${formatMs(walFsyncMs.p99)}, ${origin}${interpolation(walFsyncMs)}`;
  return figure(walFsyncMs.p99, verdict, text, DISK_METRICS['wal-fsync']);
}

/** The longest sync that was the fault of the disk, in the probe or under load. */
export function longestSync(run: MeasuredRun): Timed {
  const value = longestSyncMs(run);
  const probed = run.disk && longestProbedSync(run.disk);
  if (probed !== undefined && probed.value > value) return probed;
  return { text: `A WAL fsync took up to ${formatMs(value)}`, metric: DISK_METRICS.stall, value, unit: 'ms' };
}

/** Evidence whose value is a time in ms. */
export type Timed = Evidence & { readonly value: number };

/** Slow syncs of an undecided probe do not count: they can come from other work on the machine. */
export function longestProbedSync(probe: Probe): Timed {
  const { verdict, path } = probe;
  const value = verdict === 'inconclusive' ? 0 : longestProbedMs(probe);
  return { text: `A sync on ${path} took ${formatMs(value)}`, metric: 'disk.walFsyncMs.max', value, unit: 'ms' };
}

export function probedFigure({ walFsyncMs, path, verdict }: Probe): DiskFigure | undefined {
  if (!isMeasured(walFsyncMs)) return undefined;
  const text = `fdatasync p99 ${formatMs(walFsyncMs.p99)} over ${countOf(walFsyncMs.count, 'sample')} on ${path}`;
  return figure(walFsyncMs.p99, verdict, text, 'disk.walFsyncMs.p99');
}

function figure(p99: number, verdict: Verdict, text: string, metric: string): DiskFigure {
  const evidence = { text, metric, value: p99, unit: 'ms' };
  return { band: bandOf(p99), isUndecided: verdict === 'inconclusive', evidence };
}

/** A note for percentiles that come from a server's own histogram, which has only a few buckets. */
export function interpolation(latency: Latency): string {
  return latency.buckets === undefined ? '' : ' (interpolated between histogram buckets)';
}

/** Whether the run measured the bundled cluster instead of etcd. */
export function isBundled(run: MeasuredRun): boolean {
  return run.target.kind === 'bundled';
}

export const BUNDLED_NOTE: Evidence = { text: 'Measured on the bundled cluster, which is not etcd' };

/** The measured peer round trip. The members' own metric counts only if they run on different machines. */
export function peerRtt({ run, facts }: Case): Timed | undefined {
  const given = facts.peerRtt;
  if (given !== undefined) {
    const flag = run.target.links?.rttMs === given.meanMs ? 'from --link-rtt-ms' : 'from --peer-rtt-ms';
    const source = { flag, probe: 'measured from here', metric: 'from the members’ metrics' };
    return rttEvidence(given.meanMs, source[given.source]);
  }
  const reads = run.target.kind === 'endpoints' ? confirmTimesMs(run) : [];
  // etcd's own figure includes the time that a busy member needs to answer, and it comes only every 30 s.
  if (reads.length > 1 && reads.length >= run.target.members) {
    const [leaderMs, farthestMs] = [Math.min(...reads), Math.max(...reads)];
    const meanMs = Math.max(leaderMs, farthestMs - leaderMs);
    return rttEvidence(meanMs, 'from reads that the leader confirmed');
  }
  const metric = run.server.peerRttMs;
  const remote = run.target.kind === 'endpoints' && run.target.colocated !== true;
  if (!remote || !isMeasured(metric)) return undefined;
  return rttEvidence(metric.mean, `from the members’ metrics${interpolation(metric)}`);
}

function rttEvidence(meanMs: number, origin: string): Timed {
  return {
    text: `Mean peer round trip ${formatMs(meanMs)}, ${origin}`,
    metric: 'facts.peerRtt.meanMs',
    value: meanMs,
    unit: 'ms',
  };
}
