/** `--limit NAME=VALUE`: overrides the limits that diagnoses and alerts use. */
import { UsageError } from '../../../common/base/errors.ts';
import {
  BYTES_PER_S,
  COUNT,
  DURATION_MS,
  parseInUnit,
  RATE_PER_S,
  SHARE,
  SIZE_BYTES,
  type Dimension,
} from '../../../common/base/units.ts';
import { DEFAULT_THRESHOLDS, LIMIT_NAMES, type Thresholds, type AdjustableUnit } from '../../rules/thresholds.ts';
import { listOption, toggle, type Option, type ValueKind } from './options/options.ts';
import { oneOf } from './options/value-kinds.ts';

/** How each unit is typed: its dimension, and the unit of a bare number. */
const UNITS: Record<AdjustableUnit, [Dimension, string]> = {
  ms: [DURATION_MS, 'ms'],
  s: [DURATION_MS, 's'],
  days: [DURATION_MS, 'days'],
  bytes: [SIZE_BYTES, 'bytes'],
  'bytes/s': [BYTES_PER_S, 'bytes/s'],
  'per hour': [RATE_PER_S, '/h'],
  entries: [COUNT, ''],
  events: [COUNT, ''],
  '% of the time': [SHARE, '%'],
  'of the time': [SHARE, ''],
  'of the quota': [SHARE, ''],
  'in use': [SHARE, ''],
};

const limit: ValueKind<Partial<Thresholds>> = {
  placeholder: 'NAME=VALUE',
  pairsOf: 'quantities',
  parse: (text, flag) => {
    const [typed = '', amount = ''] = text.split(/=(.*)/s);
    const name = oneOf(LIMIT_NAMES).parse(typed, flag);
    const defaultLimit = DEFAULT_THRESHOLDS[name];
    const value = parseInUnit(amount, ...UNITS[defaultLimit.unit], flag);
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

export const STRICT_HOST_OPTION = toggle(
  '--strict-host',
  'Fail instead of warning if host jitter takes fsync or commit latency over its limit',
);

/** Resolves to the full set of limits: the defaults with the overrides applied. */
export const limitOption: Option<Thresholds> = {
  ...limitOverrides,
  read: (texts) => Object.assign({ ...DEFAULT_THRESHOLDS }, ...limitOverrides.read(texts)) as Thresholds,
};
