/** Selects the profiles that a plan covers. */
import { hasKnownRates, type Observed, observeProfile } from '../../capacity/index.ts';
import { computePace, type Pace, type Profile } from '../../workload/index.ts';
import type { TaskContext } from '../context.ts';
import { activeCompactionS, type PlanArguments } from './options.ts';
import { selectProfileNames, loadSelectedProfiles } from '../options/selected-profiles.ts';

interface NamedProfile {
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
  const retention = { compactEveryS: activeCompactionS(args), eventTtlS: args.eventTtl };
  return {
    loads: (loads.length > 0 ? loads : all).map(({ name, profile }) => ({
      name,
      profile,
      observed: observeProfile(profile, retention),
      pace: computePace(profile),
    })),
    warnings,
  };
}

export function unplannedWarning(name: string): string {
  return `The plan does not cover ${name}, which has no fixed request rate. Use plan --run with a run of that workload.`;
}
