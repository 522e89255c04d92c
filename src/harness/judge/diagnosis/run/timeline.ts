/** What a run saw of its members, as a diagnosis reads it. */
import { definedOf } from '../../../../common/base/defined.ts';
import type { Buckets } from '../../../results/run/buckets.ts';
import type { Latency, MeasuredRun, MemberSample as RunSample } from '../../../results/run/index.ts';
import type { MemberSample, Timeline } from '../../../results/diagnosis/timeline.ts';

/** `slow` are the samples to look at. The size of the database and the syncs are those of the whole run. */
export function timelineOf(run: MeasuredRun, slow: readonly RunSample[]): Timeline {
  const { startedAt, durationS, server, target, events = [], warnings = [], samples: all = [] } = run;
  const names = [...new Set([...all.map(({ member }) => member), ...(server.members ?? []).map(({ name }) => name)])];
  // etcd's answer to every write while the alarm is on. Its error code has other causes too.
  const isFull = warnings.some(({ text }) => /database space exceeded|NOSPACE/.test(text));
  const samples = (names.length === 0 ? ['the cluster'] : names).flatMap((member): MemberSample[] => {
    const own = events.filter((event) => event.member === member);
    const syncs = server.members?.find(({ name }) => name === member)?.walFsyncMs;
    const taken = slow.filter((sample) => sample.member === member).map(sampleOf);
    const whole = definedOf({
      syncs: syncs && bucketsOf(syncs),
      databaseBytes: server.dbSizeBytes ?? undefined,
      quotaBytes: target.settings?.quotaBackendBytes,
      alarms: isFull ? ['NOSPACE'] : [],
      leaderChanges: server.leaderChanges ?? undefined,
    });
    const last = { member, t: 0, seconds: 0, answerMs: 0, ...taken.pop(), ...whole };
    const isGone = own.findLast(({ kind }) => kind.startsWith('member-'))?.kind === 'member-down';
    return [...taken, last, ...(isGone ? [{ member, t: durationS, seconds: 0, answerMs: null }] : [])];
  });
  const members = [...new Set(samples.map(({ member }) => member))].map((name) => ({
    name,
    endpoint: name,
    ...definedOf({ electionMs: target.settings?.electionTimeoutMs }),
    ...(isLocal(run, name) && { local: { pid: 0, disks: [] } }),
  }));
  return { startedAt, durationS, members, samples: samples.sort((a, b) => a.t - b.t), machine: [] };
}

/** Whether the kernel told how long the member waited for a CPU. */
export function isLocal({ samples = [] }: MeasuredRun, name: string | undefined): boolean {
  return samples.some(({ member, metrics }) => member === name && 'cpuDeniedPercent' in metrics);
}

function sampleOf({ member, t, spanS: seconds = 1, metrics }: RunSample): MemberSample {
  const { answerMs = 0, pingMs, readMs, isLeader, cpuWaitMeanMs, cpuThrottledPercent = 0 } = metrics;
  const counted = (name: string): number => (metrics[`${name}PerS`] ?? 0) * seconds;
  const waits = counted('cpuWaits');
  return {
    member,
    t,
    seconds,
    // The metrics are asked for after the other calls.
    answerMs: answerMs + (pingMs ?? 0),
    ...definedOf({ statusMs: pingMs, readMs }),
    isLeader: isLeader === 1,
    lateHeartbeats: Math.round(counted('heartbeatFailures')),
    sentBytes: counted('clientSentBytes'),
    ranges: counted('reads'),
    ...(cpuWaitMeanMs !== undefined && {
      process: {
        isStopped: false,
        waits,
        waitedS: (waits * cpuWaitMeanMs) / 1_000,
        throttledS: (seconds * cpuThrottledPercent) / 100,
      },
    }),
  };
}

function bucketsOf({ buckets = [], count, mean }: Latency): Buckets {
  const bounds = buckets.map(({ leMs, count }) => ({ leS: (leMs ?? Infinity) / 1_000, count }));
  return { bounds, count, sumS: (count * (mean ?? 0)) / 1_000 };
}
