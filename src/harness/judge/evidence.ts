/** The figures of the disk and the network on which advice rests. */
import { isMeasured } from '../results/run/index.ts';
import type { Band, Facts, MeasuredRun, PeerRtt, Probe, Verdict } from '../results/run/index.ts';
import { linkRttMs } from './peer-rtt.ts';
import { bucketsOf } from './run/timeline.ts';
import { confirmTimesMs } from './run/time-spent.ts';
import { longestSyncMs, memberChecks } from './run/disks.ts';
import { longestProbedMs } from './disk/stored.ts';
import { bandOf } from './disk/percentile.ts';
import type { Ruling } from './ruling.ts';

/** What advice is based on. */
export interface Case {
  readonly run: MeasuredRun;
  readonly facts: Facts;
}

/** A time in ms. `isInterpolated`: from a server's own histogram, which has only a few buckets. */
export type Timed = { readonly measured: number } & (
  | Ruling<'probed-p99', { samples: number; path: string }>
  | Ruling<'members-p99', { diskModel: string | undefined; isInterpolated: boolean }>
  | Ruling<'probed-longest', { path: string }>
  | Ruling<'members-longest'>
  | Ruling<'rtt', { origin: PeerRtt['source'] | 'links' | 'reads'; isInterpolated?: boolean }>
  | Ruling<'probed-rtt', { address: string; rtt: PeerRtt; peers: number }>
);

/** The disk latency that all advice uses: from the probe, or from the members' metrics if there is none or they show a fault that it missed. */
export interface DiskFigure {
  readonly band: Band;
  /** It is not certain whether the p99 is over the limit of a healthy disk. */
  readonly isUndecided: boolean;
  readonly evidence: Timed;
}

export function diskFigure({ run }: Case): DiskFigure | undefined {
  const probed = run.disk && probedFigure(run.disk);
  const { walFsyncMs } = run.server;
  const { diskModel } = run.target;
  const verdict = memberChecks(run).find(({ id }) => id === 'wal-fsync')?.verdict;
  if (verdict === undefined || !isMeasured(walFsyncMs)) return probed;
  const isNews = verdict === 'fail' && (probed === undefined || probed.band === 'healthy' || probed.isUndecided);
  if (!isNews && (probed !== undefined || diskModel !== undefined)) return probed;
  const isInterpolated = walFsyncMs.buckets !== undefined;
  return figure(verdict, { id: 'members-p99', measured: walFsyncMs.p99, diskModel, isInterpolated });
}

/** The longest sync that was the fault of the disk, in the probe or under load. */
export function longestSync(run: MeasuredRun): Timed {
  const measured = longestSyncMs(run);
  const probed = run.disk && longestProbedSync(run.disk);
  return probed !== undefined && probed.measured > measured ? probed : { id: 'members-longest', measured };
}

/** Slow syncs of an undecided probe do not count: they can come from other work on the machine. */
export function longestProbedSync(probe: Probe): Timed {
  const { verdict, path } = probe;
  return { id: 'probed-longest', measured: verdict === 'inconclusive' ? 0 : longestProbedMs(probe), path };
}

export function probedFigure({ walFsyncMs, path, verdict }: Probe): DiskFigure | undefined {
  if (!isMeasured(walFsyncMs)) return undefined;
  return figure(verdict, { id: 'probed-p99', measured: walFsyncMs.p99, samples: walFsyncMs.count, path });
}

function figure(verdict: Verdict, evidence: Timed): DiskFigure {
  return { band: bandOf(evidence.measured), isUndecided: verdict === 'inconclusive', evidence };
}

export function isOnOneMachine({ target }: MeasuredRun): boolean {
  return target.kind !== 'endpoints' || target.colocated === true;
}

/** The measured peer round trip. The members' own metric counts only if they run on different machines. */
export function peerRtt({ run, facts }: Case): Timed | undefined {
  if (facts.peerRtt !== undefined) {
    const { meanMs, source } = facts.peerRtt;
    const isOfLinks = source === 'flag' && run.target.links?.rttMs === meanMs;
    return { id: 'rtt', measured: meanMs, origin: isOfLinks ? 'links' : source };
  }
  const reads = run.target.kind === 'endpoints' ? confirmTimesMs(run) : [];
  // etcd's own figure includes the time that a busy member needs to answer, and it comes only every 30 s.
  if (reads.length > 1 && reads.length >= run.target.members) {
    const [leaderMs, farthestMs] = [Math.min(...reads), Math.max(...reads)];
    return { id: 'rtt', measured: Math.max(leaderMs, farthestMs - leaderMs), origin: 'reads' };
  }
  const metric = run.server.peerRttMs;
  if (isOnOneMachine(run) || !isMeasured(metric)) return undefined;
  const isInterpolated = metric.buckets !== undefined;
  const measured = isInterpolated ? linkRttMs(bucketsOf(metric)) : metric.mean;
  return { id: 'rtt', measured, origin: 'metric', isInterpolated };
}
