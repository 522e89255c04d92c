/**
 * Reads the inputs for sizing from a stored plan or run, and reconstructs those that its release did not store. Unlike an upgrade,
 * this does not add them to the result, so its report stays the same.
 */
import { definedOf } from '../../common/base/defined.ts';
import { UsageError } from '../../common/base/errors.ts';
import { COUNT, parseQuantity } from '../../common/base/units.ts';
import { deriveObjects, capacityFacts } from '../capacity/index.ts';
import type { LoadObjects, Run, Facts, PlannedNeeds } from '../results/run/index.ts';
import { loadProfile, loadProfiles, profileNames } from '../profiles/load.ts';
import { fitProfile } from '../workload/index.ts';
import { sizingWithoutWorkload } from '../judge/capacity.ts';
import { isKubernetesResource } from '../capacity/sources/from-profile.ts';
import { keptSizing, plannedSize } from '../judge/plan/chosen.ts';
import { diskNeed } from '../judge/plan/need.ts';
import type { Plan } from '../results/plan.ts';

/** The load and the minimum at the horizon. Plans from earlier releases have no minimum, so it is computed from their load. */
export function plannedNeeds(plan: Plan): PlannedNeeds {
  const { order, pods, ...today } = plannedSize(plan);
  const growth = (1 + plan.growthPerMonth) ** plan.horizon.months;
  const load = {
    writesPerS: growth * today.writesPerS.value,
    walBytesPerS: growth * today.walBytesPerS.value,
    databaseBytes: order.databaseBytes.value,
  };
  const burstFactor = load.writesPerS > 0 ? order.burstWritesPerS / load.writesPerS : 1;
  const { sizeBytes, iops, mibPerS } =
    order.minimum ?? diskNeed({ ...load, burstFactor, pods, sizing: order.sizing }).minimum;
  return {
    ...load,
    burstWritesPerS: order.burstWritesPerS,
    burstWalBytesPerS: order.burstBytesPerS / 2,
    ...definedOf({ revocationsPerS: order.revocationsPerS, burstRevocationsPerS: order.burstRevocationsPerS }),
    minimum: { sizeBytes: keptSizing(plan)?.minVolumeBytes ?? sizeBytes, iops, mibPerS },
  };
}

/** Computes the sizing for a run from an earlier release, which stored none. */
export function missingSizing(run: Run): Facts {
  const { facts = {} } = run;
  if (facts.sizing !== undefined) return {};
  const stored = sizingWithoutWorkload({ run, facts });
  if (facts.objects === undefined) return { sizing: stored };
  const { sizing } = capacityFacts(
    run,
    withKubernetesFlag(facts.objects),
    facts.plannedQuotaBytes === undefined ? undefined : stored,
  );
  return { sizing };
}

/**
 * The objects of a run's workload. Earlier releases did not separate them from the cluster's objects, and the first stored only the
 * command line.
 */
export function storedObjects({ profile: { name, scale }, command, total, facts, cluster }: Run): LoadObjects {
  if (facts?.objects?.parts) return withKubernetesFlag(facts.objects);
  if (!profileNames().includes(name) || /\.ya?ml\b/.test(command)) {
    if (facts?.objects) return withKubernetesFlag(facts.objects);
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

/** Runs of earlier releases stored only the names of their resources. */
function withKubernetesFlag(objects: LoadObjects): LoadObjects {
  const { kinds, isKubernetes = kinds.some(({ name }) => isKubernetesResource(name)) } = objects;
  return { ...objects, isKubernetes };
}
