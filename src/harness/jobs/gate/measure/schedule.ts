/** Schedules a gate's pairs and rounds: which scenarios each pair runs, which of them share processes, and when to stop. */
import { decide, isUndecided } from '../rules/decide.ts';
import type { MetricName, Rule } from '../rules/metrics.ts';
import { metricStatuses, nextPair, type MetricStatus, type NextPair } from '../rules/next-pair.ts';
import { nextRoundLoadS } from '../rules/rounds.ts';
import type { Pair } from '../../../results/gate.ts';
import { mayWrite } from '../../../measure/runner/index.ts';
import { measuredMs } from '../../../workload/index.ts';
import { DISK_HISTOGRAMS } from './figures.ts';
import { measuresDisk, type ClusterStage, type Scenario } from './scenarios.ts';

export interface Schedule {
  readonly scenarios: readonly Scenario[];
  readonly budgetS: number;
  /** If true, the gate continues after a regression. */
  readonly isExhaustive?: boolean;
  /** Maps metrics to scenarios. The map grows during the gate, because a custom profile's metrics are only known once it has run. */
  readonly scenarioOf: ReadonlyMap<MetricName, Scenario>;
  readonly rules: () => readonly Rule[];
  readonly elapsedS: () => number;
  /** Measures one pair. Resolves with undefined if a side failed to serve the workload. */
  readonly measure: (scenarios: readonly Scenario[], number: number, next: NextPair) => Promise<Pair | undefined>;
}

/** A long gate tests again only after this share of further pairs, because each test is another chance of an error. */
const RETEST_SHARE = 0.1;

/** Appends to `pairs` until the gate has a verdict or runs out of time. Resolves with false if a side failed to serve the workload. */
export async function measurePairs(schedule: Schedule, pairs: Pair[]): Promise<boolean> {
  const { budgetS, scenarioOf, rules, elapsedS } = schedule;
  let { scenarios } = schedule;
  let next: NextPair | undefined = { step: 'screening', metrics: rules().map(({ metric }) => metric) };
  const statuses = new Map<MetricName, MetricStatus>();
  for (let number = 1, testAt = 1; ; number++) {
    const beforeS = elapsedS();
    const pair = await schedule.measure(scenarios, number, next);
    if (pair === undefined) return false;
    const durationS = elapsedS() - beforeS;
    pairs.push({ ...pair, durationS });
    // The first pair also prefills the databases, so its duration does not predict the next one's.
    const timeShare = (elapsedS() + (number === 1 ? 0 : durationS)) / budgetS;
    if (number < testAt && timeShare <= 1) continue;
    testAt = Math.floor(number * (1 + RETEST_SHARE));
    const measured = rules().filter(({ metric }) => metric in pair.baseline || metric in pair.candidate);
    for (const status of metricStatuses(pairs, measured)) statuses.set(status.metric, status);
    next = nextPair([...statuses.values()], number, timeShare, schedule.isExhaustive);
    if (next === undefined) return true;
    const sources = next.metrics.flatMap((metric) => sourceScenarios(metric, schedule.scenarios, scenarioOf));
    scenarios = withPredecessors(sources, schedule.scenarios);
  }
}

export interface RoundSchedule<Round> extends Pick<Schedule, 'budgetS' | 'isExhaustive' | 'rules' | 'elapsedS'> {
  readonly stage: ClusterStage;
  /** Measures one round. Resolves with undefined if a side failed to serve the workload. */
  readonly measure: (number: number, loadS: number) => Promise<Round | undefined>;
}

/** Appends the planned rounds to `rounds`, and more while metrics are inconclusive and time remains. */
export async function measureRounds<Round extends Pair>(
  schedule: RoundSchedule<Round>,
  rounds: Round[],
): Promise<void> {
  const { stage, budgetS, rules, elapsedS } = schedule;
  const fullLoadS = measuredMs(stage.profile) / 1_000;
  for (let number = 1, loadS = fullLoadS; ; number++) {
    const beforeS = elapsedS();
    const round = await schedule.measure(number, loadS);
    if (round === undefined) return;
    const durationS = elapsedS() - beforeS;
    rounds.push({ ...round, durationS });
    const { verdict, results } = decide({ rounds }, rules());
    if (verdict === 'fail' && !schedule.isExhaustive) return;
    const overheadS = durationS - loadS;
    loadS = nextRoundLoadS(fullLoadS, results);
    if (number >= stage.rounds && (elapsedS() + overheadS + loadS > budgetS || !results.some(isUndecided))) return;
  }
}

/** The scenarios in which a metric is measured. */
export function sourceScenarios(
  metric: MetricName,
  scenarios: readonly Scenario[],
  scenarioOf: Schedule['scenarioOf'],
): Scenario[] {
  if (DISK_HISTOGRAMS.some(([name]) => name === metric)) return scenarios.filter(measuresDisk);
  // The leader is killed after the last scenario.
  if (metric === 'failoverMs') return scenarios.slice(-1);
  return scenarios.filter((scenario) => scenario === scenarioOf.get(metric));
}

/**
 * Adds the scenarios that come before the wanted ones in their groups. Each scenario then starts from the same data in every
 * pair, so a regression that depends on an earlier workload of its group is confirmed instead of cleared.
 */
function withPredecessors(wanted: readonly Scenario[], all: readonly Scenario[]): Scenario[] {
  return groupByStart(all).flatMap((group) =>
    group.slice(0, group.findLastIndex((scenario) => wanted.includes(scenario)) + 1),
  );
}

/**
 * Splits a pair's scenarios by the etcd processes that serve them. A group that only reads leaves the prefilled database as it was,
 * so the next group continues on it without a copy and a restart.
 */
export function groupByProcess(scenarios: readonly Scenario[]): Scenario[][] {
  const groups: Scenario[][] = [];
  for (const group of groupByStart(scenarios)) {
    const last = groups.at(-1);
    if (last && !group[0]!.isOnEmpty && last.every(({ isOnEmpty, profile }) => !isOnEmpty && !mayWrite(profile)))
      last.push(...group);
    else groups.push(group);
  }
  return groups;
}

/** Splits scenarios into groups that each begin from an initial state. */
function groupByStart(scenarios: readonly Scenario[]): Scenario[][] {
  const groups: Scenario[][] = [];
  for (const scenario of scenarios) {
    const group = groups.at(-1);
    if (group === undefined || scenario.isOnFresh || scenario.isOnEmpty !== group[0]!.isOnEmpty)
      groups.push([scenario]);
    else group.push(scenario);
  }
  return groups;
}
