/** The sentences after a gate's verdict, which name what clearly changed for users. */
import { directionOf, findClearChanges, testableResults } from '../rules/clear-changes.ts';
import type { GateDocument, MetricResult } from '../../../results/gate.ts';
import { joined } from '../../../report/parts/phrases.ts';
import { formatSides, metricChangeText, metricLabel, showsDifference } from './metric.ts';

/** `inHeadline` is the result whose change the headline already states. */
export function clearChangesText(
  { verdict, results }: Pick<GateDocument, 'verdict' | 'results'>,
  inHeadline: MetricResult | undefined,
): string | undefined {
  const changes = findClearChanges(results).filter((result) => result !== inHeadline);
  const isRestKnown = verdict === 'pass' && testableResults(results).length > changes.length;
  const rest = `No ${changes.length > 0 ? 'other ' : ''}user-visible metric clearly changed.`;
  const sentence = (title: string, direction: string): string | false => {
    const listed = changes.filter((result) => directionOf(result) === direction);
    return listed.length > 0 && `${title}: ${listed.map(changeClause).join('; ')}.`;
  };
  return joined([sentence('Worse', 'worse'), sentence('Better', 'better'), isRestKnown && rest], ' ') || undefined;
}

function changeClause(result: MetricResult): string {
  const [baseline, candidate] = formatSides(result);
  const extent = showsDifference(result)
    ? `from ${baseline} to ${candidate}`
    : `by ${metricChangeText(result).slice(1)}`;
  return `${metricLabel(result)} ${result.ratio! > 1 ? 'rose' : 'fell'} ${extent}`;
}
