/**
 * Procedures that need a distribution's own tools, which our tests cannot run. These print only the cluster state,
 * checks and a vendor link.
 */
import { DISTRIBUTIONS, type DistributionId } from '../../../measure/host/distributions.ts';
import { formatBytes } from '../../../base/format/figures.ts';
import type { ClusterMember, ClusterState } from './cluster-state.ts';
import { leavingMembers } from './membership.ts';
import { describeRestoreImpact, chooseSurvivor } from './recovery.ts';
import { formatMemberNames, requireHealthyVoters, step, type RunbookInputs, type Procedure } from './steps.ts';

/** The vendor link and extra checks, by runbook name. */
type Pages = Readonly<Record<string, readonly [address: string, ...checks: string[]]>>;

export const KUBEADM_JOIN_PAGE =
  'https://kubernetes.io/docs/setup/production-environment/tools/kubeadm/high-availability/';
const KUBEADM = 'https://kubernetes.io/docs/tasks/administer-cluster/kubeadm';
const KUBESPRAY = 'https://github.com/kubernetes-sigs/kubespray/blob/master/docs/operations';
const OPENSHIFT = 'https://docs.redhat.com/en/documentation/openshift_container_platform/latest/html';
const OPENSHIFT_RECOVERY = `${OPENSHIFT}/backup_and_restore/control-plane-backup-and-restore`;
const TALOS = 'https://docs.siderolabs.com/talos/latest';
const TALOS_OPERATIONS = `${TALOS}/build-and-extend-talos/cluster-operations-and-maintenance`;

const RANCHER_DISK =
  'On each server, check whether server/db or server/db/etcd is a symlink or a mount point. If so, keep it in place when you remove its contents';
const RANCHER_RESTORE = [
  'Get the server token that was in use when the backup was taken',
  'Unzip the backup if it is compressed. If config.yaml sets etcd-s3, pass --etcd-s3=false to restore a local file',
  'Start the service only if the restore succeeded. Otherwise, it starts with the old data',
];
const OPENSHIFT_DIRECTORY_CHECK =
  'On each node, look in /var/lib/etcd for directories named etcdmark-* or .etcdmark-*, such as etcdmark-watch. Stop their pods and move the directories elsewhere, because the restore aborts on unknown files';
const TALOS_RECOVERY = [
  'Find the partition that holds the etcd data: EPHEMERAL, or possibly ETCD in Talos 1.14 and later',
  'Check the backup before you wipe any node. A copy of member/snap/db has no checksum, so pass --skip-hash-check to etcdmark backup check and --recover-skip-hash-check to Talos',
];

function rancher(site: string, recovery: string, servers: string, certificates: string): Pages {
  return {
    'replace-member': [
      `${site}/${servers}`,
      'Before a new server joins, stop the old server and delete its Node, which removes the etcd member',
      RANCHER_DISK,
    ],
    grow: [`${site}/${servers}`],
    'lost-quorum': [
      `${site}/${recovery}`,
      'To keep the data of one server, run the cluster reset without a snapshot',
      RANCHER_DISK,
    ],
    restore: [`${site}/${recovery}`, RANCHER_DISK, ...RANCHER_RESTORE],
    'renew-certificates': [`${site}/${certificates}`],
    upgrade: [`${site}/upgrades/manual`],
  };
}

/** Source: the repositories of these sites, and cluster-etcd-operator bindata/etcd/. */
export const VENDOR_PAGES: Readonly<Record<DistributionId, Pages>> = {
  kubeadm: {
    grow: [KUBEADM_JOIN_PAGE],
    'renew-certificates': [`${KUBEADM}/kubeadm-certs/`],
    upgrade: [`${KUBEADM}/kubeadm-upgrade/`],
  },
  k3s: rancher('https://docs.k3s.io', 'cli/etcd-snapshot', 'datastore/ha-embedded', 'cli/certificate'),
  rke2: rancher('https://docs.rke2.io', 'datastore/backup_restore', 'install/ha', 'security/certificates'),
  openshift: {
    'replace-member': [OPENSHIFT_RECOVERY],
    grow: [`${OPENSHIFT}/etcd/index`],
    'lost-quorum': [OPENSHIFT_RECOVERY, OPENSHIFT_DIRECTORY_CHECK],
    restore: [
      OPENSHIFT_RECOVERY,
      'Get the complete directory that cluster-backup.sh created',
      OPENSHIFT_DIRECTORY_CHECK,
    ],
    'renew-certificates': [`${OPENSHIFT}/security_and_compliance/certificate-types-and-descriptions`],
    upgrade: [`${OPENSHIFT}/updating_clusters/index`],
  },
  talos: {
    'recover-space': [
      `${TALOS_OPERATIONS}/etcd-maintenance`,
      'Check that no CORRUPT alarm is active before you disarm alarms',
    ],
    defragment: [`${TALOS_OPERATIONS}/etcd-maintenance`],
    'replace-member': [
      `${TALOS}/deploy-and-manage-workloads/scaling-down`,
      `If the node is unreachable, read ${TALOS}/reference/cli#talosctl-etcd-remove-member`,
    ],
    grow: [`${TALOS}/deploy-and-manage-workloads/scaling-up`],
    'lost-quorum': [`${TALOS_OPERATIONS}/disaster-recovery`, ...TALOS_RECOVERY],
    restore: [`${TALOS_OPERATIONS}/disaster-recovery`, ...TALOS_RECOVERY],
    'renew-certificates': [`${TALOS}/security/cert-management`],
    upgrade: [`${TALOS}/configure-your-talos-cluster/lifecycle-management/upgrading-talos`],
  },
  kubespray: {
    'replace-member': [`${KUBESPRAY}/recover-control-plane.md`],
    grow: [`${KUBESPRAY}/nodes.md`],
    'lost-quorum': [`${KUBESPRAY}/recover-control-plane.md`],
    restore: [
      `${KUBESPRAY}/recover-control-plane.md`,
      'The playbook only restores a cluster that has lost quorum. Otherwise, use --distribution systemd',
    ],
    upgrade: [`${KUBESPRAY}/upgrades.md`],
  },
  systemd: {},
};

const COPY = 'Copy every remaining member data directory to another host';
const BACKUP = 'Save a backup to another host, and verify it with etcdmark backup check';
const FIRST_CHECKS: Readonly<Record<string, readonly string[]>> = {
  'replace-member': ['Check that the cluster has a healthy quorum without the member that you are removing', BACKUP],
  'lost-quorum': [
    'Confirm that quorum is permanently lost. If the failed members can be restarted, restart them instead',
    COPY,
  ],
  restore: ['Confirm that the backup is from this cluster, and that losing all later writes is acceptable', COPY],
};

/** Throws if the state of the reachable members shows that this runbook does not apply. */
export function vendorProcedure(name: string, cluster: ClusterState, details: RunbookInputs): Procedure {
  const { members, distribution = 'systemd' } = cluster;
  const [address, ...checks] = VENDOR_PAGES[distribution][name]!;
  const isReachable = members.some(({ status }) => status !== undefined);
  const about = isReachable
    ? members.map(describeMemberState)
    : ['No member is reachable, so the cluster state is unknown.'];
  const leaving = isReachable && name === 'replace-member' ? leavingMembers(cluster, details) : [];
  if (leaving.length > 0) about.push(`Replaces ${formatMemberNames(leaving)}.`);
  if (isReachable && name === 'lost-quorum') about.push(...chooseSurvivor(cluster, details).about);
  if (isReachable && ['recover-space', 'defragment'].includes(name)) requireHealthyVoters(cluster);
  if (name === 'restore' && details.snapshot !== undefined)
    about.push(...describeRestoreImpact(cluster, details.snapshot));
  const titles = [
    ...(FIRST_CHECKS[name] ?? [
      'Check that all members are running. With fewer than three members, stopping one causes an outage',
      BACKUP,
    ]),
    ...checks,
    `Follow the procedure for your version of ${DISTRIBUTIONS[distribution].name}: ${address}`,
  ];
  return { about, steps: titles.map((title) => step(title)) };
}

function describeMemberState({ name, id, status, isLearner, directories }: ClusterMember): string {
  const facts = [
    status === undefined ? 'unreachable' : `revision ${status.revision}, ${formatBytes(status.databaseBytes)}`,
    isLearner ? 'learner' : status?.isLeader === true && 'leader',
    ...(status?.alarms ?? []).map((alarm) => `${alarm} alarm`),
    directories && `data in ${directories.dataDirectory}`,
  ];
  return `${name} (ID ${id}): ${facts.filter(Boolean).join(', ')}.`;
}
