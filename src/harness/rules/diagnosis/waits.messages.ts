/** The text of the causes in which k3s, RKE2 or Talos waits for etcd to start. */
import type { DiagnosisContext } from './context.ts';
import type { WaitCause } from './causes/start.ts';
import type { MemberEvent, Obstacle } from '../../results/diagnosis/events.ts';
import type { MemberInfo } from '../../results/diagnosis/schema.ts';
import type { Timeline } from '../../results/diagnosis/timeline.ts';
import { formatSeconds } from '../../base/format/figures.ts';
import type { Wording } from '../look-up.messages.ts';
import { clusterRunbook, distributionText } from './commands.messages.ts';
import { memberNamed } from './outages.messages.ts';
import { atText, type CauseText } from './phrases.messages.ts';

export const WAITS: Wording<WaitCause, CauseText, DiagnosisContext> = {
  'stuck-start': ({ member, event }, { timeline }) => ({
    summary: event.wait?.obstacle === 'unhealthy' ? `${member} is not ready.` : `${member} fails to start.`,
    because: event.wait?.obstacle === 'unhealthy' ? `${member} is not ready` : `${member} fails to start`,
    detail: event.wait?.obstacle && OBSTACLES[event.wait.obstacle],
    remark: `${distributionName(timeline, member)} has been waiting for etcd${spanText(event)}, and the log shows no successful start.`,
    evidence: [lineText(event)],
    steps: stepsFor(event, timeline),
  }),
  'earlier-stuck-start': ({ member, event }, { timeline }) => ({
    summary: `${member} failed to start${spanText(event)}${atText(timeline, event.t, 'from')}.`,
    because: `${member} failed to start`,
    remark: 'The member started later.',
    evidence: [lineText(event)],
    steps: [`Check that ${member} is still running: ${distributionText('status', timeline)}`],
  }),
  'open-start': ({ member, event }, { timeline }) => {
    const waiter = distributionName(timeline, member);
    if (event.wait?.awaited === 'kubernetes') {
      return {
        summary: `The log of ${member} does not show that Kubernetes came up.`,
        because: `the log of ${member} does not show that Kubernetes came up`,
        remark: `${waiter} has been waiting${spanText(event)} for something other than etcd.`,
        evidence: [lineText(event)],
        steps: ['Check the log of the component that it is waiting for, often kube-apiserver or containerd.'],
      };
    }
    return {
      summary: `The log of ${member} does not show that etcd became ready.`,
      because: `the log of ${member} does not show that etcd became ready`,
      remark: `${waiter} has been waiting${spanText(event)}. Startup may be stuck, or may just need more time.`,
      evidence: [lineText(event)],
      steps: [...stepsFor(event, timeline).slice(0, 1), 'If etcd is still starting, diagnose again in 10 minutes.'],
    };
  },
};

const OBSTACLES: Readonly<Record<Obstacle, string>> = {
  'other-address': 'The cluster has this member registered under another address.',
  'not-member': "The member's name is not in the member list.",
  defragment: 'Defragmenting the database takes longer than the startup timeout.',
  learner: 'The member is still a non-voting learner.',
  join: 'The member cannot join the cluster.',
  'no-container': 'A container that etcd needs is not running.',
  bootstrap: 'The node has not joined a cluster, and has not been told to bootstrap one.',
  'given-up': 'The etcd service has failed.',
  exits: 'etcd exits after each start.',
  unhealthy: 'etcd is failing its health check.',
};

const DISTRIBUTION_NAMES: Readonly<Record<string, string>> = { k3s: 'k3s', rke2: 'RKE2', talos: 'Talos' };

/** k3s and RKE2 cannot be told apart in a log without program names. */
function distributionName(timeline: Timeline, member: string): string {
  return DISTRIBUTION_NAMES[memberNamed(timeline, member).distribution ?? ''] ?? 'The server';
}

function spanText({ t, endT }: MemberEvent): string {
  return endT - t < 1 ? '' : ` for ${formatSeconds(Math.round(endT - t))}`;
}

function lineText({ member, text }: MemberEvent): string {
  return `${member} logged: ${text}`;
}

/** The first step must not put data at risk, because it is also printed while the start may still succeed. */
function stepsFor({ member: name, wait }: MemberEvent, timeline: Timeline): string[] {
  const member = memberNamed(timeline, name);
  const look = inspectStep(member);
  const replace = `If the other servers are healthy, you can replace this one: ${clusterRunbook('replace-member', timeline)}`;
  const memberList = distributionText('memberList', timeline);
  const peers =
    'Check that the other members are healthy, and that ports 2379 and 2380 are reachable in both directions.';
  const steps: Record<Obstacle, string[]> = {
    'other-address': [
      'Give the host its old address back (it follows "Found" in the log), and set node-ip to that address.',
      replace,
      resetText(member),
    ],
    'not-member': [`Compare the member's name and address with the member list: ${memberList}`, replace],
    defragment: [
      `Take a backup, then shrink the database while etcd runs during the wait: ${clusterRunbook('recover-space', timeline)}`,
      'If the database cannot be shrunk, move it to a faster disk.',
    ],
    learner: [
      peers,
      "A learner is promoted once it has caught up. Check the leader's log to see why this one has not.",
    ],
    join: [peers, `Look for a member that is down or a leftover learner, since either blocks new joins: ${memberList}`],
    'no-container': [
      `Look for the reason in ${member.distribution === 'rke2' ? 'logs/kubelet.log and ' : ''}containerd/containerd.log, under /var/lib/rancher/${member.distribution ?? '*'}/agent`,
    ],
    bootstrap: [
      'If the cluster exists, check that this node can reach its members on ports 2379 and 2380: talosctl etcd members',
      'Only if the cluster is new and no node has run etcd yet: run talosctl bootstrap once, on one node. In any other case, this creates a second cluster.',
    ],
    'given-up': [look],
    exits: ['Add the etcd log, which contains the error: talosctl logs etcd'],
    unhealthy: [look, peers],
  };
  return wait?.obstacle === undefined ? [look, peers] : steps[wait.obstacle];
}

function inspectStep({ distribution }: Partial<MemberInfo>): string {
  if (distribution === 'talos') return 'Check the startup progress with talosctl service etcd and talosctl logs etcd.';
  return distribution === 'rke2'
    ? 'To see why etcd is not responding, add the etcd logs of all servers: --log /var/log/pods'
    : 'To see why etcd is not responding, add the complete logs of all servers: --log DIRECTORY';
}

/** The warning and the backup share a step with the command, so that a shortened list cannot drop them. */
function resetText({ distribution, dataDirectory }: Partial<MemberInfo>): string {
  const directory = dataDirectory?.endsWith('/db/etcd')
    ? dataDirectory.replace(/\/db\/etcd$/, '')
    : 'the "server" subdirectory of the data directory';
  const command = distribution === undefined ? 'the server' : `${distribution} server`;
  return `Only if this is the only server: a cluster reset adopts the new address, but removes all other members. Stop the service and save a backup of ${directory} on another host. Then run ${command} once with its usual options and --cluster-reset.`;
}
