/** Turns the target options into a target, its connection and the facts about its peers. */
import { UsageError } from '../../../../common/base/errors.ts';
import { controlOptions, type ConnectionSettings } from '../../cluster/control/index.ts';
import type { StartedSpec, TargetSpec } from '../../cluster/index.ts';
import { findLocalCluster } from '../find-local-cluster.ts';
import { farthestPeer } from '../../../rules/timeouts.ts';
import { hostTree, probePeers } from '../../probe/index.ts';
import type { Facts } from '../../../results/run/index.ts';
import type { TaskContext } from '../context.ts';
import type { Values } from '../options/options.ts';
import { definedOf } from '../../../../common/base/defined.ts';
import { commandTarget } from '../../cluster/command-target.ts';
import {
  type CLUSTER_OPTIONS,
  type MEMBER_OPTIONS,
  type TARGET_OPTIONS,
  type PEER_OPTIONS,
  DEFAULT_MEMBERS,
} from './options.ts';
import { connectionSettings } from './connection-options.ts';

/** The target settings that follow from `MEMBER_OPTIONS`. */
export function memberSpec({
  snapshot,
  tls,
  linkRttMs,
}: Values<typeof MEMBER_OPTIONS>): Pick<StartedSpec, 'tls' | 'linkRttMs'> {
  return definedOf({ tls: tls || snapshot !== undefined || undefined, linkRttMs: linkRttMs || undefined });
}

/** The variables that --config-file sets for the members. */
export interface WithMemberEnv {
  readonly memberEnv?: StartedSpec['env'];
}

/** Builds the target from the options and the ETCDCTL_* variables. */
export function targetSpec(args: Values<typeof TARGET_OPTIONS> & WithMemberEnv, context: TaskContext): TargetSpec {
  const { etcd, endpoints, members, dataRoot, diskModel, etcdFlag, configFile, memberEnv } = args;
  if (endpoints !== undefined) {
    const settings = { ...connectionSettings(args, context.env), quotaBytes: args.quota || undefined };
    const connection = { ...controlOptions(settings, context.signal), commandTarget: commandTarget(settings, context) };
    return { kind: 'endpoints', connection };
  }
  const shared = {
    members: members ?? DEFAULT_MEMBERS,
    flags: configFile === undefined ? etcdFlag : [...etcdFlag, `--config-file=${configFile}`],
    ...definedOf({ dataRoot, diskModel, env: memberEnv }),
    ...memberSpec(args),
  };
  if (etcd !== undefined) return { kind: 'etcd', binary: etcd, ...shared };
  return { kind: 'bundled', ...shared };
}

/**
 * Like `connectionSettings`, but without endpoints it uses the etcd on this host, with the client certificates from its
 * installation.
 */
export function clusterSettings(
  args: Values<typeof CLUSTER_OPTIONS>,
  { env, progress }: Pick<TaskContext, 'env' | 'progress'>,
): ConnectionSettings {
  const typed = connectionSettings(args, env);
  const found = typed.endpoints === undefined ? findLocalCluster(hostTree()) : undefined;
  if (found === undefined) return typed;
  progress.note(`using the etcd on this host (${found.name}) at ${found.settings.endpoints?.join(', ')}`);
  return { ...found.settings, ...definedOf(typed) };
}

/** The highest peer RTT, from a flag or measured from this host. Empty if no such option is set. */
export async function peerFacts(
  { peerRttMs, peer: addresses, linkRttMs }: Values<typeof PEER_OPTIONS> & Partial<Values<typeof MEMBER_OPTIONS>>,
  { clock, signal }: TaskContext,
): Promise<Facts> {
  if (peerRttMs !== undefined && addresses.length > 0) {
    throw new UsageError('--peer-rtt-ms and --peer cannot be combined: remove one of them');
  }
  if (linkRttMs && addresses.length > 0)
    throw new UsageError('--link-rtt-ms and --peer cannot be combined: remove one of them');
  if (linkRttMs) return { peerRtt: { meanMs: linkRttMs, source: 'flag' } };
  if (peerRttMs !== undefined) return { peerRtt: { meanMs: peerRttMs, source: 'flag' } };
  if (addresses.length === 0) return {};
  const farthest = farthestPeer(await probePeers(addresses, clock, signal));
  if (farthest === undefined) {
    throw new UsageError(`--peer ${addresses.join(' ')} is this host: use a member on another host`);
  }
  return { peerRtt: farthest.rtt };
}
