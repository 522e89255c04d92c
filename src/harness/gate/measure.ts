/** Measures a gate until it is decided or its time is up: first the pairs, then the rounds in which both sides stay up. */
import { OperationError, UsageError } from '../../common/base/errors.ts';
import type { TargetSpec } from '../cluster/index.ts';
import { decide, dueLook, failedMetrics, gateVerdict, LOOKS, openMetrics } from '../judge/gate/decide.ts';
import type { Decision, MetricRuling } from '../judge/gate/decide.ts';
import { SIDES, type GateDocument, type MetricResult, type Pair, type Round } from '../results/gate.ts';
import type { ProgressReporter } from '../results/progress.ts';
import { isToBlame, judgeFaults } from '../judge/gate/faults.ts';
import { isOfStage, METRIC_NAMES, type MetricName, type Rule } from '../judge/gate/metrics.ts';
import { decideRounds } from '../judge/gate/rounds.ts';
import { wordedDecision, wordedFault, type WordedDecision } from '../report/wording/gate.ts';
import { mayWrite } from '../runner/index.ts';
import { SideLog, sideFailuresOf } from './both-sides.ts';
import { coverageNotes } from './coverage.ts';
import { explainPairs, explainRounds, mostExplainS, type Explained, type ExplainOptions } from './explain.ts';
import { PairMeter } from './pairs.ts';
import { RoundMeter } from './rounds.ts';
import type { Scenario } from './scenarios.ts';

export interface GateOptions extends ExplainOptions {
  readonly mayExplain: boolean;
  /** Only the load shows which metrics a profile has. */
  readonly rulesFor: (metrics: readonly MetricName[]) => readonly Rule[];
  readonly progress: ProgressReporter;
}

export interface GateMeasurement
  extends
    WordedDecision,
    Pick<SideLog, 'versions' | 'snapshots'>,
    Pick<GateDocument, 'durationS' | 'pairs' | 'rounds' | 'partial' | 'notes'> {
  readonly explained?: Explained | undefined;
}

/** Fewer members cannot elect a new leader. */
const FAILOVER_MEMBERS = 3;

/** Throws UsageError if a side cannot show what the rules ask for. */
export function assertMeasurable(rules: readonly Rule[], sides: readonly TargetSpec[]): void {
  if (!rules.some(({ metric }) => metric === 'failoverMs')) return;
  if (sides.every((spec) => spec.kind !== 'endpoints' && spec.members >= FAILOVER_MEMBERS)) return;
  throw new UsageError(
    'failoverMs needs members=3 on both sides: it kills leaders, which is not done to running clusters',
  );
}

/** Throws OperationError if the baseline cannot be measured. A candidate that cannot be measured fails the gate. */
export async function measureGate(options: GateOptions): Promise<GateMeasurement> {
  const { signal } = options;
  const gate = new Gate(options);
  let measured: GateMeasurement;
  try {
    await gate.measure().catch((error: unknown) => {
      if (!signal.aborted) throw error;
      if (gate.pairs.length + gate.rounds.length === 0) throw signal.reason;
    });
    // The pairs are judged before the profiler is on.
    measured = gate.judged();
    if (options.mayExplain && !signal.aborted) measured = { ...measured, explained: await gate.explain(measured) };
  } finally {
    await gate.pairMeter.close();
  }
  return { ...measured, notes: [...measured.notes, ...gate.log.warnings] };
}

class Gate {
  readonly pairs: Pair[] = [];
  readonly rounds: Round[] = [];
  readonly log = new SideLog();
  readonly pairMeter: PairMeter;
  private readonly roundMeter: RoundMeter | undefined;
  private decision: Decision | undefined;
  private readonly options: GateOptions;
  private readonly startMs: number;
  /** Ends an explanation that takes too long. */
  private readonly overdue = new AbortController();
  /** Those with a metric that is not decided. They get all the time that is left. */
  private scenarios: readonly Scenario[];

  constructor(options: GateOptions) {
    const { plan, clock, signal } = options;
    this.options = { ...options, signal: AbortSignal.any([signal, this.overdue.signal]) };
    this.startMs = clock.nowMs();
    this.scenarios = plan.scenarios;
    this.pairMeter = new PairMeter(this.options, this.log);
    const isJudged = this.stageRules().length > 0;
    this.roundMeter = plan.stage && isJudged ? new RoundMeter(plan.stage, this.options, this.log) : undefined;
  }

  async measure(): Promise<void> {
    const { roundMeter } = this;
    const { plan, progress } = this.options;
    const stageS = roundMeter?.stage.budgetS ?? 0;
    const pairs = { phase: 'measuring both sides in pairs', aboutS: plan.budgetS - stageS, mayEndEarly: true };
    const rounds = { phase: 'measuring clusters of three members', aboutS: stageS };
    progress.plan([...(this.scenarios.length > 0 ? [pairs] : []), ...(roundMeter ? [rounds] : [])]);
    if (this.scenarios.length > 0) {
      progress.begin(pairs);
      await this.measurePairs(pairs.aboutS);
      if (this.decision === undefined || this.decision.verdict === 'fail') return;
    }
    if (roundMeter === undefined) return;
    progress.begin(rounds);
    await this.pairMeter.close();
    await this.measureRounds(roundMeter);
  }

  judged(): GateMeasurement {
    const { pairs, rounds, log } = this;
    const { plan, signal } = this.options;
    const { scenarioOf, memberOf } = this.pairMeter;
    const ofPairs = this.decision ?? decide(pairs, this.rules(), LOOKS.length - 1);
    const decision = wordedDecision({ ...ofPairs, results: [...ofPairs.results, ...this.stageResults()] });
    const faults = judgeFaults(log.faults, signal.aborted).map(wordedFault);
    const results = [
      ...faults
        .filter(({ verdict }) => verdict !== 'pass')
        .map((fault): MetricResult => ({ metric: 'candidate', action: 'fail', pairs: pairs.length, ...fault })),
      ...decision.results.map((result) => ({
        ...result,
        member: memberOf.get(result.metric),
        profile: (isOfStage(result.metric) ? plan.stage : scenarioOf.get(result.metric))?.name,
      })),
    ];
    const leftOut = [...plan.leftOut, ...[...log.unseen].map((member) => `the disk of ${member} (no metrics)`)];
    const excused = faults.filter(({ verdict }) => verdict === 'pass').map(({ text }) => text);
    return {
      ...decision,
      results,
      verdict: gateVerdict(results),
      durationS: this.elapsedS(),
      versions: log.versions,
      snapshots: log.snapshots,
      pairs,
      ...(rounds.length > 0 && { rounds }),
      partial: signal.aborted,
      notes: [...coverageNotes({ ...plan, leftOut }, scenarioOf, results), ...excused],
    };
  }

  /** Undefined if no metric failed. */
  async explain({ results }: WordedDecision): Promise<Explained | undefined> {
    const { options, pairMeter, roundMeter } = this;
    // The time of an election is spent waiting, under no load.
    const metric = failedMetrics(results).find((one) => one.metric !== 'failoverMs')?.metric;
    if (metric === undefined) return undefined;
    const totalS = mostExplainS(metric, options.plan);
    const step = { phase: 'profiling what failed', aboutS: totalS, mayEndEarly: true };
    options.progress.plan([step]);
    options.progress.begin(step);
    options.progress.update({ phase: step.phase, elapsedS: 0, totalS });
    const timer = options.clock.after(1_000 * totalS, () => this.overdue.abort());
    try {
      if (isOfStage(metric)) return await explainRounds(metric, roundMeter!, options);
      // The metrics of the disks come from all scenarios that write.
      const writing = options.plan.scenarios.find(({ profile }) => mayWrite(profile));
      return await explainPairs(metric, pairMeter.scenarioOf.get(metric) ?? writing!, pairMeter, options);
    } finally {
      timer.cancel();
    }
  }

  private async measureRounds(meter: RoundMeter): Promise<void> {
    const { rounds: count } = meter.stage;
    for (let number = 1; number <= count; number++) {
      const tell = (): void => this.tell(`three members, round ${number} of ${count}`);
      tell();
      const round = await this.served(() => meter.measure(number, tell), this.options.plan.budgetS);
      if (round === undefined) return;
      this.rounds.push(round);
      if (gateVerdict(this.stageResults()) === 'fail') return;
    }
  }

  private async measurePairs(budgetS: number): Promise<void> {
    const { plan, rulesFor } = this.options;
    const measure = (number: number): Promise<Pair | undefined> =>
      this.served(() => this.pairMeter.measure(this.scenarios, number, rulesFor(['failoverMs']).length > 0), budgetS);
    this.tell(`${plan.backup ? 'restoring and ' : plan.databaseBytes > 0 ? 'filling and ' : ''}warming up`);
    // The first pair fills caches and lets the generators optimize their code. It is not judged.
    if ((await measure(0)) === undefined) return;
    this.keepScenariosOf(this.rules());
    let longestS = 0;
    const taken: number[] = [];
    for (let number = 1, next = 0; ; number++) {
      const beforeS = this.elapsedS();
      this.tell(`pair ${number}`);
      const pair = await measure(number);
      if (pair === undefined) return;
      this.pairs.push(pair);
      longestS = Math.max(longestS, this.elapsedS() - beforeS);
      const look = dueLook(next, number, (this.elapsedS() + longestS) / budgetS);
      if (look === undefined) continue;
      next = look + 1;
      const decision = decide(this.pairs, this.rules(), look, taken);
      taken.push(look);
      const undecided = openMetrics(decision);
      if (undecided.length === 0 || next === LOOKS.length) {
        this.decision = decision;
        return;
      }
      this.keepScenariosOf(undecided);
    }
  }

  private elapsedS(): number {
    return (this.options.clock.nowMs() - this.startMs) / 1_000;
  }

  private tell(phase: string): void {
    this.options.progress.update({ phase, elapsedS: this.elapsedS(), totalS: this.options.plan.budgetS });
  }

  private rules(): readonly Rule[] {
    const ofProfiles = [...this.pairMeter.scenarioOf.keys()].filter((key) => key.includes('.'));
    return this.options.rulesFor([...METRIC_NAMES, ...ofProfiles]);
  }

  private stageRules(): readonly Rule[] {
    return this.options.rulesFor(METRIC_NAMES.filter(isOfStage));
  }

  private stageResults(): MetricRuling[] {
    return decideRounds(this.rounds, this.stageRules());
  }

  private keepScenariosOf(wanted: readonly { readonly metric: MetricName }[]): void {
    const needed = new Set(wanted.map(({ metric }) => this.pairMeter.scenarioOf.get(metric)));
    const needsWrites = wanted.some(({ metric }) => this.pairMeter.memberOf.has(metric));
    this.scenarios = this.options.plan.scenarios.filter(
      (one) => needed.has(one) || (needsWrites && mayWrite(one.profile)),
    );
  }

  /** Repeats what a side did not serve. Undefined if the candidate is to blame, or if both have failed and the time is up. */
  private async served<T>(measure: () => Promise<T>, untilS: number): Promise<T | undefined> {
    const { signal } = this.options;
    const { faults, warnings } = this.log;
    for (;;) {
      try {
        return await measure();
      } catch (error) {
        signal.throwIfAborted();
        const failures = sideFailuresOf(error);
        faults.push(...failures.map(({ fault }) => fault));
        const blamed = failures.find(({ fault }) => isToBlame(fault, faults));
        if (blamed?.fault.side === 'baseline') throw new OperationError(blamed.message);
        if (blamed !== undefined) return undefined;
        const haveBothFailed = SIDES.every((side) =>
          faults.some((one) => one.side === side && one.kind === 'unserved'),
        );
        if (haveBothFailed && this.elapsedS() >= untilS) {
          warnings.push('This machine may be too busy: both sides have failed.');
          return undefined;
        }
      }
    }
  }
}
