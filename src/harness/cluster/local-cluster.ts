/** The flags that only `etcdmark cluster` passes on. It runs no benchmark, so its user decides where the members write and listen. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { errorMessage, UsageError } from '../../common/base/errors.ts';
import { parseFlags } from '../host/config/command.ts';
import { isDeployment } from '../host/config/setting-names.ts';
import type { Launch, MemberPlan } from './spawned.ts';

/** etcdmark forms the cluster, and reads a configuration file itself. */
const RESERVED = /^(name|config-file|initial-cluster(-state)?|.*-peer-urls|discovery.*|proxy.*)$/;

/** In the data directory of several members, this file has their --initial-cluster, because each must keep its peer URL. */
const PEERS_FILE = 'initial-cluster';

/** Several members cannot share an address. */
export function isLocalFlag(name: string, members: number): boolean {
  return isDeployment(name) && !RESERVED.test(name) && (members === 1 || !name.endsWith('-urls'));
}

/** Adds the user's flags. A single member uses the directories themselves, and several use one subdirectory each. */
export function withLocalFlags(planned: Launch, member: MemberPlan, typed: readonly string[]): Launch {
  const settings = new Map(parseFlags(typed).filter(([, value]) => value !== ''));
  const plannedPeers = new Map(parseFlags(planned.flags)).get('initial-cluster')!;
  const dataDir = settings.get('data-dir');
  const peers = dataDir === undefined ? plannedPeers : keepPeers(dataDir, plannedPeers);
  const peerUrl = new URLSearchParams(peers.replaceAll(',', '&')).get(member.name);
  const own = [...settings].map(([name, value]) => {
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
  return { ...planned, flags: [...planned.flags, ...membership, ...own] };
}

/** Returns the peers with which the directory was first used. Throws UsageError if it holds a cluster of another size. */
function keepPeers(dataDir: string, planned: string): string {
  const file = join(dataDir, PEERS_FILE);
  const peers = existsSync(file) ? readFileSync(file, 'utf8').trim() : planned;
  const members = existsSync(join(dataDir, 'member')) ? 1 : peers.split(',').length;
  if (members !== planned.split(',').length)
    throw new UsageError(
      `${dataDir} holds a ${members}-member cluster: use --members ${members}, or another directory`,
    );
  if (members === 1 || existsSync(file)) return peers;
  try {
    mkdirSync(dataDir, { recursive: true, mode: 0o700 });
    writeFileSync(file, `${peers}\n`, { flush: true });
  } catch (error) {
    throw new UsageError(`cannot keep the members' data in ${dataDir}: ${errorMessage(error)}`);
  }
  return peers;
}
