/** Describes the output of `run --dry-run`. */
import { pluralize, formatBytes, formatCount, formatRate, formatSeconds } from '../../../results/run/index.ts';
import { answer, type Blocks, facts, list, note, paragraph, section, table } from '../../blocks.ts';
import type { ResultOf } from '../../../results/result.ts';
import { coverageText, notIncludedText, paceText } from './pace.ts';
import { joined } from '../parts.ts';

export function describeDryRun(plan: ResultOf<'dry-run'>): Blocks {
  const sources = plan.sources.map(({ source, requests, requestsPerS, writtenBytes = 0, clients = 0 }) =>
    requests === undefined
      ? [
          `${source} (${pluralize(clients, 'client')})`,
          '–',
          requestsPerS === undefined ? 'unlimited' : `up to ${formatRate(requestsPerS)}`,
          '–',
        ]
      : [source, formatCount(requests), formatRate(requestsPerS ?? 0), formatBytes(writtenBytes)],
  );
  const hasClosedLoop = plan.sources.some(({ requests }) => requests === undefined);
  const actions = plan.actions.map(({ atS, do: action, forS }) => [
    action,
    formatSeconds(atS),
    forS > 0 ? formatSeconds(forS) : '–',
  ]);
  return [
    answer({ subject: 'Dry run', text: `${plan.profile} would run for ${formatSeconds(plan.durationS)}.` }),
    list((plan.warnings ?? []).map((text) => ({ mark: 'warning', text }))),
    paragraph(joined([paceText(plan), coverageText(plan)], ' ')),
    section(
      'Setup',
      facts([
        ['Preload', `${pluralize(plan.preloadedKeys, 'key')} (${formatBytes(plan.preloadedBytes)})`],
        ['Watches', formatCount(plan.watches)],
      ]),
    ),
    section(
      'Workload',
      table({ columns: ['Source', 'Requests', 'Rate', 'Written'], rows: sources }),
      hasClosedLoop && note('Each client waits for a response before its next request, so totals depend on latency.'),
    ),
    section('Faults', table({ columns: ['Action', 'Time after warm-up', 'Duration'], rows: actions })),
    note(notIncludedText(plan.leavesOut)),
  ];
}
