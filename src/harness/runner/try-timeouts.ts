/** Tests a heartbeat interval and election timeout on the bundled cluster, simulating another cluster's network and disk. */
import type { Clock } from '../../common/base/clock.ts';
import { pause } from '../../common/platform/clock.ts';
import { connectControl, type ControlClient } from '../cluster/control/index.ts';
import { startTarget } from '../cluster/index.ts';
import type { TriedTimeouts } from '../results/documents.ts';
import { findLeader } from './actions.ts';

export interface Timeouts {
  readonly heartbeatMs: number;
  readonly electionMs: number;
}

export interface TrialConditions {
  /** The mean peer RTT. `jitterMs` is how much longer the slow round trips take. */
  readonly rttMs: number;
  readonly jitterMs: number;
  /** The name or file of a disk model. */
  readonly diskModel?: string | undefined;
  /** How long the cluster writes before its leader is killed. */
  readonly watchS: number;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

const WRITE_EVERY_MS = 20;
const WRITE_TIMEOUT_MS = 1_000;
const FAILOVER_TIMEOUT_MS = 120_000;

export async function tryTimeouts(timeouts: Timeouts, conditions: TrialConditions): Promise<TriedTimeouts> {
  const { rttMs, jitterMs, diskModel, watchS, clock, signal } = conditions;
  const target = await startTarget(
    {
      kind: 'bundled',
      members: 3,
      flags: [
        `--heartbeat-interval=${timeouts.heartbeatMs}`,
        `--election-timeout=${timeouts.electionMs}`,
        `--experiment-peer-delay=${rttMs / 2}ms`,
        `--experiment-peer-jitter=${jitterMs / 2}ms`,
      ],
      ...(diskModel === undefined ? {} : { diskModel }),
    },
    { clock, signal },
  );
  const control = connectControl(target.connection);
  try {
    const before = await fetchRaftTerm(control);
    const untilMs = clock.nowMs() + 1000 * watchS;
    while (clock.nowMs() < untilMs) {
      signal.throwIfAborted();
      await write(control);
      await pause(clock, WRITE_EVERY_MS);
    }
    const falseElections = (await fetchRaftTerm(control)) - before;
    const leader = await findLeader(target, control);
    // Read the clock first, because `kill` waits for the process to exit.
    const killedMs = clock.nowMs();
    await target.faults!.kill(leader.name);
    while (!(await write(control)) && clock.nowMs() < killedMs + FAILOVER_TIMEOUT_MS) {
      signal.throwIfAborted();
      await pause(clock, WRITE_EVERY_MS);
    }
    return { ...timeouts, falseElections, failoverMs: clock.nowMs() - killedMs };
  } finally {
    control.close();
    await target.stop();
  }
}

async function fetchRaftTerm(control: ControlClient): Promise<number> {
  return Number((await control.status({})).raftTerm);
}

/** Resolves to false if the write failed, as it does without a leader. */
function write(control: ControlClient): Promise<boolean> {
  return control.put({ key: 'trial', value: new Uint8Array(100) }, { timeoutMs: WRITE_TIMEOUT_MS }).then(
    () => true,
    () => false,
  );
}

/** How long `advise --verify` watches each cluster for false elections. */
export const WATCH_S = 15;
