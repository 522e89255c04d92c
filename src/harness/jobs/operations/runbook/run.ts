/** Executes runbook steps in order, checks cluster health between them, and stops at the first failure. */
import { AlarmAction, AlarmType, ApiError } from '../../../../common/api/index.ts';
import type { Clock } from '../../../../common/base/clock.ts';
import { errorMessage, OperationError } from '../../../../common/base/errors.ts';
import { shellWord } from '../../../../common/base/shell.ts';
import { pause } from '../../../../common/platform/clock.ts';
import { UNINTERRUPTIBLE } from '../../../../common/platform/interrupt.ts';
import {
  connectControl,
  type ControlClient,
  type ControlOptions,
  ignoreCompacted,
} from '../../../measure/cluster/control/index.ts';
import { parseAlarms } from '../../../measure/cluster/running/alarms.ts';
import { pluralize, formatBytes, formatCount, formatMs } from '../../../base/format/figures.ts';
import { stepsText } from '../../../results/runbook.ts';
import { LONG_TIMEOUTS, fetchStatus, type ClusterMember, type ClusterState } from './cluster-state.ts';
import { CHECK_KEY, runbookCommand, type Action, type NewMember, type Runbook, type Step } from './steps.ts';
import { etcdmarkCommand } from '../../../results/commands.ts';
import { raiseQuotaTexts, remainingAlarmTexts } from './space.ts';

/** Long enough for a write to survive a leader election. */
const CALL_TIMEOUT_MS = 15_000;
/** Longer than a defragmentation of 8 GiB on a slow disk. */
const DEFRAG_TIMEOUT_MS = 600_000;
/** Time allowed for a member to recover after a step. */
const RECOVERY_MS = 60_000;
/** Time for the operator to start a new member, and for the member to copy the database. */
const JOIN_MS = 1_800_000;
/** Short, because the operator is waiting after an interruption. */
const FINAL_STATUS_TIMEOUT_MS = 3_000;
const POLL_MS = 500;
/** Followers apply slightly after the leader. A lag of more entries than this counts as unhealthy. */
const MAX_LAG_ENTRIES = 1_000;
const TRANSIENT_PROMOTE_ERROR = /not in sync|can only promote|no leader|timed out|unhealthy cluster/;

class StillFullError extends Error {}

export interface RunOptions {
  readonly connection: ControlOptions;
  readonly cluster: ClusterState;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Receives a line for each completed or awaited step. */
  readonly onLine: (text: string) => void;
}

/**
 * Throws OperationError on the first failure or on interruption. The message includes the cluster state and how to
 * resume.
 */
export async function runSteps({ name, steps }: Runbook, options: RunOptions): Promise<void> {
  const { cluster, signal, onLine } = options;
  const runner = new Runner(options);
  const alarmTexts = remainingAlarmTexts(name, cluster);
  try {
    for (const [i, step] of steps.entries()) {
      try {
        signal.throwIfAborted();
        await runner.step(step);
      } catch (error) {
        // Repeat a preceding manual step, because it may not have been done. Step 0 sets up the shell.
        const left = steps.slice(steps[i - 1]?.isByHand === true ? i - 1 : Math.max(1, i));
        onLine(`Remaining steps:\n\n${stepsText([steps[0]!, ...left])}\n`);
        if (error instanceof StillFullError || (error instanceof ApiError && error.name === 'noSpace'))
          for (const text of name === 'recover-space' ? raiseQuotaTexts(cluster) : alarmTexts) onLine(text);
        const why = signal.aborted ? 'interrupted' : errorMessage(error);
        throw new OperationError(
          `stopped at "${step.title}" (step ${i + 1} of ${steps.length}): ${why}. All earlier steps completed. ${await runner.state(left)}`,
          { cause: signal.aborted ? signal.reason : error },
        );
      }
    }
    for (const text of alarmTexts) onLine(text);
  } finally {
    runner.close();
  }
}

class Runner {
  readonly #options: RunOptions;
  /** The members that must stay healthy. */
  #members: readonly ClusterMember[];
  #control: ControlClient;

  constructor(options: RunOptions) {
    this.#options = options;
    this.#members = options.cluster.members.filter(({ status, isLearner }) => status !== undefined && !isLearner);
    this.#control = this.#connect();
  }

  close(): void {
    this.#control.close();
  }

  #connect(): ControlClient {
    const endpoints = this.#members.map(({ endpoint }) => endpoint);
    // Canceling a call does not stop the change in etcd, so the reported state would be wrong.
    const connection = { ...this.#options.connection, signal: UNINTERRUPTIBLE };
    return connectControl({ ...connection, ...LONG_TIMEOUTS, timeoutMs: CALL_TIMEOUT_MS, endpoints });
  }

  /** Switches the health checks to these members, and waits until they are healthy. */
  #follow(members: readonly ClusterMember[]): Promise<string> {
    this.#members = members;
    this.#control.close();
    this.#control = this.#connect();
    return this.#healthy();
  }

  /** Describes the current members and alarms, and the command that runs the steps in `left`. */
  async state(left: readonly Step[]): Promise<string> {
    const { cluster } = this.#options;
    const briefly = { timeoutMs: FINAL_STATUS_TIMEOUT_MS };
    const answers = await Promise.all([
      this.#control.memberList({ linearizable: false }, briefly),
      this.#control.status({}, briefly),
    ]).catch(() => undefined);
    if (answers === undefined)
      return `The cluster state is unknown: run ${etcdmarkCommand('diagnose', cluster.target)}`;
    const [{ members }, { errors }] = answers;
    const voters = members.filter(({ isLearner }) => !isLearner);
    const { alarms } = parseAlarms(errors);
    const facts = [
      `${pluralize(voters.length, 'voting member')} (${voters
        .map(({ name }) => name)
        .sort()
        .join(', ')})`,
      ...members.filter(({ isLearner }) => isLearner).map(({ peerUrls }) => `a learner at ${peerUrls[0]}`),
      ...alarms.map((alarm) => `a ${alarm} alarm`),
    ];
    const mustRemove = left.some(
      ({ action }) => action?.kind === 'remove' && members.some(({ id }) => id === numericId(action.member)),
    );
    // The cluster forgets a removed member, so the resume command must name it.
    const adds = left
      .flatMap(({ action }) => (action?.kind === 'promote' ? [action.member] : []))
      .filter(({ peerUrl }) => mustRemove || !voters.some(({ peerUrls }) => peerUrls.includes(peerUrl)))
      .map(({ name, peerUrl }) => ` --add ${shellWord(`${name}=${peerUrl}`)}`);
    const state = `The cluster now has ${facts.join(' and ')}`;
    // Repeating the original command would replace the member again.
    if (adds.length === 0 && left.every(({ action }) => [undefined, 'promote', 'write'].includes(action?.kind))) {
      return alarms.length > 0 ? `${state}, so it rejects writes` : `${state}. Only the final write check remains`;
    }
    const command =
      adds.length === 0 || mustRemove
        ? `the same command again${adds.length === 0 ? '' : `, with${adds.join('')}`}`
        : runbookCommand(`grow ${voters.length}-to-${voters.length + adds.length}${adds.join('')} --run`, cluster);
    return `${state}. To resume, run ${command}`;
  }

  async step({ title, note, lines, action, isByHand }: Step): Promise<void> {
    if (action !== undefined) {
      const result = await this.#do(action);
      this.#options.onLine(`✓ ${title}${result === '' ? '' : `: ${result}`}`);
    } else if (isByHand === true) {
      this.#options.onLine(
        `${title}. ${note ? `${note} ` : ''}etcdmark is waiting for you to run:\n${lines.map((line) => `  ${line}`).join('\n')}`,
      );
    }
  }

  async #do(action: Action): Promise<string> {
    const control = this.#control;
    switch (action.kind) {
      case 'look':
        return this.#healthy();
      case 'compact': {
        const statuses = await this.#statuses();
        const revision = Math.max(0, ...this.#members.map(({ status }, i) => (statuses[i] ?? status)?.revision ?? 0));
        await control
          .compact({ revision, physical: true }, { timeoutMs: DEFRAG_TIMEOUT_MS, signal: this.#options.signal })
          .catch(ignoreCompacted);
        return `to revision ${formatCount(revision)}`;
      }
      case 'defragment':
        return this.#defragment(action.member);
      case 'disarm':
        return this.#disarm();
      case 'write': {
        const value = Buffer.from('works');
        await control.put({ key: CHECK_KEY, value });
        const { kvs } = await control.range({ key: CHECK_KEY });
        if (kvs[0] === undefined || !value.equals(kvs[0].value)) throw new Error('could not read back the test key');
        await control.deleteRange({ key: CHECK_KEY });
        return '';
      }
      case 'move-leader':
        await control.at(action.from.endpoint).moveLeader({ targetId: numericId(action.to) });
        return '';
      case 'remove':
        // A member that removes itself may exit before it responds.
        await this.#follow(this.#members.filter(({ id }) => id !== action.member.id));
        await this.#patiently(() => this.#control.memberRemove({ id: numericId(action.member) }));
        return this.#healthy();
      case 'add': {
        const { member } = action;
        await this.#patiently(() => control.memberAdd({ peerUrls: [member.peerUrl], isLearner: true }));
        return '';
      }
      case 'promote':
        return this.#promote(action.member);
    }
  }

  /** For five seconds after a change, etcd refuses the next one as 'unhealthy cluster'. */
  async #patiently(change: () => Promise<unknown>): Promise<void> {
    await this.#until(RECOVERY_MS, () => tryChange(change(), /unhealthy cluster/));
  }

  #statuses(): Promise<ClusterMember['status'][]> {
    return Promise.all(this.#members.map(({ endpoint }) => fetchStatus(this.#control, endpoint)));
  }

  /** Waits until all members respond, agree on a leader and have caught up. */
  async #healthy(): Promise<string> {
    await this.#until(RECOVERY_MS, () => this.#problem());
    const count = this.#members.length;
    return count === 1 ? '1 member is healthy' : `${count} members are healthy`;
  }

  async #problem(): Promise<string | undefined> {
    const statuses = await this.#statuses();
    const silent = this.#members.find((_, i) => statuses[i] === undefined);
    if (silent !== undefined) return `${silent.name} is unreachable`;
    const known = statuses.flatMap((status) => status ?? []);
    if (known.filter(({ isLeader }) => isLeader).length !== 1) return 'the members do not agree on a leader';
    if (known.some(({ alarms }) => alarms.includes('CORRUPT'))) return 'a member raised a CORRUPT alarm';
    const indexes = known.map(({ appliedIndex }) => appliedIndex);
    const behind = Math.max(...indexes) - Math.min(...indexes);
    return behind > MAX_LAG_ENTRIES ? `a member is ${formatCount(behind)} entries behind` : undefined;
  }

  async #defragment({ endpoint, name }: ClusterMember): Promise<string> {
    const { clock } = this.#options;
    const before = await fetchStatus(this.#control, endpoint);
    const startMs = clock.nowMs();
    await this.#control.at(endpoint).defragment({}, { timeoutMs: DEFRAG_TIMEOUT_MS });
    const tookMs = clock.nowMs() - startMs;
    await this.#healthy();
    const after = await fetchStatus(this.#control, endpoint);
    if (before === undefined || after === undefined) throw new Error(`${name} is unreachable`);
    return `${formatBytes(before.databaseBytes)} before, ${formatBytes(after.databaseBytes)} after, took ${formatMs(tookMs)}`;
  }

  async #disarm(): Promise<string> {
    const { alarms } = await this.#control.alarm({});
    for (const { alarm, memberId } of alarms) {
      // Disarming a CORRUPT alarm would hide the corruption.
      if (alarm === AlarmType.NOSPACE) {
        await this.#control.alarm({ action: AlarmAction.DEACTIVATE, memberId, alarm });
      }
    }
    const left = (await this.#control.alarm({})).alarms;
    if (left.length > 0) throw new StillFullError('an alarm was raised again: the database still exceeds its quota');
    return alarms.length === 0 ? 'no alarm was active' : '';
  }

  /** etcd rejects the promotion until the learner is running and has nearly caught up. */
  async #promote({ peerUrl, name }: NewMember): Promise<string> {
    const late = `${name} did not join within ${JOIN_MS / 60_000} minutes`;
    const voters = [...this.#members];
    await this.#until(JOIN_MS, async () => {
      const { members } = await this.#control.memberList({ linearizable: false });
      const member = members.find(({ peerUrls }) => peerUrls.includes(peerUrl));
      if (member === undefined) throw new Error(`${name} is no longer in the member list`);
      const [endpoint] = member.clientUrls;
      if (endpoint === undefined) return late;
      if (
        member.isLearner &&
        (await tryChange(this.#control.memberPromote({ id: member.id }), TRANSIENT_PROMOTE_ERROR))
      )
        return late;
      voters.push({ ...member, id: member.id.toString(16), endpoint });
      return undefined;
    });
    return this.#follow(voters);
  }

  /** Retries `attempt` until it reports no problem. Throws the last problem on timeout. */
  async #until(withinMs: number, attempt: () => Promise<string | undefined>): Promise<void> {
    const { clock, signal } = this.#options;
    const untilMs = clock.nowMs() + withinMs;
    for (let problem = await attempt(); problem !== undefined; problem = await attempt()) {
      if (clock.nowMs() > untilMs) throw new Error(problem);
      await pause(clock, POLL_MS, signal);
      signal.throwIfAborted();
    }
  }
}

/** Returns the message of a transient error, or undefined on success. Throws any other error. */
async function tryChange(change: Promise<unknown>, transient: RegExp): Promise<string | undefined> {
  try {
    await change;
    return undefined;
  } catch (error) {
    if (transient.test(errorMessage(error))) return errorMessage(error);
    throw error;
  }
}

function numericId({ id }: ClusterMember): bigint {
  return BigInt(`0x${id}`);
}
