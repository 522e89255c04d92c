/** Tests a heartbeat interval and an election timeout on three local members, by pausing and killing their leaders. */
import type { Clock } from '../../../common/base/clock.ts';
import { OperationError } from '../../../common/base/errors.ts';
import { pause } from '../../../common/platform/clock.ts';
import { connectControl, type ControlClient } from '../cluster/control/index.ts';
import { type StartedSpec, startTarget, type Target } from '../cluster/index.ts';
import type { Timeouts } from '../../rules/settings.ts';
import type { TriedTimeouts } from '../../results/documents.ts';
import { median } from '../../base/stats/index.ts';
import { retryWhile } from '../cluster/retries.ts';
import { formatMs } from '../../base/format/figures.ts';

export interface TrialConditions {
  readonly spec: StartedSpec;
  /** For how long the leader is paused in each round, before it is killed. */
  readonly pausesMs: readonly number[];
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly onRound?: () => void;
}

/** How long each round keeps writing after the pause, in which an election that has begun can end. */
export const AFTER_PAUSE_MS = 1_500;
const WRITE_EVERY_MS = 50;
/** Source: etcdctl's --command-timeout. */
const WRITE_TIMEOUT_MS = 5_000;
/** Assumed: split votes do not repeat for longer. */
const MAX_FAILOVER_TIMEOUTS = 20;

/** Every kill makes the members draw new random timeouts, so the rounds are independent. */
export async function tryTimeouts(timeouts: Timeouts, conditions: TrialConditions): Promise<TriedTimeouts> {
  const { spec, pausesMs, clock, signal, onRound } = conditions;
  const flags = [`--heartbeat-interval=${timeouts.heartbeatMs}`, `--election-timeout=${timeouts.electionMs}`];
  const maxWaitMs = Math.max(60_000, MAX_FAILOVER_TIMEOUTS * timeouts.electionMs);
  await using target = await startTarget({ ...spec, flags }, { clock, signal, readyTimeoutMs: maxWaitMs });
  const control = connectControl(target.connection);
  try {
    const trial = new Trial(target, control, conditions);
    const [written, failoversMs]: [boolean[], number[]] = [[], []];
    let falseElections = 0;
    for (const pauseMs of pausesMs) {
      const before = await trial.findLeader();
      written.push(...(await trial.writeDuringPause(before.name, pauseMs)));
      const after = await trial.findLeader();
      if (after.term > before.term) falseElections++;
      failoversMs.push(await trial.timeFailover(after.name, maxWaitMs));
      await target.faults!.restart(after.name);
      onRound?.();
    }
    return {
      ...timeouts,
      falseElections,
      failoverMs: median(failoversMs),
      maxFailoverMs: Math.max(...failoversMs),
      writes: written.length,
      failedWrites: written.filter((isWritten) => !isWritten).length,
    };
  } finally {
    control.close();
  }
}

class Trial {
  private readonly target: Target;
  private readonly control: ControlClient;
  private readonly options: Pick<TrialConditions, 'clock' | 'signal'>;

  constructor(target: Target, control: ControlClient, options: Pick<TrialConditions, 'clock' | 'signal'>) {
    [this.target, this.control, this.options] = [target, control, options];
  }

  /** Waits until every member accepts writes and names the same leader. */
  findLeader(): Promise<{ name: string; term: number }> {
    const { members, endpoints } = this.target;
    const ask = async (): Promise<{ name: string; term: number }> => {
      const clients = endpoints.map((endpoint) => this.control.at(endpoint));
      await Promise.all(clients.map((client) => client.put({ key: 'ready' })));
      const statuses = await Promise.all(clients.map((client) => client.status({})));
      const index = statuses.findIndex(({ header }) => statuses.every(({ leader }) => leader === header?.memberId));
      if (index === -1)
        throw new OperationError('the local test members elected no stable leader: try again on a less busy host');
      return { name: members[index]!.name, term: Number(statuses[index]!.raftTerm) };
    };
    return retryWhile(() => this.target.failure() === undefined, ask, this.options);
  }

  /** Resolves to the outcome of each write. */
  async writeDuringPause(leader: string, pauseMs: number): Promise<boolean[]> {
    const { clock } = this.options;
    const { faults, endpoints } = this.target;
    const untilMs = clock.nowMs() + pauseMs + AFTER_PAUSE_MS;
    if (pauseMs > 0) faults!.pause(leader);
    const resume = clock.after(pauseMs, () => faults!.resume(leader));
    try {
      return await Promise.all(await this.writeUntil(endpoints, () => clock.nowMs() >= untilMs));
    } finally {
      resume.cancel();
    }
  }

  /** The time from killing the leader to the first acknowledged write. */
  async timeFailover(leader: string, maxWaitMs: number): Promise<number> {
    const { clock } = this.options;
    const { faults, endpoints, members } = this.target;
    // Read the clock first, because `kill` waits for the process to exit.
    const killedMs = clock.nowMs();
    await faults!.kill(leader);
    let failoverMs: number | undefined;
    // The writes that still hang went to the dead leader.
    void (await this.writeUntil(
      endpoints.filter((_, i) => members[i]!.name !== leader),
      () => failoverMs !== undefined || clock.nowMs() > killedMs + maxWaitMs,
      () => (failoverMs ??= clock.nowMs() - killedMs),
    ));
    if (failoverMs === undefined)
      throw new OperationError(
        `the local test members elected no new leader within ${formatMs(maxWaitMs)}: try again on a less busy host`,
      );
    return failoverMs;
  }

  /** Writes to the endpoints in turn without waiting for responses, because a write to a lost leader hangs until it times out. */
  private async writeUntil(
    endpoints: readonly string[],
    isDone: () => boolean,
    onWritten?: () => void,
  ): Promise<Promise<boolean>[]> {
    const { clock, signal } = this.options;
    const writes: Promise<boolean>[] = [];
    while (!isDone()) {
      signal.throwIfAborted();
      const client = this.control.at(endpoints[writes.length % endpoints.length]!);
      const write = client.put({ key: 'trial', value: new Uint8Array(100) }, { timeoutMs: WRITE_TIMEOUT_MS });
      writes.push(
        write.then(onWritten).then(
          () => true,
          () => false,
        ),
      );
      await pause(clock, WRITE_EVERY_MS, signal);
    }
    return writes;
  }
}
