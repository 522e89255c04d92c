/** Disaster recovery runbooks, which rebuild a cluster from one member or from a backup. */
import { OperationError, UsageError } from '../../../../common/base/errors.ts';
import { shellWord } from '../../../../common/base/shell.ts';
import { formatCount } from '../../../base/format/figures.ts';
import { latestRevision, type ClusterMember, type ClusterState } from './cluster-state.ts';
import { toNewMember, resolveDirectories, assumedDirectoryNote, startCommand, startNotes } from './start-command.ts';
import {
  ctl,
  endpointsOf,
  formatMemberNames,
  withRetries,
  runbookCommand,
  shellSetupStep,
  classifyVoters,
  writeCheckStep,
  type RunbookInputs,
  type Procedure,
  type Snapshot,
  type Step,
} from './steps.ts';
import { ASSUMED_SPEED_TEXT, durationText } from './durations.ts';

interface Survivor {
  readonly survivor: ClusterMember;
  readonly others: readonly ClusterMember[];
  readonly about: readonly string[];
}

/** Picks the named voting member, or the most up-to-date one. Throws if the cluster has quorum. */
export function chooseSurvivor(cluster: ClusterState, { member: name }: RunbookInputs): Survivor {
  const { answering, silent, hasMajority } = classifyVoters(cluster);
  const voters = [...answering.sort((a, b) => b.status!.appliedIndex - a.status!.appliedIndex), ...silent];
  if (hasMajority) {
    throw new UsageError(
      `the cluster still has quorum (${answering.length} of ${voters.length} members are reachable): see ${runbookCommand('replace-member', cluster)}`,
    );
  }
  const survivor = name === undefined ? answering[0] : voters.find((voter) => voter.name === name || voter.id === name);
  if (survivor === undefined) {
    throw new OperationError(
      `${name === undefined ? 'no member is reachable' : `${name} is not a voting member`}: use --member to choose a member that still has its data (${formatMemberNames(voters)}), or see ${runbookCommand('restore', cluster)}`,
    );
  }
  const revision = survivor.status === undefined ? 'an unknown revision' : `revision ${survivor.status.revision}`;
  return {
    survivor,
    others: cluster.members.filter((member) => member !== survivor),
    about: [
      `Recovers to ${revision}, the latest on ${survivor.name}. Writes that reached only the lost members are discarded.`,
      `Continue only if these members are permanently lost: ${formatMemberNames(silent.filter((member) => member !== survivor))}. If you can restart enough of them to regain quorum, do that instead.`,
    ],
  };
}

/** Returns a command that copies the member's data, and fails if there is none. */
export function copyDataCommand(member: ClusterMember, cluster: ClusterState, token: string): string {
  const { dataDirectory, walDirectory } = resolveDirectories(toNewMember(member), cluster);
  return [`${dataDirectory}/member`, walDirectory ?? []]
    .flat()
    .map((path) => `cp -aH ${shellWord(path)} ${shellWord(`${path}-before-${token}`)}`)
    .join(' && ');
}

export function lostQuorum(cluster: ClusterState, details: RunbookInputs): Procedure {
  const { survivor, others, about } = chooseSurvivor(cluster, details);
  const own = toNewMember(survivor);
  const running = others.filter(({ status }) => status !== undefined);
  const voters = others.filter(({ isLearner }) => !isLearner).map(toNewMember);
  const adds = voters.map(({ name, peerUrl }) => `--add ${shellWord(`${name}=${peerUrl}`)}`).join(' ');
  // In an empty directory, etcd would serve an empty database.
  const hasData = `test -d ${shellWord(`${resolveDirectories(own, cluster).dataDirectory}/member`)}`;
  return {
    about,
    steps: [
      ...running.map(({ name }) => ({
        title: `On ${name}, which is still running: stop etcd. This member rejoins later with an empty data directory`,
        lines: [],
      })),
      {
        title: `On ${survivor.name}: stop etcd and back up the data directory`,
        lines: [copyDataCommand(survivor, cluster, details.token)],
      },
      {
        title: `Start ${survivor.name} once with its usual flags plus --force-new-cluster, or use this command. Once it serves requests, restart it without that flag`,
        note: [
          'With --config-file, etcd ignores flags: set force-new-cluster: true in the file for this start only.',
          ...startNotes(own, cluster),
        ].join(' '),
        lines: [`${hasData} && ${startCommand(own, cluster, ['--force-new-cluster'])}`],
      },
      shellSetupStep(cluster),
      writeCheckStep([survivor]),
      {
        title: `Add the other members back: ${runbookCommand(`grow 1-to-${voters.length + 1} ${adds}`, cluster)}`,
        lines: [],
      },
    ],
  };
}

/** Describes the data loss from restoring this backup. */
export function describeRestoreImpact(cluster: ClusterState, { path, revision, lacksChecksum }: Snapshot): string[] {
  const now = latestRevision(cluster);
  // A revision bump from an earlier restore does not represent real changes.
  const count = now - revision < REVISION_BUMP ? formatCount(now - revision) : 'all';
  const lost = now > revision ? ` The cluster is at revision ${now}, so ${count} later changes will be lost.` : '';
  return [
    `Recovers to revision ${revision}, the latest in ${path}.${lost}`,
    ...(lacksChecksum ? ['The backup has no checksum, so corrupt values cannot be detected.'] : []),
    `Check the backup first: etcdmark backup check ${shellWord(path)}${lacksChecksum ? ' --skip-hash-check' : ''}`,
  ];
}

/**
 * Kubernetes clients keep watching from old revisions, and a bump forces them to relist. Source: etcd documentation,
 * "Disaster recovery".
 */
const REVISION_BUMP = 1_000_000_000;

/**
 * Guards the rename of the WAL directory. A wrong --wal-dir would move other data, and renaming a symlink would take
 * the WAL off its disk.
 */
function walDirectoryGuard(dir: string): string {
  const isOther = String.raw`test -L ${dir} || mountpoint -q ${dir} || ls -A ${dir} | grep -qvE '\.(wal|tmp|broken)$'`;
  return `if ${isOther}; then echo ${dir} 'is a link or a mount point, or contains files other than the WAL: check --wal-dir'; false; fi`;
}

/** `service` holds the commands that stop and start the services on one host, if known. */
export function restore(
  cluster: ClusterState,
  { snapshot, token }: RunbookInputs,
  service?: Readonly<Record<'stop' | 'start', readonly string[]>>,
): Procedure {
  if (snapshot === undefined) throw new UsageError('restore requires a backup: add --snapshot FILE');
  const { path, revision, isPacked, lacksChecksum } = snapshot;
  if (isPacked)
    throw new UsageError(`--snapshot ${path} is compressed: decompress it first with gunzip, unzstd or unzip`);
  const now = latestRevision(cluster);
  // etcdutl adds the bump to the backup's revision.
  const bump = REVISION_BUMP + Math.max(0, now - revision);
  const bumpNote =
    now > 0
      ? 'The restore bumps the revision so that clients invalidate their caches.'
      : `The current revision is unknown. If clients have seen revision ${revision + bump} or higher (for example, after an earlier restore), raise --bump-revision to the same value on all members. Otherwise, client caches will be stale.`;
  const members = cluster.members.filter(({ name, isLearner }) => name !== '' && !isLearner);
  // etcdutl was introduced in 3.5.
  const lacksEtcdutl = /^3\.[0-4]\./.test(cluster.version ?? '');
  const initial = members.map(({ name, peerUrls }) => `${name}=${peerUrls[0]!}`).join(',');
  const moveAsideCommand = (old: string): string =>
    `if test -e ${shellWord(old)}; then mv -T ${shellWord(old)} ${shellWord(`${old}-before-${token}`)}; fi`;
  const restoreOne = (member: ClusterMember): Step => {
    const own = toNewMember(member);
    const { dataDirectory, walDirectory, isGuess } = resolveDirectories(own, cluster);
    // Keep the directory itself, because it may be a mount point.
    const inside = (name: string): string => shellWord(`${dataDirectory}/${name}`);
    const flags = [
      `--name=${own.name}`,
      `--initial-cluster=${initial}`,
      `--initial-cluster-token=${token}`,
      `--initial-advertise-peer-urls=${own.peerUrl}`,
      `--data-dir=${dataDirectory}/${token}`,
      ...(lacksEtcdutl ? [] : [`--bump-revision=${bump}`, '--mark-compacted']),
      ...(lacksChecksum ? ['--skip-hash-check'] : []),
    ];
    const commands = [
      ...(walDirectory === undefined ? [] : [walDirectoryGuard(shellWord(walDirectory))]),
      ...(isGuess
        ? [
            `ls -d ${inside('member/snap')} ${walDirectory === undefined ? inside('member/wal') : shellWord(walDirectory)}`,
          ]
        : []),
      `${lacksEtcdutl ? 'etcdctl' : 'etcdutl'} snapshot restore ${shellWord(path)} ${flags.map(shellWord).join(' ')}`,
      `chown -R --reference=${shellWord(dataDirectory)} ${inside(token)}`,
      moveAsideCommand(`${dataDirectory}/member`),
      `mv ${inside(`${token}/member`)} ${inside('member')}`,
      ...(walDirectory === undefined
        ? []
        : [moveAsideCommand(walDirectory), `mv ${inside('member/wal')} ${shellWord(walDirectory)}`]),
      `rmdir ${inside(token)}`,
    ];
    return {
      title: `On ${own.name}: copy the backup to this host, then restore it`,
      note: assumedDirectoryNote(own, cluster)
        .map((note) => `${note} If the directory contains no member data, this command changes nothing.`)
        .join(' '),
      // Chain the commands, so that the old data stays in place if the restore fails.
      lines: [commands.join(' &&\n  ')],
    };
  };
  return {
    about: [
      ...describeRestoreImpact(cluster, snapshot),
      ...(snapshot?.fileBytes
        ? [
            `Restoring takes ${durationText('restoreS', { fileBytes: snapshot.fileBytes })} per member. ${ASSUMED_SPEED_TEXT}`,
          ]
        : []),
      lacksEtcdutl
        ? 'etcd 3.4 cannot bump the revision, so client caches will be stale. Restart all clients afterward, including kubelets and controllers.'
        : `${bumpNote} If etcdutl is missing or lacks --bump-revision, get it from the latest patch release of your etcd version.`,
    ],
    steps: [
      { title: 'On every host: stop kube-apiserver and etcd', lines: service?.stop ?? [] },
      ...members.map(restoreOne),
      { title: 'On every host: start etcd, then kube-apiserver', lines: service?.start ?? [] },
      shellSetupStep(cluster),
      {
        title: 'Check that all members are healthy',
        lines: [withRetries(ctl(endpointsOf(members), 'endpoint health'))],
      },
    ],
  };
}
