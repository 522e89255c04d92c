/** Reads every member once a second, for runs and diagnoses: its metrics, the time of its answers, and what the kernel counts. */
import { setMaxListeners } from 'node:events';
import { Agent as HttpAgent } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import type { ByteString } from '../../../common/base/bytes.ts';
import type { Clock } from '../../../common/base/clock.ts';
import { definedOf } from '../../../common/base/defined.ts';
import { firstLine } from '../../../common/base/errors.ts';
import { pause } from '../../../common/platform/clock.ts';
import { type CountedThreads, type KernelCounters, watchKernel } from '../../host/processes.ts';
import type { ControlClient, TlsOptions } from '../control/index.ts';
import type { Member } from '../target.ts';
import { type Reading, readingOf } from './readings.ts';
import { fetchMetrics } from './source.ts';

export const INTERVAL_MS = 1_000;
/** A reading that is this late is still taken. Timeouts are whole seconds, so without it each would cost one more. */
const GRACE_MS = 100;

export interface SamplerOptions {
  readonly members: readonly Pick<Member, 'name' | 'metricsUrl' | 'pid'>[];
  /** Those of the first members. Of the others, only the metrics are read. */
  readonly endpoints: readonly string[];
  readonly control: ControlClient;
  readonly tls: TlsOptions | undefined;
  /** A key that the user may read. */
  readonly key: ByteString;
  /** The call that a member answers alone. Its status also tells alarms and the leader, but a database commit can delay it. */
  readonly ping: 'memberList' | 'status';
  /** If not, the metrics are asked for with the calls, which they can delay a little. */
  readonly asksMetricsLast: boolean;
  readonly callTimeoutMs: number;
  readonly metricsTimeoutMs: number;
  readonly countedThreads: CountedThreads;
  readonly clock: Clock;
  /** `index` is that of the member. */
  readonly onReading: (reading: Reading, index: number) => void;
}

interface MemberSampler {
  /** By member, from before the first call. */
  readonly kernelAtStart: readonly (KernelCounters | undefined)[];
  /** Resolves when every member has its first reading. */
  readonly started: Promise<unknown>;
  /** Reads every member a last time. */
  finish(): Promise<void>;
  /** Waits for no answer. A member that has owed one for a second gets a reading with `silentMs`. */
  abort(): Promise<void>;
}

interface Timed<Value> {
  readonly ms: number;
  readonly value?: Value;
  readonly error?: string;
}

export function sampleMembers(options: SamplerOptions): MemberSampler {
  const { members, endpoints, control, tls, key, clock, onReading } = options;
  const kernel = watchKernel(members, clock, options.countedThreads);
  const kernelAtStart = members.map((member) => kernel.read(member));
  // One connection for all readings: a TLS handshake each second would cost the member more than the answer.
  const agents = members.map(
    ({ metricsUrl }) =>
      new (metricsUrl.startsWith('https:') ? HttpsAgent : HttpAgent)({ keepAlive: true, maxSockets: 1 }),
  );
  const [ended, aborted] = [new AbortController(), new AbortController()];
  // Every member waits for the first, and every call listens to the second.
  setMaxListeners(0, ended.signal, aborted.signal);
  const limit = { timeoutMs: options.callTimeoutMs, signal: aborted.signal };

  /** An error, such as a missing permission, takes as long as an answer. */
  async function timed<Value>(ask: () => Promise<Value>): Promise<Timed<Value>> {
    const askedMs = clock.nowMs();
    try {
      return { value: await ask(), ms: clock.nowMs() - askedMs };
    } catch (error) {
      return { error: firstLine(error), ms: clock.nowMs() - askedMs };
    }
  }

  async function call(endpoint: string | undefined): Promise<[ping?: Timed<Reading['status']>, read?: Timed<unknown>]> {
    if (endpoint === undefined) return [];
    const at = control.at(endpoint);
    const list = (): Promise<undefined> => at.memberList({ linearizable: false }, limit).then(() => undefined);
    return Promise.all([
      timed<Reading['status']>(options.ping === 'status' ? () => at.status({}, limit) : list),
      // The leader confirms this read with a round trip to the others. Nothing is written to the log.
      timed(() => at.range({ key, countOnly: true }, limit)),
    ]);
  }

  async function read(index: number): Promise<void> {
    const member = members[index]!;
    const calls = call(endpoints[index]);
    if (options.asksMetricsLast) await calls;
    const askedMs = clock.nowMs();
    const metrics = await timed(() => fetchMetrics(member.metricsUrl, options.metricsTimeoutMs, tls, agents[index]));
    const [ping, confirmed] = await calls;
    const silentMs = aborted.signal.aborted ? clock.nowMs() - askedMs : undefined;
    if (silentMs !== undefined && (silentMs < INTERVAL_MS || (metrics.value ?? ping?.value) !== undefined)) return;
    const reading = {
      ...readingOf(member.name, askedMs + metrics.ms, metrics.value ?? ''),
      ...definedOf({ metricsError: metrics.error, status: ping?.value, kernel: kernel.read(member), silentMs }),
      answers: definedOf({ pingMs: ping?.ms, readMs: confirmed?.ms, answerMs: metrics.ms }),
    };
    onReading(reading, index);
  }

  const startMs = clock.nowMs();
  const firstReadings = members.map((_, index) => read(index));
  // A member that answers late is not asked again meanwhile, and does not delay the reading of the others.
  const loops = firstReadings.map(async (first, index) => {
    await first;
    for (let dueMs = startMs, isLast = false; !isLast; await read(index)) {
      dueMs += INTERVAL_MS * Math.max(1, Math.ceil((clock.nowMs() - GRACE_MS - dueMs) / INTERVAL_MS));
      await pause(clock, dueMs - clock.nowMs(), ended.signal);
      if (aborted.signal.aborted) return;
      isLast = ended.signal.aborted;
    }
  });
  const close = (): void => {
    kernel.stop();
    for (const agent of agents) agent.destroy();
  };
  const finish = async (): Promise<void> => {
    ended.abort();
    await Promise.all(loops).finally(close);
  };
  const abort = (): Promise<void> => {
    aborted.abort();
    close();
    return finish();
  };
  return { kernelAtStart, started: Promise.all(firstReadings), finish, abort };
}
