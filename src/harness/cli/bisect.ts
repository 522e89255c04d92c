/** The exit codes of `gate --bisect`. Source: git-bisect(1), "Bisect run". */
import { CandidateError } from '../jobs/gate/candidate-error.ts';
import { splitFlag } from './flag-word.ts';

export const BISECT = { good: 0, bad: 1, skip: 125, abort: 128 } as const;

/**
 * Git would read the usual error codes as a bad commit. A broken candidate is skipped, and any other error aborts, because the
 * next commit would hit it too.
 */
export function bisectErrorExitCode(error: unknown, exitCode: number): number {
  return error instanceof CandidateError ? BISECT.skip : Math.max(exitCode, BISECT.abort);
}

/** Looks for `--bisect` in the raw arguments, because the error being handled may be a parse error. */
export function isBisecting(words: readonly string[]): boolean {
  const flags = words.map(splitFlag);
  const at = flags.findLastIndex(({ flag }) => flag === '--bisect');
  return at !== -1 && flags[at]!.isNegated === /^(false|0)$/i.test(flags[at]!.value ?? '');
}
