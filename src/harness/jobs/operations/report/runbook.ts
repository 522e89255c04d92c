/** Describes the runbook list or a single runbook. On a terminal, a runbook is printed as a plain script. */
import { pluralize } from '../../../base/format/figures.ts';
import { runbookText } from '../../../results/runbook.ts';
import { answer, type Blocks, reportOnly, facts, line, paste } from '../../../report/blocks.ts';
import type { ResultOf } from '../../../results/result.ts';

export function describeRunbooks({ runbooks }: ResultOf<'runbooks'>): Blocks {
  return [
    reportOnly(answer({ subject: 'Runbooks', text: pluralize(runbooks.length, 'runbook') })),
    facts(runbooks.map(({ name, summary, canRun }) => [name, `${summary}${canRun ? ' (supports --run)' : ''}`])),
  ];
}

export function describeRunbook(runbook: ResultOf<'runbook'>): Blocks {
  return [
    reportOnly(answer({ subject: 'Runbook', text: runbook.name })),
    'done' in runbook ? runbook.done.map((text) => line(text)) : paste(runbookText(runbook)),
  ];
}
