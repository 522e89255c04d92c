/**
 * Detects hosts that share a storage backend by checking whether they slow each other down.
 *
 * In each round, one host at a time writes heavily while all hosts issue a few fsyncs per second. A host's fsync
 * latency during another host's turn is compared with its latency during the quiet periods.
 */
import { errorMessage } from '../../../../common/base/errors.ts';
import { pause } from '../../../../common/platform/clock.ts';
import type { Step } from '../../../base/progress/progress.ts';
import { median } from '../../../base/stats/index.ts';
import type { Agent, FleetEnvironment } from '../../../measure/remote/channel.ts';

export interface Round {
  /** Median fsync latency of each host while no host wrote heavily. */
  readonly quietMs: Readonly<Record<string, number>>;
  /** Median fsync latency during each writer's turn, as `busyMs[writer][host]`. */
  readonly busyMs: Readonly<Record<string, Readonly<Record<string, number>>>>;
}

/**
 * Source: assumed; two writers on a shared device get about half each. A smaller slowdown may be the network or the
 * hypervisor.
 */
const MIN_SLOWDOWN_FACTOR = 1.5;
/** Source: assumed; smaller differences are CPU noise. */
const MIN_SLOWDOWN_MS = 0.2;

/** The pairs of hosts that slow each other down, each in both directions and in most rounds. */
export function sharedStorage(hosts: readonly string[], rounds: readonly Round[]): [string, string][] {
  return hosts.flatMap((a, i) =>
    hosts
      .slice(i + 1)
      .filter((b) => slows(a, b, rounds) && slows(b, a, rounds))
      .map((b): [string, string] => [a, b]),
  );
}

function slows(writer: string, host: string, rounds: readonly Round[]): boolean {
  const quiet = rounds.flatMap(({ quietMs }) => quietMs[host] ?? []);
  const busy = rounds.flatMap(({ busyMs }) => busyMs[writer]?.[host] ?? []);
  if (quiet.length === 0 || busy.length === 0) return false;
  const baselineMs = median(quiet);
  const isSlower = (ms: number): boolean => ms > baselineMs * MIN_SLOWDOWN_FACTOR && ms - baselineMs > MIN_SLOWDOWN_MS;
  // Tolerate one noisy round, in either direction.
  return (
    isSlower(median(busy)) &&
    busy.filter(isSlower).length >= busy.length - 1 &&
    median(busy) > Math.max(...withoutMax(quiet))
  );
}

/** Drops the largest value if there are at least three. */
function withoutMax(values: readonly number[]): readonly number[] {
  return values.length < 3 ? values : [...values].sort((a, b) => a - b).slice(0, -1);
}

const ROUNDS = 4;
/** Time for the storage queues to settle after heavy writes start or stop. */
const SETTLE_MS = 300;
const MIN_TURN_MS = 1_500;
const MAX_TURN_MS = 4_000;
/** A turn should be long enough for this many fsyncs. */
const SYNCS_PER_TURN = 12;

const PROGRESS_LABEL = 'checking for shared storage';

function countTurns(agents: readonly Agent[]): number {
  return ROUNDS * (agents.length + 1);
}

/** The estimate assumes fast disks. An extra initial turn calibrates the turn length. */
export function sharedStorageStep(agents: readonly Agent[]): Step {
  return { phase: PROGRESS_LABEL, aboutS: ((countTurns(agents) + 1) * (MIN_TURN_MS + SETTLE_MS)) / 1_000 };
}

/** Returns undefined if the check failed or was interrupted. */
export async function findSharedStorage(
  agents: readonly Agent[],
  path: string | undefined,
  { clock, signal, progress }: FleetEnvironment,
): Promise<[string, string][] | undefined> {
  const medians = async (turnMs: number): Promise<Record<string, number>> => {
    await pause(clock, SETTLE_MS, signal);
    await Promise.all(agents.map((agent) => agent.call('takeMedian', {})));
    await pause(clock, turnMs, signal);
    signal.throwIfAborted();
    const taken = await Promise.all(
      agents.map(async (agent) => [agent.host, (await agent.call('takeMedian', {})).medianMs] as const),
    );
    return Object.fromEntries(taken.filter((entry): entry is [string, number] => entry[1] !== null));
  };
  try {
    await Promise.all(agents.map((agent) => agent.call('beginTurns', { path })));
    const first = await medians(MIN_TURN_MS);
    const turnMs = Math.min(MAX_TURN_MS, Math.max(MIN_TURN_MS, SYNCS_PER_TURN * Math.max(...Object.values(first))));
    const turns = countTurns(agents);
    const startMs = clock.nowMs();
    const reportProgress = (done: number): void =>
      progress.update({
        phase: PROGRESS_LABEL,
        elapsedS: (clock.nowMs() - startMs) / 1_000,
        leftS: ((turns - done) * (turnMs + SETTLE_MS)) / 1_000,
      });
    const rounds: Round[] = [];
    for (let i = 0; i < ROUNDS; i++) {
      reportProgress(i * (agents.length + 1));
      const quietMs = await medians(turnMs);
      const busyMs: Record<string, Record<string, number>> = {};
      for (const [j, writer] of agents.entries()) {
        reportProgress(i * (agents.length + 1) + j + 1);
        await writer.call('setHeavy', { isOn: true });
        busyMs[writer.host] = await medians(turnMs);
        await writer.call('setHeavy', { isOn: false });
      }
      rounds.push({ quietMs, busyMs });
    }
    return sharedStorage(
      agents.map(({ host }) => host),
      rounds,
    );
  } catch (error) {
    if (!signal.aborted) progress.note(`Skipped the shared storage check: ${errorMessage(error)}`);
    return undefined;
  } finally {
    await Promise.all(agents.map((agent) => agent.call('endTurns', {}).catch(() => undefined)));
  }
}
