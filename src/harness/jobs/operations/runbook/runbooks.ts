/** Chooses a runbook's procedure for a cluster's distribution. */
import { UsageError } from '../../../../common/base/errors.ts';
import { DISTRIBUTIONS } from '../../../measure/host/distributions.ts';
import type { ClusterState } from './cluster-state.ts';
import { KUBEADM } from './kubeadm.ts';
import { grow, replaceMember } from './membership.ts';
import { lostQuorum, restore } from './recovery.ts';
import { renewCertificates, upgrade } from './rolling.ts';
import { defragment, recoverSpace, remainingAlarmTexts } from './space.ts';
import { hasAlarm, type RunbookInputs, type Runbook, type ProcedureBuilder } from './steps.ts';
import { VENDOR_PAGES, vendorProcedure } from './vendors.ts';

export type { RunbookInputs, NewMember, Runbook, Snapshot } from './steps.ts';

const WRITERS: Readonly<Record<string, ProcedureBuilder>> = {
  'recover-space': recoverSpace,
  defragment,
  'replace-member': replaceMember,
  grow,
  'lost-quorum': lostQuorum,
  restore,
  'renew-certificates': renewCertificates,
  upgrade,
};

/** Runbooks that need only the etcd API, so `--run` supports them on every distribution. */
const API_ONLY_RUNBOOKS = ['recover-space', 'defragment'];

/** Whether the runbook refers to the vendor's procedure, in which case it needs no connection. */
export function usesVendorProcedure(name: string, { distribution = 'systemd' }: ClusterState): boolean {
  return name in VENDOR_PAGES[distribution];
}

export function writeRunbook(name: string, cluster: ClusterState, details: RunbookInputs): Runbook {
  const own = (cluster.distribution === 'kubeadm' ? KUBEADM[name] : undefined) ?? WRITERS[name]!;
  const isVendorProcedure = usesVendorProcedure(name, cluster);
  const { about, steps } = isVendorProcedure ? vendorProcedure(name, cluster, details) : own(cluster, details);
  const differs = isVendorProcedure || !API_ONLY_RUNBOOKS.includes(name);
  return {
    name,
    about: [...about, ...remainingAlarmTexts(name, cluster), ...(differs ? [distributionNote(cluster)] : [])],
    steps,
  };
}

function distributionNote({ distribution, isDistributionGuessed = distribution === undefined }: ClusterState): string {
  const guess = isDistributionGuessed ? ' The distribution was assumed; use --distribution to override it.' : '';
  return `These steps are for ${DISTRIBUTIONS[distribution ?? 'systemd'].name}.${guess}`;
}

/** Returns the steps for `--run`. Throws UsageError if they must be done manually. */
export function runbookToRun(name: string, cluster: ClusterState, details: RunbookInputs): Runbook {
  const { distribution = 'systemd' } = cluster;
  // kubeadm does not manage the members after writing their static pods.
  if (distribution !== 'kubeadm' && usesVendorProcedure(name, cluster) && !API_ONLY_RUNBOOKS.includes(name)) {
    throw new UsageError(
      `${DISTRIBUTIONS[distribution].name} manages etcd membership itself: omit --run to print the procedure`,
    );
  }
  const procedure = WRITERS[name]!(cluster, details);
  if (hasAlarm(cluster, 'CORRUPT'))
    throw new UsageError('--run is not allowed during a CORRUPT alarm: omit --run to print the commands');
  return { name, ...procedure };
}
