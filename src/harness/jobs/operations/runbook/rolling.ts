/** Rolling runbooks, which change one member at a time. */
import { UsageError } from '../../../../common/base/errors.ts';
import { shellWord } from '../../../../common/base/shell.ts';
import { type ClusterMember, leaderLast, latestRevision, type ClusterState } from './cluster-state.ts';
import {
  ctl,
  statusCheckStep,
  moveLeader,
  withRetries,
  shellSetupStep,
  requireHealthyVoters,
  writeCheckStep,
  type RunbookInputs,
  type Procedure,
  type Step,
} from './steps.ts';

export function renewCertificates(cluster: ClusterState): Procedure {
  const cert =
    cluster.sharedFlags.find((flag) => flag.startsWith('--cert-file='))?.replace('--cert-file=', '') ??
    cluster.access.cert;
  if (cert === undefined)
    throw new UsageError('no certificates found for this cluster: add --cert, --key and --cacert');
  const show = `openssl x509 -in ${shellWord(cert)} -noout -enddate -ext subjectAltName`;
  return {
    about: [
      'Issue new certificates for the same names from your CA, and overwrite the existing files. etcd loads them on the next connection; no restart is needed.',
    ],
    steps: [
      shellSetupStep(cluster),
      ...leaderLast(cluster.members).map(({ name, endpoint }) => ({
        title: `On ${name}: replace the certificates. Continue only when the member is healthy`,
        lines: [show, withRetries(ctl(endpoint, 'endpoint health'))],
      })),
    ],
  };
}

export function upgrade(cluster: ClusterState, { to }: RunbookInputs): Procedure {
  const members = requireHealthyVoters(cluster);
  const version = members.map(({ status }) => status!.version).sort(byVersion)[0]!;
  const [major = 3, minor = 0] = version.split('.').map(Number);
  const [toMajor, toMinor] = (to ?? `${major}.${minor + 1}`).split('.').map(Number);
  if (toMajor === undefined || toMinor === undefined || Number.isNaN(toMajor + toMinor))
    throw new UsageError(`--to ${to} is not a version: use a value such as ${major}.${minor + 1}`);
  if (toMajor !== major || toMinor > minor + 1 || toMinor < minor) {
    throw new UsageError(
      `the next upgrade for etcd ${version} is ${major}.${minor + 1}: upgrade one minor version at a time`,
    );
  }
  const target = to ?? `${major}.${minor + 1}`;
  if (members.every(({ status }) => status!.version === target))
    throw new UsageError(`all members already run etcd ${target}`);
  // A target without a patch number is reached by any release of a newer minor version.
  const isDone = ({ status }: ClusterMember): boolean =>
    status!.version === target || (toMinor > minor && status!.version.startsWith(`${target}.`));
  const leader = members.find(({ status }) => status?.isLeader);
  const successor = members.find((member) => member !== leader);
  return {
    about: [
      `Upgrades etcd from ${version} to ${target}, one member at a time, with the leader last.`,
      members.length < 3
        ? 'Plan for an outage: with fewer than three members, the cluster is unavailable while a member is stopped.'
        : 'The cluster stays available during the upgrade.',
      ...(minor === 5 && toMinor === 6
        ? [
            'Upgrade to the latest 3.5 patch release first: older releases can leave a member in a state that 3.6 rejects.',
          ]
        : []),
      ...(minor === 6 && toMinor === 7 ? prerequisitesFor37(version, cluster) : []),
    ],
    steps: [
      shellSetupStep(cluster),
      statusCheckStep(members),
      {
        title: 'Save a backup',
        lines: [
          ctl(
            (leader ?? members[0]!).endpoint,
            `snapshot save ${shellWord(`before-${target}-revision-${latestRevision(cluster)}.db`)}`,
          ),
        ],
      },
      ...leaderLast(members.filter((member) => !isDone(member))).flatMap((member): Step[] => [
        ...moveLeader(member, successor),
        {
          title: `On ${member.name}: stop etcd, install etcd ${target}, and start it. Continue only when the member is healthy`,
          lines: [withRetries(ctl(member.endpoint, 'endpoint health'))],
        },
      ]),
      writeCheckStep(members),
    ],
  };
}

function byVersion(a: string, b: string): number {
  return a.localeCompare(b, 'en', { numeric: true });
}

/** Source: etcd documentation, "Upgrade etcd from v3.6 to v3.7". */
const MIN_VERSION_FOR_3_7 = '3.6.11';

function prerequisitesFor37(version: string, { experimentalFlags = [] }: ClusterState): string[] {
  if (byVersion(version, MIN_VERSION_FOR_3_7) < 0) {
    throw new UsageError(
      `3.7 requires ${MIN_VERSION_FOR_3_7} or later on all members, but a member runs ${version}: first upgrade with --to ${MIN_VERSION_FOR_3_7} or a later 3.6`,
    );
  }
  return [
    'etcd 3.7 does not start with --experimental-* flags. Replace them on every member first; etcd --help in 3.6 lists the new flag or feature gate for each.',
    ...(experimentalFlags.length === 0 ? [] : [`Found on this host: ${experimentalFlags.join(', ')}.`]),
  ];
}
