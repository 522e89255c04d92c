/** Finds etcd's endpoint and certificates on a control-plane node, so that users need no flags. */
import type { ConnectionSettings } from '../cluster/control/index.ts';
import { membersInDirectory } from '../cluster/stored-members.ts';
import { DISTRIBUTIONS } from '../host/distributions.ts';
import type { Tree } from '../host/index.ts';
import { localInstallations } from '../host/installation.ts';

export interface LocalCluster {
  /** The distribution that installed etcd, or else the process ID. */
  readonly name: string;
  readonly settings: Pick<ConnectionSettings, 'endpoints' | 'caCert' | 'cert' | 'key'>;
}

/** Returns undefined if this host has no etcd. */
export function findLocalCluster(tree: Tree, readEndpoints = endpointsInData): LocalCluster | undefined {
  const found = localInstallations(tree).find(({ clientUrls }) => clientUrls.length > 0);
  if (found === undefined) return undefined;
  const { distribution, pid, dataDirectory, clientUrls, certificates } = found;
  const usual = DISTRIBUTIONS[distribution];
  const stored = pid === undefined ? readEndpoints(dataDirectory ?? usual.dataDirectory) : [];
  return {
    name: distribution === 'systemd' ? `process ${pid}` : usual.name,
    settings: { endpoints: stored.length > 0 ? stored : clientUrls.slice(0, 1), ...certificates },
  };
}

/** If the local member is down, its data directory still lists the other members. */
function endpointsInData(dataDirectory: string): string[] {
  return membersInDirectory(dataDirectory).flatMap(({ clientUrls }) => clientUrls.slice(0, 1));
}
