/** Loads the profiles that the cluster options select. */
import { UsageError } from '../../../../common/base/errors.ts';
import { loadProfiles, parameterNames, findProfilesForParameters } from '../../../workload/profiles/load.ts';
import { STEADY_PROFILE } from '../../../workload/profiles/names.ts';
import type { Profile } from '../../../workload/index.ts';
import type { TaskContext } from '../context.ts';
import { type ClusterArguments } from './your-cluster.ts';

type Context = Pick<TaskContext, 'presetFlags' | 'progress'>;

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
