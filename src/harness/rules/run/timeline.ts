/** Converts a run's stored samples to the timeline that the diagnosis rules take. */
import { definedOf } from '../../../common/base/defined.ts';
import type { MemberSample, Timeline } from '../../results/diagnosis/timeline.ts';
import type { Buckets } from '../../results/run/buckets.ts';
import type { Latency, MeasuredRun, RunSample } from '../../results/run/index.ts';
import { fullestMember } from '../cluster.ts';
import { cpuWaits, type CpuWait } from '../cpu-waits.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import { ALL_MEMBERS, memberAtQuota, memberWithoutSpace, runMembers } from './members.ts';

/** Builds a timeline from the samples in `selectedSamples`. Database size, fsyncs and commits always cover the whole run. */
export function runTimeline(run: MeasuredRun, selectedSamples: readonly RunSample[]): Timeline {
  const { startedAt, durationS, server, target, total, events = [], samples: all = [] } = run;
  const disks = server.members ?? [{ ...server, name: ALL_MEMBERS }];
  const alarmed = memberWithoutSpace(run);
  const alarmedName = alarmed && (alarmed.sampledAs ?? alarmed.name);
  const names = [
    ...new Set([
      ...all.map(({ member }) => member),
      ...disks.map(({ name }) => name),
      ...(alarmedName ? [alarmedName] : []),
    ]),
  ];
  // etcd also returns this code for too many requests, so check the quota too.
  const isFull = memberAtQuota(run) !== undefined && total.errorsByCode?.['RESOURCE_EXHAUSTED'] !== undefined;
  const fullest = fullestMember(runMembers(run));
  const samples = (names.length === 0 ? [fullest?.name ?? ALL_MEMBERS] : names).flatMap((member): MemberSample[] => {
    const disk = disks.find(({ name }) => name === member);
    const taken = selectedSamples
      .filter((sample) => sample.member === member)
      .map((sample) => withSilence(memberSample(sample, run), sample, run));
    const { database } =
      target.memberList?.find(({ sampledAs, name }) => (sampledAs ?? name) === member) ?? fullest ?? {};
    const whole = definedOf({
      syncs: disk && toBuckets(disk.walFsyncMs),
      commits: disk && toBuckets(disk.backendCommitMs),
      databaseBytes: database?.fileBytes || undefined,
      inUseBytes: database?.inUseBytes,
      quotaBytes: database?.quotaBytes,
      alarms: (alarmed ? member === alarmedName : isFull) ? ['NOSPACE'] : [],
      leaderChanges: server.leaderChanges ?? undefined,
    });
    const last = { member, t: 0, seconds: 0, answerMs: 0, ...taken.pop(), ...whole };
    const lastSign = events.findLast((event) => event.member === member && event.kind.startsWith('member-'));
    const isGone = lastSign?.kind === 'member-down';
    return [...taken, last, ...(isGone ? [{ member, t: durationS, seconds: 0, answerMs: null }] : [])];
  });
  const { heartbeatIntervalMs: heartbeatMs, electionTimeoutMs: electionMs } = target.settings ?? {};
  const timeouts = definedOf({ heartbeatMs, electionMs });
  const members = [...new Set(samples.map(({ member }) => member))].map((name) => ({
    name,
    endpoint: name === ALL_MEMBERS ? '' : name,
    ...timeouts,
    ...(runWaits(run).some(({ member }) => member === name) && { local: { pid: 0, disks: [], ...timeouts } }),
  }));
  return { startedAt, durationS, members, samples: samples.sort((a, b) => a.t - b.t), machine: [] };
}

/** The sampler waits this long for a member's metrics. A shorter gap is a failed scrape, not a stall. */
const MIN_SILENCE_S = 5;

/** A member that comes back without a restart was stalled since its previous sample, however fast it responds now. */
function withSilence(sample: MemberSample, { metrics }: RunSample, { events = [] }: MeasuredRun): MemberSample {
  const silentS = sample.seconds - 1;
  if (silentS < MIN_SILENCE_S || metrics['restarts']) return sample;
  const isBack = events.some(
    ({ kind, member, t }) => kind === 'member-up' && member === sample.member && t === sample.t,
  );
  return isBack ? { ...sample, answerMs: Math.max(sample.answerMs!, 1_000 * silentS) } : sample;
}

/** All samples of a run, with what they show about restarts and the leader. A member that goes down gets an unanswered one. */
export function runSamples(run: MeasuredRun): MemberSample[] {
  const { samples = [], events = [] } = run;
  const stalls = events.filter(({ kind, call }) => kind === 'slow-fsync' && call === undefined);
  const answered = samples.map((sample) => ({
    ...memberSample(sample, run),
    ...('hasLeader' in sample.metrics && { hasLeader: sample.metrics['hasLeader'] === 1 }),
    isRestarted: sample.metrics['restarts'] === 1,
    longestSyncMs: stalls.find(({ member, t }) => member === sample.member && t === sample.t)?.durationMs ?? 0,
  }));
  const unanswered = events.flatMap(({ kind, member = ALL_MEMBERS, t }) =>
    kind === 'member-down' ? { member, t, seconds: 0, answerMs: null } : [],
  );
  return [...answered, ...unanswered].sort((a, b) => a.t - b.t);
}

/** Caches CPU waits, which most rules need. */
const waitsCache = new WeakMap<readonly RunSample[], CpuWait[]>();

export function runWaits(run: MeasuredRun): CpuWait[] {
  const { samples = [] } = run;
  return waitsCache.getOrInsertComputed(samples, () => cpuWaits(samples.map((sample) => memberSample(sample, run))));
}

function memberSample({ member, t, spanS: seconds = 1, metrics }: RunSample, run: MeasuredRun): MemberSample {
  const { answerMs = 0, pingMs, readMs, isLeader, leaderSilentMs, lagMs, handovers } = metrics;
  const counted = (name: string): number => (metrics[`${name}PerS`] ?? 0) * seconds;
  return {
    member,
    t,
    seconds,
    // Metrics are scraped after the other calls.
    answerMs: answerMs + (pingMs ?? 0),
    ...definedOf({
      statusMs: pingMs,
      readMs,
      leaderSilentMs,
      lagMs,
      handovers,
      process: processStats(metrics, seconds, run),
    }),
    isLeader: isLeader === 1,
    lateHeartbeats: Math.round(counted('heartbeatFailures')),
    slowRequests: Math.round(counted('slowApplies')),
    sentBytes: counted('clientSentBytes'),
    ranges: counted('reads'),
  };
}

/** Returns the kernel's process statistics, or undefined for a remote member. */
function processStats(
  metrics: RunSample['metrics'],
  seconds: number,
  { target }: MeasuredRun,
): MemberSample['process'] {
  const { cpuDeniedPercent, cpuPercent = 0, cpuWaitMeanMs = 0, cpuWaitsPerS, usedCpus = cpuPercent / 100 } = metrics;
  if (cpuDeniedPercent === undefined) return undefined;
  const perS = (name: string): number | undefined => metrics[name] && metrics[name] * seconds;
  const percent = (name: string): number => (perS(`cpu${name}Percent`) ?? 0) / 100;
  return {
    isStopped: false,
    // A bundled member is single-threaded.
    isSaturated: target.kind === 'bundled' && cpuPercent >= DEFAULT_THRESHOLDS.cpuBusy.value,
    ranS: usedCpus * seconds,
    waitedS:
      cpuWaitsPerS === undefined
        ? percent('Denied') - percent('Stopped')
        : (perS('cpuWaitsPerS')! * cpuWaitMeanMs) / 1000,
    throttledS: percent('Throttled'),
    stolenS: percent('Stolen'),
    pausedS: percent('Paused'),
    stoppedS: percent('Stopped') - percent('Stolen'),
    ...definedOf({ waits: perS('cpuWaitsPerS'), idleS: perS('idleCpus'), majorFaults: perS('majorFaultsPerS') }),
    ...definedOf({ otherProgramsS: perS('otherProgramsCpus') }),
  };
}

export function toBuckets({ buckets = [], count, mean }: Latency): Buckets {
  const bounds = buckets.map(({ leMs, count }) => ({ leS: (leMs ?? Infinity) / 1_000, count }));
  return { bounds, count, sumS: (count * (mean ?? 0)) / 1_000 };
}
