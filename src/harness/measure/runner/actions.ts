/**
 * Runs a profile's actions during the workload: compact, defragment, kill or pause the leader, restart members, recover
 * space.
 */
import { setMaxListeners } from 'node:events';
import type { Clock } from '../../../common/base/clock.ts';
import { OperationError, UsageError, errorMessage } from '../../../common/base/errors.ts';
import { connectControl, type ControlClient, ignoreCompacted } from '../cluster/control/index.ts';
import type { Member, MemberFaults, Target } from '../cluster/index.ts';
import { AlarmAction } from '../../../common/api/index.ts';
import { pluralize } from '../../base/format/figures.ts';
import type { RunEvent } from '../../results/run/index.ts';
import type { Action, Profile } from '../../workload/index.ts';
import { compactHistory } from './compact-history.ts';
import { pause } from '../../../common/platform/clock.ts';

/** Defragmenting a large database can take minutes. */
const DEFRAGMENT_TIMEOUT_MS = 120_000;
/** A member under load can be slow to accept a connection. etcdmark started it, so a long timeout is safe. */
const DIAL_TIMEOUT_MS = 30_000;

/** Throws UsageError if the profile has actions and etcdmark did not start the members. */
export function assertActionsAllowed(profile: Profile, isManaged: boolean): void {
  const [first] = profile.actions;
  if (first === undefined || isManaged) return;
  throw new UsageError(
    `${profile.name} uses the action "${first.do}", which is allowed only on members that etcdmark starts (the bundled cluster or --etcd): remove --endpoints`,
  );
}

interface ActionOptions {
  readonly profile: Profile;
  readonly target: Target;
  readonly clock: Clock;
  readonly startMs: number;
  /**
   * The revision before the workload started. `compact` stops there, because lists and watches may still need later
   * revisions.
   */
  readonly revision: number;
  readonly onEvent: (event: RunEvent) => void;
}

/** Runs every action at its time. `done` resolves after the last one; `stop` cancels those that have not started. */
export function runActions(options: ActionOptions): { readonly done: Promise<void>; stop(): void } {
  const { profile, target, clock, startMs } = options;
  const control = connectControl({
    ...target.connection,
    timeoutMs: DEFRAGMENT_TIMEOUT_MS,
    dialTimeoutMs: DIAL_TIMEOUT_MS,
  });
  const stopped = new AbortController();
  // Every action adds a listener to this signal.
  setMaxListeners(0, stopped.signal);
  const until = (dueMs: number): Promise<void> => pause(clock, Math.max(0, dueMs - clock.nowMs()), stopped.signal);
  const run = async (action: Action): Promise<void> => {
    try {
      await until(startMs + profile.warmup + action.at);
      if (!stopped.signal.aborted) await perform(action, options, control, until);
    } catch (error) {
      throw new OperationError(`${action.do}: ${errorMessage(error)}`);
    }
  };
  return {
    done: Promise.all(profile.actions.map(run))
      .then(() => undefined)
      .finally(() => control.close()),
    stop: () => stopped.abort(),
  };
}

async function perform(
  action: Action,
  { target, clock, startMs, revision, onEvent }: ActionOptions,
  control: ControlClient,
  until: (dueMs: number) => Promise<void>,
): Promise<void> {
  const faults = target.faults!;
  const report = (kind: RunEvent['kind'], member: Member, text: string, sinceMs?: number): void => {
    const t = Math.max(0, ((sinceMs ?? clock.nowMs()) - startMs) / 1_000);
    const durationMs = sinceMs === undefined ? {} : { durationMs: clock.nowMs() - sinceMs };
    onEvent({ t, kind, member: member.name, text, ...durationMs });
  };
  const wait = (): Promise<void> => until(clock.nowMs() + action.for);
  switch (action.do) {
    case 'compact': {
      const sinceMs = clock.nowMs();
      await control.compact({ revision, physical: true }).catch(ignoreCompacted);
      report('compaction', target.members[0]!, `compacted to revision ${revision}`, sinceMs);
      break;
    }
    case 'defragment':
      await defragmentAll(target, control, clock, report);
      break;
    case 'recover-space':
      await recoverSpace(target, control, clock, report);
      break;
    case 'kill-leader': {
      const leader = await findLeader(target, control);
      report('fault', leader, 'killed the leader (SIGKILL)');
      await faults.kill(leader.name);
      await wait();
      await restart(faults, leader, report);
      break;
    }
    case 'pause-leader': {
      const leader = await findLeader(target, control);
      report('fault', leader, 'paused the leader (SIGSTOP)');
      faults.pause(leader.name);
      await wait();
      faults.resume(leader.name);
      report('fault', leader, 'resumed the member (SIGCONT)');
      break;
    }
    case 'restart-members':
      for (const member of target.members) {
        report('fault', member, 'stopped the member (SIGTERM)');
        await faults.terminate(member.name);
        await wait();
        await restart(faults, member, report);
      }
      break;
  }
}

type Report = (kind: RunEvent['kind'], member: Member, text: string, sinceMs?: number) => void;

async function restart(faults: MemberFaults, member: Member, report: Report): Promise<void> {
  await faults.restart(member.name);
  report('fault', member, 'restarted the member, which is serving requests again');
}

async function defragmentAll(target: Target, control: ControlClient, clock: Clock, report: Report): Promise<void> {
  for (const [i, member] of target.members.entries()) {
    const sinceMs = clock.nowMs();
    await control.at(target.endpoints[i]!).defragment({});
    report('defrag', member, 'defragmented', sinceMs);
  }
}

/** Follows the recover-space runbook: compact old revisions, defragment every member, then disarm the alarm. */
async function recoverSpace(target: Target, control: ControlClient, clock: Clock, report: Report): Promise<void> {
  const [first] = target.members;
  const sinceMs = clock.nowMs();
  report('compaction', first!, `compacted to revision ${await compactHistory(control)}`, sinceMs);
  await defragmentAll(target, control, clock, report);
  const { alarms } = await control.alarm({ action: AlarmAction.GET });
  for (const { memberId, alarm } of alarms) await control.alarm({ action: AlarmAction.DEACTIVATE, memberId, alarm });
  report('alarm', first!, `disarmed ${pluralize(alarms.length, 'alarm')}`);
}

export async function findLeader(target: Target, control: ControlClient): Promise<Member> {
  for (const [i, member] of target.members.entries()) {
    const { header, leader } = await control.at(target.endpoints[i]!).status({});
    if (header !== undefined && header.memberId === leader) return member;
  }
  throw new OperationError('no member reports that it is the leader');
}
