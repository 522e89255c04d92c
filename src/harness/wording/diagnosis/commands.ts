/** What to type on the cluster of a diagnosis. Talos has neither a shell nor SSH. Source: its reference of talosctl. */
import { type OptionChanges, withOptions } from '../../../common/base/shell.ts';
import type { MemberInfo } from '../../results/diagnosis/schema.ts';
import { TALOS_SUPPORT } from '../../results/diagnosis/talos.ts';
import type { Timeline } from '../../results/diagnosis/timeline.ts';

type Members = { readonly members: readonly Partial<MemberInfo>[] };

const SUPPORT = `${TALOS_SUPPORT}, and then etcdmark diagnose --offline --log support.zip`;

const TEXTS = {
  kernelLog: { usual: 'journalctl -k', talos: 'talosctl dmesg' },
  whoStopped: {
    usual: 'kubectl describe pod, the journal of its unit, or the kernel log for a lack of memory',
    talos: 'talosctl service etcd, or talosctl dmesg for a lack of memory',
  },
  listeners: { usual: 'ss -ltnp', talos: 'talosctl netstat --listening --programs' },
  addresses: { usual: 'ip address', talos: 'talosctl get addresses' },
  memberList: { usual: 'etcdctl member list', talos: 'talosctl etcd members' },
  alarmList: { usual: 'etcdctl alarm list', talos: 'talosctl etcd alarm list' },
  alarmDisarm: { usual: 'etcdctl alarm disarm', talos: 'talosctl etcd alarm disarm' },
  status: { usual: 'etcdmark diagnose', talos: 'talosctl etcd status' },
  roundTrips: { usual: 'etcdmark probe --peer OTHER-MEMBER:2379', talos: 'etcdmark fleet probe --kubernetes' },
  watch: {
    usual: 'let it watch until it returns: etcdmark diagnose --watch',
    talos: `save the logs right after it returns: ${SUPPORT}`,
  },
  watchThere: {
    usual: "Watch on a member's machine until it returns, which shows CPU and disk use: etcdmark diagnose --watch",
    talos: 'When it returns, look at the CPU and disk use of the node: talosctl dashboard',
  },
} as const;

function isTalos({ members }: Members): boolean {
  return members.some(({ distribution }) => distribution === 'talos');
}

export function localText(id: keyof typeof TEXTS, cluster: Members): string {
  return TEXTS[id][isTalos(cluster) ? 'talos' : 'usual'];
}

/** On another machine, `runbook` cannot see the distribution by itself. */
export function runbookText(name: string, { distribution }: Partial<MemberInfo>, options: OptionChanges = {}): string {
  return withOptions(`etcdmark runbook ${name}`, { ...options, '--distribution': distribution ?? false });
}

export function clusterRunbook(name: string, { members }: Timeline): string {
  return runbookText(name, members.find(({ distribution }) => distribution) ?? {});
}
