/** The options that describe the user's cluster. They mean the same in every job. */
import { UsageError } from '../../common/base/errors.ts';
import { PODS_PER_NODE } from '../capacity/index.ts';
import { loadProfiles, parameterNames, profilesWith, STEADY_PROFILE } from '../profiles/load.ts';
import type { StatedCluster } from '../results/run/index.ts';
import { sum } from '../results/stats/index.ts';
import { type Profile, writeChains } from '../workload/index.ts';
import type { TaskContext } from './context.ts';
import { pairs } from './label-option.ts';
import { bytes, givenFlags, grouped, listOption, option, text, wholeNumber, type Values } from './options.ts';
import { MEMBER_OPTIONS, PEER_OPTIONS } from './target-options.ts';

export const objectCount = wholeNumber(1, 10_000_000);

/** Anything else in `fleet --nodes` is a label selector. */
export const isCount = (value: string): boolean => /^\s*[\d.,_' ]+k?\s*$/i.test(value);

export const YOUR_CLUSTER = grouped('Your cluster', {
  nodes: {
    ...option('--nodes', objectCount, 'Number of nodes; adds their steady-state load to the workload'),
    // `fleet` still takes a label selector under this name. `3OO` and `three hundred` are mistakes, and must not be dropped.
    isForOthers: (value: string) => !isCount(value) && !/^(\d[\w.]*|\w+( \w+)+)?$/.test(value),
  },
  pods: option('--pods', objectCount, `Number of pods (default: ${PODS_PER_NODE} per node)`),
  databaseBytes: option(
    '--database-size',
    { ...bytes, parse: (value, flag) => (value === '0' ? 0 : bytes.parse(value, flag)) },
    'etcd database size, such as 4GB',
  ),
  profile: listOption('--profile', text('PROFILE'), 'Workload profile name or file; see etcdmark profiles'),
  set: listOption('--set', pairs('jobs=500'), 'Set a profile parameter, such as jobs=500; see etcdmark profiles show'),
  peerRttMs: PEER_OPTIONS.peerRttMs,
});

export type ClusterArguments = Values<typeof YOUR_CLUSTER>;
type Name = keyof ClusterArguments;
type Context = Pick<TaskContext, 'presetFlags' | 'progress'>;

const SHARED = { ...YOUR_CLUSTER, ...MEMBER_OPTIONS };

/** The options that make the load. */
export const OF_LOAD: readonly Name[] = ['profile', 'set', 'nodes', 'pods'];

/** The group for a job that has defaults of its own, by the names of their options. */
export function withDefaults(defaults: Partial<Record<Name, string>>): typeof YOUR_CLUSTER {
  const entries = Object.entries(YOUR_CLUSTER).map(([name, one]) => {
    const usual = defaults[name as Name];
    return [name, usual === undefined ? one : { ...one, help: `${one.help} (default: ${usual})` }];
  });
  return Object.fromEntries(entries) as typeof YOUR_CLUSTER;
}

/**
 * The arguments without options that this job cannot use. What `etcdmark.yaml` or a variable sets is for all jobs, so it is left out.
 * What was typed is refused with the text of `refusal`.
 */
export function without<Arguments extends Partial<Values<typeof SHARED>>>(
  args: Arguments,
  names: readonly (keyof typeof SHARED)[],
  { presetFlags = [] }: Context,
  refusal: (flag: string) => string,
): Arguments {
  const typed = givenFlags(SHARED, args, ...names).find((flag) => !presetFlags.includes(flag));
  if (typed !== undefined) throw new UsageError(refusal(typed));
  return { ...args, ...Object.fromEntries(names.map((name) => [name, SHARED[name].read([])])) };
}

/** The names or files of the loads: those given, or the shipped ones that have the parameters, or that of the size. Empty if nothing tells. */
export function profileNamesOf({ profile, set, nodes, pods }: ClusterArguments, context: Context): readonly string[] {
  if (profile.length > 0) return profile;
  const typed = set.filter(([name]) => !isPreset(name, context));
  if (set.length > 0) return profilesWith((typed.length > 0 ? typed : set).map(([name]) => name));
  return (nodes ?? pods) === undefined ? [] : [STEADY_PROFILE];
}

/** The loads that were chosen, or else the `usual` ones of the job, each with the steady load of the nodes. */
export function profilesOf(args: ClusterArguments, context: Context, usual: readonly string[] = []): Profile[] {
  const isChosen = args.profile.length + args.set.length > 0;
  const names = isChosen || usual.length === 0 ? profileNamesOf(args, context) : usual;
  return loadProfiles(names, { nodes: args.nodes, pods: args.pods, parameters: parametersFor(names, args, context) });
}

function isPreset(parameter: string, { presetFlags = [] }: Context): boolean {
  return presetFlags.includes(`--set ${parameter.toLowerCase()}`);
}

/** The parameters in `etcdmark.yaml` need not fit a profile that the command line has chosen. */
function parametersFor(names: readonly string[], { set }: ClusterArguments, context: Context): Record<string, string> {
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

/** What an answer under these loads holds for. */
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

/** For a job that takes one load: the one that writes the most. Undefined if none has writes at a known rate. */
export function heaviestOf(profiles: readonly Profile[]): Profile | undefined {
  const bytesOf = (profile: Profile): number => {
    try {
      return sum(writeChains(profile, 60_000, 1).flatMap((chain) => chain.bytes));
    } catch (error) {
      if (error instanceof UsageError) return 0;
      throw error;
    }
  };
  const loads = profiles.map((profile) => ({ profile, written: bytesOf(profile) }));
  return loads.sort((a, b) => b.written - a.written).find(({ written }) => written > 0)?.profile;
}
