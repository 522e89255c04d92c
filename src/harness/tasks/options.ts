/**
 * Options of the commands. Each option is declared once, with its flag, the kind of its value and its help text. Parsing,
 * checking, `--help` and the type that the command receives all follow from that declaration.
 */
import { statSync } from 'node:fs';
import { UsageError } from '../../common/base/errors.ts';
import { assertWithin, INPUT_LIMITS } from '../../common/base/input-limits.ts';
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
} from '../../common/base/units.ts';

export interface Option<T = unknown> {
  /** As it is typed: `--dry-run`. A positional argument has no dashes: `path`. */
  readonly flag: string;
  /** What `--help` shows for the value; undefined for an option without a value. `FILE` or `RUN` declares an input: see cli/inputs.ts. */
  readonly placeholder?: string;
  readonly help: string;
  /** As it would be typed. */
  readonly defaultText?: string;
  readonly isList?: boolean;
  /** Its variable and the top of `etcdmark.yaml` are for other commands; only this command's part of the file sets it. */
  readonly isUnshared?: boolean;
  /** A positional argument that `etcdmark.yaml` and a variable can set too. */
  readonly isSettable?: boolean;
  readonly isRequired?: boolean;
  /** No error repeats a word that can be a part of its value. */
  readonly isSecret?: boolean;
  /** Whether a value in its variable or at the top of `etcdmark.yaml` is for another command's option of this name. */
  readonly isForOthers?: (text: string) => boolean;
  /** `--help` shows `--no-color` instead of `--color`. */
  readonly isOnByDefault?: boolean;
  /** Neither `--help` nor the shell offers it. */
  readonly isHidden?: boolean;
  /** The heading in `--help`. */
  readonly group?: string;
  /** What the command writes to the path that this option names. */
  readonly writes?: 'file' | 'lines' | 'directory';
  /** `texts` holds every value that was typed. Throws UsageError if one of them is wrong. */
  readonly read: (texts: readonly string[]) => T;
}

export type OptionTable = Readonly<Record<string, Option>>;

/** What a command receives for its options. */
export type Values<Table extends OptionTable> = {
  readonly [Name in keyof Table]: Table[Name] extends Option<infer T> ? T : never;
};

/** One kind of value. `parse` throws UsageError with the flag, the text and an example that works. */
export interface Kind<T> {
  readonly placeholder: string;
  readonly parse: (text: string, flag: string) => T;
}

/** `--flag VALUE`, or a positional argument. Without a default the command receives undefined if it is not given. */
export function option<T>(flag: string, kind: Kind<T>, help: string, defaultText: string): Option<T>;
export function option<T>(flag: string, kind: Kind<T>, help: string): Option<T | undefined>;
export function option<T>(
  flag: string,
  { placeholder, parse }: Kind<T>,
  help: string,
  defaultText?: string,
): Option<T | undefined> {
  return {
    flag,
    placeholder,
    help,
    ...(defaultText === undefined ? {} : { defaultText }),
    read: ([text = defaultText]) => (text === undefined ? undefined : parse(text, flag)),
  };
}

/** `--flag A --flag B`, or any number of positional arguments. */
export function listOption<T>(flag: string, { placeholder, parse }: Kind<T>, help: string): Option<readonly T[]> {
  return { flag, placeholder, help, isList: true, read: (texts) => texts.map((text) => parse(text, flag)) };
}

/** `--flag` or `--no-flag`. */
export function toggle(flag: string, help: string, isOnByDefault = false): Option<boolean> {
  return {
    flag,
    help,
    isOnByDefault,
    read: (texts) => {
      const text = texts.at(-1) ?? String(isOnByDefault);
      if (!/^(true|false|1|0)$/i.test(text)) throw new UsageError(`${flag} takes no value: remove '=${text}'`);
      return /^(true|1)$/i.test(text);
    },
  };
}

/** The command does not run without this argument. */
export function required<T>(optional: Option<T | undefined>): Option<T> {
  return { ...optional, isRequired: true, read: (texts) => optional.read(texts)! };
}

export function secret<T>(one: Option<T>): Option<T> {
  return { ...one, isSecret: true };
}

/** Lists the options under a heading of their own in `--help`. */
export function grouped<Table extends OptionTable>(group: string, table: Table): Table {
  return Object.fromEntries(Object.entries(table).map(([name, one]) => [name, { ...one, group }])) as unknown as Table;
}

export function text(placeholder: string): Kind<string> {
  return { placeholder, parse: (value) => value };
}

export function oneOf<const Choice extends string>(
  choices: readonly Choice[],
  placeholder = choices.join('|'),
): Kind<Choice> {
  return {
    placeholder,
    parse: (value, flag) => {
      const found = choices.find((choice) => choice.toLowerCase() === value.trim().toLowerCase());
      if (found === undefined) throw new UsageError(`${flag}: '${value}' is unknown: use ${oneOfText(choices)}`);
      return found;
    },
  };
}

/** A quantity that `read` finds in the text and `isAllowed` accepts. `expected` follows "is not" in the error. */
function quantity(
  placeholder: string,
  read: (text: string, flag: string) => number | undefined,
  isAllowed: (value: number) => boolean,
  expected: string,
): Kind<number> {
  return {
    placeholder,
    parse: (value, flag) => {
      const parsed = read(value, flag);
      if (parsed === undefined || !isAllowed(parsed)) throw new UsageError(`${flag}: '${value}' is not ${expected}`);
      return parsed;
    },
  };
}

/** With `bareUnit`, a number needs no unit, and the result is in this one. */
function of(dimension: Dimension, bareUnit?: string): (text: string, flag: string) => number | undefined {
  return (value, flag) =>
    bareUnit === undefined ? parseQuantity(value, dimension, flag) : parseInUnit(value, dimension, bareUnit, flag);
}

export function wholeNumber(least: number, most: number): Kind<number> {
  const isAllowed = (value: number): boolean => Number.isInteger(value) && value >= least && value <= most;
  return quantity('N', of(COUNT), isAllowed, `a whole number from ${least} to ${most}`);
}

/** `seededRandom` takes 32 bits. */
export const seed = wholeNumber(0, 2 ** 32 - 1);

const isPositive = (value: number): boolean => value > 0;
const isAny = (): boolean => true;

export const positiveNumber = quantity('NUMBER', of(SHARE, ''), isPositive, 'a number above 0');
export const perSecond = quantity('NUMBER', of(RATE_PER_S, '/s'), isPositive, 'a number above 0');
export const mibPerSecond = quantity('NUMBER', of(BYTES_PER_S, 'MiB/s'), isPositive, 'a number above 0');
export const milliseconds = quantity('NUMBER', of(DURATION_MS, 'ms'), isAny, 'a number of milliseconds, 0 or more');
export const bytes = quantity('SIZE', of(SIZE_BYTES), isAny, 'a size: write a number with a unit, such as 2.9kB');
export const percent = quantity('N%', of(SHARE), (share) => share <= 1, 'a percentage from 0% to 100%');
export const confidence = quantity(
  'NUMBER',
  of(SHARE, ''),
  (share) => share >= 0.5 && share < 1,
  'at least 0.5 and below 1, such as 0.99',
);
/** `10/min`, per second. */
export const rate = quantity(
  'N/min',
  of(RATE_PER_S),
  isAny,
  'a rate: write a number and /s, /min, /h or /day, such as 10/min',
);
/** `15s`, `2m` or `1h30m`, in seconds. */
export const seconds = quantity(
  'DURATION',
  (value, flag) => (parseQuantity(value, DURATION_MS, flag) ?? 0) / 1_000,
  isPositive,
  'a duration: write a number with a unit, such as 30s or 5m',
);

/** How long to measure. */
export const measuredSeconds: Kind<number> = {
  ...seconds,
  parse: (value, flag) => {
    const parsed = seconds.parse(value, flag);
    assertWithin(INPUT_LIMITS.duration, parsed, `${flag} ${value}`);
    return parsed;
  },
};

export const existingDirectory: Kind<string> = {
  placeholder: 'DIRECTORY',
  parse: (path, flag) => {
    const stats = statSync(path, { throwIfNoEntry: false });
    if (stats === undefined) throw new UsageError(`${flag} ${path} does not exist: use an existing directory`);
    if (!stats.isDirectory()) throw new UsageError(`${flag} ${path} is not a directory: use an existing directory`);
    return path;
  },
};

/** The flags of those options that have a value, in the order of `names`. An empty list has none, nor has a toggle that is off. */
export function givenFlags<Name extends string>(
  table: Readonly<Record<NoInfer<Name>, Option>>,
  args: Partial<Record<NoInfer<Name>, unknown>>,
  ...names: Name[]
): string[] {
  const given = names.filter((name) => [args[name] ?? []].flat().some((value) => value !== false));
  return given.map((name) => table[name].flag);
}

export function isPositional({ flag }: Option): boolean {
  return !flag.startsWith('-');
}

/** `a, b or c`. */
export function oneOfText(choices: readonly string[]): string {
  return choices.length < 2 ? choices.join('') : `${choices.slice(0, -1).join(', ')} or ${choices.at(-1)}`;
}
