/** Samples member metrics into a run's MemberLog. */
import { definedOf } from '../../../../common/base/defined.ts';
import { type Interrupt, onInterrupt } from '../../../../common/platform/interrupt.ts';
import type { Endpoint } from '../../cluster/control/index.ts';
import type { Reading } from '../../cluster/metrics/readings.ts';
import { INTERVAL_MS, sampleMembers, type SamplerOptions } from '../../cluster/metrics/sampler.ts';
import { MemberLog } from './member-log.ts';

const PROBE_OPTIONS = {
  // The latency of these calls is split into network and queueing time, so neither a commit nor a metrics scrape may delay
  // them.
  ping: 'memberList',
  asksMetricsLast: true,
  // Must be shorter than the sampling interval.
  callTimeoutMs: 900,
  // A member that responds within this time is slow, but not down. Source: assumed, etcd's request timeout.
  metricsTimeoutMs: 5_000,
} as const;
/** A healthy member responds within this time. */
const ROUND_MS = 100;

export interface Sampler {
  readonly log: MemberLog;
  stop(): Promise<void>;
}

interface Options extends Omit<SamplerOptions, keyof typeof PROBE_OPTIONS | 'onReading'> {
  /** Abandons the requests to unresponsive members. */
  readonly signal: Interrupt;
  /** Number of CPUs available to a local member. */
  readonly processorsPerMember: number;
  /** When the run starts (CLOCK_MONOTONIC): second 0 of samples and events. */
  readonly startMs: number;
  /** Called every second with the latest reading of each member, even if no member responds. */
  readonly onRound: (latest: readonly Reading[]) => void;
}

/** Starts sampling, and resolves after the first round. */
export async function startSampler({ startMs, processorsPerMember, onRound, ...options }: Options): Promise<Sampler> {
  const { clock, control, endpoints } = options;
  const log = new MemberLog(startMs, processorsPerMember);
  const firstRoundMs = clock.nowMs() + ROUND_MS;
  const termReads = new Map<string, Promise<void>>();
  // No metric has the term. If it cannot be read, etcd's counter of leader changes stands in.
  const readTerm = async (member: string, endpoint: string | Endpoint): Promise<void> => {
    const limit = { timeoutMs: PROBE_OPTIONS.callTimeoutMs };
    const list = await control
      .at(endpoint)
      .memberList({ linearizable: false }, limit)
      .catch(() => undefined);
    if (list?.header?.raftTerm) log.addTerm(member, list.header.raftTerm);
  };
  const sampler = sampleMembers({
    ...options,
    ...PROBE_OPTIONS,
    onReading: (reading, index) => {
      const { member } = reading;
      record(reading, log);
      const endpoint = endpoints[index];
      if (endpoint !== undefined && log.needsTerm(member)) termReads.set(member, readTerm(member, endpoint));
    },
  });
  const endRound = (): void => onRound([...log.readings.values()].flatMap((list) => list.slice(-1)));
  const stopListening = onInterrupt(options.signal, () => void sampler.abort());
  await sampler.started;
  endRound();
  const untilNextMs = (): number => INTERVAL_MS - ((clock.nowMs() - firstRoundMs) % INTERVAL_MS);
  let timer = clock.after(untilNextMs(), function again(): void {
    timer = clock.after(untilNextMs(), again);
    endRound();
  });
  let stopping: Promise<void> | undefined;
  const stop = (): Promise<void> => {
    timer.cancel();
    return (stopping ??= sampler
      .finish()
      .then(() => Promise.all(termReads.values()))
      .finally(stopListening)
      .then(endRound));
  };
  return { log, stop };
}

function record(reading: Reading, log: MemberLog): void {
  const { member, atMs, values, kernel, metricsError } = reading;
  const t = log.secondOf(atMs);
  if (metricsError !== undefined) {
    // A member that never served metrics is not down.
    if (!log.readings.has(member) || log.unresponsive.has(member)) return;
    log.unresponsive.add(member);
    return log.addEvent({ t, kind: 'member-down', member, text: '/metrics is not responding' });
  }
  if (log.unresponsive.delete(member))
    log.addEvent({ t, kind: 'member-up', member, text: '/metrics is responding again' });
  // For a local member, prefer the kernel's counters to those that the member reports.
  const own = definedOf({ cpuSeconds: kernel?.cpuSeconds, rssBytes: kernel?.rssBytes });
  log.addReading({ ...reading, values: { ...values, ...own }, isRemote: kernel === undefined });
}
