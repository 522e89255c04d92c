/**
 * Declarative command options. Each option is declared once, with its flag, value kind and help text. Parsing,
 * validation, `--help` and the command's argument type are all derived from that declaration.
 */
import { UsageError } from '../../../../common/base/errors.ts';
import { joinList } from '../../../base/format/lists.ts';

/** How a value is written, and what it refers to. */
export interface ValueTraits {
  /**
   * Marks an input, which no output may overwrite. A `tree` is a file, or all files in a directory. Of a `result`, only the JSON files
   * are inputs, so that its reports can be regenerated. `embedded` paths are parts of the value, as in `./etcd cacert=ca.crt`.
   */
  readonly reads?: 'file' | 'tree' | 'result' | 'embedded';
  /** The API and `etcdmark.yaml` also accept an array for a comma-separated value. */
  readonly isCommaSeparated?: boolean;
  /** The type of VALUE in NAME=VALUE pairs, which can also be given as a mapping. */
  readonly pairsOf?: 'text' | 'quantities';
  /** The known values, for `--help` and shell completion. */
  readonly choices?: readonly string[] | 'profiles' | 'disk-models';
}

type ParsedValues = Readonly<Record<string, unknown>>;

/**
 * How an option that is set relates to others. A rule has one of the first six fields, and conflicts.ts applies it.
 * A condition is a flag, or a flag with its value: `--provider eks`.
 */
export interface Rule {
  /** Options that have no effect, and cause a warning on the command line. */
  readonly ignores?: readonly string[];
  readonly ignoresAllBut?: readonly string[];
  /** Options that are an error on the command line. Their settings are dropped, because all commands share those. */
  readonly overrides?: readonly string[];
  /** Options that are an error, also as settings. */
  readonly excludes?: readonly string[];
  /** The option itself causes a warning unless one of these conditions is met. */
  readonly usedWith?: readonly string[];
  /** The option itself is an error unless one of these conditions is met. */
  readonly requires?: readonly string[];
  /** Restricts the rule to calls that meet this condition. */
  readonly with?: string;
  /** Restricts the rule to calls that meet none of these conditions. */
  readonly without?: readonly string[];
  /** Restricts the rule to calls in which the option is a comma-separated list of several values. */
  readonly withSeveral?: boolean;
  /** Restricts an error to certain values. */
  readonly when?: (args: ParsedValues, presetFlags: readonly string[]) => boolean;
  /** Replaces the default message for the rejected flag. */
  readonly error?: (flag: string, args: ParsedValues) => string;
}

export interface Option<T = unknown> extends ValueTraits {
  /** The flag, such as `--dry-run`. A positional argument has no dashes: `path`. */
  readonly flag: string;
  /** The value's placeholder in `--help`; undefined for a boolean flag. */
  readonly placeholder?: string;
  readonly help: string;
  /** The default value in command-line syntax. */
  readonly defaultText?: string;
  readonly isList?: boolean;
  /**
   * True if only the command's own section of `etcdmark.yaml` sets this option. The variable and the top-level key
   * apply to other commands.
   */
  readonly isUnshared?: boolean;
  /** True for a positional argument that can also be set in `etcdmark.yaml` or a variable. */
  readonly isSettable?: boolean;
  readonly isRequired?: boolean;
  /** True if errors must not echo any argument that could be part of the value. */
  readonly isSecret?: boolean;
  /** The advice for an unexpected argument while this option is missing. */
  readonly strayHint?: string;
  /** If true, `--help` shows the negated flag: `--no-color` instead of `--color`. */
  readonly isOnByDefault?: boolean;
  /** Hides the option from `--help` and shell completion. */
  readonly isHidden?: boolean;
  /** The heading in `--help`. */
  readonly group?: string;
  /** What the command writes to the path that this option names. */
  readonly writes?: 'file' | 'lines' | 'directory';
  /** The list option that receives this option's value: `--jobs 200` is `--set jobs=200`. */
  readonly shortFor?: string;
  readonly rules?: readonly Rule[];
  /** Parses all values given for the option. Throws UsageError if any is invalid. */
  readonly read: (texts: readonly string[]) => T;
}

export type OptionTable = Readonly<Record<string, Option>>;

/** The parsed values of an option table. */
export type Values<Table extends OptionTable> = {
  readonly [Name in keyof Table]: Table[Name] extends Option<infer T> ? T : never;
};

/** A value type. `parse` throws a UsageError that has the flag, the invalid text and a valid example. */
export interface ValueKind<T> extends ValueTraits {
  readonly placeholder: string;
  readonly parse: (text: string, flag: string) => T;
}

/** Declares `--flag VALUE` or a positional argument. If it is omitted and has no default, its value is undefined. */
export function option<T>(flag: string, kind: ValueKind<T>, help: string, defaultText: string): Option<T>;
export function option<T>(flag: string, kind: ValueKind<T>, help: string): Option<T | undefined>;
export function option<T>(
  flag: string,
  { parse, ...kind }: ValueKind<T>,
  help: string,
  defaultText?: string,
): Option<T | undefined> {
  return {
    ...kind,
    flag,
    help,
    ...(defaultText === undefined ? {} : { defaultText }),
    read: ([text = defaultText]) => (text === undefined ? undefined : parse(text, flag)),
  };
}

/** Declares a repeatable flag (`--flag A --flag B`) or a variadic positional argument. */
export function listOption<T>(flag: string, { parse, ...kind }: ValueKind<T>, help: string): Option<readonly T[]> {
  return { ...kind, flag, help, isList: true, read: (texts) => texts.map((text) => parse(text, flag)) };
}

/** Declares a boolean flag: `--flag` or `--no-flag`. */
export function toggle(flag: string, help: string, isOnByDefault = false): Option<boolean> {
  return {
    flag,
    help,
    isOnByDefault,
    read: (texts) => {
      const text = texts.at(-1) ?? String(isOnByDefault);
      if (!/^(true|false|1|0)$/i.test(text)) throw new UsageError(notBooleanText(flag, text));
      return /^(true|1)$/i.test(text);
    },
  };
}

export function notBooleanText(flag: string, text: string): string {
  return `${flag} takes no value: remove '=${text}'`;
}

/** Declares `--name VALUE` as another spelling of `shortFor name=VALUE`. Tasks and rules see only the long form. */
export function shorthand(flag: string, placeholder: string, shortFor: string, help: string): Option<undefined> {
  const longForm = `${shortFor} ${flag.slice(2)}=${placeholder}`;
  return { flag, placeholder, shortFor, help: `${help}; short for ${longForm}`, read: () => undefined };
}

/** Copies the values of shorthands to the options that they stand for. */
export function expandShorthands(texts: ReadonlyMap<Option, readonly string[]>): Map<Option, string[]> {
  const pairsFor = (list: Option): string[] =>
    [...texts].flatMap(([{ flag, shortFor }, values]) =>
      shortFor === list.flag ? values.map((value) => `${flag.slice(2)}=${value}`) : [],
    );
  return new Map([...texts].map(([each, values]) => [each, [...pairsFor(each), ...values]]));
}

/** Marks an argument as required. */
export function required<T>(optional: Option<T | undefined>): Option<T> {
  return { ...optional, isRequired: true, read: (texts) => optional.read(texts)! };
}

export function secret<T>(base: Option<T>): Option<T> {
  return { ...base, isSecret: true };
}

export function withRules<T>(base: Option<T>, ...rules: Rule[]): Option<T> {
  return { ...base, rules: [...(base.rules ?? []), ...rules] };
}

/** Lists the options under their own heading in `--help`. */
export function grouped<Table extends OptionTable>(group: string, table: Table): Table {
  return Object.fromEntries(
    Object.entries(table).map(([name, base]) => [name, { ...base, group }]),
  ) as unknown as Table;
}

/** The flags of the named options that are set, in order. Empty lists and false toggles count as unset. */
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

/** Formats choices as `a, b or c`. */
export function formatChoices(choices: readonly string[]): string {
  return joinList(choices, ' or ');
}
