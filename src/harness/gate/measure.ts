/** Measures pairs until a gate is decided or its time is up. */
import { OperationError, UsageError } from '../../common/base/errors.ts';
import type { TargetSpec } from '../cluster/index.ts';
import {
  decide,
  dueLook,
  failedMetrics,
  gateVerdict,
  LOOKS,
  openMetrics,
  type Decision,
} from '../judge/gate/decide.ts';
import { SIDES, type GateDocument, type MetricResult, type Pair, type Side } from '../results/gate.ts';
import { isToBlame, judgeFaults } from '../judge/gate/faults.ts';
import { METRIC_NAMES, type MetricName, type Rule } from '../judge/gate/metrics.ts';
import { wordedDecision, wordedFault, type WordedDecision } from '../report/wording/gate.ts';
import { mayWrite } from '../runner/index.ts';
import { explain, MOST_EXPLAIN_S, type Explained, type ExplainOptions } from './explain.ts';
import { PairMeter, SideFailure } from './pairs.ts';
import { coverageNotes, type Scenario } from './scenarios.ts';

export interface GateProgress {
  readonly phase: string;
  readonly elapsedS: number;
  readonly totalS: number;
}

export interface GateOptions extends ExplainOptions {
  readonly mayExplain: boolean;
  /** Only the load shows which metrics a profile has. */
  readonly rulesFor: (metrics: readonly MetricName[]) => readonly Rule[];
  readonly budgetS: number;
  readonly onProgress: (progress: GateProgress) => void;
}

export interface GateMeasurement
  extends WordedDecision, Pick<GateDocument, 'durationS' | 'pairs' | 'partial' | 'notes'> {
  /** As the members report them. */
  readonly versions: Readonly<Partial<Record<Side, string>>>;
  readonly snapshots: PairMeter['snapshots'];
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
  const { clock, signal } = options;
  const startMs = clock.nowMs();
  const gate = new Gate(options);
  let measured: GateMeasurement;
  try {
    await gate.measure().catch((error: unknown) => {
      if (!signal.aborted) throw error;
      if (gate.pairs.length === 0) throw signal.reason;
    });
    // It is judged before the profiler is on.
    measured = judged(gate, options, startMs);
    if (options.mayExplain && !signal.aborted) measured = { ...measured, explained: await gate.explain(measured) };
  } finally {
    await gate.meter.close();
  }
  return { ...measured, notes: [...measured.notes, ...gate.meter.warnings] };
}

function judged(gate: Gate, options: GateOptions, startMs: number): GateMeasurement {
  const { clock, signal } = options;
  const { pairs } = gate;
  const { versions, snapshots, scenarioOf, memberOf, unseen } = gate.meter;
  const decision = wordedDecision(gate.decision ?? decide(pairs, gate.rules(), LOOKS.length - 1));
  const faults = judgeFaults(gate.meter.faults, signal.aborted).map(wordedFault);
  const results = [
    ...faults
      .filter(({ verdict }) => verdict !== 'pass')
      .map((fault): MetricResult => ({ metric: 'candidate', action: 'fail', pairs: pairs.length, ...fault })),
    ...decision.results.map((result) => ({
      ...result,
      member: memberOf.get(result.metric),
      profile: scenarioOf.get(result.metric)?.name,
    })),
  ];
  const leftOut = [...options.plan.leftOut, ...[...unseen].map((member) => `the disk of ${member} (no metrics)`)];
  const excused = faults.filter(({ verdict }) => verdict === 'pass').map(({ text }) => text);
  return {
    ...decision,
    results,
    verdict: gateVerdict(results),
    durationS: (clock.nowMs() - startMs) / 1_000,
    versions,
    snapshots,
    pairs,
    partial: signal.aborted,
    notes: [...coverageNotes({ ...options.plan, leftOut }, scenarioOf, results), ...excused],
  };
}

class Gate {
  readonly pairs: Pair[] = [];
  readonly meter: PairMeter;
  decision: Decision | undefined;
  private readonly options: GateOptions;
  /** Ends an explanation that takes too long. */
  private readonly overdue = new AbortController();
  /** Those with a metric that is not decided. They get all the time that is left. */
  private scenarios: readonly Scenario[];

  constructor(options: GateOptions) {
    this.options = { ...options, signal: AbortSignal.any([options.signal, this.overdue.signal]) };
    this.scenarios = options.plan.scenarios;
    this.meter = new PairMeter(this.options);
  }

  async measure(): Promise<void> {
    const { clock, budgetS, onProgress, plan } = this.options;
    const startMs = clock.nowMs();
    const endMs = startMs + 1_000 * budgetS;
    const elapsedS = (): number => (clock.nowMs() - startMs) / 1_000;
    onProgress({
      phase: `${plan.backup ? 'restoring and ' : plan.databaseBytes > 0 ? 'filling and ' : ''}warming up`,
      elapsedS: 0,
      totalS: budgetS,
    });
    // The first pair fills caches and lets the generators optimize their code. It is not judged.
    if ((await this.nextPair(0, endMs)) === undefined) return;
    this.keepScenariosOf(this.rules());
    let longestS = 0;
    for (let number = 1, next = 0; ; number++) {
      const beforeS = elapsedS();
      onProgress({ phase: `pair ${number}`, elapsedS: beforeS, totalS: budgetS });
      const pair = await this.nextPair(number, endMs);
      if (pair === undefined) return;
      this.pairs.push(pair);
      longestS = Math.max(longestS, elapsedS() - beforeS);
      const look = dueLook(next, number, (elapsedS() + longestS) / budgetS);
      if (look === undefined) continue;
      next = look + 1;
      const decision = decide(this.pairs, this.rules(), look);
      const undecided = openMetrics(decision);
      if (undecided.length === 0 || next === LOOKS.length) {
        this.decision = decision;
        return;
      }
      this.keepScenariosOf(undecided);
    }
  }

  /** Undefined if no metric failed. */
  async explain({ results }: WordedDecision): Promise<Explained | undefined> {
    const { clock, plan, onProgress } = this.options;
    // The time of an election is spent waiting, under no load.
    const metric = failedMetrics(results).find((one) => one.metric !== 'failoverMs')?.metric;
    if (metric === undefined) return undefined;
    // The metrics of the disks come from all scenarios that write.
    const scenario = this.meter.scenarioOf.get(metric) ?? plan.scenarios.find(({ profile }) => mayWrite(profile))!;
    onProgress({ phase: 'profiling what failed', elapsedS: 0, totalS: MOST_EXPLAIN_S });
    const timer = clock.after(1_000 * MOST_EXPLAIN_S, () => this.overdue.abort());
    return explain(metric, scenario, this.meter, this.options).finally(() => timer.cancel());
  }

  rules(): readonly Rule[] {
    const ofProfiles = [...this.meter.scenarioOf.keys()].filter((key) => key.includes('.'));
    return this.options.rulesFor([...METRIC_NAMES, ...ofProfiles]);
  }

  private keepScenariosOf(wanted: readonly { readonly metric: MetricName }[]): void {
    const needed = new Set(wanted.map(({ metric }) => this.meter.scenarioOf.get(metric)));
    const needsWrites = wanted.some(({ metric }) => this.meter.memberOf.has(metric));
    this.scenarios = this.options.plan.scenarios.filter(
      (one) => needed.has(one) || (needsWrites && mayWrite(one.profile)),
    );
  }

  /** Repeats a pair that a side did not serve. Undefined if the candidate is to blame, or if both have failed and the time is up. */
  private async nextPair(number: number, endMs: number): Promise<Pair | undefined> {
    const { clock, signal, rulesFor } = this.options;
    const { faults, warnings } = this.meter;
    for (;;) {
      try {
        return await this.meter.measure(this.scenarios, number, rulesFor(['failoverMs']).length > 0);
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
        if (haveBothFailed && clock.nowMs() >= endMs) {
          warnings.push('This machine may be too busy: both sides have failed.');
          return undefined;
        }
      }
    }
  }
}

/** Throws any other error. */
function sideFailuresOf(error: unknown): SideFailure[] {
  if (error instanceof SideFailure) return [error];
  if (error instanceof AggregateError) return error.errors.flatMap(sideFailuresOf);
  throw error;
}
