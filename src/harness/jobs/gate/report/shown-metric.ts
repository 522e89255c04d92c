/** The name and the format of a metric in tables and charts. */
import { metricOf, type Unit } from '../rules/metrics.ts';
import { COMPARED_METRICS } from '../rules/run-figures.ts';
import { FORMATS } from '../rules/decide.messages.ts';

/** `key` is a gate metric, or the path of a value in a run. */
export function shownMetric(key: string): { name: string; unit: Unit; format: (value: number) => string } {
  const { name, unit } = COMPARED_METRICS.find(({ path }) => path === key) ?? metricOf(key);
  return { name, unit, format: FORMATS[unit] };
}
