/**
 * Reconstructs the workload of a run from an earlier release, for `plan --run`. It comes from today's profile and can contradict the
 * stored objects, so `upgradeResult` does not add it to the run.
 */
import { UsageError } from '../../common/base/errors.ts';
import { COUNT, parseQuantity } from '../../common/base/units.ts';
import { deriveObjects, hasKnownRates } from '../measure/capacity/sources/from-profile.ts';
import { loadProfile, loadProfiles, profileNames } from '../workload/profiles/load.ts';
import type { LoadObjects, Run } from '../results/run/index.ts';
import { fitProfile } from '../workload/index.ts';

/**
 * The objects of a run's workload. Earlier releases did not separate them from the cluster's objects, and the first stored only the
 * command line.
 */
export function storedObjects({ profile: { name, scale }, command, total, facts, cluster }: Run): LoadObjects {
  if (facts?.objects?.parts) return facts.objects;
  if (!profileNames().includes(name) || /\.ya?ml\b/.test(command)) {
    if (facts?.objects) return facts.objects;
    throw new UsageError(
      `--run: this run did not record the objects of its profile ${name}: use --profile with the profile file, or repeat the run`,
    );
  }
  const [nodes, pods, rateScale] = ['--nodes', '--pods', '--rate-scale'].map((flag) => {
    const typed = new RegExp(`${flag}[= ]'?([^\\s']+)`).exec(command)?.[1];
    return typed === undefined ? undefined : Number(typed) || parseQuantity(typed, COUNT, flag);
  });
  // In the first releases, --nodes did not change the pod count.
  const defaultPods = nodes && loadProfile(name).cluster.pods;
  const size = cluster ? { nodes: cluster.nodes, pods: cluster.pods } : { nodes, pods: pods ?? defaultPods, ...scale };
  const profile = fitProfile(loadProfiles([name], { ...size, parameters: cluster?.parameters ?? {} })[0]!, {
    rateScale,
  });
  return deriveObjects(profile, { reachedPerS: total.ratePerS });
}

/** Releases up to 1.4.0 did not store the answer, so it is known only for their shipped profiles. */
export function hasFixedRates({ facts, profile: { name } }: Run): boolean {
  return facts?.objects?.hasFixedRates ?? (!profileNames().includes(name) || hasKnownRates(loadProfile(name)));
}
