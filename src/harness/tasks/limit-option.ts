/** `--limit NAME=VALUE`: overrides the limits that diagnoses and alerts use. */
import { UsageError } from '../../common/base/errors.ts';
import {
  BYTES_PER_S,
  COUNT,
  DURATION_MS,
  parseInUnit,
  RATE_PER_S,
  SHARE,
  SIZE_BYTES,
  type Dimension,
} from '../../common/base/units.ts';
import { DEFAULT_THRESHOLDS, LIMIT_NAMES, type Thresholds } from '../judge/index.ts';
import { listOption, oneOf, toggle, type Option } from './options.ts';

/** The dimension and unit of a limit. */
function limitUnit({ value, unit }: Thresholds[keyof Thresholds]): [Dimension, string] {
  if (unit === 'per hour') return [RATE_PER_S, '/h'];
  if (unit.startsWith('%')) return [SHARE, '%'];
  const known = [DURATION_MS, SIZE_BYTES, BYTES_PER_S].find(({ factorOf }) => factorOf(unit) !== undefined);
  return known === undefined ? [value < 1 ? SHARE : COUNT, ''] : [known, unit];
}

const limit = {
  placeholder: 'NAME=VALUE',
  parse: (text: string, flag: string): Partial<Thresholds> => {
    const [typed = '', amount = ''] = text.split(/=(.*)/s);
    const name = oneOf(LIMIT_NAMES).parse(typed, flag);
    const defaultLimit = DEFAULT_THRESHOLDS[name];
    const value = parseInUnit(amount, ...limitUnit(defaultLimit), flag);
    if (value === undefined || value === 0) {
      throw new UsageError(
        `${flag}: '${text}' needs a number above 0: write ${name}=${defaultLimit.value} (${defaultLimit.unit})`,
      );
    }
    // Only fractions have defaults below 1. A fraction of 80 could never be reached.
    if (defaultLimit.value < 1 && value > 1) {
      throw new UsageError(`${flag}: '${text}' is not a fraction from 0 to 1: write ${name}=0.8 for 80%`);
    }
    return { [name]: { value, unit: defaultLimit.unit, source: `${flag} ${name}=${value}` } };
  },
};

const limitOverrides = listOption('--limit', limit, 'Override a limit, such as peerRttP99=80ms');

export const STRICT_OPTION = toggle('--strict-commits', 'Fail instead of warning if backend commit p99 reaches 25 ms');

/** Resolves to the full set of limits: the defaults with the overrides applied. */
export const limitOption: Option<Thresholds> = {
  ...limitOverrides,
  read: (texts) => Object.assign({ ...DEFAULT_THRESHOLDS }, ...limitOverrides.read(texts)) as Thresholds,
};
