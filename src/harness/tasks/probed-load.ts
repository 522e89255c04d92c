/** Derives a probe's workload and space requirement, so that the same cluster description gives the same test in every command. */
import { definedOf } from '../../common/base/defined.ts';
import { hasKnownRates, plannedNeeds, todaysLoad, usualSizing } from '../capacity/index.ts';
import { plannedSize } from '../judge/plan/chosen.ts';
import { writesOf } from '../judge/plan/index.ts';
import { quotaFor, sizeDatabase } from '../judge/sizing.ts';
import type { ProbeOptions } from '../probe/index.ts';
import type { Plan } from '../results/plan.ts';
import type { Sizing } from '../results/run/index.ts';
import { type Profile, writeChains } from '../workload/index.ts';
import type { TaskContext } from './context.ts';
import { clusterOfProfile, clusterOfSize } from './plan-cluster.ts';
import { readPlan } from './plan-file.ts';
import { type ClusterArguments, heaviestOf, OF_LOAD, profilesOf, statedCluster, without } from './your-cluster.ts';

type ProbedLoad = Pick<ProbeOptions, 'profile' | 'plan' | 'cluster' | 'database' | 'sizing'>;

export function loadOfPlan(plan: Plan): ProbedLoad {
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
  const lasting = set.length > 0 || (hasSize && profile.length > 0) ? heaviestOf(profiles) : undefined;
  if (lasting !== undefined) return usualSizing(clusterOfProfile(lasting, databaseBytes));
  if (hasSize) return usualSizing(clusterOfSize(args));
  return databaseBytes ? sizeDatabase(databaseBytes, true) : undefined;
}

export function probedLoad(args: ClusterArguments, profiles: readonly Profile[]): ProbedLoad {
  const load = writtenLoad(args, profiles);
  const ofProfile = (): Sizing | undefined =>
    load.profile && hasKnownRates(load.profile) ? usualSizing(clusterOfProfile(load.profile, undefined)) : undefined;
  return { ...load, ...definedOf({ sizing: describedSizing(args, profiles) ?? ofProfile() }) };
}

/** A cluster described only by its size gets the workload and space requirement of its plan. Otherwise the heaviest profile applies. */
function writtenLoad(args: ClusterArguments, profiles: readonly Profile[]): ProbedLoad {
  if ((args.nodes ?? args.pods) !== undefined && args.profile.length + args.set.length === 0) {
    const load = todaysLoad(clusterOfSize(args));
    const { databaseBytes } = load;
    const quotaBytes = quotaFor(load.sizing.peakBytes);
    return {
      // Omit the minimum, because measured latencies under this workload are better evidence than modeled IOPS.
      plan: { ...writesOf(load), databaseBytes },
      database: { sizeBytes: databaseBytes, quotaBytes, isGiven: true },
      cluster: statedCluster(args, []),
    };
  }
  const { databaseBytes: sizeBytes } = args;
  const database = sizeBytes ? { sizeBytes, quotaBytes: quotaFor(sizeBytes), isGiven: true } : undefined;
  const profile = heaviestOf(profiles);
  if (profile !== undefined) return { profile, database, cluster: statedCluster(args, [profile]) };
  // No profile has a known write rate, so the probe uses its default workload, which is unrelated to the node count.
  return { database, cluster: statedCluster({ ...args, nodes: undefined, pods: undefined }, []) };
}

/** Returns the workload of a standalone probe, which must not silently substitute another profile for the requested one. */
export function describedLoad(
  args: ClusterArguments & { readonly plan?: string | undefined },
  context: TaskContext,
): ProbedLoad {
  if (args.plan !== undefined) {
    const refusal = (flag: string): string => `--plan already describes the cluster: remove ${flag}`;
    without(args, [...OF_LOAD, 'databaseBytes'], context, refusal);
    const load = loadOfPlan(readPlan(args.plan, context));
    return { ...load, cluster: { ...load.cluster, ...definedOf({ peerRttMs: args.peerRttMs }) } };
  }
  const profiles = profilesOf(args, context);
  const load = probedLoad(args, profiles);
  const [unusable] = (load.profile ?? load.plan) || context.presetFlags?.includes('--profile') ? [] : profiles;
  if (unusable !== undefined) assertKnownWrites(unusable);
  return load;
}

/** Throws UsageError with the reason why a probe cannot send the writes of this profile. */
function assertKnownWrites(profile: Profile): void {
  writeChains(profile, 60_000, 1);
}
