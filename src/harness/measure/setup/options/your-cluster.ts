/** The options that describe the user's cluster, shared by all commands. */
import { UsageError } from '../../../../common/base/errors.ts';
import { PODS_PER_NODE, type Profile } from '../../../workload/index.ts';
import { pairs } from './label-option.ts';
import { grouped, listOption, option, shorthand, type ValueKind, type Values } from './options.ts';
import { bytes, wholeNumber, profileName } from './value-kinds.ts';
import { PEER_OPTIONS } from '../targets/options.ts';
import type { StatedCluster } from '../../../results/run/index.ts';

export const objectCount = wholeNumber(1, 10_000_000);
const parameter = { ...pairs('jobs=500'), pairsOf: 'quantities' } as const;

/** A word, or an expression such as `role=etcd`, `role in (etcd)` or `example.com/etcd`. */
const LABEL_SELECTOR = /^!?[a-z][\w.-]*$|[=(/]/i;

const nodeCount: ValueKind<number> = {
  ...objectCount,
  parse: (value, flag) => {
    if (!LABEL_SELECTOR.test(value)) return objectCount.parse(value, flag);
    throw new UsageError(
      `${flag}: '${value}' is not a number of nodes: write a number, or use --node-selector to select the nodes of fleet probe by label`,
    );
  },
};

export const YOUR_CLUSTER = grouped('Your cluster', {
  nodes: option('--nodes', nodeCount, `Number of nodes, each with ${PODS_PER_NODE} pods unless you add --pods`),
  pods: option('--pods', objectCount, `Number of pods (default: ${PODS_PER_NODE} per node)`),
  databaseBytes: option(
    '--database-size',
    { ...bytes, parse: (value, flag) => (value === '0' ? 0 : bytes.parse(value, flag)) },
    'etcd database size, such as 4GB',
  ),
  profile: listOption('--profile', profileName, 'Workload profile name or file; see etcdmark profiles'),
  set: listOption('--set', parameter, 'Set a profile parameter, such as jobs=500; see etcdmark profiles show'),
  jobs: shorthand('--jobs', 'N', '--set', 'Number of concurrent CI jobs'),
  peerRttMs: PEER_OPTIONS.peerRttMs,
});

export type ClusterArguments = Omit<Values<typeof YOUR_CLUSTER>, 'jobs'>;

type Name = keyof ClusterArguments;

/** The options that define the workload. */
export const WORKLOAD_FLAGS = ['--profile', '--set', '--nodes', '--pods'];
export const CLUSTER_FLAGS = [...WORKLOAD_FLAGS, '--database-size', '--peer-rtt-ms'];

/** Returns the cluster options with a command's own defaults added to their help texts. */
export function withDefaults(defaults: Partial<Record<Name, string>>): typeof YOUR_CLUSTER {
  const entries = Object.entries(YOUR_CLUSTER).map(([name, shared]) => {
    const fallback = defaults[name as Name];
    return [name, fallback === undefined ? shared : { ...shared, help: `${shared.help} (default: ${fallback})` }];
  });
  return Object.fromEntries(entries) as typeof YOUR_CLUSTER;
}

/** The cluster description to store in a result. */
export function statedCluster(args: ClusterArguments, profiles: readonly Profile[]): StatedCluster {
  const { nodes, pods, databaseBytes, peerRttMs } = args;
  const parameters = profiles.flatMap(({ set = {} }) => Object.entries(set));
  return {
    nodes,
    pods,
    databaseBytes: databaseBytes || undefined,
    parameters: parameters.length === 0 ? undefined : Object.fromEntries(parameters),
    peerRttMs,
  };
}
