/** A simulated volume starts with full burst credits, and a workload is too short to use them up. The plan judges its baseline instead. */
import { runResult } from '../../rules/run/run.result.ts';
import { creditLimits } from '../../rules/disk/credits.ts';
import type { Run } from '../../results/run/index.ts';
import { parseCandidateDisk, planForRuns } from '../plan/index.ts';

/** Fails a run on `diskModel` if its workload uses up the credits, and the volume is then below the minimum. */
export function withShortBaseline(run: Run, diskModel: string): Run {
  const text = findShortBaseline(run, diskModel);
  if (text === undefined) return run;
  const diskModelFault = { text, profile: run.profile.name, isBaselineShort: true };
  return runResult({ ...run, target: { ...run.target, diskModelFault } });
}

/** Returns the plan's reason why the volume's baseline is too low for the run's workload, or undefined if it is not. */
function findShortBaseline(run: Run, diskModel: string): string | undefined {
  const model = parseCandidateDisk(diskModel);
  const hasCredits = creditLimits(model.limits).length > 0;
  if (!hasCredits) return undefined;
  const offer = planForRuns([run], [model])?.disks[0];
  if (offer?.reason !== 'below-minimum') return undefined;
  const doCreditsLast = offer.withCredits !== undefined;
  return doCreditsLast ? undefined : offer.text;
}
