/** The exit code of `gate --bisect` for a gate that ran. */
import { failedMetrics } from '../jobs/gate/rules/ranking.ts';
import type { GateDocument } from '../results/gate.ts';
import { BISECT } from './bisect.ts';

/** Skips the commit if the candidate fails to start or crashes, because that says nothing about the regression. */
export function bisectExitCode({ verdict, results }: Pick<GateDocument, 'verdict' | 'results'>): number {
  if (verdict === 'pass') return BISECT.good;
  return failedMetrics(results).length > 0 ? BISECT.bad : BISECT.skip;
}
