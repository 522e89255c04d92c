import { expect } from 'vitest';
import { render } from '../../src/harness/jobs/reports.ts';
import type { ResultOf } from '../../src/harness/results/result.ts';
import type { Verdict } from '../../src/harness/results/run/index.ts';
import { parseResult } from '../../src/harness/store/parse-result.ts';
import { runCli } from './cli.ts';

const EXIT_CODES = { pass: 0, fail: 99, inconclusive: 3 };
const HEADLINES = { pass: /^(✓|PASS)/, fail: /^(✗|FAIL)/, inconclusive: /^(\?|INCONCLUSIVE)/ };

/** The verdict in the JSON of a command, after a check that its exit code and headline say the same. */
export async function agreedVerdict(argv: readonly string[], { withPage = false, ...options } = {}): Promise<Verdict> {
  const { stdout, stderr, exitCode } = await runCli([...argv, '--json'], options);
  expect(stdout, stderr).not.toBe('');
  const result = parseResult(stdout, 'stdout') as ResultOf<'run' | 'probe' | 'assessment'>;
  expect(exitCode).toBe(EXIT_CODES[result.verdict]);
  expect((await render(result, 'text')).trim()).toMatch(HEADLINES[result.verdict]);
  if (withPage) expect(await render(result, 'html')).toContain(`<header class="verdict ${result.verdict}">`);
  return result.verdict;
}
