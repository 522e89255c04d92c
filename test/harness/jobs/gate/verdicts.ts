/** What must hold for the verdicts of every comparison of two sides. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { render } from '../../../../src/harness/jobs/reports.ts';
import type { ResultOf } from '../../../../src/harness/results/result.ts';
import { VERDICTS, type Verdict } from '../../../../src/harness/results/run/index.ts';
import { parseResult } from '../../../../src/harness/store/parse-result.ts';
import { runCli } from '../../../support/cli.ts';

export interface Case {
  readonly seed: number;
  /** The names of what is wrong with the candidate. */
  readonly faults: readonly string[];
  /** On both sides, besides the first member. */
  readonly healthyMembers: number;
}

/** `gaps` are faults that take a measurement away. `commandFor` sets a case up. */
export function itKeepsBadEvidence(faults: string[], gaps: string[], commandFor: (one: Case) => string[]): void {
  const cases = fc.record({ seed: fc.nat(), faults: fc.subarray(faults, { maxLength: 2 }), healthyMembers: fc.nat(2) });
  const runs = { numRuns: 12 };
  const verdictOf = async (one: Case): Promise<Verdict> => {
    const { stdout, stderr } = await runCli([...commandFor(one), '--json']);
    expect(stdout, stderr).not.toBe('');
    return (JSON.parse(stdout) as { verdict: Verdict }).verdict;
  };
  const rankOf = async (one: Case): Promise<number> => VERDICTS.indexOf(await verdictOf(one));

  it('passes if the baseline and the candidate are equal', () =>
    fc.assert(
      fc.property(cases, async (one) => (await verdictOf({ ...one, faults: [] })) === 'pass'),
      runs,
    ));

  it.each([...faults, ...gaps])('does not pass with %s', async (fault) => {
    expect(await verdictOf({ seed: 1, faults: [fault], healthyMembers: 4 })).not.toBe('pass');
  });

  it('never gives a better verdict when a fault is added', () =>
    fc.assert(
      fc.property(cases, fc.constantFrom(...faults), async (one, fault) => {
        expect(await rankOf({ ...one, faults: [...one.faults, fault] })).toBeLessThanOrEqual(await rankOf(one));
      }),
      runs,
    ));

  it('never gives a better verdict when healthy members are added', () =>
    fc.assert(
      fc.property(cases, async (one) => {
        expect(await rankOf({ ...one, healthyMembers: 8 })).toBeLessThanOrEqual(await rankOf(one));
      }),
      runs,
    ));

  it('never passes if a measurement is missing', () =>
    fc.assert(
      fc.property(cases, fc.constantFrom(...gaps), async (one, gap) => {
        expect(await verdictOf({ ...one, faults: [...one.faults, gap] })).not.toBe('pass');
      }),
      runs,
    ));

  it.each([
    ['pass', 0, [], /^\W*PASS.*No regressions/],
    ['fail', 99, [faults[0]!, gaps[0]!], /^\W*FAIL.*(is worse|regressed)/],
    ['inconclusive', 3, [gaps[0]!], /^\W*INCONCLUSIVE/],
  ])('reports %s in the exit code, JSON, headline and HTML', async (verdict, code, faults, headline) => {
    const { exitCode, stdout } = await runCli([...commandFor({ seed: 1, faults, healthyMembers: 2 }), '--json']);
    const result = parseResult(stdout, 'stdout') as ResultOf<'gate' | 'comparison'>;
    expect([result.verdict, exitCode]).toEqual([verdict, code]);
    expect(await render(result, 'text')).toMatch(headline);
    expect(await render(result, 'html')).toContain(`<header class="verdict ${verdict}">`);
  });
}
