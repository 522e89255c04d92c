import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { verdictExitCode } from '../../../src/harness/cli/command.ts';
import { flat } from '../../../src/harness/report/blocks.ts';
import { withHeadline } from '../../../src/harness/jobs/headline.ts';
import { renderText, describe } from '../../../src/harness/jobs/reports.ts';
import type { Result } from '../../../src/harness/results/result.ts';
import { type Verdict, worstVerdict } from '../../../src/harness/results/run/index.ts';
import { resultsOn, traceOf } from './commands.ts';
import { CASES, fault } from './disks.ts';

const SIGNS = { pass: '✓', fail: '✗', inconclusive: '?' };
const EXIT_CODES = { pass: 0, fail: 99, inconclusive: 3 };

function rowVerdicts(result: Result): Verdict[] {
  const { checks, groups } = flat(describe(result, { summary: true })).find((block) => block.type === 'answer')!;
  return [...checks, ...groups.flatMap(({ rows }) => rows)].map(({ mark }) =>
    mark === 'fail' || mark === 'inconclusive' ? mark : 'pass',
  );
}

it('keeps the headline, check rows, cause, next step and exit code consistent', async () => {
  const circumstances = fc.constantFrom({}, { waitShare: 0.4 }, { stolenShare: 0.15 });
  const property = fc.property(fault, circumstances, async (one, given) => {
    const results = resultsOn(await traceOf([one]), given);
    for (const [command, result] of Object.entries(results)) {
      const { verdict } = result;
      expect(renderText(result, { summary: true }).trim()[0], command).toBe(SIGNS[verdict]);
      expect(verdictExitCode(verdict), command).toBe(EXIT_CODES[verdict]);
      if (result.kind === 'diagnosis') continue;
      expect(worstVerdict(rowVerdicts(result)), command).toBe(verdict);
      expect(withHeadline(result).reason === 'ok', command).toBe(verdict === 'pass');
    }
    const { probe, run, assess, metrics } = results;
    // The first action is that of the deciding check. After a pass, only a warning or what was not seen has one.
    if (probe.verdict !== 'pass') expect(probe.next).toBe(probe.checks[0]!.next);
    else expect(probe.checks.filter(({ remedy, isWarning }) => remedy && !isWarning)).toEqual([]);
    if (assess.verdict !== 'pass')
      expect(assess.decision).toMatchObject({ verdict: assess.verdict, next: expect.any(String) as string });
    // Only the disk has a fault here. If waits for a CPU excuse it, they are what the run names.
    const isExcused = run.reasons.some(({ doubt }) => doubt?.startsWith('cpu'));
    expect(run.cause?.cause).toBe(run.verdict === 'fail' ? 'disk' : isExcused ? 'cpu' : undefined);
    expect(metrics.cause).toBe({ pass: 'none', fail: 'disk', inconclusive: 'unknown' }[metrics.verdict]);
    expect(metrics).toMatchObject({
      checks: expect.arrayContaining([
        expect.objectContaining({ name: 'quick disk', verdict: metrics.verdict }),
      ]) as unknown,
    });
  });
  await fc.assert(property, CASES);
});
