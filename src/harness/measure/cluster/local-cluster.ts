/** The flags that only `etcdmark cluster` passes on. It runs no benchmark, so its user decides where the members write and listen. */
import { join } from 'node:path';
import { parseFlags } from '../host/config/command.ts';
import { isDeployment } from '../host/config/setting-names.ts';
import { type KeptData, recordPeers } from './kept-data.ts';
import type { Launch, MemberPlan } from './spawned.ts';

/** etcdmark forms the cluster, and reads a configuration file itself. */
const RESERVED = /^(name|config-file|initial-cluster(-state)?|.*-peer-urls|discovery.*|proxy.*)$/;

/** Several members cannot share an address. */
export function isLocalFlag(name: string, members: number): boolean {
  return isDeployment(name) && !RESERVED.test(name) && (members === 1 || !name.endsWith('-urls'));
}

/** Adds the user's flags. A single member uses the directories themselves, and several use one subdirectory each. */
export function withLocalFlags(planned: Launch, member: MemberPlan, typed: readonly string[], kept: KeptData): Launch {
  const settings = new Map(parseFlags(typed)).set('data-dir', kept.dataDir ?? '').set('wal-dir', kept.walDir ?? '');
  if (kept.mustDetach) settings.set('force-new-cluster', 'true');
  const peers = kept.peers ?? new Map(parseFlags(planned.flags)).get('initial-cluster')!;
  recordPeers(kept, peers);
  const peerUrl = new URLSearchParams(peers.replaceAll(',', '&')).get(member.name);
  const own = [...settings]
    .filter(([, value]) => value !== '')
    .map(([name, value]) => {
      if (name.endsWith('-dir') && peers.includes(',')) return `--${name}=${join(value, member.name)}`;
      // The printed endpoint must work, whatever else the member serves.
      const servesEndpoint = new RegExp(`http://[^,]+:${new URL(member.clientUrl).port}\\b`).test(value);
      return `--${name}=${name === 'listen-client-urls' && !servesEndpoint ? `${member.clientUrl},${value}` : value}`;
    });
  const membership = [
    `--initial-cluster=${peers}`,
    `--listen-peer-urls=${peerUrl}`,
    `--initial-advertise-peer-urls=${peerUrl}`,
  ];
  // A kept database cannot do without its WAL, so that is never temporary.
  const flags = planned.flags.filter((flag) => kept.dataDir === undefined || !flag.startsWith('--wal-dir='));
  return { ...planned, flags: [...flags, ...membership, ...own] };
}
