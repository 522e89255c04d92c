/** What a run would send. */
import { countOf, formatBytes, formatRate, formatSeconds } from '../../results/run/index.ts';
import { answer, type Blocks, type Fact, facts, note, paragraph, section } from '../blocks.ts';
import type { ResultOf } from '../../results/result.ts';
import { coverageText, leftOutText, paceText } from './pace.ts';
import { joined } from './parts.ts';

export function describeDryRun(plan: ResultOf<'dry-run'>): Blocks {
  const sources = plan.sources.map(({ source, requests, requestsPerS = 0, writtenBytes = 0, clients }): Fact => [
    source,
    requests === undefined
      ? `${clients} clients that each wait for the answer before the next request`
      : `${countOf(requests, 'request')}, ${formatRate(requestsPerS)}, ${formatBytes(writtenBytes)} written`,
  ]);
  const faults = plan.actions.map(({ atS, do: action, forS }): Fact => [
    action,
    `${formatSeconds(atS)} after the warm-up${forS > 0 ? `, for ${formatSeconds(forS)}` : ''}`,
  ]);
  return [
    answer({ subject: 'Dry run', text: `${plan.profile} would run for ${formatSeconds(plan.durationS)}.` }),
    paragraph(joined([paceText(plan), coverageText(plan)], ' ')),
    paragraph(`Before the load: ${countOf(plan.preloadedKeys, 'key')} (${formatBytes(plan.preloadedBytes)}).`),
    paragraph(`Watches: ${plan.watches}.`),
    section('Load', facts(sources)),
    section('Faults', facts(faults)),
    note(leftOutText(plan.leavesOut)),
  ];
}
