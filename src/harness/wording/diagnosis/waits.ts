/** The words for a start that k3s, RKE2 or Talos wait for. */
import type { Case } from '../../judge/diagnosis/case.ts';
import type { WaitCause } from '../../judge/diagnosis/causes/start.ts';
import type { MemberEvent, Obstacle } from '../../results/diagnosis/events.ts';
import type { MemberInfo } from '../../results/diagnosis/schema.ts';
import type { Timeline } from '../../results/diagnosis/timeline.ts';
import { formatSeconds } from '../../results/run/index.ts';
import type { Wording } from '../wording.ts';
import { localText, runbookText } from './commands.ts';
import { memberNamed } from './outages.ts';
import { atText, type Parts } from './phrases.ts';

export const WAITS: Wording<WaitCause, Parts, Case> = {
  'stuck-start': ({ member, event }, { timeline }) => ({
    because: `${member} ${event.wait?.obstacle === 'unhealthy' ? 'is not ready' : 'does not start'}${whyText(event)}`,
    opening: 'name',
    remark: `${waiterText(timeline, member)} has waited for etcd${spanText(event)}, and the log shows no success.`,
    evidence: [lineText(event)],
    steps: stepsFor(event, timeline),
  }),
  'earlier-stuck-start': ({ member, event }, { timeline }) => ({
    because: `${member} did not start`,
    extent: `${spanText(event)}${atText(timeline, event.t, 'from')}`,
    opening: 'name',
    remark: 'It started later.',
    evidence: [lineText(event)],
    steps: [`Check that it still runs: ${localText('status', timeline)}`],
  }),
  'open-start': ({ member, event }, { timeline }) => {
    const isForEtcd = event.wait?.awaited !== 'kubernetes';
    const waiter = waiterText(timeline, member);
    return {
      because: `the log of ${member} does not show that ${isForEtcd ? 'etcd became ready' : 'Kubernetes came up'}`,
      opening: 'inconclusive',
      remark: isForEtcd
        ? `${waiter} has waited${spanText(event) || ' for it'}. The start may be stuck, or may only need more time.`
        : `${waiter} has waited${spanText(event)} for something other than etcd.`,
      evidence: [lineText(event)],
      steps: isForEtcd
        ? [...stepsFor(event, timeline).slice(0, 1), 'If it is still starting, run this again in ten minutes']
        : ['Read the log of what it waits for, which is often kube-apiserver or containerd'],
    };
  },
};

const OBSTACLES: Readonly<Record<Obstacle, string>> = {
  'other-address': 'the cluster knows it under another address',
  'not-member': 'its name is not in the list of members',
  defragment: 'defragmenting its database takes longer than its start allows',
  learner: 'it is still a learner, without a vote',
  join: 'it cannot join the cluster',
  'no-container': 'the container that it needs does not run',
  bootstrap: 'it has not joined a cluster, and was not told to found one',
  'given-up': 'the service of etcd has failed',
  exits: 'etcd ends again after each start',
  unhealthy: 'etcd fails its health check',
};

const WAITERS: Readonly<Record<string, string>> = { k3s: 'k3s', rke2: 'RKE2', talos: 'Talos' };

function whyText({ wait }: MemberEvent): string {
  return wait?.obstacle === undefined ? '' : `: ${OBSTACLES[wait.obstacle]}`;
}

/** A log without the names of programs does not tell k3s from RKE2. */
function waiterText(timeline: Timeline, member: string): string {
  return WAITERS[memberNamed(timeline, member).distribution ?? ''] ?? 'The server';
}

function spanText({ t, endT }: MemberEvent): string {
  return endT - t < 1 ? '' : ` for ${formatSeconds(Math.round(endT - t))}`;
}

function lineText({ member, text }: MemberEvent): string {
  return `${member} logged: ${text}`;
}

/** The first step risks no data, because it is also given while a start may still succeed. */
function stepsFor({ member: name, wait }: MemberEvent, timeline: Timeline): string[] {
  const member = memberNamed(timeline, name);
  const look = lookText(member);
  const replace = `If the other servers are healthy, you can replace this one: ${runbookText('replace-member', member)}`;
  const peers =
    'Check that the other members are healthy, and that they and this one reach each other on ports 2379 and 2380';
  const steps: Record<Obstacle, string[]> = {
    'other-address': [
      'Give the machine its old address again, which the log has after "Found", and set node-ip to it',
      replace,
      resetText(member),
    ],
    'not-member': ['Compare its name and address with those that the cluster knows: etcdctl member list', replace],
    defragment: [
      `Save a backup, and then make the database smaller. etcd runs during the wait: ${runbookText('recover-space', member)}`,
      'If the database cannot be smaller, move it to a faster disk',
    ],
    learner: [peers, 'A learner gets its vote when it has caught up. The log of the leader tells why it does not'],
    join: [peers, 'A member that is down, or a learner left by an earlier join, blocks each join: etcdctl member list'],
    'no-container': [
      `Read why in ${member.distribution === 'rke2' ? 'logs/kubelet.log and ' : ''}containerd/containerd.log, in /var/lib/rancher/${member.distribution ?? '*'}/agent`,
    ],
    bootstrap: [
      'If the cluster exists, check that this node reaches its members on ports 2379 and 2380: talosctl etcd members',
      'Only if the cluster is new and no node has run etcd yet, run talosctl bootstrap once, on one node. Otherwise it founds a second cluster',
    ],
    'given-up': [look],
    exits: ['Give the log of etcd, which has its error: talosctl logs etcd'],
    unhealthy: [look, peers],
  };
  return wait?.obstacle === undefined ? [look, peers] : steps[wait.obstacle];
}

function lookText({ distribution }: Partial<MemberInfo>): string {
  if (distribution === 'talos') return 'See where the start stands: talosctl service etcd, and talosctl logs etcd';
  return distribution === 'rke2'
    ? 'Add the logs of etcd on all servers, which tell why it does not answer: --log /var/log/pods'
    : 'Add the whole logs of all servers, which tell why etcd does not answer: --log FOLDER';
}

/** The warning and the backup stand in the same step as the command, so that no shortened list loses them. */
function resetText({ distribution, dataDirectory }: Partial<MemberInfo>): string {
  const folder = dataDirectory?.endsWith('/db/etcd')
    ? dataDirectory.replace(/\/db\/etcd$/, '')
    : 'the folder named server in its data directory';
  const command = distribution === undefined ? 'the server' : `${distribution} server`;
  return `Only if it is the only server: a cluster reset takes the new address, but removes all other members. Stop the service, save a backup of ${folder} on another machine, and then run ${command} once with its usual options and --cluster-reset`;
}
