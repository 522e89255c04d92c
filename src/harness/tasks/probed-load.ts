/** Derives a probe's workload and space requirement, so that the same cluster description gives the same test in every command. */
import { definedOf } from '../../common/base/defined.ts';
import { UsageError } from '../../common/base/errors.ts';
import { hasKnownRates, currentDiskLoad, defaultSizing, observeProfile } from '../capacity/index.ts';
import { plannedSize } from '../judge/plan/chosen.ts';
import { writeRatesWithBursts } from '../judge/plan/load.ts';
import { combineSizings, minQuotaFor, sizeDatabase } from '../judge/sizing.ts';
import type { ProbeOptions } from '../probe/index.ts';
import type { Plan } from '../results/plan.ts';
import type { Sizing } from '../results/run/index.ts';
import { hasPacedWrites, type Profile, writeChains } from '../workload/index.ts';
import type { TaskContext } from './context.ts';
import { clusterFromLoad, clusterFromSize } from './plan-cluster.ts';
import { readPlan } from './plan-file.ts';
import { type ClusterArguments, loadSelectedProfiles, statedCluster } from './your-cluster.ts';
import { plannedNeeds } from '../store/capacity-inputs.ts';

type ProbedLoad = Pick<ProbeOptions, 'profile' | 'otherProfiles' | 'plan' | 'cluster' | 'database' | 'sizing'>;

export function workloadFromPlan(plan: Plan): ProbedLoad {
  const needs = plannedNeeds(plan);
  const { quotaBytes, order } = plannedSize(plan);
  return {
    plan: needs,
    database: { sizeBytes: needs.databaseBytes, quotaBytes: quotaBytes.value, isGiven: true },
    sizing: order.sizing,
    cluster: plan.target ? { nodes: plan.target.nodes, pods: plan.target.pods } : (plan.cluster ?? {}),
  };
}

/**
 * Returns the sizing that `plan` gives for the same options, or undefined if they specify no size. A profile alone says nothing about the
 * size of the user's cluster.
 */
export function describedSizing(args: ClusterArguments, profiles: readonly Profile[]): Sizing | undefined {
  const { profile, set, databaseBytes } = args;
  const hasSize = (args.nodes ?? args.pods) !== undefined;
  const lasting = set.length > 0 || (hasSize && profile.length > 0) ? sizeProfiles(profiles, databaseBytes) : undefined;
  if (lasting !== undefined) return lasting;
  if (hasSize) return defaultSizing(clusterFromSize(args));
  return databaseBytes ? sizeDatabase(databaseBytes, true) : undefined;
}

/** The sizing that covers every profile with fixed rates. Undefined if none of them writes. */
function sizeProfiles(profiles: readonly Profile[], databaseBytes?: number): Sizing | undefined {
  const paced = profiles.filter(hasKnownRates);
  if (!paced.some(hasPacedWrites)) return undefined;
  return paced
    .map((profile) => defaultSizing(clusterFromLoad(observeProfile(profile), databaseBytes)))
    .reduce((a, b) => combineSizings([a, b]));
}

export function probedLoad(args: ClusterArguments, profiles: readonly Profile[]): ProbedLoad {
  const load = selectWorkload(args, profiles);
  return { ...load, ...definedOf({ sizing: describedSizing(args, profiles) ?? sizeProfiles(profiles) }) };
}

/** A cluster described only by its size gets the workload and space requirement of its plan. Otherwise the probe covers every profile. */
function selectWorkload(args: ClusterArguments, profiles: readonly Profile[]): ProbedLoad {
  if ((args.nodes ?? args.pods) !== undefined && args.profile.length + args.set.length === 0) {
    const load = currentDiskLoad(clusterFromSize(args));
    const { databaseBytes } = load;
    const quotaBytes = minQuotaFor(load.sizing.peakBytes);
    return {
      // Omit the minimum, because measured latencies under this workload are better evidence than modeled IOPS.
      plan: { ...writeRatesWithBursts(load), databaseBytes },
      database: { sizeBytes: databaseBytes, quotaBytes, isGiven: true },
      cluster: statedCluster(args, []),
    };
  }
  const { databaseBytes: sizeBytes } = args;
  const database = sizeBytes ? { sizeBytes, quotaBytes: minQuotaFor(sizeBytes), isGiven: true } : undefined;
  const probed = profiles.filter(isProbeable);
  const [profile, ...otherProfiles] = probed;
  if (profile !== undefined) return { profile, otherProfiles, database, cluster: statedCluster(args, probed) };
  // No profile has a known write rate, so the probe uses its default workload, which is unrelated to the node count.
  return { database, cluster: statedCluster({ ...args, nodes: undefined, pods: undefined }, []) };
}

/** Returns the workload of a standalone probe, which must not silently substitute another profile for the requested one. */
export function describedLoad(
  args: ClusterArguments & { readonly plan?: string | undefined },
  context: TaskContext,
): ProbedLoad {
  if (args.plan !== undefined) {
    const load = workloadFromPlan(readPlan(args.plan, context));
    return { ...load, cluster: { ...load.cluster, ...definedOf({ peerRttMs: args.peerRttMs }) } };
  }
  const profiles = loadSelectedProfiles(args, context);
  const load = probedLoad(args, profiles);
  const [unusable] = (load.profile ?? load.plan) || context.presetFlags?.includes('--profile') ? [] : profiles;
  if (unusable !== undefined) assertKnownWrites(unusable);
  return load;
}

/** Throws UsageError with the reason why a probe cannot send the writes of this profile. */
function assertKnownWrites(profile: Profile): void {
  writeChains(profile, 60_000, 1);
}

export function isProbeable(profile: Profile): boolean {
  try {
    assertKnownWrites(profile);
    return true;
  } catch (error) {
    if (error instanceof UsageError) return false;
    throw error;
  }
}
