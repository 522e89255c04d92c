/** A simulated volume starts with full burst credits, and a workload is too short to use them up. The plan judges its baseline instead. */
import { runResult } from '../../rules/run/run.result.ts';
import { creditLimits } from '../../rules/disk/credits.ts';
import type { Run } from '../../results/run/index.ts';
import { parseCandidateDisk, planForRuns } from '../plan/index.ts';

/** Fails a run on `diskModel` if its workload uses up the credits, and the volume is then below the minimum. */
export function withShortBaseline(run: Run, diskModel: string): Run {
  const model = parseCandidateDisk(diskModel);
  if (creditLimits(model.limits).length === 0) return run;
  const [offer] = planForRuns([run], [model])?.disks ?? [];
  if (offer?.reason !== 'below-minimum' || offer.withCredits !== undefined) return run;
  const diskModelFault = { text: offer.text, profile: run.profile.name, isBaselineShort: true };
  return runResult({ ...run, target: { ...run.target, diskModelFault } });
}
