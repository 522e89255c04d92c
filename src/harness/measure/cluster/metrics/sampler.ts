/** Samples every member once per second for runs and diagnoses: metrics, response times and kernel counters. */
import { setMaxListeners } from 'node:events';
import { Agent as HttpAgent } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import type { ByteString } from '../../../../common/base/bytes.ts';
import type { Clock } from '../../../../common/base/clock.ts';
import { definedOf } from '../../../../common/base/defined.ts';
import { firstLine } from '../../../../common/base/errors.ts';
import { pause } from '../../../../common/platform/clock.ts';
import { UNINTERRUPTIBLE } from '../../../../common/platform/interrupt.ts';
import { type CountedThreads, type KernelCounters, watchKernel } from '../../host/processes.ts';
import type { ControlClient, Endpoint, TlsOptions } from '../control/index.ts';
import { usesTls } from '../http.ts';
import { type Reading, parseReading } from './readings.ts';
import { fetchMemberMetrics, fetchMetrics, memberScraper, type MetricsSource } from './source.ts';
import { LeaderWatch } from './leader-watch.ts';

export const INTERVAL_MS = 1_000;
/** A sample that is this late is still taken. Timeouts are whole seconds, so each would otherwise cost an extra second. */
const GRACE_MS = 100;

export interface SamplerOptions {
  readonly members: readonly (MetricsSource & { readonly name: string; readonly pid?: number | undefined })[];
  /** The endpoint of each of `members`. Of a member without one, only the metrics are read. */
  readonly endpoints: readonly (string | Endpoint | undefined)[];
  readonly control: ControlClient;
  readonly tls: TlsOptions | undefined;
  /** A key that the user may read. */
  readonly key: ByteString;
  /** The member-local call to time. Status also reports alarms and the leader, but a backend commit can delay it. */
  readonly ping: 'memberList' | 'status';
  /** Scrape after the calls finish. Otherwise the scrape runs concurrently, and can delay them slightly. */
  readonly asksMetricsLast: boolean;
  readonly callTimeoutMs: number;
  readonly metricsTimeoutMs: number;
  readonly countedThreads: CountedThreads;
  readonly readPausedS?: (() => number) | undefined;
  readonly clock: Clock;
  /** `index` is the member's position in `members`. */
  readonly onReading: (reading: Reading, index: number) => void;
}

interface MemberSampler {
  /** Kernel counters of each member before the first call. */
  readonly kernelAtStart: readonly (KernelCounters | undefined)[];
  /** Resolves when every member has its first reading. */
  readonly started: Promise<unknown>;
  /** Waits for a silent leader, and takes a final reading of every member. */
  finish(): Promise<void>;
  /** Stops without waiting. A member that has been unresponsive for a second gets a reading with `silentMs`. */
  abort(): Promise<void>;
}

interface Timed<Value> {
  readonly ms: number;
  readonly value?: Value;
  readonly error?: string;
}

export function sampleMembers(options: SamplerOptions): MemberSampler {
  const { members, endpoints, control, tls, key, clock, onReading } = options;
  const kernel = watchKernel(members, clock, options.countedThreads, options.readPausedS);
  const kernelAtStart = members.map((member) => kernel.read(member));
  // Reuse one connection per member. A TLS handshake every second would cost the member more than the scrape.
  const agents = members.map(
    ({ metricsUrl }) => new (usesTls(metricsUrl) ? HttpsAgent : HttpAgent)({ keepAlive: true, maxSockets: 1 }),
  );
  const ended = new AbortController();
  const aborted = new AbortController();
  // Every member loop listens to `ended`, and every call to `aborted`.
  setMaxListeners(0, ended.signal, aborted.signal);
  const limit = { timeoutMs: options.callTimeoutMs, signal: aborted.signal };

  const scrapers = members.map((member, i) => memberScraper(member, agents[i]));
  const scrape = (index: number): Promise<string> =>
    scrapers[index]!(() => {
      // `abort` ends a request in flight by destroying its agent.
      aborted.signal.throwIfAborted();
      const access = { tls, signal: UNINTERRUPTIBLE };
      return fetchMetrics(members[index]!.metricsUrl, options.metricsTimeoutMs, access, agents[index]);
    });

  // Several members can share an endpoint, so the leader watch knows them by name.
  const indexOf = (name: string): number => members.findIndex((member) => member.name === name);
  const leader = new LeaderWatch({
    control: { at: (name) => control.at(endpoints[indexOf(name)]!) },
    scrape: (name) =>
      fetchMemberMetrics(members[indexOf(name)]!, options.metricsTimeoutMs, { tls, signal: aborted.signal }).then(
        (text) => parseReading(name, clock.nowMs(), text),
        () => undefined,
      ),
    key,
    clock,
    signal: ended.signal,
  });

  /** Times errors too, because an error such as "permission denied" takes as long as a response. */
  async function timed<Value>(ask: () => Promise<Value>): Promise<Timed<Value>> {
    const askedMs = clock.nowMs();
    try {
      return { value: await ask(), ms: clock.nowMs() - askedMs };
    } catch (error) {
      return { error: firstLine(error), ms: clock.nowMs() - askedMs };
    }
  }

  async function call(
    endpoint: string | Endpoint | undefined,
  ): Promise<[ping?: Timed<Reading['status']>, read?: Timed<unknown>]> {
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
    const metrics = await timed(() => scrape(index));
    const [ping, confirmed] = await calls;
    const silentMs = aborted.signal.aborted ? clock.nowMs() - askedMs : undefined;
    if (silentMs !== undefined && (silentMs < INTERVAL_MS || (metrics.value ?? ping?.value) !== undefined)) return;
    const parsed = parseReading(member.name, askedMs + metrics.ms, metrics.value ?? '');
    const isWatched = members.length > 1 && endpoints[index] && (metrics.value ?? ping?.value) !== undefined;
    if (isWatched && parsed.values.isLeader === 1) leader.follow(member.name);
    const wait = isWatched ? leader.take(member.name) : undefined;
    const status = isFrom(member, ping?.value) ? ping?.value : undefined;
    const reading = {
      ...parsed,
      ...definedOf({ metricsError: metrics.error, status, kernel: kernel.read(member), silentMs }),
      answers: definedOf({ pingMs: ping?.ms, readMs: confirmed?.ms, answerMs: metrics.ms, ...wait }),
    };
    onReading(reading, index);
  }

  /** Behind a load balancer, finding the member takes several connections, which must not count as its latency. */
  async function findAndRead(index: number): Promise<void> {
    const endpoint = endpoints[index];
    const isPinned = typeof endpoint === 'object' && endpoint.memberId !== undefined;
    if (isPinned) await timed(() => control.at(endpoint).status({}, limit));
    if (members[index]!.isShared) await timed(() => scrape(index));
    return read(index);
  }

  const startMs = clock.nowMs();
  const firstReadings = members.map((_, index) => findAndRead(index));
  // Each member has its own loop, so a slow member gets no overlapping requests and does not delay the others.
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
  const end = async (): Promise<void> => {
    ended.abort();
    await Promise.all(loops).finally(close);
  };
  const abort = (): Promise<void> => {
    aborted.abort();
    close();
    return end();
  };
  const finish = (): Promise<void> => leader.settled().then(end);
  return { kernelAtStart, started: Promise.all(firstReadings), finish, abort };
}

function isFrom({ id }: MetricsSource, status: Reading['status']): boolean {
  return id === undefined || status?.header?.memberId.toString(16) === id;
}
