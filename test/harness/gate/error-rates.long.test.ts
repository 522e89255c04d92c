/** The error rates of whole gates, which look at their metrics after every pair. The table in docs/gate.md comes from here. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../src/common/base/random.ts';
import { decide } from '../../../src/harness/judge/gate/decide.ts';
import { defaultRules, type Rule } from '../../../src/harness/judge/gate/metrics.ts';
import type { Verdict } from '../../../src/harness/results/run/index.ts';
import { BUSY, IDLE, simulatePairs, simulateRounds, type Candidate } from './simulated-gate.ts';

const MANUAL = readFileSync(new URL('../../../docs/gate.md', import.meta.url), 'utf8');
const RULES = defaultRules();
/** As in a rules file that sets only `smallestEffect`. With no gap between the two, repeated looks do the most harm. */
const ONE_LIMIT: Rule[] = [{ metric: 'maxRatePerS', smallestEffect: 0.05, margin: 0.05, action: 'fail' }];

const always = (metric: string, factor: number): Candidate => ({ metric, factor: () => factor });
const SLOW_STARTS: Candidate = { metric: 'readP50Ms', factor: ({ luck }) => (luck < 0.2 ? 10 : 1) };
const AFTER_WRITES: Candidate = {
  metric: 'crowdedReadP50Ms',
  factor: ({ ran }) => (ran.includes('gate/many-writers') ? 4 : 1),
};

type Shares = Record<Verdict, number>;

describe.each([
  { name: 'idle', machine: IDLE, column: 0, minPassShare: 0.95 },
  { name: 'busy', machine: BUSY, column: 1, minPassShare: 2 / 3 },
])('gates on the $name machine', ({ machine, column, minPassShare }) => {
  /** Also compares the counts with the row of the manual that starts with `title`. */
  function sharesOf(title: string, verdicts: readonly Verdict[]): Shares {
    const [pass = 0, inconclusive = 0, fail = 0] = ['pass', 'inconclusive', 'fail'].map(
      (verdict) => verdicts.filter((one) => one === verdict).length,
    );
    const row = MANUAL.split('\n').find((line) => line.startsWith(`| ${title} `));
    const cells = row?.split('|').map((cell) => cell.trim());
    const { length } = verdicts;
    expect.soft([cells?.[2], cells?.[3 + column]], title).toEqual([`${length}`, `${pass} / ${inconclusive} / ${fail}`]);
    return { pass: pass / length, inconclusive: inconclusive / length, fail: fail / length };
  }

  async function simulate(title: string, gates: number, candidate: Candidate, rules = RULES) {
    const random = seededRandom(1);
    const decisions = [];
    while (decisions.length < gates) decisions.push(await simulatePairs(random, machine, candidate, rules));
    const verdicts = decisions.map(({ verdict }) => verdict);
    return { ...sharesOf(title, verdicts), decisions };
  }

  it('fail at most 1% of equal candidates, and pass most', async () => {
    const { pass, fail } = await simulate('Equal', 100, always('cpuMsPerWrite', 1));
    expect(fail).toBeLessThanOrEqual(0.01);
    expect(pass).toBeGreaterThanOrEqual(minPassShare);
  });

  it('seldom fail a candidate at the threshold', async () => {
    expect(
      (await simulate('CPU per write at its threshold', 20, always('cpuMsPerWrite', 1.02))).fail,
    ).toBeLessThanOrEqual(0.05);
  });

  it.each([
    ['CPU per write at its margin', always('cpuMsPerWrite', 1.1)],
    ['Watch latency at its margin', always('watchP50Ms', 1.5)],
  ])('pass at most 5%% with %s', async (title, candidate) => {
    expect((await simulate(title, 20, candidate)).pass).toBeLessThanOrEqual(0.05);
  });

  it('pass at most 5% at a margin that equals the threshold', async () => {
    const { pass, fail } = await simulate(
      'Throughput at threshold = margin',
      400,
      always('maxRatePerS', 1 / 1.05),
      ONE_LIMIT,
    );
    expect(pass).toBeLessThanOrEqual(0.05);
    expect(fail).toBeLessThanOrEqual(0.025);
  });

  it('never pass after two slow starts, and report a single one', async () => {
    const { decisions, fail } = await simulate('Reads 10× slower in one start of five', 15, SLOW_STARTS);
    expect(fail).toBeGreaterThan(0);
    for (const { pairs, results } of decisions.filter(({ verdict }) => verdict === 'pass')) {
      const slow = pairs.filter(({ baseline, candidate }) => candidate['readP50Ms']! > 5 * baseline['readP50Ms']!);
      expect(slow.length).toBeLessThan(2);
      expect(results.find(({ metric }) => metric === 'readP50Ms')!.worseIn ?? 0).toBe(slow.length);
    }
  });

  it('fail a candidate that is slow only after an earlier scenario', async () => {
    expect((await simulate('Reads 4× slower only after heavy writes', 5, AFTER_WRITES)).fail).toBe(1);
  });

  it.each([
    ['Rounds, equal', 1, 'fail', 0.01],
    ['Rounds, large writes at their margin', 2, 'pass', 0.05],
  ] as const)('%s', (title, factor, wrong, maxShare) => {
    const random = seededRandom(1);
    const verdicts = Array.from(
      { length: 200 },
      () => decide({ rounds: simulateRounds(random, machine, 'largeWriteP50Ms', factor) }, RULES).verdict,
    );
    expect(sharesOf(title, verdicts)[wrong]).toBeLessThanOrEqual(maxShare);
  });
});
