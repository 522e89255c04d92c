/** The options that describe the user's cluster, shared by all commands. */
import { PODS_PER_NODE } from '../../capacity/index.ts';
import { pairs } from './label-option.ts';
import { grouped, listOption, option, shorthand, type Values } from './options.ts';
import { bytes, wholeNumber, profileName } from './value-kinds.ts';
import { PEER_OPTIONS } from '../targets/options.ts';
import type { StatedCluster } from '../../results/run/index.ts';
import type { Profile } from '../../workload/index.ts';

export const objectCount = wholeNumber(1, 10_000_000);
const parameter = { ...pairs('jobs=500'), pairsOf: 'quantities' } as const;

/** Whether the value looks like a number. `fleet --nodes` treats other values as label selectors. */
export const isCount = (value: string): boolean => /^\s*[\d.,_' ]+k?\s*$/i.test(value);

export const YOUR_CLUSTER = grouped('Your cluster', {
  nodes: {
    ...option('--nodes', objectCount, `Number of nodes, each with ${PODS_PER_NODE} pods unless you add --pods`),
    // `fleet` also accepts a label selector here. Typos such as `3OO` and `three hundred` must still be reported as errors.
    isForOthers: (value: string) => !isCount(value) && !/^(\d[\w.]*|\w+( \w+)+)?$/.test(value),
  },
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
