/** The runbooks for etcd in a static pod. Source: Kubernetes documentation, "Create static Pods". */
import { leavingMembers, removalSteps } from './membership.ts';
import { copyDataCommand, restore, chooseSurvivor } from './recovery.ts';
import { toNewMember, assumedDirectoryNote } from './start-command.ts';
import {
  formatMemberNames,
  withRetries,
  shellSetupStep,
  step,
  writeCheckStep,
  type ProcedureBuilder,
} from './steps.ts';
import { KUBEADM_JOIN_PAGE } from './vendors.ts';

const manifest = (name: string): string => `/etc/kubernetes/manifests/${name}.yaml`;
const stopped = (name: string): string => `/etc/kubernetes/${name}.yaml.stopped`;
/** If crictl fails, the pod does not count as gone. */
const isGone = (name: string): string =>
  `ids=$(crictl ps -q --name '^${name}$' --label io.kubernetes.pod.namespace=kube-system) && test -z "$ids"`;
/** The kubelet checks the manifest directory every 20 seconds. */
const stopPod = (name: string): string =>
  `mv ${manifest(name)} ${stopped(name)} && sleep 20 && ${withRetries(isGone(name))}`;
const startPod = (name: string): string => `mv ${stopped(name)} ${manifest(name)}`;
const JOIN = step(`Join the new control-plane nodes one at a time. Reset former members first: ${KUBEADM_JOIN_PAGE}`);

export const KUBEADM: Readonly<Record<string, ProcedureBuilder>> = {
  'replace-member': (cluster, details) => {
    const leaving = leavingMembers(cluster, details);
    if (leaving.length === 0) return { about: [], steps: [step('A learner is already joining: check its log')] };
    return { about: [`Replaces ${formatMemberNames(leaving)}.`], steps: [...removalSteps(leaving, cluster), JOIN] };
  },
  'lost-quorum': (cluster, details) => {
    const { survivor, others, about } = chooseSurvivor(cluster, details);
    const force = String.raw`sed 's/^\( *\)- etcd$/&\n\1- --force-new-cluster/' ${stopped('etcd')} > ${manifest('etcd')}`;
    const copy = copyDataCommand(survivor, cluster, details.token);
    const steps = [
      step(`On ${formatMemberNames(others)}, if still running: stop etcd`, stopPod('etcd')),
      {
        title: `On ${survivor.name}: stop etcd, back up the data directory, and start etcd once with --force-new-cluster`,
        note: assumedDirectoryNote(toNewMember(survivor), cluster).join(' '),
        lines: [stopPod('etcd'), `test ! -e ${manifest('etcd')} && ${isGone('etcd')} && ${copy} && ${force}`],
      },
      shellSetupStep(cluster),
      writeCheckStep([survivor]),
      step(
        `On ${survivor.name}: remove --force-new-cluster`,
        `sed -i /--force-new-cluster/d ${stopped('etcd')} && ${startPod('etcd')}`,
      ),
      JOIN,
    ];
    return { about, steps };
  },
  restore: (cluster, details) =>
    restore(cluster, details, {
      stop: ['kube-apiserver', 'etcd'].map(stopPod),
      start: ['etcd', 'kube-apiserver'].map(startPod),
    }),
};
