/** The pairs of a default gate, scheduled and judged by the real code, between simulated sides with recorded noise. */
import { readFileSync } from 'node:fs';
import type { Random } from '../../../src/common/base/random.ts';
import { DISK_HISTOGRAMS } from '../../../src/harness/gate/figures.ts';
import { measuresDisk, planGate, type Scenario } from '../../../src/harness/gate/scenarios.ts';
import { groupByStart, measurePairs } from '../../../src/harness/gate/schedule.ts';
import { parseSide } from '../../../src/harness/gate/side.ts';
import { decide, type Decision } from '../../../src/harness/judge/gate/decide.ts';
import type { Rule } from '../../../src/harness/judge/gate/metrics.ts';
import { BUDGET_S } from '../../../src/harness/judge/gate/rounds.ts';
import type { Pair } from '../../../src/harness/results/gate.ts';
import { hasCompaction } from '../../../src/harness/runner/index.ts';
import { measuredMs } from '../../../src/harness/workload/index.ts';

/** Gates of etcd 3.6.16 against itself on two CPUs. */
const RECORDINGS = JSON.parse(readFileSync(new URL('../../golden/gate/noise.json', import.meta.url), 'utf8')) as Record<
  string,
  { results: { metric: string; profile?: string }[]; pairs: Pair[]; rounds: Pair[] }[]
>;

export interface Machine {
  readonly recording: string;
  /** What restarting both sides takes, and preparing and auditing one scenario. */
  readonly restartS: number;
  readonly overheadS: number;
}

/** The times add up to those of a real pair of all scenarios: about 19 s when idle, and 25 s beside a busy loop. */
export const IDLE: Machine = { recording: 'idle', restartS: 1.2, overheadS: 0.2 };
export const BUSY: Machine = { recording: 'beside a busy CPU', restartS: 2, overheadS: 0.45 };
/** One compaction of the default database, in the recordings. */
const COMPACTION_S = 0.6;

/** One start of the candidate. `luck` is drawn for each start, from 0 to 1. `ran` names the scenarios that it has served. */
export interface Start {
  readonly luck: number;
  readonly ran: readonly string[];
}

export interface Candidate {
  readonly metric: string;
  readonly factor: (start: Start) => number;
}

const SIDE = parseSide('etcd', '--baseline', {});
const REQUEST = { profile: [], loads: [], databaseBytes: undefined, allowFill: false, allowCompaction: false };
/** The recorded etcd has no RangeStream. */
const SCENARIOS = planGate({ ...REQUEST, launcher: ['taskset'] }, [SIDE, SIDE]).scenarios.filter(
  ({ streaming }) => streaming !== 'required',
);

/** A gate splits gate/reads by source. Its other metrics come from the paged lists. */
const READ_SOURCES: Readonly<Record<string, string>> = {
  keysOnlyP50Ms: 'keys-only-lists',
  countP50Ms: 'count-only-lists',
  readP50Ms: 'reads',
  serializableReadP50Ms: 'serializable-reads',
};

function findScenario(metric: string, profile: string | undefined): Scenario | undefined {
  const named = SCENARIOS.filter(({ name }) => name === profile);
  // The costs of a write come from the pinned run of gate/many-writers.
  if (profile === 'gate/many-writers') return named.at(metric === 'maxRatePerS' ? 0 : -1);
  return named.find((one) => one.profile.sources[0]!.name === READ_SOURCES[metric]) ?? named[0];
}

/** A recorded pair, with its sides swapped at random. */
function draw(random: Random, pairs: readonly Pair[]): Pair {
  const { baseline, candidate } = pairs[random.below(pairs.length)]!;
  return random.below(2) === 0 ? { baseline, candidate } : { baseline: candidate, candidate: baseline };
}

export async function simulatePairs(
  random: Random,
  { recording, restartS, overheadS }: Machine,
  { metric: changed, factor }: Candidate,
  rules: readonly Rule[],
): Promise<Decision & { readonly pairs: readonly Pair[] }> {
  const gates = RECORDINGS[recording]!;
  const recorded = gates.flatMap(({ pairs }) => pairs);
  const scenarioOf = new Map(
    gates[0]!.results.flatMap(({ metric, profile }) => {
      const scenario = findScenario(metric, profile);
      return scenario === undefined ? [] : [[metric, scenario] as const];
    }),
  );
  let elapsedS = 0;
  const measure = (scenarios: readonly Scenario[]): Promise<Pair> => {
    const pair: Pair = { baseline: {}, candidate: {} };
    const add = (metrics: readonly string[], slowdown: number): void => {
      const usable = recorded.filter(({ baseline }) => metrics[0]! in baseline);
      const { baseline, candidate } = draw(random, usable);
      for (const metric of metrics) {
        pair.baseline[metric] = baseline[metric];
        pair.candidate[metric] = candidate[metric]! * (metric === changed ? slowdown : 1);
      }
    };
    for (const group of groupByStart(scenarios)) {
      elapsedS += restartS;
      const luck = random.float();
      for (const [i, scenario] of group.entries()) {
        const { profile, launcher } = scenario;
        const loadS = hasCompaction(profile) ? COMPACTION_S : measuredMs(profile) / 1_000;
        elapsedS += overheadS + (launcher === undefined ? 2 : 1) * loadS;
        const metrics = [...scenarioOf.keys()].filter((metric) => scenarioOf.get(metric) === scenario);
        add(metrics, factor({ luck, ran: group.slice(0, i).map(({ name }) => name) }));
      }
    }
    const diskMetrics = DISK_HISTOGRAMS.map(([metric]) => metric);
    if (SCENARIOS.filter(measuresDisk).every((one) => scenarios.includes(one))) add(diskMetrics, 1);
    return Promise.resolve(pair);
  };
  const pairs: Pair[] = [];
  const schedule = { scenarios: SCENARIOS, budgetS: BUDGET_S.pairs, scenarioOf, measure };
  await measurePairs({ ...schedule, rules: () => rules, elapsedS: () => elapsedS }, pairs);
  return { ...decide({ pairs }, rules), pairs };
}

/** Three recorded rounds, as a default gate has them. */
export function simulateRounds(random: Random, { recording }: Machine, metric: string, factor: number): Pair[] {
  const recorded = RECORDINGS[recording]!.flatMap(({ rounds }) => rounds);
  return Array.from({ length: 3 }, () => {
    const { baseline, candidate } = draw(random, recorded);
    return { baseline, candidate: { ...candidate, [metric]: candidate[metric]! * factor } };
  });
}
