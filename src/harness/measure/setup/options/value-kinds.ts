/** The types of option values, with their parsers. */
import { statSync } from 'node:fs';
import { UsageError } from '../../../../common/base/errors.ts';
import { assertWithin, INPUT_LIMITS } from '../../../../common/base/input-limits.ts';
import {
  BYTES_PER_S,
  COUNT,
  DURATION_MS,
  parseInUnit,
  parseQuantity,
  RATE_PER_S,
  SHARE,
  SIZE_BYTES,
  type Dimension,
} from '../../../../common/base/units.ts';
import { formatChoices, type ValueKind, type ValueTraits } from './options.ts';

export function text(placeholder: string, traits: ValueTraits = {}): ValueKind<string> {
  return { ...traits, placeholder, parse: (value) => value };
}

export const inputFile = text('FILE', { reads: 'tree' });
export const storedResult = text('RUN', { reads: 'result' });
export const etcdBinary = text('BINARY', { reads: 'file' });
export const profileName = text('PROFILE', { reads: 'file', choices: 'profiles' });
export const diskModelName = text('MODEL', { reads: 'file', choices: 'disk-models' });
export const commaSeparated = (item: string): ValueKind<string> => text(`${item},...`, { isCommaSeparated: true });

/** Keys are sent with one byte per character, and printed in commands. Only printable ASCII is the same in both. */
export const keyPrefix: ValueKind<string> = {
  placeholder: 'PREFIX',
  parse: (value, flag) => {
    if (/^[ -~]*$/.test(value)) return value;
    throw new UsageError(`${flag}: '${value}' is not a key prefix: use only printable ASCII characters`);
  },
};

export function oneOf<const Choice extends string>(
  choices: readonly Choice[],
  placeholder?: string,
): ValueKind<Choice> {
  return {
    ...(placeholder === undefined ? { placeholder: choices.join('|'), choices } : { placeholder }),
    parse: (value, flag) => {
      const found = choices.find((choice) => choice.toLowerCase() === value.trim().toLowerCase());
      if (found === undefined) throw new UsageError(`${flag}: '${value}' is unknown: use ${formatChoices(choices)}`);
      return found;
    },
  };
}

/** A numeric kind that is parsed by `read` and validated by `isAllowed`. `expected` follows "is not" in the error. */
function quantity(
  placeholder: string,
  read: (text: string, flag: string) => number | undefined,
  isAllowed: (value: number) => boolean,
  expected: string,
): ValueKind<number> {
  return {
    placeholder,
    parse: (value, flag) => {
      const parsed = read(value, flag);
      if (parsed === undefined || !isAllowed(parsed)) throw new UsageError(`${flag}: '${value}' is not ${expected}`);
      return parsed;
    },
  };
}

/** A parser for a dimension. If `bareUnit` is set, it is both the default unit and the unit of the result. */
function quantityParser(dimension: Dimension, bareUnit?: string): (text: string, flag: string) => number | undefined {
  return (value, flag) =>
    bareUnit === undefined ? parseQuantity(value, dimension, flag) : parseInUnit(value, dimension, bareUnit, flag);
}

export function wholeNumber(min: number, max: number, hint = ''): ValueKind<number> {
  const isAllowed = (value: number): boolean => Number.isInteger(value) && value >= min && value <= max;
  const read = (value: string, flag: string): number | undefined => {
    // `3920m` can be millions or thousandths. The error offers that choice only if one of them is valid.
    const amount = Number(/^([\d.]+) ?m$/.exec(value.trim())?.[1]);
    return amount > 0 && ![amount * 1e6, amount / 1e3].some(isAllowed) ? undefined : parseQuantity(value, COUNT, flag);
  };
  return quantity('N', read, isAllowed, `a whole number from ${min} to ${max}${hint && `: ${hint}`}`);
}

/** `seededRandom` takes 32 bits. */
export const seed = wholeNumber(0, 2 ** 32 - 1);

const isPositive = (value: number): boolean => value > 0;
const isAny = (): boolean => true;

export const positiveNumber = quantity('NUMBER', quantityParser(SHARE, ''), isPositive, 'a number above 0');
export const perSecond = quantity('NUMBER', quantityParser(RATE_PER_S, '/s'), isPositive, 'a number above 0');
export const mibPerSecond = quantity('NUMBER', quantityParser(BYTES_PER_S, 'MiB/s'), isPositive, 'a number above 0');
export const milliseconds = quantity(
  'NUMBER',
  quantityParser(DURATION_MS, 'ms'),
  isAny,
  'a number of milliseconds, 0 or more',
);
/** Assumed: a smaller number without a unit may be meant as MB or GB. */
const MIN_PLAIN_BYTES = 100_000;

function parseSizeBytes(value: string, flag: string): number | undefined {
  const withUnit = parseQuantity(value, SIZE_BYTES, flag);
  if (withUnit !== undefined) return withUnit;
  const plain = parseQuantity(value, COUNT, flag) ?? 0;
  return plain >= MIN_PLAIN_BYTES && Number.isInteger(plain) ? plain : undefined;
}

/** A size with a unit, or in plain bytes as etcd prints it. */
export function bytesSuchAs(example: string): ValueKind<number> {
  return quantity('SIZE', parseSizeBytes, isAny, `a size: write a number with a unit, such as ${example}`);
}

export const bytes = bytesSuchAs('4GiB');

/** Zero is the only number that means the same with and without a percent sign. */
export function parsePercentage(value: string, flag: string): number | undefined {
  return /^0+(\.0+)?$/.test(value.trim()) ? 0 : parseQuantity(value, SHARE, flag);
}

/** Throws UsageError for a number without a percent sign. `suffix` follows the percentage in the advice. */
export function assertPercentSign(value: string, flag: string, suffix = ''): void {
  const number = /^\d*\.?\d+$/.test(value.trim()) ? Number(value) : 0;
  if (number === 0) return;
  const meant = number < 1 ? [Number((100 * number).toPrecision(12)), number] : [number];
  const advice = meant.map((each) => `${each}%${suffix}`).join(' or ');
  throw new UsageError(`${flag}: '${value}' is not a percentage: write ${advice}`);
}

function parseSignedPercentage(value: string, flag: string): number | undefined {
  assertPercentSign(value, flag);
  return parsePercentage(value, flag);
}

export const percent = quantity('N%', parseSignedPercentage, (share) => share <= 1, 'a percentage from 0% to 100%');
export const confidence = quantity(
  'NUMBER',
  quantityParser(SHARE, ''),
  (share) => share >= 0.5 && share < 1,
  'at least 0.5 and below 1, such as 0.99',
);
/** A rate such as `10/min`, converted to a rate per second. */
export const rate = quantity(
  'N/min',
  quantityParser(RATE_PER_S),
  isAny,
  'a rate: write a number and /s, /min, /h or /day, such as 10/min',
);
/** A duration such as `15s`, `2m` or `1h30m`, converted to seconds. */
export const seconds = quantity(
  'DURATION',
  (value, flag) => (parseQuantity(value, DURATION_MS, flag) ?? 0) / 1_000,
  isPositive,
  'a duration: write a number with a unit, such as 30s or 5m',
);

/** The period of a recurring task, in seconds. Zero turns the task off, and needs no unit. */
export const periodSeconds: ValueKind<number> = {
  ...seconds,
  parse: (value, flag) =>
    /^0+$/.test(value.trim()) || parseQuantity(value, DURATION_MS, flag) === 0 ? 0 : seconds.parse(value, flag),
};

/** A measurement duration, checked against the input limit. */
export const measuredSeconds: ValueKind<number> = {
  ...seconds,
  parse: (value, flag) => {
    const parsed = seconds.parse(value, flag);
    assertWithin(INPUT_LIMITS.duration, parsed, `${flag} ${value}`);
    return parsed;
  },
};

export const existingDirectory: ValueKind<string> = {
  placeholder: 'DIRECTORY',
  parse: (path, flag) => {
    const stats = statSync(path, { throwIfNoEntry: false });
    if (stats === undefined) throw new UsageError(`${flag} ${path} does not exist: use an existing directory`);
    if (!stats.isDirectory()) throw new UsageError(`${flag} ${path} is not a directory: use an existing directory`);
    return path;
  },
};
