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

/** The values that tell two profiles apart. An option that is turned off equals one that is omitted. */
export function comparedProfileValues({ profile }: Run): Run['profile']['values'] {
  const isOff = (value: string | number, path: string): boolean => path.endsWith('.serializable') && value === 'false';
  return profile.values && mapDefined(profile.values, (value, path) => (isOff(value, path) ? undefined : value));
}

export function formatProfileValues(run: Run): Record<string, string> {
  return mapDefined(comparedProfileValues(run) ?? {}, (value, path) => {
    if (typeof value === 'string') return value;
    const [, unit = ''] = UNITS.find(([pattern]) => pattern.test(path)) ?? [];
    return `${Number(value.toPrecision(SIGNIFICANT_DIGITS))}${unit}`;
  });
}
