/** Selects the profiles that a plan covers. */
import { hasKnownRates, observeProfile } from '../../measure/capacity/sources/from-profile.ts';
import { LONG_JOB_S } from '../../rules/estimate/defaults.ts';
import type { Observed } from '../../measure/capacity/sources/observed.ts';
import { loadProfiles, parameterNames } from '../../workload/profiles/load.ts';
import { computePace, type Pace, type Profile } from '../../workload/index.ts';
import type { TaskContext } from '../../measure/setup/context.ts';
import { activeCompactionS, type PlanArguments } from './options.ts';
import { selectProfileNames, loadSelectedProfiles } from '../../measure/setup/options/selected-profiles.ts';

export interface NamedProfile {
  /** A valid --profile value. */
  readonly name: string;
  readonly profile: Profile;
  readonly observed: Observed;
  readonly pace: Pace;
}

/** The profiles to plan for. One without fixed rates is skipped with a warning, unless no other remains. */
export function selectPlannedProfiles(
  args: PlanArguments,
  context: TaskContext,
): { loads: NamedProfile[]; warnings: string[] } {
  const names = selectProfileNames(args, context);
  const all = loadSelectedProfiles(args, context)
    .map((profile, i) => ({ name: names[i]!, profile }))
    .filter(({ name }, i) => names.indexOf(name) === i);
  const loads = all.filter(({ profile }) => hasKnownRates(profile));
  const warnings = all.filter((load) => !loads.includes(load)).map(({ name }) => unplannedWarning(name));
  return {
    loads: (loads.length > 0 ? loads : all).map(({ name, profile }) => ({
      name,
      profile,
      observed: observe(profile, args),
      pace: computePace(profile),
    })),
    warnings,
  };
}

function observe(profile: Profile, args: PlanArguments): Observed {
  return observeProfile(profile, { compactEveryS: activeCompactionS(args), eventTtlS: args.eventTtl });
}

/** Empty if no profile has a job duration, or if the user gave it. */
export function observeWithLongJobs(loads: readonly NamedProfile[], args: PlanArguments): Observed[] {
  const isGiven = args.set.some(([name]) => name === 'job-duration');
  return isGiven ? [] : observeWith(['job-duration', `${LONG_JOB_S}s`], loads, args);
}

/** Setting the number of jobs can switch a profile to another workload. Empty if the user has set one of its parameters already. */
export function observeWithJobsSet(loads: readonly NamedProfile[], args: PlanArguments): Observed[] {
  const jobs = loads.find(({ profile, observed }) => observed.jobs && !profile.set)?.observed.jobs?.atOnce;
  const isGiven = args.set.some(([name]) => name === 'jobs');
  return jobs && !isGiven ? observeWith(['jobs', `${Math.round(jobs)}`], loads, args) : [];
}

/** Empty if no profile has the parameter. */
function observeWith(
  [parameter, value]: [string, string],
  loads: readonly NamedProfile[],
  args: PlanArguments,
): Observed[] {
  const names = loads.map(({ name }) => name);
  const known = names.flatMap(parameterNames);
  const given = Object.fromEntries(args.set.filter(([name]) => known.includes(name)));
  if (!known.includes(parameter)) return [];
  const parameters = { ...given, [parameter]: value };
  return loadProfiles(names, { nodes: args.nodes, pods: args.pods, parameters }).map((profile) =>
    observe(profile, args),
  );
}

export function unplannedWarning(name: string): string {
  return `The plan does not cover ${name}, which has no fixed request rate. Use plan --run with a run of that workload.`;
}
