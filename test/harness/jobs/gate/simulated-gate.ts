/** The pairs and rounds of a default gate, scheduled and judged by the real code, between simulated sides with recorded noise. */
import { readFileSync } from 'node:fs';
import type { Random } from '../../../../src/common/base/random.ts';
import { DISK_HISTOGRAMS } from '../../../../src/harness/jobs/gate/measure/figures.ts';
import { measuresDisk, planGate, type Scenario } from '../../../../src/harness/jobs/gate/measure/scenarios.ts';
import { groupByProcess, measurePairs, measureRounds } from '../../../../src/harness/jobs/gate/measure/schedule.ts';
import { parseSide } from '../../../../src/harness/jobs/gate/measure/side.ts';
import { decide, type Decision } from '../../../../src/harness/jobs/gate/rules/decide.ts';
import { isClusterMetric, type Rule } from '../../../../src/harness/jobs/gate/rules/metrics.ts';
import { DEFAULT_BUDGET_S } from '../../../../src/harness/jobs/gate/rules/rounds.ts';
import type { Pair } from '../../../../src/harness/results/gate.ts';
import { hasCompaction } from '../../../../src/harness/measure/runner/index.ts';
import { measuredMs } from '../../../../src/harness/workload/index.ts';

/** Gates of etcd 3.6 against itself on two CPUs. gate/replication and gate/production were recorded in gates of their own. */
const RECORDINGS = JSON.parse(
  readFileSync(new URL('../../../golden/gate/noise.json', import.meta.url), 'utf8'),
) as Record<string, { results: { metric: string; profile?: string }[]; pairs: Pair[]; rounds: Pair[] }[]>;

export interface Machine {
  readonly recording: string;
  /** What restarting both sides takes, and preparing and auditing one scenario. */
  readonly restartS: number;
  readonly overheadS: number;
}

/** The times add up to those of a real pair of all scenarios: about 25 s when idle, and 30 s beside a busy loop. */
export const IDLE: Machine = { recording: 'idle', restartS: 0.55, overheadS: 0.3 };
export const BUSY: Machine = { recording: 'beside a busy CPU', restartS: 1.05, overheadS: 0.45 };
/** From the recordings: compacting and defragmenting the default database, prefilling it, starting with delays, and starting and checking a round. */
const COMPACTION_S = 1.1;
const PREFILL_S = 10;
const DELAYED_START_S = 1.5;
const ROUND_OVERHEAD_S = 6;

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
const planFor = (budgetS: number) => planGate({ ...REQUEST, budgetS, launcher: ['taskset'] }, [SIDE, SIDE]);
const STAGES = new Map([DEFAULT_BUDGET_S, 1_800, 7_200].map((budgetS) => [budgetS, planFor(budgetS).stage!]));
/** The recorded etcd has no RangeStream. */
const SCENARIOS = planFor(DEFAULT_BUDGET_S).scenarios.filter(({ streaming }) => streaming !== 'required');

/** A gate splits gate/reads and gate/production by source. Their other metrics come from the first source. */
const SOURCES: Readonly<Record<string, string>> = {
  keysOnlyP50Ms: 'keys-only-lists',
  countP50Ms: 'count-only-lists',
  readP50Ms: 'reads',
  slowReadShare: 'reads',
  serializableReadP50Ms: 'serializable-reads',
  followerWriteP50Ms: 'follower-writes',
  followerReadP50Ms: 'follower-reads',
  concurrentWriteP50Ms: 'concurrent-clients',
  concurrentReadP50Ms: 'concurrent-clients',
};

function findScenario(metric: string, profile: string | undefined): Scenario | undefined {
  const named = SCENARIOS.filter(({ name }) => name === profile);
  // The costs of a write come from the pinned run of gate/many-writers.
  if (profile === 'gate/many-writers') return named.at(metric === 'maxRatePerS' ? 0 : -1);
  if (metric === 'slowWatchShare') return named.at(-1);
  return named.find((one) => one.profile.sources[0]!.name === SOURCES[metric]) ?? named[0];
}

/** A recorded pair, with its sides swapped at random. */
function draw(random: Random, pairs: readonly Pair[]): Pair {
  const { baseline, candidate } = pairs[random.below(pairs.length)]!;
  return random.below(2) === 0 ? { baseline, candidate } : { baseline: candidate, candidate: baseline };
}

const RESULTS = [
  ...new Map(RECORDINGS[IDLE.recording]!.flatMap(({ results }) => results).map((one) => [one.metric, one])).values(),
];
/** The metrics that the recordings have. */
export const RECORDED_METRICS = RESULTS.map(({ metric }) => metric);

/** A stage without rules is skipped, as if it had passed at once. */
export async function simulateGate(
  random: Random,
  { recording, restartS, overheadS }: Machine,
  { metric: changed, factor }: Candidate,
  rules: readonly Rule[],
  budgetS = DEFAULT_BUDGET_S,
): Promise<Decision & { readonly pairs: readonly Pair[] }> {
  const gates = RECORDINGS[recording]!;
  const recorded = gates.flatMap(({ pairs, rounds }) => [...pairs, ...rounds]);
  const judged = RESULTS.filter(({ metric }) => rules.some((rule) => rule.metric === metric));
  const metricsWhere = (isWanted: (metric: string) => boolean) => judged.map(({ metric }) => metric).filter(isWanted);
  const scenarioOf = new Map(
    judged.flatMap(({ metric, profile }) => {
      const scenario = findScenario(metric, profile);
      return scenario === undefined ? [] : [[metric, scenario] as const];
    }),
  );
  /** Metrics that are measured together come from the same recorded pair, which keeps their correlation. */
  const add = (pair: Pair, metrics: readonly string[], slowdown: number): Pair => {
    if (metrics.length === 0) return pair;
    const { baseline, candidate } = draw(
      random,
      recorded.filter((one) => metrics.every((metric) => metric in one.baseline)),
    );
    for (const metric of metrics) {
      pair.baseline[metric] = baseline[metric];
      pair.candidate[metric] = candidate[metric]! * (metric === changed ? slowdown : 1);
    }
    return pair;
  };
  let elapsedS = PREFILL_S;
  const measurePair = async (scenarios: readonly Scenario[]) => {
    const pair: Pair = { baseline: {}, candidate: {} };
    for (const group of groupByProcess(scenarios)) {
      elapsedS += restartS + (group[0]!.isDelayed ? DELAYED_START_S : 0);
      const luck = random.float();
      for (const [i, scenario] of group.entries()) {
        const { profile, isSimultaneous } = scenario;
        const loadS = hasCompaction(profile) ? COMPACTION_S : measuredMs(profile) / 1_000;
        elapsedS += overheadS + (isSimultaneous ? 1 : 2) * loadS;
        const metrics = metricsWhere((metric) => scenarioOf.get(metric) === scenario);
        add(pair, metrics, factor({ luck, ran: group.slice(0, i).map(({ name }) => name) }));
      }
    }
    const hasAllWrites = SCENARIOS.filter(measuresDisk).every((one) => scenarios.includes(one));
    return add(
      pair,
      metricsWhere((metric) => hasAllWrites && DISK_HISTOGRAMS.some(([name]) => name === metric)),
      1,
    );
  };
  const clusterMetrics = metricsWhere(isClusterMetric);
  const measureRound = async (_: number, loadS: number) => {
    elapsedS += ROUND_OVERHEAD_S + loadS;
    return add({ baseline: {}, candidate: {} }, clusterMetrics, factor({ luck: random.float(), ran: [] }));
  };
  const [pairs, rounds]: [Pair[], Pair[]] = [[], []];
  const stage = STAGES.get(budgetS)!;
  const schedule = { scenarios: SCENARIOS, scenarioOf, stage, budgetS, rules: () => rules, elapsedS: () => elapsedS };
  if (scenarioOf.size > 0)
    await measurePairs({ ...schedule, budgetS: budgetS - stage.budgetS, measure: measurePair }, pairs);
  if (clusterMetrics.length > 0) await measureRounds({ ...schedule, measure: measureRound }, rounds);
  const evidence = { ...(pairs.length > 0 && { pairs }), ...(rounds.length > 0 && { rounds }) };
  return { ...decide(evidence, rules), pairs };
}
