/** Commands for the next steps. Talos has neither a shell nor SSH, so it has its own. Source: the talosctl reference. */
import { type CommandTarget, etcdctlCommand, etcdmarkCommand } from '../../results/commands.ts';
import type { MemberInfo } from '../../results/diagnosis/schema.ts';
import { TALOS_SUPPORT } from '../../results/diagnosis/talos.ts';
import type { Timeline } from '../../results/diagnosis/timeline.ts';

type Members = Pick<Timeline, 'target'> & { readonly members: readonly Partial<MemberInfo>[] };

type Target = CommandTarget | undefined;

const TEXTS = {
  kernelLog: { generic: 'journalctl -k', talos: 'talosctl dmesg' },
  whoStopped: {
    generic:
      'Find out what stopped the member: check kubectl describe pod, the systemd journal, and the kernel log for OOM kills.',
    talos: 'Find out what stopped the member: check talosctl service etcd, and talosctl dmesg for OOM kills.',
  },
  listeners: { generic: 'ss -ltnp', talos: 'talosctl netstat --listening --programs' },
  addresses: { generic: 'ip address', talos: 'talosctl get addresses' },
  memberList: { generic: (target: Target) => etcdctlCommand('member list', target), talos: 'talosctl etcd members' },
  alarmList: { generic: (target: Target) => etcdctlCommand('alarm list', target), talos: 'talosctl etcd alarm list' },
  alarmDisarm: {
    generic: (target: Target) => etcdctlCommand('alarm disarm', target),
    talos: 'talosctl etcd alarm disarm',
  },
  status: { generic: (target: Target) => etcdmarkCommand('diagnose', target), talos: 'talosctl etcd status' },
  roundTrips: { generic: 'etcdmark probe --peer OTHER-MEMBER:2379', talos: 'etcdmark fleet probe --kubernetes' },
  watch: {
    generic: (target: Target) =>
      `If the problem is intermittent, keep watching until it recurs: ${etcdmarkCommand('diagnose --watch', target)}`,
    talos: `If the problem is intermittent, save the logs right after it recurs with ${TALOS_SUPPORT}. Then run: etcdmark diagnose --offline --log support.zip`,
  },
  watchThere: {
    generic: (target: Target) =>
      `To capture CPU and disk usage when the problem recurs, run this on a member's host: ${etcdmarkCommand('diagnose --watch', target)}`,
    talos: "When the problem recurs, check the node's CPU and disk usage: talosctl dashboard",
  },
} as const;

function isTalos({ members }: Members): boolean {
  return members.some(({ distribution }) => distribution === 'talos');
}

export function distributionText(id: keyof typeof TEXTS, cluster: Members): string {
  const text = TEXTS[id][isTalos(cluster) ? 'talos' : 'generic'];
  return typeof text === 'string' ? text : text(cluster.target);
}

/** Names the distribution, because `runbook` cannot detect it from another host. */
export function clusterRunbook(call: string, { members, target }: Members): string {
  const { distribution } = members.find((member) => member.distribution) ?? {};
  return etcdmarkCommand(`runbook ${call}`, target, { '--distribution': distribution ?? false });
}
