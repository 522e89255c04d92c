/** Reads a gauge from today to the horizon, which gives a row of the answer. */
import { isAtLeast, worstState } from '../../judge/plan/answer.ts';
import { type Gauge, readState, type Use } from '../../judge/plan/gauges.ts';
import type { AnswerRow } from '../../results/plan-answer.ts';
import type { State } from '../../results/plan-terms.ts';
import { findFirstDay, type WorkloadUse } from '../limits/reach.ts';
import type { PlanParts } from '../parts.ts';

export interface Row extends Omit<AnswerRow, 'dueDay'> {
  /** When to act: the day on which the margin is lost, which can be before the row's state begins. */
  readonly dueDay: string;
  /** Judges the resource under other loads. Absent if the row does not depend on the load. */
  readonly gauge?: Gauge;
  /** The same after the settings that the plan recommends, if the row depends on one. */
  readonly tunedGauge?: Gauge;
}

export function readRow(gauge: Gauge, basis: Row['basis'], parts: PlanParts): Row {
  const { hardware, forecast } = parts;
  const { axes } = hardware;
  const state = readState([gauge], axes.ends());
  const firstDayOf = (level: State): string | null =>
    findFirstDay((use) => isAtLeast(gauge.state(use), level), axes, forecast);
  const day = state === 'fits' ? null : firstDayOf(state);
  return {
    resource: gauge.resource,
    state,
    has: Number.isFinite(gauge.has) ? gauge.has : null,
    basis,
    ...(gauge.need ? readAmounts(gauge.need, parts) : { today: null, atHorizon: null }),
    day,
    dueDay: (state === 'short' ? firstDayOf('tight') : day) ?? forecast.today,
    gauge,
  };
}

/**
 * For a resource of which etcd needs `untunedNeed` until a setting is changed. The row shows that need, unless it lacks something even
 * after the change. If the setting alone makes it fit, it is tight until then.
 */
export function beforeSetting(tuned: Row, untunedNeed: (use: Use) => number, parts: PlanParts): Row {
  const tunedGauge = tuned.gauge!;
  const state = (use: Use): State =>
    worstState([tunedGauge.state(use), untunedNeed(use) > tunedGauge.has ? 'tight' : 'fits']);
  const gauge = { ...tunedGauge, need: untunedNeed, state };
  if (tuned.state !== 'fits') return { ...tuned, gauge, tunedGauge };
  const row = readRow(gauge, tuned.basis, parts);
  return row.state === 'fits' ? row : { ...row, needsOnlySetting: true, tunedGauge };
}

/** The most that any workload needs, today and at the horizon. */
export function readAmounts(
  need: (use: WorkloadUse) => number,
  { hardware: { axes } }: PlanParts,
): Record<'today' | 'atHorizon', number> {
  const highestAt = (factor: number): number => Math.max(...axes.growth(factor).map(need));
  return { today: highestAt(1), atHorizon: highestAt(axes.horizon) };
}

/** A row that is the same from today on. */
export function constantRow(
  row: Pick<Row, 'resource' | 'state' | 'has' | 'basis'>,
  need: number | null,
  { forecast: { today } }: PlanParts,
): Row {
  return { ...row, today: need, atHorizon: need, day: today, dueDay: today };
}

/** Whether the rows lack nothing under other loads, with the settings that the plan recommends. */
export function fitWithSettings(rows: readonly Row[], uses: readonly Use[]): boolean {
  const gauges = rows.map(({ gauge, tunedGauge }) => tunedGauge ?? gauge!);
  return !isAtLeast(readState(gauges, uses), 'tight');
}

export function earliestDueDay(rows: readonly Row[]): string {
  return rows.map(({ dueDay }) => dueDay).sort()[0]!;
}

/** Whether the row is known to lack something that no setting provides, which alone justifies a purchase. */
export function isLacking({ state, needsOnlySetting }: Pick<Row, 'state' | 'needsOnlySetting'>): boolean {
  return isAtLeast(state, 'tight') && !needsOnlySetting;
}
