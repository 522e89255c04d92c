/** The answer for results of fio. */
import { formatMs, type Probe } from '../../results/run/index.ts';
import { joined } from './parts.ts';

export function fioHeadline(probe: Probe, budgetMs: number): string {
  const { walFsyncMs, warnings } = probe;
  const textOf = (code: string): string | undefined => warnings.find((warning) => warning.code === code)?.text;
  const side = (walFsyncMs.p99 ?? Infinity) < budgetMs ? 'within' : 'over';
  return joined(
    [
      `fio measured a p99 of ${formatMs(walFsyncMs.p99 ?? 0)}, ${side} the limit of ${formatMs(budgetMs)}.`,
      textOf('fio-writes-wait'),
      textOf('fio-stall'),
    ],
    ' ',
  );
}
