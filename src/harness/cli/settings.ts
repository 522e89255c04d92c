/**
 * Options from `etcdmark.yaml` in the current directory and from ETCDMARK_* variables. They are converted to
 * command-line arguments, so they get the same validation and appear in a report's command line.
 */
import { UsageError } from '../../common/base/errors.ts';
import { mayBeThousands } from '../../common/base/units.ts';
import { parseYamlAsText } from '../../common/platform/user-yaml.ts';
import { isPositional, notBooleanText, type Option, type OptionTable } from '../measure/setup/options/options.ts';
import { splitFlag, suggestOption } from './flag-word.ts';
import { isRecord } from '../../common/base/defined.ts';
import { SETTINGS_FILE } from './settings-file.ts';

/** The position of the command's section among the sources of a setting. */
const SECTION_RANK = 1;

export interface Setting {
  readonly flag: string;
  /** The key by which a higher-precedence source overrides this setting: `--duration`, or `--set jobs`. */
  readonly key: string;
  readonly source: string;
  /** The equivalent command-line argument, such as `--duration=30s`. */
  readonly word: string;
  /** True if the setting can be meant for another command, so that this command may ignore it silently. */
  readonly isShared: boolean;
}

type CommandOptions = { readonly name: string; readonly options: OptionTable };

interface SettingsInput {
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The text of `etcdmark.yaml`; undefined if there is none. */
  readonly fileText: string | undefined;
  readonly command: CommandOptions;
  /** All commands, to recognize options that belong to another one. */
  readonly commands: readonly CommandOptions[];
  readonly globalOptions: OptionTable;
  /** Called for each value that is ignored. */
  readonly onWarning?: (text: string) => void;
}

/**
 * Resolves a command's settings. The precedence is: variable, the command's section of the file, the top level of the
 * file. An empty variable unsets the file's value. Throws UsageError for an option that no command has.
 */
export function resolveSettings(input: SettingsInput): readonly Setting[] {
  const { env, fileText, command, commands, globalOptions, onWarning } = input;
  const settableOptions = ({ options }: CommandOptions): Option[] =>
    Object.values({ ...options, ...globalOptions }).flatMap((option) =>
      option.isSettable ? { ...option, flag: `--${option.flag}`, isList: true } : isPositional(option) ? [] : option,
    );
  const known = new Set(commands.flatMap(settableOptions).map(({ flag }) => flag.slice(2)));
  assertVariables(env, [...known].map(envVariableName));
  misnamedVariableWarnings(env, commands, known).forEach((text) => onWarning?.(text));
  const file = fileText === undefined ? {} : parseFile(fileText);
  const commandSection = file[command.name];
  // `report` is both a command and an option.
  const findSection = (name: string, value: unknown): CommandOptions | undefined =>
    isRecord(value) ? commands.find((other) => other.name === name) : undefined;
  for (const [name, value] of Object.entries(file)) {
    const section = findSection(name, value ?? {});
    if (section === undefined) assertKnown(name, [...known], '');
    else {
      const names = settableOptions(section).map(({ flag }) => flag.slice(2));
      for (const key of Object.keys(value ?? {})) assertKnown(key, names, `${name}: `);
    }
  }
  /** The option's value in each source, by precedence. */
  const readSources = (option: Option): readonly unknown[] => {
    const name = option.flag.slice(2);
    const ifShared = <T>(value: T): T | undefined => (option.isUnshared ? undefined : value);
    const text = ifShared(env[envVariableName(name)]);
    if (text === '') return [];
    const topLevel = findSection(name, file[name]) ? undefined : ifShared(file[name]);
    return [text, isRecord(commandSection) ? commandSection[name] : undefined, topLevel];
  };
  const sharedFlags = new Set(
    commands.flatMap((other) => (other.name === command.name ? [] : settableOptions(other).map(({ flag }) => flag))),
  );
  const options = settableOptions(command);
  return options
    .filter(({ shortFor }) => shortFor === undefined)
    .flatMap((option): Setting[] => {
      const { flag } = option;
      const sources = [...options.filter(({ shortFor }) => shortFor === flag), option]
        .flatMap((spelling) => readSources(spelling).map((written, rank) => ({ spelling, written, rank })))
        .filter(({ written }) => written !== undefined)
        .sort((a, b) => a.rank - b.rank);
      const settings: Setting[] = [];
      for (const [i, { spelling, written, rank }] of sources.entries()) {
        const name = spelling.flag.slice(2);
        const source = rank === 0 ? envVariableName(name) : SETTINGS_FILE;
        const problem = describeIgnored(spelling, written, i < sources.length - 1);
        if (problem !== undefined) {
          onWarning?.(`${SETTINGS_FILE}: ${name} ${problem}`);
          continue;
        }
        const texts = settingToStrings(option, spelling.shortFor ? { [name]: written } : written).map((item) =>
          source === SETTINGS_FILE ? normalizeNumber(option, item) : item,
        );
        const taken = settings.map(({ key }) => key);
        const origin = { flag, source, isShared: rank !== SECTION_RANK && sharedFlags.has(spelling.flag) };
        const own = texts.map((item) => ({ ...origin, key: settingKey(flag, item), word: `${flag}=${item}` }));
        settings.push(...own.filter(({ key }) => !taken.includes(key)));
        // An empty list clears the values from lower-precedence sources.
        if (!MERGED_BY_NAME.includes(flag) || texts.length === 0) break;
      }
      return settings;
    });
}

/** Returns why a value has no effect, if so. An empty list has one only if it `hidesOthers` of lower precedence. */
function describeIgnored(option: Option, written: unknown, hidesOthers: boolean): string | undefined {
  const { flag, isList, pairsOf, placeholder, shortFor } = option;
  if (isRecord(written) && !(isList && pairsOf) && shortFor === undefined) {
    const example = `${flag.slice(2)}: ${placeholder ?? 'true'}`;
    return `is ignored, because its value is a mapping: write '${example}'`;
  }
  const isEmptyList = isList && typeof written === 'object' && Object.keys(written ?? {}).length === 0;
  const isEmpty = written === null || (isEmptyList && !hidesOthers);
  return isEmpty ? 'has no value and is ignored: set a value, or remove the line' : undefined;
}

/** Adds the source of a setting to an error about it. The advice is in the syntax of that source. */
export function describeSettingError(message: string, { flag, source, word }: Setting): string {
  const value = word.slice(flag.length + 1);
  if (message !== notBooleanText(flag, value))
    return `${source === SETTINGS_FILE ? withYamlExamples(message) : message} (${flag} is set in ${source})`;
  const name = flag.slice(2);
  return source === SETTINGS_FILE
    ? `${source}: ${name}: '${value}' is not a boolean: write '${name}: true' or '${name}: false'`
    : `${source}: '${value}' is not a boolean: set it to true or false`;
}

/** Turns `write --cpus 4 --memory 16GiB` into `write 'cpus: 4' and 'memory: 16GiB'`. */
function withYamlExamples(message: string): string {
  return message.replace(/(?<=\b(?:write|as in))( --[a-z-]+ \d\w*)+(?=$|\. )/g, (flags) =>
    [...flags.matchAll(/ --(\S+) (\S+)/g)].map(([, name, value]) => ` '${name}: ${value}'`).join(' and'),
  );
}

function settingToStrings({ flag, isList, isCommaSeparated }: Option, written: unknown): string[] {
  if (isRecord(written))
    return Object.entries(written).map(
      ([name, item]) => `${name}=${requireScalar(item ?? '', `${flag.slice(2)}: ${name}`)}`,
    );
  const values: readonly unknown[] = (isList ?? isCommaSeparated) && Array.isArray(written) ? written : [written];
  const texts = values.map((item) => requireScalar(item, flag.slice(2)));
  return isCommaSeparated && isList !== true ? [texts.join(',')] : texts;
}

/** Normalizes YAML number notations, such as `1e3` and `0x10`, to plain decimals. Values of text options are unchanged. */
function normalizeNumber(option: Option, text: string): string {
  const start = option.pairsOf === 'quantities' ? text.indexOf('=') + 1 : 0;
  const digits = text.slice(start);
  if (!/^[-+.\d]/.test(digits) || mayBeThousands(digits) || !Number.isFinite(Number(digits))) return text;
  const plain = text.slice(0, start) + String(Number(digits));
  return plain !== text && (start > 0 || takesNumber(option, plain)) ? plain : text;
}

function takesNumber({ read }: Option, text: string): boolean {
  try {
    return typeof read([text]) === 'number';
  } catch {
    // The command reports the invalid value later, in its original spelling.
    return false;
  }
}

/** List options that are merged by name: `--set jobs=50` overrides `jobs`, and keeps the other parameters. */
const MERGED_BY_NAME = [
  '--set',
  '--label',
  '--rule-label',
  '--limit',
  '--object',
  '--etcd-flag',
  '--prometheus-header',
];

function settingKey(flag: string, value: string): string {
  return MERGED_BY_NAME.includes(flag) ? `${flag} ${/[^=:\s]+/.exec(value)?.[0].toLowerCase()}` : flag;
}

/** The settings that the command line does not override, and their `presetFlags`. */
export function dropOverridden(
  all: readonly Setting[],
  argv: readonly string[],
  options: OptionTable,
): { settings: readonly Setting[]; presetFlags: readonly string[] } {
  const end = argv.indexOf('--');
  const words = argv.slice(0, end === -1 ? undefined : end).map(splitFlag);
  const typed = words.flatMap(({ flag, value }, i) => {
    const { shortFor } = Object.values(options).find((option) => option.flag === flag) ?? {};
    return shortFor
      ? [shortFor, settingKey(shortFor, flag.slice(2))]
      : [flag, settingKey(flag, value ?? argv[i + 1] ?? '')];
  });
  const settings = all.filter(({ key }) => !typed.includes(key));
  return { settings, presetFlags: settings.flatMap(({ flag, key }) => (typed.includes(flag) ? key : [flag, key])) };
}

function envVariableName(name: string): string {
  return `ETCDMARK_${name.toUpperCase().replaceAll('-', '_')}`;
}

/** Rejects only likely typos, because other programs may use variables with the same prefix. */
function assertVariables(env: SettingsInput['env'], known: readonly string[]): void {
  const optionNames = known.map((name) => name.slice('ETCDMARK_'.length));
  for (const name of Object.keys(env)) {
    if (!name.startsWith('ETCDMARK_') || known.includes(name)) continue;
    const suggestion = suggestOption(name.slice('ETCDMARK_'.length), optionNames);
    if (suggestion !== undefined)
      throw new UsageError(`unknown variable ${name}: did you mean ETCDMARK_${suggestion}?`);
  }
}

/** Variables have no sections as in `ETCDMARK_PLAN_DISK`, and their names are in upper case. */
function misnamedVariableWarnings(
  env: SettingsInput['env'],
  commands: readonly CommandOptions[],
  known: ReadonlySet<string>,
): string[] {
  const section = new RegExp(`^(${commands.map(({ name }) => name).join('|')})-+`);
  return Object.keys(env).flatMap((variable) => {
    const [, name = ''] = /^etcdmark-(.*)/.exec(variable.toLowerCase().replaceAll('_', '-')) ?? [];
    const meant = [name, name.replace(section, '')].find((each) => known.has(each));
    const isMisnamed = meant !== undefined && variable !== envVariableName(meant);
    return isMisnamed ? `${variable} is ignored: did you mean ${envVariableName(meant)}?` : [];
  });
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
  const suggestion = suggestOption(name, known);
  const hint = suggestion === undefined ? 'use a flag name without the leading dashes' : `did you mean ${suggestion}?`;
  throw new UsageError(`${SETTINGS_FILE}: ${where}unknown option '${name}': ${hint}`);
}

function requireScalar(value: unknown, name: string): string {
  if (typeof value === 'string') return value;
  throw new UsageError(`${SETTINGS_FILE}: ${name} needs a single value`);
}
