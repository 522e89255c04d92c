/** The exit codes of `gate --bisect`. Source: git-bisect(1), "Bisect run". */
import { EXIT } from '../../common/platform/process.ts';
import { failedMetrics } from '../judge/gate/decide.ts';
import type { GateDocument } from '../results/gate.ts';

const BISECT = { good: 0, bad: 1, skip: 125, abort: 128 } as const;

/** A candidate that does not start, or crashes, says nothing about the regression. */
export function bisectCodeOf({ verdict, results }: Pick<GateDocument, 'verdict' | 'results'>): number {
  if (verdict === 'pass') return BISECT.good;
  return failedMetrics(results).length > 0 ? BISECT.bad : BISECT.skip;
}

/** Git would take the usual codes of errors for a bad commit. A wrong call is wrong for every commit. */
export function bisectCodeOfError(exitCode: number): number {
  return exitCode === EXIT.couldNot ? BISECT.skip : Math.max(exitCode, BISECT.abort);
}
