/** Reads every member once a second, and this machine, without writing anything. */
import { setMaxListeners } from 'node:events';
import { Agent as HttpAgent } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import type { Clock } from '../../common/base/clock.ts';
import { definedOf } from '../../common/base/defined.ts';
import { firstLine } from '../../common/base/errors.ts';
import { pause } from '../../common/platform/clock.ts';
import { connectControl, type ControlClient, type ControlOptions } from '../cluster/control/index.ts';
import { alarmsIn, findMembers, urlOf } from '../cluster/members.ts';
import { readingOf, type Reading } from '../cluster/metrics/readings.ts';
import { fetchMetrics, findMetricsUrl } from '../cluster/metrics/source.ts';
import { hostTree, type Tree } from '../host/index.ts';
import { installationAt } from '../host/installation.ts';
import { formatMs } from '../results/run/index.ts';
import { processWatch, watchMachine } from '../host/machine.ts';
import { READ_TIMEOUT_MS, type MemberSample, type Timeline } from '../results/diagnosis/timeline.ts';
import type { MemberInfo } from '../results/diagnosis/schema.ts';
import { sampleBetween } from './changes.ts';

const INTERVAL_MS = 1_000;
/** Longer than the pauses and elections that a diagnosis looks for. */
const ANSWER_TIMEOUT_MS = 10_000;
/** Members are read at different instants. */
const KEEP_MARGIN_S = 5;
/** Below all keys that anybody uses. */
const NO_KEY = '\0';

export interface WatchOptions {
  readonly connection: ControlOptions;
  readonly durationS: number;
  readonly clock: Clock;
  /** Forgets what is older, for a watch without an end. */
  readonly keepS?: number;
  /** Ends the watch early. What was read until then counts. */
  readonly signal: AbortSignal;
  /** Called every second with all that was read until now. */
  readonly onSecond?: (timeline: Timeline) => void;
}

/** Resolves when the time is over. Throws OperationError if no member answers at the start. */
export async function watchCluster(options: WatchOptions): Promise<Timeline> {
  const { connection, durationS, keepS = Infinity, clock, signal, onSecond } = options;
  const tree = hostTree();
  const members = await findMembers(connection, tree);
  const metricsUrls = await Promise.all(
    members.map(({ id, endpoint }) => {
      const url = urlOf(endpoint, connection.tls !== undefined);
      return findMetricsUrl({ id, url }, connection, installationAt(tree, url));
    }),
  );
  const control = connectControl({ ...connection, endpoints: members.map(({ endpoint }) => endpoint) });
  const samples: MemberSample[] = [];
  const startedAt = new Date(clock.wallMs()).toISOString();
  const startMs = clock.nowMs();
  const second = (): number => (clock.nowMs() - startMs) / 1_000;
  const machine = watchMachine({ tree, clock, members, second });
  const timeline = (): Timeline => ({ startedAt, durationS: second(), members, samples, machine: machine.samples });
  const ended = new AbortController();
  // Every call to every member listens to it.
  setMaxListeners(0, ended.signal);
  const watch = { connection, control, clock, tree, second, samples, signal: ended.signal };
  const readers = members.map((member, i) => readMember(member, metricsUrls[i]!, watch));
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
    ended.abort();
    machine.stop();
    control.close();
    await Promise.all(readers);
  }
}

/** What the readers of all members share. */
interface Watch extends Pick<WatchOptions, 'connection' | 'clock' | 'signal'> {
  readonly control: ControlClient;
  readonly tree: Tree;
  readonly second: () => number;
  readonly samples: MemberSample[];
}

/** Reads one member until `signal` aborts. A member that answers late does not delay the reading of others. */
async function readMember(member: MemberInfo, metricsUrl: string, watch: Watch): Promise<void> {
  const { connection, control, clock, tree, second, samples, signal } = watch;
  const processSample = processWatch(tree, member);
  // One connection for all readings: a TLS handshake each second would cost the member more than the answer.
  const agent = new (metricsUrl.startsWith('https:') ? HttpsAgent : HttpAgent)({ keepAlive: true, maxSockets: 1 });
  let before: Reading | undefined;
  let leader: bigint | undefined;
  let lastS = second();
  try {
    for (let dueMs = clock.nowMs(); !signal.aborted; dueMs = Math.max(dueMs + INTERVAL_MS, clock.nowMs())) {
      await pause(clock, dueMs - clock.nowMs(), signal);
      if (signal.aborted) return;
      const askedMs = clock.nowMs();
      const timed = async <T>(
        answer: Promise<T>,
      ): Promise<{ value: T; ms: number } | { error: unknown; ms: number }> => {
        try {
          return { value: await answer, ms: clock.nowMs() - askedMs };
        } catch (error) {
          return { error, ms: clock.nowMs() - askedMs };
        }
      };
      const at = control.at(member.endpoint);
      const options = { timeoutMs: READ_TIMEOUT_MS, signal };
      let isSilent = true;
      const heard = <T>(answer: T): T => {
        isSilent = false;
        return answer;
      };
      const reading = fetchMetrics(metricsUrl, ANSWER_TIMEOUT_MS, connection.tls, agent);
      const answers = Promise.all([
        timed(reading.then(heard)),
        timed(at.status({}, options).then(heard)),
        // The leader confirms this read with a round trip to the others. Nothing is written to the log.
        timed(at.range({ key: NO_KEY, countOnly: true }, options)),
      ]);
      const answered = await unlessAborted(answers, signal);
      const t = second();
      const when = { member: member.name, t, seconds: t - lastS };
      lastS = t;
      if (answered === undefined) {
        const silentMs = clock.nowMs() - askedMs;
        const error = `no answer for ${formatMs(silentMs)}`;
        if (isSilent && silentMs >= INTERVAL_MS) {
          samples.push({ ...when, answerMs: null, silentMs, error });
        }
        return;
      }
      const [metrics, state, read] = answered;
      const leaderBefore = leader;
      if ('value' in state) leader = state.value.leader || leader;
      const besideMetrics = (): Omit<MemberSample, 'answerMs'> => ({
        ...when,
        statusMs: state.ms,
        // An error, such as a missing permission, comes after the leader has answered.
        readMs: read.ms,
        ...('value' in state && alarmsIn(state.value.errors)),
        ...definedOf({ process: processSample() }),
      });
      if ('value' in metrics) {
        const after = readingOf(member.name, askedMs + metrics.ms, metrics.value);
        // The first answer has no changes yet, but a pause can delay it too.
        samples.push({ ...besideMetrics(), answerMs: metrics.ms, ...sampleBetween(before ?? after, after) });
        before = after;
      } else if ('value' in state) {
        samples.push({
          ...besideMetrics(),
          answerMs: state.ms,
          metricsError: `${metricsUrl}: ${firstLine(metrics.error)}`,
          isLeader: state.value.leader === state.value.header?.memberId,
          leaderChanges: leader === (leaderBefore ?? leader) ? 0 : 1,
          appliedIndex: state.value.raftAppliedIndex,
          databaseBytes: state.value.dbSize,
          inUseBytes: state.value.dbSizeInUse,
        });
      } else {
        samples.push({ ...when, answerMs: null, error: firstLine(metrics.error) });
      }
    }
  } finally {
    agent.destroy();
  }
}

/** Undefined if the signal aborts first. A race with one promise for the whole watch would keep every answer in memory. */
function unlessAborted<T>(answer: Promise<T>, signal: AbortSignal): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    const abort = (): void => resolve(undefined);
    signal.addEventListener('abort', abort);
    answer.finally(() => signal.removeEventListener('abort', abort)).then(resolve, reject);
  });
}

/** The last part of a timeline, as if the watch had begun with it. */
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
