/** Determines a member's directories and start command. The same flags apply in a static pod or a systemd unit. */
import { isIP } from 'node:net';
import { shellWord } from '../../../../common/base/shell.ts';
import { minQuotaFor } from '../../../rules/sizing.ts';
import { formatBytes } from '../../../base/format/figures.ts';
import type { ClusterMember, ClusterState, Directories } from './cluster-state.ts';
import type { NewMember } from './steps.ts';

export function toNewMember({ name, peerUrls }: ClusterMember): NewMember {
  return { name, peerUrl: peerUrls[0] ?? '' };
}

/**
 * Returns the given or detected directories. Otherwise assumes the local member's, or siblings of them if members share
 * a host.
 */
export function resolveDirectories(
  { name, peerUrl }: NewMember,
  cluster: ClusterState,
): Directories & { readonly isGuess: boolean } {
  const found = cluster.members.find((member) => member.name === name)?.directories;
  const guess = (path: string, suffix: string): string =>
    sharesHost(peerUrl, cluster) ? path.replace(/[^/]*$/, () => name.replaceAll('/', '-') + suffix) : path;
  const { dataDirectory, walDirectory } = found ?? {
    dataDirectory: guess(cluster.dataDirectory, ''),
    walDirectory: cluster.walDirectory && guess(cluster.walDirectory, '-wal'),
  };
  const given = (kind: keyof Directories): string | undefined =>
    cluster.given?.[kind]?.replaceAll('{name}', () => name);
  const data = given('dataDirectory') ?? dataDirectory;
  const wal = given('walDirectory') ?? walDirectory;
  return {
    dataDirectory: data,
    walDirectory: wal === `${data}/member/wal` ? undefined : wal,
    isGuess: found === undefined && given('dataDirectory') === undefined,
  };
}

/** Returns a note if the directory is assumed. */
export function assumedDirectoryNote(member: NewMember, cluster: ClusterState): string[] {
  const { dataDirectory, isGuess } = resolveDirectories(member, cluster);
  return isGuess
    ? [
        `The data directory is assumed to be ${dataDirectory}. To change it, rerun etcdmark with --data-dir (and --wal-dir, if etcd uses one).`,
      ]
    : [];
}

export function startCommand(member: NewMember, cluster: ClusterState, extraFlags: readonly string[]): string {
  const { dataDirectory, walDirectory } = resolveDirectories(member, cluster);
  const known = cluster.members.find(({ peerUrls }) => peerUrls.includes(member.peerUrl));
  const client = known?.clientUrls[0] ?? clientUrlFor(member.peerUrl, cluster);
  const hasLoopback = hasHostname(client) || /^(127\.|localhost$|\[::1?\]$|0\.0\.0\.0$)/.test(new URL(client).hostname);
  const flags = [
    `--name=${member.name}`,
    `--data-dir=${dataDirectory}`,
    ...(walDirectory === undefined ? [] : [`--wal-dir=${walDirectory}`]),
    `--listen-peer-urls=${listenUrl(member.peerUrl)}`,
    `--initial-advertise-peer-urls=${member.peerUrl}`,
    `--listen-client-urls=${listenUrl(client)}${hasLoopback ? '' : `,${withHost(client, '127.0.0.1')}`}`,
    `--advertise-client-urls=${client}`,
    ...extraFlags,
    ...cluster.sharedFlags,
  ];
  return `etcd ${flags.map(shellWord).join(' ')}`;
}

/** Notes on what the operator must add to or check in the start command. */
export function startNotes(member: NewMember, cluster: ClusterState): string[] {
  const { members, sharedFlags } = cluster;
  const lacks = (name: string): boolean => !sharedFlags.some((flag) => flag.startsWith(`--${name}=`));
  const quotaBytes = minQuotaFor(Math.max(0, ...members.map(({ status }) => status?.databaseBytes ?? 0)));
  const usesTls = members.some(({ peerUrls, clientUrls }) =>
    [...peerUrls, ...clientUrls].some((url) => url.startsWith('https:')),
  );
  return [
    ...assumedDirectoryNote(member, cluster),
    // If the database exceeds any one member's quota, the whole cluster rejects writes.
    lacks('quota-backend-bytes') &&
      `Use the same --heartbeat-interval, --election-timeout and --quota-backend-bytes (at least ${formatBytes(quotaBytes)}) as the other members. Add any that are missing below; etcdmark could not detect them.`,
    usesTls &&
      (lacks('cert-file') && lacks('peer-cert-file')
        ? 'Add the TLS flags, such as --cert-file; etcdmark could not detect them.'
        : 'The certificates must be issued for this member.'),
    hasHostname(member.peerUrl) &&
      'etcd cannot listen on a hostname. To avoid listening on all interfaces, replace 0.0.0.0 with an IP address.',
  ].filter((note) => note !== false);
}

function hasHostname(url: string): boolean {
  const { hostname } = new URL(url);
  return hostname !== 'localhost' && !hostname.startsWith('[') && isIP(hostname) === 0;
}

function listenUrl(url: string): string {
  return hasHostname(url) ? withHost(url, '0.0.0.0') : url;
}

function withHost(url: string, host: string): string {
  return url.replace(/\/\/.*:/, `//${host}:`);
}

function sharesHost(peerUrl: string, { members }: ClusterState): boolean {
  const others = members.flatMap(({ peerUrls }) => (peerUrls.includes(peerUrl) ? [] : peerUrls));
  return others.some((url) => new URL(url).hostname === new URL(peerUrl).hostname);
}

/**
 * On a dedicated host, a member uses the same client port as the others. Otherwise it uses its peer port minus one,
 * like etcd's defaults.
 */
function clientUrlFor(peerUrl: string, cluster: ClusterState): string {
  const example = cluster.members.flatMap(({ clientUrls }) => clientUrls)[0] ?? 'http://127.0.0.1:2379';
  const { hostname, port } = new URL(peerUrl);
  const clientPort = sharesHost(peerUrl, cluster) ? Number(port) - 1 : new URL(example).port || '2379';
  return `${new URL(example).protocol}//${hostname}:${clientPort}`;
}
