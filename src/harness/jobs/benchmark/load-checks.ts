/** Preflight checks that run before a workload starts, while the host is still idle. */
import { assertAddressSpace } from '../../../common/platform/limits.ts';
import { OperationError } from '../../../common/base/errors.ts';
import { checkStartedSpec, readFreeBytes, type TargetSpec } from '../../measure/cluster/index.ts';
import { parseMemberSettings } from '../../measure/cluster/spawned.ts';
import { SpaceBudget } from '../../measure/host/space-budget.ts';
import { formatBytes } from '../../base/format/figures.ts';
import {
  checkRunningCluster,
  DEFAULT_PREFIX,
  assertWatchesFit,
  chooseGeneratorCount,
  assertActionsAllowed,
} from '../../measure/runner/index.ts';
import { prepareRunRoot } from '../../store/run-root.ts';
import { dryRun, estimateStoredBytes, fitProfile, type Profile } from '../../workload/index.ts';
import { specForProfile } from './workload-target.ts';
import { type LoadArguments } from './load-setup.ts';
import { checkNeighbour } from './neighbour.ts';
import { formatChoices } from '../../measure/setup/options/options.ts';
import { assertStartable } from '../../measure/setup/targets/started-members.ts';
import { admit } from '../../measure/cluster/admission.ts';
import { memberDiskBytes } from '../../measure/cluster/disk-usage.ts';
import { assertOpenFileLimit } from '../../measure/setup/targets/member-checks.ts';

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
  if (spec.kind === 'bundled') assertAddressSpace();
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
  using budget = new SpaceBudget(directory);
  for (const profile of profiles) {
    const own = specForProfile(profile, spec, load);
    await assertStartable(own, load, '--members 3');
    const plan = dryRun({ ...load, profile });
    const writtenBytes = plan.sources.reduce((sum, source) => sum + (source.writtenBytes ?? 0), plan.preloadedBytes);
    const { quotaBackendBytes = 0 } = parseMemberSettings(own.flags ?? [], '');
    // etcd stops accepting writes at its quota, however long the run is. A negative quota means no limit.
    const neededBytes = (bytes: number): number =>
      copies * databaseBytes +
      neighbourBytes +
      spec.members * memberDiskBytes(quotaBackendBytes > 0 ? Math.min(bytes, quotaBackendBytes) : bytes);
    const members = spec.members === 1 ? '1 member' : `${spec.members} members`;
    const remedy = `free up space, or use ${formatChoices(remedies)}`;
    if (neededBytes(writtenBytes) > freeBytes) {
      throw new OperationError(
        `${directory} has ${formatBytes(freeBytes)} free, but ${profile.name} needs about ${formatBytes(neededBytes(writtenBytes))} ` +
          `with ${members}: ${remedy}`,
      );
    }
    // Only the quota limits clients without a rate.
    const storedBytes = plan.preloadedBytes + estimateStoredBytes({ ...load, profile });
    budget.take(neededBytes(storedBytes), `${profile.name} with ${members}`, remedy);
  }
  return [];
}
