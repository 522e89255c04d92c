/** Turns what a member has, and its state at any cluster size, into a row of the answer. */
import { isAtLeast, worstState } from '../../judge/plan/answer.ts';
import type { AnswerRow } from '../../results/plan-answer.ts';
import type { State } from '../../results/plan-terms.ts';
import type { Forecast } from '../limits/forecast.ts';
import { runsOutOn } from '../limits/host.ts';
import type { Axes, WorkloadUse } from '../limits/reach.ts';

/** An amount after the cluster has grown by `factor`. */
type Amount = (factor: number) => number;

export interface Meter extends Pick<AnswerRow, 'resource' | 'has' | 'basis'> {
  readonly state: (use: WorkloadUse) => State;
  readonly need: (factor: number) => number | null;
  readonly worstCase?: Amount | undefined;
}

export interface Finding {
  readonly row: AnswerRow;
  /** When to act: the day on which the margin is lost, which can be before the row's state begins. */
  readonly dueDay: string;
  /** Absent for a row that does not depend on the number of jobs. */
  readonly meter?: Meter;
}

/** The most that any workload needs. */
export function highest({ growth }: Axes, figure: (use: WorkloadUse) => number): Amount {
  return (factor) => Math.max(...growth(factor).map(figure));
}

export function readMeter(meter: Meter, axes: Axes, forecast: Forecast): Finding {
  const { resource, has, basis, need, worstCase } = meter;
  const { horizon } = axes;
  const state = worstState([...axes.growth(1), ...axes.growth(horizon)].map(meter.state));
  const beginsOn = (level: State): string | null =>
    state === 'fits' ? null : runsOutOn((use) => isAtLeast(meter.state(use), level), axes, forecast);
  const day = beginsOn(state);
  const row = {
    resource,
    state,
    has,
    basis,
    today: need(1),
    atHorizon: need(horizon),
    ...(worstCase && { worstCase: { today: worstCase(1), atHorizon: worstCase(horizon) } }),
    day,
  };
  return { row, dueDay: (state === 'short' ? beginsOn('tight') : day) ?? forecast.today, meter };
}

/** A finding that holds from today on. */
export function constantFinding(
  row: Pick<AnswerRow, 'resource' | 'state' | 'has' | 'basis'>,
  need: number | null,
  { today }: Forecast,
): Finding {
  return { row: { ...row, today: need, atHorizon: need, day: today }, dueDay: today };
}

export function earliestDay(findings: readonly Finding[]): string {
  return findings.map(({ dueDay }) => dueDay).sort()[0]!;
}

/** Whether the row is known to lack something, which alone justifies a purchase. */
export function isLacking({ row }: Finding): boolean {
  return isAtLeast(row.state, 'tight');
}
