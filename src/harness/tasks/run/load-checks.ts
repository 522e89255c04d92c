/** Preflight checks that run before a workload starts, while the host is still idle. */
import { KEPT_SEGMENTS, SEGMENT_BYTES } from '../../../common/api/limits.ts';
import { OperationError } from '../../../common/base/errors.ts';
import { unlessInterrupted } from '../../../common/platform/interrupt.ts';
import { softLimit } from '../../../common/platform/limits.ts';
import {
  checkStartedSpec,
  readFreeBytes,
  type TargetSpec,
  startTarget,
  type StartedSpec,
} from '../../cluster/index.ts';
import { parseMemberSettings } from '../../cluster/spawned.ts';
import { formatBytes } from '../../format/figures.ts';
import {
  checkRunningCluster,
  DEFAULT_PREFIX,
  assertWatchesFit,
  CONNECT_DEFAULTS,
  chooseGeneratorCount,
  assertActionsAllowed,
} from '../../runner/index.ts';
import { prepareRunRoot } from '../../store/run-directory.ts';
import { dryRun, fitProfile, type Profile } from '../../workload/index.ts';
import { specForProfile } from './workload-target.ts';
import { type LoadArguments } from './load-setup.ts';
import { checkNeighbour } from './neighbour.ts';
import { formatChoices } from '../options/options.ts';
import { assertStartable } from '../targets/started-members.ts';
import { admit } from '../../cluster/admission.ts';
import type { TaskContext } from '../context.ts';

/** The active WAL segment and the preallocated next one. */
const RESERVED_SEGMENTS = 2;

/** Remote load generators, whose memory is unknown here. */
interface RemoteGenerators {
  readonly hosts?: string | undefined;
  readonly kubernetes?: boolean;
}

/**
 * Throws if the watches do not fit in memory, the results cannot be stored, or the target is unusable, unsafe to load
 * or short of space. Returns what the user must know about a running cluster before the first write.
 */
export async function runPreflightChecks(
  profiles: readonly Profile[],
  spec: TargetSpec,
  load: LoadArguments & RemoteGenerators & { readonly path?: string | undefined; readonly prefix?: string | undefined },
): Promise<readonly string[]> {
  const { databaseBytes = 0 } = load;
  for (const profile of profiles) assertActionsAllowed(profile, spec.kind !== 'endpoints');
  if (load.hosts === undefined && load.kubernetes !== true) {
    for (const profile of profiles) assertWatchesFit(profile);
    assertOpenFileLimit(load.generators ?? chooseGeneratorCount(profiles.map((profile) => fitProfile(profile, load))));
  }
  const neighbourBytes = checkNeighbour(spec, load);
  if (load.output !== undefined) await prepareRunRoot(load.output);
  if (spec.kind === 'endpoints') {
    const { allowKubernetes, allowCompaction, prefix = DEFAULT_PREFIX } = load;
    const intent = { allowKubernetes, allowCompaction, prefix, canSetPrefix: 'prefix' in load };
    return (await checkRunningCluster(spec.connection, intent)).warnings;
  }
  await checkStartedSpec(spec);
  const directory = admit(spec).dataRoot;
  const freeBytes = readFreeBytes(directory);
  // Reserve two copies per member: a fill can finish before etcd purges old WAL segments, and the bundled server
  // imports a backup from a copy. Real etcd needs a second copy of a backup only to defragment, which a single member
  // does on its own.
  const copies = load.backup && spec.kind === 'etcd' ? Math.max(2, spec.members) : 2 * spec.members;
  const shrinkHint = load.backup
    ? 'a smaller backup'
    : databaseBytes > 0
      ? 'a smaller --database-size'
      : 'a shorter --duration';
  const remedies = [
    // Members on another volume would not test an assessed path.
    directory === load.path ? 'a larger volume' : 'another --data-root',
    ...(spec.members > 1 ? ['fewer --members'] : []),
    shrinkHint,
  ];
  for (const profile of profiles) {
    const own = specForProfile(profile, spec, load);
    await assertStartable(own, load, '--members 3');
    const plan = dryRun({ ...load, profile });
    const writtenBytes = plan.sources.reduce((sum, source) => sum + (source.writtenBytes ?? 0), plan.preloadedBytes);
    const { quotaBackendBytes = 0 } = parseMemberSettings(own.flags ?? [], '');
    // etcd stops accepting writes at its quota, however long the run is. A negative quota means no limit.
    const storedBytes = quotaBackendBytes > 0 ? Math.min(writtenBytes, quotaBackendBytes) : writtenBytes;
    const neededBytes = copies * databaseBytes + neighbourBytes + spec.members * memberDiskBytes(storedBytes);
    if (neededBytes <= freeBytes) continue;
    throw new OperationError(
      `${directory} has ${formatBytes(freeBytes)} free, but ${profile.name} needs about ${formatBytes(neededBytes)} ` +
        `with ${spec.members === 1 ? '1 member' : `${spec.members} members`}: free up space, or use ${formatChoices(remedies)}`,
    );
  }
  return [];
}

/** Assumed: a member that rejects its flags has exited by then. */
const TRIAL_START_MS = 10_000;

/** Starts and stops the members, because only etcd knows which flags it accepts. A slow start is left to the measurement. */
export async function assertFlagsAccepted(spec: StartedSpec, { clock, signal }: TaskContext): Promise<void> {
  const timeout = AbortSignal.timeout(TRIAL_START_MS);
  const target = await unlessInterrupted(
    startTarget(spec, { clock, signal: AbortSignal.any([signal, timeout]) }),
    timeout,
  );
  await target?.stop();
}

/** One member's disk usage: the WAL, including preallocated segments, and the database. */
export function memberDiskBytes(writtenBytes: number): number {
  const logBytes = Math.min(writtenBytes, KEPT_SEGMENTS * SEGMENT_BYTES);
  return RESERVED_SEGMENTS * SEGMENT_BYTES + logBytes + writtenBytes;
}

/** File descriptors that this process or a member needs without any clients. Source: assumed. */
const BASE_OPEN_FILES = 100;

/**
 * Checks the open file limit. Members inherit it, and a member that runs out of descriptors accepts connections but
 * never responds.
 */
export function assertOpenFileLimit(generators: number): void {
  const limit = softLimit('open files');
  // One extra process holds the watches.
  const needed = BASE_OPEN_FILES + (generators + 1) * CONNECT_DEFAULTS.connections;
  if (limit >= needed) return;
  const fewer = generators > 1 ? ', or use fewer --generators' : '';
  throw new OperationError(
    `the open file limit is ${limit}, but the workload needs about ${needed}: raise it with ulimit -n ${needed}${fewer}`,
  );
}
