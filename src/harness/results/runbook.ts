/** A stored runbook, and its form as a shell script. */
import type { z } from 'zod';
import { flag, listOf, object, text, texts } from './run/fields.ts';

/** `lines` are for a shell, in order, and `note` for people who type them. With `isByHand`, only a person can do it, and `--run` waits. */
export const StepSchema = object({ title: text, note: text.optional(), lines: texts, isByHand: flag.optional() });
/** `about`: what it does, what it costs and to which revision it returns. */
export const RunbookSchema = object({ name: text, about: texts, steps: listOf(StepSchema) });
/** A text that a shell accepts as it stands. */
export function stepsText(steps: readonly z.infer<typeof StepSchema>[]): string {
  return steps
    .map(({ title, note, lines }, i) =>
      [comment(`${i + 1}. ${title}`), ...(note ? note.split(/(?<=\.) /).map(comment) : []), ...lines].join('\n'),
    )
    .join('\n\n');
}

/** A name in a comment must not end the comment. */
export function comment(text: string): string {
  return `# ${text.replaceAll(/[\s\p{Cc}]+/gu, ' ')}`;
}

/** A text that a shell accepts as it stands. */
export function runbookText({ name, about, steps }: z.infer<typeof RunbookSchema>): string {
  return `${[name, ...about].map(comment).join('\n')}\n\n${stepsText(steps)}\n`;
}
