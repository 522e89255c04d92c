/**
 * Options from `etcdmark.yaml` in the current directory and from ETCDMARK_* variables. They become words of the command line, so
 * they are checked like typed ones, and the command line in a report contains them.
 */
import { nearest, UsageError } from '../../common/base/errors.ts';
import { mayBeThousands } from '../../common/base/units.ts';
import { parseYamlAsText } from '../../common/platform/user-file.ts';
import { isPositional, type Option, type OptionTable } from '../tasks/options.ts';
import { splitFlag } from './command-line.ts';
import { isRecord } from '../workload/parameters.ts';

export const SETTINGS_FILE = 'etcdmark.yaml';

export interface Setting {
  readonly flag: string;
  /** What a value from an earlier place replaces: `--duration`, or `--set jobs`. */
  readonly key: string;
  readonly source: string;
  /** `--duration=30s`. */
  readonly word: string;
}

type CommandOptions = { readonly name: string; readonly options: OptionTable };

interface SettingsInput {
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The text of `etcdmark.yaml`; undefined if there is none. */
  readonly fileText: string | undefined;
  readonly command: CommandOptions;
  /** For names that belong to other commands. */
  readonly commands: readonly CommandOptions[];
  /** The options of every command. */
  readonly globalOptions: OptionTable;
  /** Gets each option of the command that the file names without a value. Earlier releases allowed that, so it is no error. */
  readonly onEmpty?: (name: string) => void;
}

/**
 * The settings of one command. A variable comes before the command's part of the file, and that before the rest of the file. An
 * empty variable removes the value of the file. Throws UsageError for a name that no command has.
 */
export function settingsOf(input: SettingsInput): readonly Setting[] {
  const { env, fileText, command, commands, globalOptions, onEmpty } = input;
  const flagsOf = ({ options }: CommandOptions): Option[] =>
    Object.values({ ...options, ...globalOptions }).flatMap((one) =>
      one.isSettable ? { ...one, flag: `--${one.flag}`, isList: true } : isPositional(one) ? [] : one,
    );
  const known = new Set(commands.flatMap(flagsOf).map(({ flag }) => flag.slice(2)));
  assertVariables(env, [...known].map(variableOf));
  const file = fileText === undefined ? {} : parseFile(fileText);
  const ofCommand = file[command.name];
  for (const [name, value] of Object.entries(file)) {
    const section = isRecord(value) || value === null ? commands.find((one) => one.name === name) : undefined;
    if (section === undefined) assertKnown(name, [...known], '');
    else {
      const names = flagsOf(section).map(({ flag }) => flag.slice(2));
      for (const key of Object.keys(value ?? {})) assertKnown(key, names, `${name}: `);
    }
  }
  return flagsOf(command).flatMap((option): Setting[] => {
    const { flag } = option;
    const name = flag.slice(2);
    const variable = variableOf(name);
    const ifShared = <T>(value: T): T | undefined =>
      option.isUnshared || (typeof value === 'string' && Number.isNaN(Number(value)) && option.isForOthers?.(value))
        ? undefined
        : value;
    const text = ifShared(env[variable]);
    if (text === '') return [];
    const places = [
      [variable, text],
      [SETTINGS_FILE, isRecord(ofCommand) ? ofCommand[name] : undefined],
      [SETTINGS_FILE, ifShared(file[name])],
    ] as const;
    const settings: Setting[] = [];
    for (const [source, written] of places) {
      if (written === null) onEmpty?.(name);
      if (written === undefined || written === null) continue;
      const texts = textsOf(option, written).map((one) =>
        source === SETTINGS_FILE ? withPlainNumber(option, one) : one,
      );
      const taken = settings.map(({ key }) => key);
      const own = texts.map((one) => ({ key: keyOf(flag, one), flag, source, word: `${flag}=${one}` }));
      settings.push(...own.filter(({ key }) => !taken.includes(key)));
      // An empty list removes what a later place has.
      if (!BY_NAME.includes(flag) || texts.length === 0) break;
    }
    return settings;
  });
}

function textsOf({ flag, isList, placeholder = '' }: Option, written: unknown): string[] {
  if (isRecord(written)) {
    const isPairs = isList === true && placeholder.includes('=');
    // `report` is a command and an option of another one.
    return isPairs ? Object.entries(written).map(([name, one]) => `${name}=${textOf(one, name)}`) : [];
  }
  const takesCommas = placeholder.endsWith(',...');
  const values: readonly unknown[] = (isList ?? takesCommas) && Array.isArray(written) ? written : [written];
  const texts = values.map((one) => textOf(one, flag.slice(2)));
  return takesCommas && isList !== true ? [texts.join(',')] : texts;
}

/** The lists of NAME=VALUE whose values are quantities. */
const QUANTITY_LISTS = ['--set', '--limit', '--what-if'];

/** YAML has notations for numbers that the command line lacks, such as `1e3` and `0x10`. Options that take text keep theirs. */
function withPlainNumber(option: Option, text: string): string {
  const start = QUANTITY_LISTS.includes(option.flag) ? text.indexOf('=') + 1 : 0;
  const digits = text.slice(start);
  if (!/^[-+.\d]/.test(digits) || mayBeThousands(digits) || !Number.isFinite(Number(digits))) return text;
  const plain = text.slice(0, start) + String(Number(digits));
  return plain !== text && (start > 0 || takesNumber(option, plain)) ? plain : text;
}

function takesNumber({ read }: Option, text: string): boolean {
  try {
    return typeof read([text]) === 'number';
  } catch {
    // The command reports the wrong value, as it was written.
    return false;
  }
}

/** Each name of these lists is a setting of its own: `--set jobs=50` replaces `jobs`, and leaves the other parameters. */
const BY_NAME = ['--set', '--label', '--rule-label', '--limit', '--object', '--etcd-flag', '--prometheus-header'];

function keyOf(flag: string, value: string): string {
  return BY_NAME.includes(flag) ? `${flag} ${/[^=:\s]+/.exec(value)?.[0].toLowerCase()}` : flag;
}

/** The settings that the command line does not replace, and their `presetFlags`. */
export function withoutTyped(
  all: readonly Setting[],
  argv: readonly string[],
): { settings: readonly Setting[]; presetFlags: readonly string[] } {
  const end = argv.indexOf('--');
  const words = argv.slice(0, end === -1 ? undefined : end).map(splitFlag);
  const typed = words.flatMap(({ flag, value }, i) => [flag, keyOf(flag, value ?? argv[i + 1] ?? '')]);
  const settings = all.filter(({ key }) => !typed.includes(key));
  return { settings, presetFlags: settings.flatMap(({ flag, key }) => (typed.includes(flag) ? key : [flag, key])) };
}

function variableOf(name: string): string {
  return `ETCDMARK_${name.toUpperCase().replaceAll('-', '_')}`;
}

/** Other programs may have variables that begin alike, so only a probable typing mistake is refused. */
function assertVariables(env: SettingsInput['env'], known: readonly string[]): void {
  const ofOptions = known.map((name) => name.slice('ETCDMARK_'.length));
  for (const name of Object.keys(env)) {
    if (!name.startsWith('ETCDMARK_') || known.includes(name)) continue;
    const meant = nearest(name.slice('ETCDMARK_'.length), ofOptions);
    if (meant !== undefined) throw new UsageError(`unknown variable ${name}: did you mean ETCDMARK_${meant}?`);
  }
}

function parseFile(text: string): Readonly<Record<string, unknown>> {
  const parsed = parseYamlAsText(text, SETTINGS_FILE);
  if (parsed === null) return {};
  if (!isRecord(parsed))
    throw new UsageError(`${SETTINGS_FILE}: write options as 'name: value', such as 'duration: 30s'`);
  return parsed;
}

function assertKnown(name: string, known: readonly string[], where: string): void {
  if (known.includes(name)) return;
  const meant = nearest(name, known);
  const hint = meant === undefined ? 'use a flag name without the leading dashes' : `did you mean ${meant}?`;
  throw new UsageError(`${SETTINGS_FILE}: ${where}unknown option '${name}': ${hint}`);
}

function textOf(value: unknown, name: string): string {
  if (typeof value === 'string') return value;
  throw new UsageError(`${SETTINGS_FILE}: ${name} needs a single value`);
}
