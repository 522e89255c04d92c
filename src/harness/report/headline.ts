/** The top-level `text` (the headline) and `reason` (a code for what decided the verdict) of a result. */
import type { Probe } from '../results/run/index.ts';
import { type Blocks, flat, headlineText } from './blocks.ts';

/** Keeps a stored `text` or `reason`. `findReason` is only asked about a result that did not pass. */
export function addHeadline<Of extends object>(
  result: Of,
  describe: (result: Of) => Blocks,
  findReason: (result: Of) => string,
): Of {
  const { text, reason, verdict = 'pass' } = result as Partial<Probe>;
  const headline = (): string | undefined => {
    const head = flat(describe(result)).find((block) => block.type === 'answer');
    return head && headlineText(head);
  };
  return { ...result, text: text ?? headline(), reason: reason ?? (verdict === 'pass' ? OK : findReason(result)) };
}

export const OK = 'ok';

export function probeReason({ warnings, decidedBy = 'wal-fsync' }: Probe): string {
  return warnings.find(({ rulesOutVerdict }) => rulesOutVerdict)?.code ?? decidedBy;
}
