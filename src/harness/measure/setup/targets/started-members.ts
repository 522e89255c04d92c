/** Validation and setup of members' settings, backup and links, shared by the commands that start members. */
import { OperationError, UsageError } from '../../../../common/base/errors.ts';
import { assertRestorable, withBackup, type Backup } from '../../backup/for-workload.ts';
import { estimateFilePassS } from '../../backup/time-estimate.ts';
import { parseMemberSettings, type StartedSpec } from '../../cluster/index.ts';
import { formatMs } from '../../../base/format/figures.ts';
import type { TaskContext } from '../context.ts';
import type { Values, OptionTable } from '../options/options.ts';
import type { MEMBER_OPTIONS } from './options.ts';
import type { ClusterArguments } from '../options/your-cluster.ts';
import { resolveConflicts } from '../options/conflicts.ts';
import { admit } from '../../cluster/admission.ts';
import { configure, loadConfigFile, type LoadedSpec } from '../../cluster/config-file.ts';
import { tryConfigFile } from '../../cluster/trial-start.ts';
import { isRuntimeVariable, isTuning } from '../../host/config/setting-names.ts';

type MemberArguments = Values<typeof MEMBER_OPTIONS> & ClusterArguments;

/** Holds the verified --snapshot backup. If it is set, `databaseBytes` is its size. */
export interface WithBackup {
  readonly backup?: Backup | undefined;
}

/** `resolveConflicts` for tasks that start members. An explicit database size replaces a backup from the settings. */
export function resolveMemberArguments<Arguments extends MemberArguments>(
  table: OptionTable,
  given: Arguments,
  context: TaskContext,
): Arguments {
  const { presetFlags = [] } = context;
  const isSizeExplicit = given.databaseBytes !== undefined && !presetFlags.includes('--database-size');
  const snapshot = isSizeExplicit && presetFlags.includes('--snapshot') ? undefined : given.snapshot;
  const args = resolveConflicts(table, { ...given, snapshot }, context);
  return args.linkRttMs ? { ...args, peerRttMs: undefined } : args;
}

/** Verifies the backup, if any, and calls `use`. A compressed backup stays unpacked in `dataRoot` until `use` settles. */
export function withSnapshot<Arguments extends MemberArguments, Outcome>(
  args: Arguments,
  dataRoot: string | undefined,
  { signal, progress }: TaskContext,
  use: (args: Arguments & WithBackup) => Promise<Outcome>,
): Promise<Outcome> {
  if (args.snapshot === undefined) return use(args);
  progress.update({ phase: 'checking the backup', elapsedS: 0, leftS: estimateFilePassS(args.snapshot) });
  return withBackup(args.snapshot, { signal, dataRoot }, (backup) =>
    use({ ...args, backup, databaseBytes: backup.bytes }),
  );
}

/**
 * Throws if the members' configuration is incompatible with the simulated links or the backup. `moreMembers` is the
 * syntax to suggest for adding members.
 */
export async function assertStartable(spec: StartedSpec, { backup }: WithBackup, moreMembers: string): Promise<void> {
  const { members, linkRttMs = 0, flags = [] } = spec;
  if (linkRttMs > 0 && members === 1) {
    throw new UsageError(`--link-rtt-ms needs more than one member: use ${moreMembers}`);
  }
  const { electionTimeoutMs = 0 } = parseMemberSettings(flags, '');
  if (linkRttMs > 0 && linkRttMs >= electionTimeoutMs) {
    // Source: etcd documentation, "Tuning".
    throw new UsageError(
      `no leader can be elected with a peer RTT of ${formatMs(linkRttMs)} and an election timeout of ${formatMs(electionTimeoutMs)}: ` +
        `start the members with --heartbeat-interval=${Math.ceil(linkRttMs)} and --election-timeout=${10 * Math.ceil(linkRttMs)}`,
    );
  }
  if (backup !== undefined) await assertRestorable(spec, backup);
}

/** Reads the members' configuration file, if any, and tells the user which settings have no effect. */
export function loadMemberSettings(given: StartedSpec, { progress }: TaskContext, isBaseline = false): LoadedSpec {
  const loaded = loadConfigFile(given, isBaseline);
  const { ignored } = admit(loaded.spec);
  if (ignored.length > 0) {
    progress.note(
      `ignoring ${ignored.map(([name]) => `--${name}`).join(', ')}: etcdmark sets the identity, addresses and certificates of its members, and they write to no existing file`,
    );
  }
  const { path, warnings = [], unread = [] } = loaded.file ?? {};
  for (const warning of [...warnings, ...unread]) progress.note(`${path}: ${warning}`);
  return loaded;
}

/** Applies the configuration file, if any, and tells the user which of its tuning settings the members do not get. */
export async function configureMembers(loaded: LoadedSpec, { progress }: TaskContext): Promise<StartedSpec> {
  const { spec, details } = await configure(loaded);
  const { path, mistake } = loaded.file ?? {};
  const names = details
    .filter(({ name, value, isApplied }) => !isApplied && value !== '' && (isTuning(name) || isRuntimeVariable(name)))
    .map(({ name }) => name);
  if (mistake !== undefined) progress.note(`${path}: ${mistake}`);
  if (names.length > 0)
    progress.note(
      `${path}: not applied (overridden, set at startup, unknown to this etcd, or only for TLS): ${names.join(', ')}`,
    );
  return spec;
}

/** A run gives its members the file's settings as flags, so it can use a file with which etcd would not start. */
export async function warnIfRefused({ spec, file }: LoadedSpec, context: TaskContext): Promise<void> {
  if (file === undefined) return;
  const trial = await tryConfigFile(spec, file, context).catch((error: unknown) => {
    // The run reports such a fault itself, if it has it too.
    if (!(error instanceof OperationError)) throw error;
  });
  if (trial?.refusal) context.progress.note(`${file.path}: etcd would not start with this file: ${trial.refusal}`);
}
