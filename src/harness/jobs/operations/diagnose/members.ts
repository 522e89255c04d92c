/** Lists the members that a diagnosis watches, and finds those that run on this host. */
import { realpathSync } from 'node:fs';
import { definedOf } from '../../../../common/base/defined.ts';
import { errorMessage, OperationError } from '../../../../common/base/errors.ts';
import { type ControlOptions, type Endpoint, endpointsOf } from '../../../measure/cluster/control/index.ts';
import { leaderlessMembers } from '../../../measure/cluster/leaderless.ts';
import type { MetricsSource } from '../../../measure/cluster/metrics/source.ts';
import { NonMemberError } from '../../../measure/cluster/non-members.ts';
import { assertNoProxy, readCluster, type RunningCluster } from '../../../measure/cluster/running/read-cluster.ts';
import type { RunningMember } from '../../../measure/cluster/running/read-members.ts';
import { endpointToUrl } from '../../../measure/cluster/running/urls.ts';
import { endpointWarnings } from '../../../measure/cluster/running/warnings.ts';
import { type EndpointState, takesRequests } from '../../../rules/cluster.ts';
import { volumeFacts, type Tree } from '../../../measure/host/index.ts';
import { installationAt } from '../../../measure/host/installation.ts';
import { attempt } from '../../../measure/host/tree.ts';
import type { MemberInfo } from '../../../results/diagnosis/schema.ts';

export interface WatchedMember extends MetricsSource {
  readonly info: MemberInfo;
  /** Undefined if only the member's metrics are read. */
  readonly endpoint: string | Endpoint | undefined;
}

export interface FoundMembers {
  /** Includes the members that are not in --endpoints, but none that has never started. */
  readonly members: readonly WatchedMember[];
  /** Undefined if the members were read from a data directory. */
  readonly cluster?: RunningCluster;
}

/** Throws OperationError if no member responds, and NonMemberError for a proxy or kine. */
export async function findMembers(connection: ControlOptions, tree: Tree): Promise<FoundMembers> {
  const isSecure = connection.tls !== undefined;
  const withLocal = (info: MemberInfo): MemberInfo => ({
    ...info,
    ...definedOf({ local: localMember(tree, endpointToUrl(info.endpoint, isSecure)) }),
  });
  // An address that nobody gave, and that has not answered as this member, may be that of a different etcd.
  const mayLogIn = (address: string): boolean =>
    connection.user === undefined ||
    endpointsOf(connection).some(({ text }) => endpointToUrl(text, isSecure) === endpointToUrl(address, isSecure));
  const watch = (member: RunningMember): WatchedMember | [] => {
    const { id, name, isLearner, version, route, clientUrls, metrics } = member;
    const address = route?.endpoint.text ?? clientUrls[0];
    if (address === undefined) return [];
    const info = { name, endpoint: address, id, isLearner, ...definedOf({ version }) };
    const source = metrics ?? { id, metricsUrl: endpointToUrl(address, isSecure) };
    // A balancer's port says nothing about which process is behind it.
    return {
      ...source,
      info: route?.via === 'balancer' ? info : withLocal(info),
      endpoint: route?.endpoint ?? (mayLogIn(address) ? address : undefined),
    };
  };
  const read = async (options: ControlOptions): Promise<FoundMembers> => {
    const cluster = await readCluster(options, tree);
    assertNoProxy(cluster);
    return { members: cluster.members.flatMap(watch), cluster };
  };
  try {
    return await read(connection);
  } catch (error) {
    const stored =
      error instanceof NonMemberError ? undefined : await leaderlessMembers(connection, tree).catch(noList);
    if (stored === undefined) throw error;
    // The first attempt may only have timed out. A login needs quorum even if authentication is off.
    if (stored.length === 0)
      return read({ ...connection, user: undefined }).catch(() => {
        connection.signal?.throwIfAborted();
        throw lostQuorumError(error);
      });
    const members = stored.map(({ name, endpoint, id, isLearner, metrics }) => ({
      info: withLocal({ name, endpoint, id, isLearner }),
      id,
      endpoint,
      metricsUrl: metrics?.metricsUrl ?? endpointToUrl(endpoint, isSecure),
    }));
    return { members };
  }
}

function noList(error: unknown): [] {
  if (error instanceof OperationError) return [];
  throw error;
}

function lostQuorumError(cause: unknown): OperationError {
  return new OperationError(
    `the cluster has lost quorum, and its members could not be listed (${errorMessage(cause)}): start the stopped members, or rerun as root on the host of a running member`,
  );
}

/** Says why an endpoint is not used. That of a learner or of a member that is down is still watched. */
export function endpointProblems(cluster: RunningCluster, watched: readonly MemberInfo[]): string[] {
  const toUrl = (address: string): string => endpointToUrl(address, cluster.connection.tls !== undefined);
  const memberAt = ({ address, kind }: EndpointState): MemberInfo | undefined =>
    kind === 'other-cluster' ? undefined : watched.find(({ endpoint }) => toUrl(endpoint) === toUrl(address));
  const silent = cluster.endpoints.flatMap((endpoint) => {
    const { name } = memberAt(endpoint) ?? {};
    return name && endpoint.error ? `${name} did not answer at the start: ${endpoint.error.message}.` : [];
  });
  const endpoints = cluster.endpoints.filter((endpoint) => takesRequests(endpoint) || !memberAt(endpoint));
  return [...silent, ...endpointWarnings({ ...cluster, endpoints }).map(({ text }) => text)];
}

function localMember(tree: Tree, url: string): MemberInfo['local'] {
  const installation = installationAt(tree, url);
  if (installation?.pid === undefined) return undefined;
  const { pid, dataDirectory, walDirectory, settings } = installation;
  const ms = (name: string): number | undefined => Number(settings.get(name)) || undefined;
  const disks = [walDirectory, dataDirectory].flatMap((directory) =>
    directory === undefined ? [] : disksUnder(tree, directory),
  );
  return {
    pid,
    disks: [...new Set(disks)],
    ...definedOf({
      dataDirectory,
      walDirectory,
      heartbeatMs: ms('heartbeat-interval'),
      electionMs: ms('election-timeout'),
    }),
  };
}

function disksUnder(tree: Tree, directory: string): string[] {
  // For a containerized member, the directory has a different path on the host.
  return attempt(() => volumeFacts(tree, realpathSync(directory)).disks.map(({ name }) => name)) ?? [];
}
