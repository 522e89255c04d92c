/**
 * The plan judges what a simulation leaves out. A workload is too short to use up a volume's burst credits, and a real etcd gets neither
 * the model's latency tail nor its limits.
 */
import { runResult } from '../../rules/run/run.result.ts';
import { creditLimits } from '../../rules/disk/credits.ts';
import type { Run } from '../../results/run/index.ts';
import { hasFixedRates } from '../../store/upgrade-objects.ts';
import { parseCandidateDisk, planForRuns } from '../plan/index.ts';

/** Fails a run on `diskModel` if the volume would not sustain its workload. */
export function withShortBaseline(run: Run, diskModel: string): Run {
  const diskModelFault = findFault(run, diskModel);
  return diskModelFault ? runResult({ ...run, target: { ...run.target, diskModelFault } }) : run;
}

function findFault(run: Run, diskModel: string): Run['target']['diskModelFault'] {
  const model = parseCandidateDisk(diskModel);
  const hasCredits = creditLimits(model.limits).length > 0;
  const isDelayOnly = run.target.fsyncDelay !== undefined;
  const offer = hasCredits || isDelayOnly ? planForRuns([run], [model])?.disks[0] : undefined;
  if (offer === undefined) return undefined;
  const { text, reason, verdict, withCredits } = offer;
  const profile = run.profile.name;
  if (hasCredits && reason === 'below-minimum')
    return withCredits === undefined ? { text, profile, isBaselineShort: true } : undefined;
  // The fault of a probed disk is already recorded, and a cluster that outgrows etcd does so on any disk.
  if (!isDelayOnly || verdict !== 'fail' || reason === 'objection' || reason === 'beyond-limits') return undefined;
  // Clients without a fixed rate would slow down on the real volume, and may still meet their limits.
  return { text, ...(hasFixedRates(run) && { profile }), isEstimated: true };
}
