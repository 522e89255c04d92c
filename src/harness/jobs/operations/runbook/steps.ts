/**
 * Building blocks for runbooks. A step is either an action that `--run` can execute, or commands that the operator must
 * run on a specific host. The printed text and `--run` use the same steps.
 */
import type { z } from 'zod';
import { OperationError } from '../../../../common/base/errors.ts';
import { shellWord } from '../../../../common/base/shell.ts';
import type { StepSchema, RunbookSchema } from '../../../results/runbook.ts';
import type { ClusterMember, ClusterState } from './cluster-state.ts';
import { etcdmarkCommand } from '../../../results/commands.ts';

export type Action =
  | { readonly kind: 'look' }
  | { readonly kind: 'compact' }
  | { readonly kind: 'defragment'; readonly member: ClusterMember }
  | { readonly kind: 'disarm' }
  | { readonly kind: 'write' }
  | { readonly kind: 'move-leader'; readonly from: ClusterMember; readonly to: ClusterMember }
  | { readonly kind: 'remove'; readonly member: ClusterMember }
  | { readonly kind: 'add'; readonly member: NewMember }
  | { readonly kind: 'promote'; readonly member: NewMember };

export interface NewMember {
  readonly name: string;
  readonly peerUrl: string;
}

/** `action` is what `--run` does. */
export type Step = z.infer<typeof StepSchema> & { readonly action?: Action };

export type Runbook = Omit<z.infer<typeof RunbookSchema>, 'steps'> & { readonly steps: readonly Step[] };

export type Procedure = Omit<Runbook, 'name'>;

export type ProcedureBuilder = (cluster: ClusterState, details: RunbookInputs) => Procedure;

export interface Snapshot {
  readonly path: string;
  /** The revision that a restore recovers to. */
  readonly revision: number;
  /** The size after unpacking. */
  readonly fileBytes?: number;
  readonly isPacked?: boolean;
  readonly lacksChecksum?: boolean;
}

export interface RunbookInputs {
  /** The member to replace or to recover from. */
  readonly member?: string | undefined;
  readonly add: readonly NewMember[];
  readonly snapshot?: Snapshot | undefined;
  readonly to?: string | undefined;
  /** Makes the name of a restored cluster unique. */
  readonly token: string;
}

export function step(title: string, ...lines: string[]): Step {
  return { title, lines };
}

/** Exports the credentials once, to keep the commands short. etcdctl rejects a flag if its variable is also set. */
export function shellSetupStep({ access }: ClusterState): Step {
  const files = {
    ETCDCTL_CACERT: access.caCert,
    ETCDCTL_CERT: access.cert,
    ETCDCTL_KEY: access.key,
    ETCDCTL_USER: access.user,
    ETCDCTL_INSECURE_SKIP_TLS_VERIFY: access.insecureSkipTlsVerify === true ? 'true' : undefined,
  };
  const set = Object.entries(files).flatMap(([name, value]) =>
    value === undefined ? [] : [`${name}=${shellWord(value)}`],
  );
  return {
    title: access.user === undefined ? 'Set up the shell' : 'Set up the shell, and also export ETCDCTL_PASSWORD',
    lines: ['unset ETCDCTL_ENDPOINTS', ...(set.length === 0 ? [] : [`export ${set.join(' ')}`])],
  };
}

export function ctl(endpoints: readonly string[] | string, command: string): string {
  return `etcdctl --endpoints=${shellWord([endpoints].flat().join(','))} ${command}`;
}

/** The command for another runbook on the same cluster. `call` is its name and its own arguments. */
export function runbookCommand(call: string, { target, given }: ClusterState): string {
  return etcdmarkCommand(`runbook ${call}`, target, {
    '--distribution': given?.distribution ?? false,
    '--data-dir': given?.dataDirectory ?? false,
    '--wal-dir': given?.walDirectory ?? false,
  });
}

export function endpointsOf(members: readonly ClusterMember[]): string[] {
  return members.map(({ endpoint }) => endpoint);
}

export function statusCheckStep(members: readonly ClusterMember[]): Step {
  return {
    title: 'Check that all members respond and one is the leader',
    lines: [ctl(endpointsOf(members), 'endpoint status -w table')],
    action: { kind: 'look' },
  };
}

export const CHECK_KEY = 'etcdmark/runbook-check';

export function writeCheckStep(members: readonly ClusterMember[]): Step {
  const at = endpointsOf(members);
  return {
    title: 'Check that writes succeed',
    lines: [withRetries(ctl(at, `put ${CHECK_KEY} works`)), ctl(at, `del ${CHECK_KEY}`)],
    action: { kind: 'write' },
  };
}

/**
 * Retries a command up to 60 times. etcd rejects a membership change for a few seconds after the last one, and members
 * need time to start.
 */
export function withRetries(line: string): string {
  return `(for i in $(seq 60); do ${line} && exit; sleep 1; done; exit 1)`;
}

export function moveLeader(from: ClusterMember, to: ClusterMember | undefined): Step[] {
  if (from.status?.isLeader !== true || to === undefined) return [];
  return [
    {
      title: `Transfer leadership to ${to.name}`,
      lines: [ctl(from.endpoint, `move-leader ${to.id}`)],
      action: { kind: 'move-leader', from, to },
    },
  ];
}

export function formatMemberNames(members: readonly { readonly name: string; readonly id?: string }[]): string {
  return members.map(({ name, id }) => name || id).join(', ');
}

export function unreachableText(members: readonly ClusterMember[]): string {
  return `${formatMemberNames(members)} ${members.length === 1 ? 'is' : 'are'} unreachable`;
}

interface Voters {
  readonly answering: ClusterMember[];
  readonly silent: ClusterMember[];
  readonly hasMajority: boolean;
}

/** Throws if a majority is unreachable from this host although the cluster has quorum. */
export function classifyVoters({ members, hasQuorum }: ClusterState): Voters {
  const voters = members.filter(({ isLearner }) => !isLearner);
  const answering = voters.filter(({ status }) => status !== undefined);
  const silent = voters.filter(({ status }) => status === undefined);
  const hasMajority = answering.length > silent.length;
  if (!hasMajority && hasQuorum === true) {
    throw new OperationError(
      `${unreachableText(silent)} from this host, but the cluster has quorum: pass a reachable address for every member in --endpoints`,
    );
  }
  return { answering, silent, hasMajority };
}

/** Returns the voting members. Throws if any is unreachable or corrupt. */
export function requireHealthyVoters(cluster: ClusterState): ClusterMember[] {
  const { answering, silent, hasMajority } = classifyVoters(cluster);
  if (silent.length > 0) {
    throw new OperationError(
      `${unreachableText(silent)}: fix that first, or see ${runbookCommand(hasMajority ? 'replace-member' : 'lost-quorum', cluster)}`,
    );
  }
  assertNotCorrupt(cluster);
  return answering;
}

export function hasAlarm({ members }: ClusterState, alarm: string): boolean {
  return members.some(({ status }) => status?.alarms.includes(alarm));
}

/** Throws if a CORRUPT alarm affects any member that is not in `leaving`. */
export function assertNotCorrupt(cluster: ClusterState, leaving: readonly ClusterMember[] = []): void {
  if (!hasAlarm(cluster, 'CORRUPT')) return;
  const ids = new Set(cluster.members.flatMap(({ status }) => status?.corruptIds ?? []));
  const corrupt = ids.size === 1 ? cluster.members.find(({ id }) => ids.has(id)) : undefined;
  if (corrupt !== undefined && leaving.includes(corrupt)) return;
  const next =
    corrupt === undefined || cluster.members.length === 1 ? 'restore' : `replace-member --member ${corrupt.id}`;
  throw new OperationError(
    `${corrupt?.name ?? 'the cluster'} has a CORRUPT alarm, and disarming it would hide the corruption: see ${runbookCommand(next, cluster)}`,
  );
}
