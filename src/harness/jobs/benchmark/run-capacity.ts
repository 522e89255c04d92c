/** Completes a measured run with what follows from its profile. */
import { deriveObjects } from '../../measure/capacity/sources/from-profile.ts';
import { capacityFacts } from '../../measure/capacity/sources/from-run.ts';
import type { TargetSpec } from '../../measure/cluster/index.ts';
import { profileNames } from '../../measure/runner/index.ts';
import { statedCluster } from '../../measure/setup/options/your-cluster.ts';
import { clusterField, type Probe, type Run, type Sizing, type Warning } from '../../results/run/index.ts';
import { withSizing } from '../../rules/disk/probe.result.ts';
import { withAdvice } from '../../rules/run/run.result.ts';
import {
  fitProfile,
  idleSourcesWarning,
  minJobsDurationS,
  type Profile,
  profileWarnings,
} from '../../workload/index.ts';
import { planDatabase } from '../plan/index.ts';
import type { LoadArguments } from './load-setup.ts';

export interface SizedLoad {
  readonly profile: Profile;
  readonly spec: TargetSpec;
  /** The sizing of the cluster described by the options. The run's own sizing is at least as large. */
  readonly described?: Sizing | undefined;
  /** The sizing from --plan. It replaces the run's own sizing if etcdmark started the members. */
  readonly planned?: Sizing | undefined;
  readonly disk?: Probe | undefined;
}

/** Adds the profile's warnings, and the sizing and advice for its cluster. */
export function withCapacity(
  run: Run,
  { spec, profile, described, planned, disk }: SizedLoad,
  args: LoadArguments,
): Run {
  // A shortened run represents the same workload, so apply only the rate scale.
  const scaled = fitProfile(profile, { rateScale: args.rateScale });
  const warnings = [
    ...(run.warnings ?? []),
    ...shortRunWarnings(profile, args.durationS),
    ...silentSourceWarnings(profile, args),
    ...profileWarnings({ ...args, profile }),
  ];
  const cluster = clusterField(statedCluster(args, [scaled]), run.server.walFsyncMs.p50);
  const objects = deriveObjects(scaled, { reachedPerS: run.total.ratePerS });
  const capacity = capacityFacts({ ...run, ...cluster }, objects, planned ?? described, planDatabase);
  const sizing = planned && spec.kind !== 'endpoints' ? planned : capacity.sizing;
  const probed = disk && { disk: withSizing(disk, sizing) };
  return withAdvice({ ...run, ...cluster, ...probed, warnings }, { ...capacity, sizing });
}

function shortRunWarnings(profile: Profile, durationS = Infinity): Warning[] {
  const minDurationS = Math.ceil(minJobsDurationS(profile));
  const text = `The run was too short for ${profile.name} to reach its full number of concurrent jobs: use --duration ${minDurationS}s or more.`;
  return durationS < minDurationS ? [{ code: 'fewer-jobs', text }] : [];
}

/**
 * Warns about sources that sent no requests. Built-in profiles are exempt, because their housekeeping is deliberately
 * rarer than a short run.
 */
function silentSourceWarnings(profile: Profile, args: LoadArguments): Warning[] {
  const text = profileNames().includes(profile.name) ? undefined : idleSourcesWarning({ ...args, profile });
  return text === undefined ? [] : [{ code: 'silent-source', text }];
}
