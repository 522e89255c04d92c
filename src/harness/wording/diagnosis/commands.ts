/** Commands for the next steps. Talos has neither a shell nor SSH, so it has its own. Source: the talosctl reference. */
import { type OptionChanges, withOptions } from '../../../common/base/shell.ts';
import type { MemberInfo } from '../../results/diagnosis/schema.ts';
import { TALOS_SUPPORT } from '../../results/diagnosis/talos.ts';
import type { Timeline } from '../../results/diagnosis/timeline.ts';

type Members = { readonly members: readonly Partial<MemberInfo>[] };

const TEXTS = {
  kernelLog: { generic: 'journalctl -k', talos: 'talosctl dmesg' },
  whoStopped: {
    generic:
      'Find out what stopped the member: check kubectl describe pod, the systemd journal, and the kernel log for OOM kills.',
    talos: 'Find out what stopped the member: check talosctl service etcd, and talosctl dmesg for OOM kills.',
  },
  listeners: { generic: 'ss -ltnp', talos: 'talosctl netstat --listening --programs' },
  addresses: { generic: 'ip address', talos: 'talosctl get addresses' },
  memberList: { generic: 'etcdctl member list', talos: 'talosctl etcd members' },
  alarmList: { generic: 'etcdctl alarm list', talos: 'talosctl etcd alarm list' },
  alarmDisarm: { generic: 'etcdctl alarm disarm', talos: 'talosctl etcd alarm disarm' },
  status: { generic: 'etcdmark diagnose', talos: 'talosctl etcd status' },
  roundTrips: { generic: 'etcdmark probe --peer OTHER-MEMBER:2379', talos: 'etcdmark fleet probe --kubernetes' },
  watch: {
    generic: 'If the problem is intermittent, keep watching until it recurs: etcdmark diagnose --watch',
    talos: `If the problem is intermittent, save the logs right after it recurs with ${TALOS_SUPPORT}. Then run: etcdmark diagnose --offline --log support.zip`,
  },
  watchThere: {
    generic:
      "To capture CPU and disk usage when the problem recurs, run this on a member's host: etcdmark diagnose --watch",
    talos: "When the problem recurs, check the node's CPU and disk usage: talosctl dashboard",
  },
} as const;

function isTalos({ members }: Members): boolean {
  return members.some(({ distribution }) => distribution === 'talos');
}

export function distributionText(id: keyof typeof TEXTS, cluster: Members): string {
  return TEXTS[id][isTalos(cluster) ? 'talos' : 'generic'];
}

/** Names the distribution, because `runbook` cannot detect it from another host. */
export function runbookText(name: string, { distribution }: Partial<MemberInfo>, options: OptionChanges = {}): string {
  return withOptions(`etcdmark runbook ${name}`, { ...options, '--distribution': distribution ?? false });
}

export function clusterRunbook(name: string, { members }: Timeline): string {
  return runbookText(name, members.find(({ distribution }) => distribution) ?? {});
}
