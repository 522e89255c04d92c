/** Samples every member and this host once per second. Read-only. */
import type { Clock } from '../../../../common/base/clock.ts';
import { pause } from '../../../../common/platform/clock.ts';
import { UNINTERRUPTIBLE } from '../../../../common/platform/interrupt.ts';
import { connectControl, type ControlOptions } from '../../../measure/cluster/control/index.ts';
import { INTERVAL_MS, sampleMembers } from '../../../measure/cluster/metrics/sampler.ts';
import type { RunningCluster } from '../../../measure/cluster/running/read-cluster.ts';
import { hostTree } from '../../../measure/host/index.ts';
import { watchHost } from '../../../measure/host/host-watch.ts';
import { READ_TIMEOUT_MS, type MemberSample, type Timeline } from '../../../results/diagnosis/timeline.ts';
import { createSampleConverter } from './changes.ts';
import { findMembers, endpointProblems } from './members.ts';

/** Longer than the stalls and elections that a diagnosis looks for. */
const RESPONSE_TIMEOUT_MS = 10_000;
/** Extra retention, because members are sampled at slightly different times. */
const KEEP_MARGIN_S = 5;
/** A key that sorts before all real keys. */
const NO_KEY = '\0';

export interface WatchOptions {
  readonly connection: ControlOptions;
  readonly durationS: number;
  readonly clock: Clock;
  /** Discards older samples, so that an endless watch uses bounded memory. */
  readonly keepS?: number;
  /** Ends the watch early. The samples taken so far are still used. */
  readonly signal: AbortSignal;
  /** Called before the first sample, with the cluster unless only its stored data could be read, and what is wrong with any endpoint. */
  readonly onConnected?: (cluster: RunningCluster | undefined, skipped: readonly string[]) => void;
  /** Called every second with the timeline so far. */
  readonly onSecond?: (timeline: Timeline) => void;
}

/** Resolves after `durationS`. Throws OperationError if no member responds at the start. */
export async function watchCluster(options: WatchOptions): Promise<Timeline> {
  const { connection, durationS, keepS = Infinity, clock, signal, onSecond } = options;
  const tree = hostTree();
  const { members: watched, cluster } = await findMembers(connection, tree);
  const members = watched.map(({ info }) => info);
  const endpoints = watched.map(({ endpoint }) => endpoint);
  const found = {
    skipped: cluster ? endpointProblems(cluster, members) : [],
    notStarted: (cluster?.members ?? []).flatMap(({ name, role }) => (role === 'not-started' ? name : [])),
  };
  options.onConnected?.(cluster, found.skipped);
  signal.throwIfAborted();
  // The sampler cancels its own calls, and so does not record them as a member's errors.
  const control = connectControl({
    ...connection,
    endpoints: endpoints.flatMap((endpoint) => endpoint ?? []),
    signal: UNINTERRUPTIBLE,
  });
  const samples: MemberSample[] = [];
  const startedAt = new Date(clock.wallMs()).toISOString();
  const startMs = clock.nowMs();
  const second = (): number => (clock.nowMs() - startMs) / 1_000;
  const machine = watchHost({ tree, clock, members, second });
  const timeline = (): Timeline => ({
    startedAt,
    durationS: second(),
    members,
    samples,
    machine: machine.samples,
    ...found,
  });
  const sampler = sampleMembers({
    members: watched.map(({ info, ...source }) => ({ ...source, name: info.name, pid: info.local?.pid })),
    endpoints,
    control,
    tls: connection.tls,
    key: NO_KEY,
    ping: 'status',
    // Without a leader the read hangs, which must not delay the scrape that would reveal a stall.
    asksMetricsLast: false,
    callTimeoutMs: READ_TIMEOUT_MS,
    metricsTimeoutMs: RESPONSE_TIMEOUT_MS,
    countedThreads: 'all threads',
    clock,
    onReading: (reading, i) => samples.push(toSample[i]!(reading, second())),
  });
  const toSample = watched.map(({ metricsUrl }, i) => createSampleConverter(metricsUrl, sampler.kernelAtStart[i]));
  try {
    while (!signal.aborted && second() < durationS) {
      const nextMs = Math.min(INTERVAL_MS, durationS * 1_000 - second() * 1_000);
      await pause(clock, nextMs, signal);
      for (const list of [samples, machine.samples]) {
        while (list[0] !== undefined && list[0].t < second() - keepS - KEEP_MARGIN_S) list.shift();
      }
      onSecond?.(timeline());
    }
    return timeline();
  } finally {
    const aborted = sampler.abort();
    machine.stop();
    control.close();
    await aborted;
  }
}

/** Returns the last `seconds` of a timeline, with times relative to the new start. */
export function lastSeconds(timeline: Timeline, seconds: number): Timeline {
  const from = timeline.durationS - seconds;
  if (from <= 0) return timeline;
  const cut = <T extends { readonly t: number }>(samples: readonly T[]): T[] =>
    samples.filter(({ t }) => t > from).map((sample) => ({ ...sample, t: sample.t - from }));
  return {
    ...timeline,
    startedAt: new Date(Date.parse(timeline.startedAt) + from * 1_000).toISOString(),
    durationS: seconds,
    samples: cut(timeline.samples),
    machine: cut(timeline.machine),
  };
}
