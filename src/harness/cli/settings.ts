/**
 * Options from `etcdmark.yaml` in the current directory and from ETCDMARK_* variables. They become words of the command line, so
 * they are checked like typed ones, and the command line in a report contains them.
 */
import { nearest, UsageError } from '../../common/base/errors.ts';
import { parseYaml } from '../../common/platform/user-file.ts';
import { isPositional, type Option, type OptionTable } from '../tasks/options.ts';
import { splitFlag } from './command-line.ts';
import { isRecord } from '../workload/parameters.ts';

export const SETTINGS_FILE = 'etcdmark.yaml';

export interface Setting {
  readonly flag: string;
  readonly source: string;
  /** `--duration=30s`; several for an option that can be repeated. */
  readonly words: readonly string[];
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
}

/**
 * The settings of one command. A variable comes before the command's part of the file, and that before the rest of the file. An
 * empty variable removes the value of the file. Throws UsageError for a name that no command has.
 */
export function settingsOf({ env, fileText, command, commands, globalOptions }: SettingsInput): readonly Setting[] {
  const flagsOf = ({ options }: CommandOptions): Option[] =>
    Object.values({ ...options, ...globalOptions }).flatMap((one) =>
      one.isSettable ? { ...one, flag: `--${one.flag}`, isList: true } : isPositional(one) ? [] : one,
    );
  const known = new Set(commands.flatMap(flagsOf).map(({ flag }) => flag.slice(2)));
  assertVariables(env, [...known].map(variableOf));
  const file = fileText === undefined ? {} : parseFile(fileText);
  const ofCommand = file[command.name];
  for (const [name, value] of Object.entries(file)) {
    const section = isRecord(value) ? commands.find((one) => one.name === name) : undefined;
    if (section === undefined) assertKnown(name, [...known], '');
    else {
      const names = flagsOf(section).map(({ flag }) => flag.slice(2));
      for (const key of Object.keys(value as object)) assertKnown(key, names, `${name}: `);
    }
  }
  return flagsOf(command).flatMap((option): Setting[] => {
    const { flag } = option;
    const name = flag.slice(2);
    const variable = variableOf(name);
    const ifShared = <T>(value: T): T | undefined =>
      option.isUnshared || (typeof value === 'string' && option.isForOthers?.(value)) ? undefined : value;
    const text = ifShared(env[variable]);
    if (text !== undefined) return text === '' ? [] : [{ flag, source: variable, words: [`${flag}=${text}`] }];
    const written = (isRecord(ofCommand) ? ofCommand[name] : undefined) ?? ifShared(file[name]);
    const isPairs = isRecord(written) && option.isList === true && option.placeholder?.includes('=') === true;
    const value = isPairs ? Object.entries(written).map(([key, one]) => `${key}=${textOf(one, key)}`) : written;
    // `report` is a command and an option of another one.
    if (value === undefined || value === null || isRecord(value)) return [];
    const takesCommas = option.placeholder?.endsWith(',...') === true;
    const values: readonly unknown[] = (option.isList ?? takesCommas) && Array.isArray(value) ? value : [value];
    const texts = values.map((one) => textOf(one, name));
    const words = (takesCommas && option.isList !== true ? [texts.join(',')] : texts).map((one) => `${flag}=${one}`);
    return [{ flag, source: SETTINGS_FILE, words }];
  });
}

/** The settings that the command line does not replace. */
export function withoutTyped(settings: readonly Setting[], argv: readonly string[]): readonly Setting[] {
  const end = argv.indexOf('--');
  const typed = argv.slice(0, end === -1 ? undefined : end).map((word) => splitFlag(word).flag);
  return settings.filter(({ flag }) => !typed.includes(flag));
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
  const parsed = parseYaml(text, SETTINGS_FILE);
  if (parsed === null) return {};
  if (!isRecord(parsed))
    throw new UsageError(`${SETTINGS_FILE}: write options as 'name: value', such as 'duration: 30s'`);
  return parsed;
}

function assertKnown(name: string, known: readonly string[], where: string): void {
  if (known.includes(name)) return;
  const meant = nearest(name, known);
  const hint = meant === undefined ? 'use the name of an option without its dashes' : `did you mean ${meant}?`;
  throw new UsageError(`${SETTINGS_FILE}: ${where}unknown option '${name}': ${hint}`);
}

function textOf(value: unknown, name: string): string {
  if (typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean') return String(value);
  throw new UsageError(`${SETTINGS_FILE}: ${name} needs a single value`);
}
