/** The exit codes of `gate --bisect`. Source: git-bisect(1), "Bisect run". */
import { failedMetrics } from '../judge/gate/ranking.ts';
import type { GateDocument } from '../results/gate.ts';
import { CandidateError } from '../tasks/candidate-error.ts';
import { splitFlag } from './command-line.ts';

const BISECT = { good: 0, bad: 1, skip: 125, abort: 128 } as const;

/** A candidate that does not start, or crashes, says nothing about the regression. */
export function bisectCodeOf({ verdict, results }: Pick<GateDocument, 'verdict' | 'results'>): number {
  if (verdict === 'pass') return BISECT.good;
  return failedMetrics(results).length > 0 ? BISECT.bad : BISECT.skip;
}

/** Git would take the usual codes of errors for a bad commit. Only a candidate that does not run can differ in the next one. */
export function bisectCodeOfError(error: unknown, exitCode: number): number {
  return error instanceof CandidateError ? BISECT.skip : Math.max(exitCode, BISECT.abort);
}

/** From the words of a call with its settings. They are not parsed, because the error may be that they cannot be. */
export function isBisecting(words: readonly string[]): boolean {
  const flags = words.map(splitFlag);
  const at = flags.findLastIndex(({ flag }) => flag === '--bisect');
  return at !== -1 && flags[at]!.isNegated === /^(false|0)$/i.test(flags[at]!.value ?? words[at + 1] ?? '');
}
