/** The --sweep option. */
import { UsageError } from '../../../common/base/errors.ts';
import { parseAnyQuantity } from '../../../common/base/units.ts';
import { option } from '../../measure/setup/options/options.ts';

export interface SweepRequest {
  readonly parameter: string;
  /** As written, without duplicates. They ascend, so that a safety stop keeps the lighter points. */
  readonly values: readonly string[];
}

/** Source: assumed; a chart has no room for more labels. */
const MAX_POINTS = 20;

const EXAMPLE = 'clients=1,10,100';

export function parseSweep(text: string, flag: string): SweepRequest {
  const [, parameter, list = ''] = /^\s*([^=\s]+)\s*=([^=]*)$/.exec(text) ?? [];
  const written = list.split(/[,;]|\s(?=\d)/).flatMap((value) => value.trim() || []);
  if (parameter === undefined || written.length === 0)
    throw new UsageError(`${flag}: '${text}' is not one parameter with a list of values, such as ${EXAMPLE}`);
  const byAmount = new Map<number, string>();
  for (const value of written) {
    const amount = parseAnyQuantity(value);
    if (amount === undefined)
      throw new UsageError(`${flag} ${parameter}: '${value}' is not a number: sweep numeric values, as in ${EXAMPLE}`);
    if (/^0\d/.test(value))
      throw new UsageError(`${flag} ${parameter}: '${value}' looks like part of a number: write 1,000 as 1000 or 1k`);
    byAmount.getOrInsert(amount, value);
  }
  if (byAmount.size > MAX_POINTS)
    throw new UsageError(`${flag} ${parameter} has ${byAmount.size} points: use at most ${MAX_POINTS}`);
  return { parameter, values: [...byAmount].sort(([a], [b]) => a - b).map(([, value]) => value) };
}

export const SWEEP_OPTION = option(
  '--sweep',
  { placeholder: 'NAME=VALUES', parse: parseSweep },
  `Run once for each value of a parameter, such as ${EXAMPLE}`,
);
