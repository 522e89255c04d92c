/** Describes the output of `run --dry-run`. */
import { pluralize, formatBytes, formatCount, formatRate, formatSeconds } from '../../../base/format/figures.ts';
import { sum } from '../../../base/stats/index.ts';
import { answer, type Blocks, facts, list, note, paragraph, section, table } from '../../../report/blocks.ts';
import type { ResultOf } from '../../../results/result.ts';
import { coverageText, notIncludedText, paceText } from '../../../report/parts/pace.ts';
import { ifKnown, joined } from '../../../report/parts/phrases.ts';

const upTo = (bytes: number): string => `up to ${formatBytes(bytes)}`;

export function describeDryRun(plan: ResultOf<'dry-run'>): Blocks {
  const sources = plan.sources.map(
    ({ source, requests, requestsPerS, writtenBytes = 0, maxWrittenBytes, clients = 0 }) =>
      requests === undefined
        ? [
            `${source} (${pluralize(clients, 'client')})`,
            '–',
            requestsPerS === undefined ? 'unlimited' : `up to ${formatRate(requestsPerS)}`,
            ifKnown(maxWrittenBytes, upTo) ?? '–',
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
    paragraph(joined([tailText(plan), paceText(plan), coverageText(plan)], ' ')),
    section(
      'Setup',
      facts([
        ['Preload', `${pluralize(plan.preloadedKeys, 'key')} (${formatBytes(plan.preloadedBytes)})`],
        ['Database growth', ifKnown(plan.maxGrowthBytes, upTo)],
        ['Watches', formatCount(plan.watches)],
        ['Watch events', plan.watches > 0 ? watchEventsText(plan) : undefined],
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

function tailText({ durationS, tailS = 0 }: ResultOf<'dry-run'>): string | undefined {
  if (formatSeconds(durationS - tailS) === formatSeconds(durationS)) return undefined;
  return `The run waits ${formatSeconds(tailS)} for operations that outlast its phases. The rates include that time.`;
}

/** The estimates come from a sample, so they get two significant digits. */
function watchEventsText({ sources }: ResultOf<'dry-run'>): string | undefined {
  const round = (value: number): number => Number(value.toPrecision(2));
  const perS = sum(sources, ({ watchEventsPerS = 0 }) => watchEventsPerS);
  const unpaced = sources.flatMap(({ source, watchEventsPerRequest: events }) =>
    events === undefined ? [] : `about ${formatRate(round(1_000 * events))} for every 1,000 requests/s of ${source}`,
  );
  return joined([perS > 0 && `about ${formatRate(round(perS))}`, ...unpaced], ', plus ') || undefined;
}
