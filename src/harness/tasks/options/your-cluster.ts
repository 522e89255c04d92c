/** The options that describe the user's cluster, shared by all commands. */
import { UsageError } from '../../../common/base/errors.ts';
import { PODS_PER_NODE } from '../../capacity/index.ts';
import { loadProfiles, parameterNames, findProfilesForParameters, STEADY_PROFILE } from '../../profiles/load.ts';
import type { StatedCluster } from '../../results/run/index.ts';
import type { Profile } from '../../workload/index.ts';
import type { TaskContext } from '../context.ts';
import { pairs } from './label-option.ts';
import { grouped, listOption, option, shorthand, type Values } from './options.ts';
import { bytes, wholeNumber, profileName } from './value-kinds.ts';
import { PEER_OPTIONS } from '../targets/target-options.ts';

export const objectCount = wholeNumber(1, 10_000_000);
const parameter = { ...pairs('jobs=500'), pairsOf: 'quantities' } as const;

/** Whether the value looks like a number. `fleet --nodes` treats other values as label selectors. */
export const isCount = (value: string): boolean => /^\s*[\d.,_' ]+k?\s*$/i.test(value);

export const YOUR_CLUSTER = grouped('Your cluster', {
  nodes: {
    ...option('--nodes', objectCount, 'Number of nodes; adds their steady-state load to the workload'),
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
type Context = Pick<TaskContext, 'presetFlags' | 'progress'>;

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

/**
 * Picks the profiles: those in --profile, else the shipped ones that have the --set parameters, else the steady-state profile if a cluster
 * size was given. Returns an empty list otherwise.
 */
export function selectProfileNames(
  { profile, set, nodes, pods }: ClusterArguments,
  context: Context,
): readonly string[] {
  if (profile.length > 0) return profile;
  const typed = set.filter(([name]) => !isPreset(name, context));
  if (set.length > 0) return findProfilesForParameters((typed.length > 0 ? typed : set).map(([name]) => name));
  return (nodes ?? pods) === undefined ? [] : [STEADY_PROFILE];
}

/**
 * Loads the selected profiles, or else the command's defaults, and adds the nodes' steady-state traffic to each. A parameter of one
 * default profile keeps the others.
 */
export function loadSelectedProfiles(
  args: ClusterArguments,
  context: Context,
  fallback: readonly string[] = [],
): Profile[] {
  const isChosen = args.profile.length + args.set.length > 0;
  const selected = isChosen || fallback.length === 0 ? selectProfileNames(args, context) : fallback;
  const keepsDefaults = args.profile.length === 0 && selected.some((name) => fallback.includes(name));
  const names = keepsDefaults ? [...new Set([...fallback, ...selected])] : selected;
  return loadProfiles(names, {
    nodes: args.nodes,
    pods: args.pods,
    parameters: applicableParameters(names, args, context),
  });
}

function isPreset(name: string, { presetFlags = [] }: Context): boolean {
  return presetFlags.includes(`--set ${name.toLowerCase()}`);
}

/** Drops parameters from `etcdmark.yaml` that a profile selected on the command line does not have. */
function applicableParameters(
  names: readonly string[],
  { set }: ClusterArguments,
  context: Context,
): Record<string, string> {
  const { presetFlags = [], progress } = context;
  const twice = set.find(([name], i) => set.findIndex(([other]) => other === name) !== i);
  if (twice !== undefined) throw new UsageError(`--set ${twice[0]} is given twice: remove one of them`);
  if (set.length === 0 || presetFlags.includes('--profile')) return Object.fromEntries(set);
  const known = names.flatMap(parameterNames);
  const others = set.flatMap(([name]) => (known.includes(name) || !isPreset(name, context) ? [] : name));
  if (others.length > 0)
    progress.note(`Ignoring --set ${others.join(', ')}: ${names.join(', ')} has no such parameter.`);
  return Object.fromEntries(set.filter(([name]) => !others.includes(name)));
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
