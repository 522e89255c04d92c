/** Validation and setup of members' settings, backup and links, shared by the commands that start members. */
import { UsageError } from '../../common/base/errors.ts';
import { assertRestorable, withBackup, type Backup } from '../backup/for-workload.ts';
import { estimateFilePassS } from '../backup/time-estimate.ts';
import { parseMemberSettings, type StartedSpec } from '../cluster/index.ts';
import { formatMs } from '../results/run/index.ts';
import type { TaskContext } from './context.ts';
import type { Values, OptionTable } from './options.ts';
import type { MEMBER_OPTIONS } from './target-options.ts';
import type { ClusterArguments } from './your-cluster.ts';
import { resolveConflicts } from './conflicts.ts';
import { admit } from '../cluster/admission.ts';
import { configure, loadConfigFile, type LoadedSpec } from '../cluster/config-file.ts';
import { isTuning } from '../host/config/setting-names.ts';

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

/** Reads the members' configuration file, if any, and tells the user which flags have no effect. */
export function loadMemberSettings(given: StartedSpec, { progress }: TaskContext): LoadedSpec {
  const loaded = loadConfigFile(given);
  const { ignored } = admit(loaded.spec);
  if (ignored.length > 0) {
    progress.note(
      `ignoring ${ignored.join(', ')}: etcdmark sets the identity, addresses and certificates of its members, and they write to no existing file`,
    );
  }
  return loaded;
}

/** Applies the configuration file, if any, and tells the user which of its tuning settings the members do not get. */
export async function configureMembers(loaded: LoadedSpec, { progress }: TaskContext): Promise<StartedSpec> {
  const { spec, unapplied } = await configure(loaded);
  const names = unapplied.map(({ name }) => name).filter(isTuning);
  if (loaded.file && names.length > 0)
    progress.note(
      `${loaded.file.path}: not applied (overridden, unknown to this etcd, or only for TLS): ${names.join(', ')}`,
    );
  return spec;
}
