/** The runbook schema, and its rendering as a shell script. */
import type { z } from 'zod';
import { flag, listOf, object, text, texts } from './run/fields.ts';

/**
 * `lines` are shell commands, and `note` is advice for the operator. `isByHand` marks a manual step that `--run` waits
 * for.
 */
export const StepSchema = object({ title: text, note: text.optional(), lines: texts, isByHand: flag.optional() });
/** `about` describes the runbook's effect, its cost and the revision that it recovers to. */
export const RunbookSchema = object({ name: text, about: texts, steps: listOf(StepSchema) });
/** Renders steps as a valid shell script. */
export function stepsText(steps: readonly z.infer<typeof StepSchema>[]): string {
  return steps
    .map(({ title, note, lines }, i) =>
      [comment(`${i + 1}. ${title}`), ...(note ? note.split(/(?<=\.) /).map(comment) : []), ...lines].join('\n'),
    )
    .join('\n\n');
}

/** Collapses whitespace and control characters, so that a member name cannot break out of the comment. */
export function comment(text: string): string {
  return `# ${text.replaceAll(/[\s\p{Cc}]+/gu, ' ')}`;
}

/** Renders a whole runbook as a valid shell script. */
export function runbookText({ name, about, steps }: z.infer<typeof RunbookSchema>): string {
  return `${[name, ...about].map(comment).join('\n')}\n\n${stepsText(steps)}\n`;
}
