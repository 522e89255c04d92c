/** Formats the stored values of a run's profile. */
import { mapDefined } from '../../../common/base/defined.ts';
import type { Run } from './run.ts';

const UNITS: readonly (readonly [path: RegExp, unit: string])[] = [
  [/(\.size|Size|\.growth)$/, ' B'],
  [/\.(rate|peakPerS)$/, '/s'],
  [/(^warmup|\.(duration|every|at|for|ttl|keepFinished|podStart)|Duration|Every|After|For)$/, ' ms'],
];

/** Enough to tell sizes apart by one byte, without the rounding errors of a scaled rate. */
const SIGNIFICANT_DIGITS = 9;

export function formatProfileValues({ profile }: Run): Record<string, string> {
  return mapDefined(profile.values ?? {}, (value, path) => {
    if (typeof value === 'string') return value;
    const [, unit = ''] = UNITS.find(([pattern]) => pattern.test(path)) ?? [];
    return `${Number(value.toPrecision(SIGNIFICANT_DIGITS))}${unit}`;
  });
}
