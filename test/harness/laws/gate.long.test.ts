/** What must hold for every gate, whatever it has measured. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { bisectExitCode } from '../../../src/harness/cli/bisect-verdict.ts';
import { verdictExitCode } from '../../../src/harness/cli/command.ts';
import { decide } from '../../../src/harness/jobs/gate/rules/decide.ts';
import { defaultRules, metricOf } from '../../../src/harness/jobs/gate/rules/metrics.ts';
import { likelyRegressions } from '../../../src/harness/jobs/gate/rules/ranking.ts';
import { withHeadline } from '../../../src/harness/jobs/headline.ts';
import { render } from '../../../src/harness/jobs/reports.ts';
import { describeDecision } from '../../../src/harness/jobs/gate/rules/decide.result.ts';
import type { GateDocument, Pair } from '../../../src/harness/results/gate.ts';
import { VERDICTS } from '../../../src/harness/results/run/index.ts';
import { buildRun } from '../../support/run-builder.ts';

const RULES = defaultRules();
const STAGES = {
  pairs: {
    metrics: ['syncsPerWrite', 'cpuMsPerWrite', 'maxRatePerS', 'keysOnlyP50Ms', 'walFsyncP99Ms'],
    counts: [2, 6, 10, 14],
  },
  rounds: { metrics: ['replicatedWriteP50Ms', 'stalledMsPerMin', 'followerLagMs'], counts: [2, 3, 4, 6] },
};
type Stage = keyof typeof STAGES;

const between = (min: number, max: number) =>
  fc.integer({ min: 100 * min, max: 100 * max }).map((percent) => percent / 100);

function worsened(pair: Pair, metric: string, factor: number): Pair {
  const change = metricOf(metric).better === 'lower' ? factor : 1 / factor;
  return { ...pair, candidate: { ...pair.candidate, [metric]: pair.candidate[metric]! * change } };
}

/** Noisy sides, with up to two regressions. */
function measurements(stage: Stage): fc.Arbitrary<Pair[]> {
  const { metrics, counts } = STAGES[stage];
  const side = fc.record(Object.fromEntries(metrics.map((metric) => [metric, between(100, 103)])));
  const pair = fc.record({ baseline: side, candidate: side });
  const equal = fc.constantFrom(...counts).chain((length) => fc.array(pair, { minLength: length, maxLength: length }));
  const regressions = fc.array(fc.tuple(fc.constantFrom(...metrics), fc.constantFrom(1.03, 1.08, 1.3, 2, 9)), {
    maxLength: 2,
  });
  return fc
    .tuple(equal, regressions)
    .map(([all, changes]) =>
      all.map((one) => changes.reduce<Pair>((changed, change) => worsened(changed, ...change), one)),
    );
}

const gates = fc.constantFrom<Stage>('pairs', 'rounds').chain((stage) =>
  fc.record({
    stage: fc.constant(stage),
    measured: measurements(stage),
    metric: fc.constantFrom(...STAGES[stage].metrics),
  }),
);
const verdictOf = (stage: Stage, measured: Pair[], rules = RULES) => decide({ [stage]: measured }, rules).verdict;

it('generates test cases with all three verdicts for both measurement stages of the regression gate', async () => {
  const seen = (await fc.sample(gates, { numRuns: 60 })).map(
    ({ stage, measured }) => stage + verdictOf(stage, measured),
  );
  expect(new Set(seen).size).toBe(6);
});

it('never passes a candidate if one of the two measurement stages did not run', async () => {
  await fc.assert(
    fc.property(gates, ({ stage, measured }) => {
      const expected = verdictOf(stage, measured) === 'fail' ? 'fail' : 'inconclusive';
      expect(decide({ pairs: [], rounds: [], [stage]: measured }, RULES).verdict).toBe(expected);
    }),
  );
});

it('never gives a larger regression a better verdict, even if only some paired runs show it', async () => {
  const factors = fc.array(fc.constantFrom(1, 1.05, 2, 1_000), { minLength: 1 });
  await fc.assert(
    fc.property(gates, factors, ({ stage, measured, metric }, some) => {
      const worse = measured.map((pair, i) => worsened(pair, metric, some[i % some.length]!));
      expect(VERDICTS.indexOf(verdictOf(stage, worse))).toBeLessThanOrEqual(
        VERDICTS.indexOf(verdictOf(stage, measured)),
      );
    }),
  );
});

it('does not let a short baseline stall offset a long candidate stall', async () => {
  const round = (before: number, after: number) => ({
    baseline: { stalledMsPerMin: before },
    candidate: { stalledMsPerMin: after },
  });
  await fc.assert(
    fc.property(
      between(10_000, 60_000),
      between(0, 1_000),
      fc.integer({ min: 1, max: 6 }),
      (stallMs, hiccupMs, length) => {
        const quiet = Array.from({ length }, () => round(0, 0));
        expect(verdictOf('rounds', [round(0, stallMs), round(hiccupMs, 0), ...quiet])).not.toBe('pass');
      },
    ),
  );
});

it('keeps failing when any number of unchanged metrics is added', async () => {
  await fc.assert(
    fc.property(gates, fc.nat(40), ({ stage, measured }, length) => {
      fc.pre(verdictOf(stage, measured) === 'fail');
      const more = Object.fromEntries(Array.from({ length }, (_, i) => [`metric${i}`, 1]));
      const wider = measured.map((pair) => ({
        baseline: { ...pair.baseline, ...more },
        candidate: { ...pair.candidate, ...more },
      }));
      expect(verdictOf(stage, wider, [...RULES, ...defaultRules(Object.keys(more))])).toBe('fail');
    }),
    { numRuns: 20 },
  );
});

it('names the same metric in its headline, reason and chart, and exits with the code for that metric’s verdict', async () => {
  const { environment, startedAt } = buildRun({ durationS: 1 });
  const side = { target: 'etcd' };
  const about = {
    schemaVersion: 1,
    kind: 'gate',
    baseline: side,
    candidate: side,
    durationS: 60,
    budgetS: 60,
    partial: false,
    command: '',
  } as const;
  const stall = { baseline: { stalledMsPerMin: 0 }, candidate: { stalledMsPerMin: 900 } };
  await fc.assert(
    fc.property(gates, async ({ stage, measured }) => {
      const decision = describeDecision(decide({ [stage]: measured }, RULES), measured.length);
      fc.pre(decision.verdict !== 'pass');
      const gate = withHeadline<GateDocument>({ ...about, environment, startedAt, ...decision, pairs: [] });
      const { name } = metricOf(gate.reason!);
      const hasFailed = gate.results.find(({ metric }) => metric === gate.reason)!.verdict === 'fail';
      const isShort = !hasFailed && measured.length < { pairs: 10, rounds: 3 }[stage];
      expect(gate.text).toContain(isShort && likelyRegressions(gate.results).length === 0 ? `Too few ${stage}` : name);
      // Fewer than three metrics are a table.
      expect(
        /<h2>Metrics[^]*?[✗?✓](?:<\/span>)? ([^:<]+)(?::|<\/th>)/.exec(
          (await render(gate, 'html')).replaceAll(/<ul class="legend">.*?<\/ul>/gs, ''),
        )?.[1],
      ).toBe(name);
      expect([verdictExitCode(gate.verdict), bisectExitCode(gate)]).toEqual(hasFailed ? [99, 1] : [3, 125]);
    }),
    { numRuns: 12, examples: [[{ stage: 'rounds', measured: [stall, stall, stall], metric: '' }]] },
  );
});
