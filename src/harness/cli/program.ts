/** The command-line entry point: dispatches to a command, and maps every outcome to an exit code. */
import { existsSync, readdirSync } from 'node:fs';
import { errorCode, errorMessage, nearest, OperationError, UsageError } from '../../common/base/errors.ts';
import { INPUT_LIMITS } from '../../common/base/input-limits.ts';
import { decodeText, readUserBytes } from '../../common/platform/user-file.ts';
import { EXIT, reportError, type CliContext } from '../../common/platform/process.ts';
import { bisectErrorExitCode, isBisecting } from './bisect.ts';
import type { Command } from './command.ts';
import { GLOBAL_OPTIONS } from './global-options.ts';
import { resolveSubcommand } from './group.ts';
import { commandHelp, programHelp } from './help.ts';
import type { Substitutes } from '../tasks/context.ts';
import { formatChoices } from '../tasks/options/options.ts';
import { loadCommands, COMMAND_LOADERS, type CommandLoaders } from './load-command.ts';
import {
  SETTINGS_FILE,
  describeSettingError,
  dropOverridden,
  misnamedFileWarnings,
  resolveSettings,
} from './settings.ts';
import { parseArgv, splitFlag } from './command-line.ts';

/** Runs one command line. Never throws and never exits the process. */
export async function runProgram(
  argv: readonly string[],
  context: CliContext & Substitutes,
  commands: CommandLoaders = COMMAND_LOADERS,
): Promise<number> {
  // Arguments added by environment variables and etcdmark.yaml.
  const settings: string[] = [];
  try {
    return await dispatch(argv, context, commands, settings);
  } catch (error) {
    const exitCode = reportError(error, argv.includes('--debug'), context);
    return isBisecting([...settings, ...argv]) ? bisectErrorExitCode(error, exitCode) : exitCode;
  }
}

async function dispatch(
  argv: readonly string[],
  context: CliContext,
  commands: CommandLoaders,
  words: string[],
): Promise<number> {
  const print = (text: string): number => {
    context.stdout.write(`${text}\n`);
    return EXIT.done;
  };
  if (argv[0] === '--get-yargs-completions') {
    const { completions } = await import('./commands/completion.ts');
    return print(completions(argv.slice(2), await loadCommands(commands), context.env));
  }
  const at = commandIndex(argv, commands);
  const name = argv[at];
  const rest = argv.filter((_, i) => i !== at);
  if (name === 'version' || rest.includes('--version')) return print(context.version);
  const isHelp = rest.includes('--help') || rest.includes('-h');
  const size = rest.includes('-h') && !rest.includes('--help') ? 'short' : 'full';
  if (name === undefined || (name === 'help' && rest.length === 0)) {
    if (isHelp || name === 'help') return print(programHelp(Object.keys(commands), size));
    throw new UsageError('missing command: see etcdmark --help');
  }
  const command = await findCommand(name === 'help' ? rest[0]! : name, commands);
  if (isHelp || name === 'help' || endsWithHelp(command, rest))
    return print(await commandHelp(resolveSubcommand(command, rest), size));
  return runWithSettings(command, rest, context, words);
}

/** The index of the command name, or -1. Flags and their values may precede it: `--json true profiles`. */
function commandIndex(argv: readonly string[], commands: CommandLoaders): number {
  const names = ['help', 'version', ...Object.keys(commands)];
  const mayBeValue = (i: number): boolean => /^--[^=]+$/.test(argv[i - 1] ?? '');
  const at = argv.findIndex((word, i) => names.includes(word) || !(word.startsWith('-') || mayBeValue(i)));
  return at === -1 ? argv.findIndex((word) => /^[a-z]+$/.test(word)) : at;
}

/** True for `etcdmark run help`, unless a file named `help` exists. */
function endsWithHelp({ name, options }: Command, argv: readonly string[]): boolean {
  if (!argv.includes('help') || argv.includes('--') || existsSync('help')) return false;
  return parseArgv({ ...options, ...GLOBAL_OPTIONS }, argv, name).positionals.at(-1) === 'help';
}

/** Runs the command with the settings applied, and appends their arguments to `words`. */
async function runWithSettings(
  command: Command,
  argv: readonly string[],
  context: CliContext,
  words: string[],
): Promise<number> {
  const fileText = readSettings();
  const onWarning = (text: string): void => void context.stderr.write(`etcdmark: ${text}\n`);
  misnamedFileWarnings(listCurrentDirectory(), argv, fileText !== undefined).forEach(onWarning);
  // A setting may belong to any command.
  const hasSettings = fileText !== undefined || Object.keys(context.env).some((name) => /^ETCDMARK_/i.test(name));
  const input = {
    env: context.env,
    fileText,
    command,
    commands: hasSettings ? await loadCommands() : [command],
    globalOptions: GLOBAL_OPTIONS,
    onWarning,
  };
  const { settings, presetFlags } = dropOverridden(
    resolveSettings(input),
    [...explicitPositionalFlags(command, argv), ...argv],
    command.options,
  );
  words.push(...settings.map(({ word }) => word));
  const ownSettings = new Map(settings.filter(({ isShared }) => !isShared).map(({ flag, source }) => [flag, source]));
  try {
    const presets = { argv: [...context.argv, ...words], presetFlags, ownSettings };
    return await command.run([...words, ...argv], { ...context, ...presets });
  } catch (error) {
    const presets = settings.filter(({ flag }) => presetFlags.includes(flag));
    const cause = error instanceof UsageError ? presets.find(({ flag }) => names(error.message, flag)) : undefined;
    if (cause === undefined) throw explainShorthand(error, command, argv);
    throw new UsageError(describeSettingError(errorMessage(error), cause));
  }
}

/** An error names the long form of an option, which the user may not have typed. */
function explainShorthand(error: unknown, { options }: Command, argv: readonly string[]): unknown {
  if (!(error instanceof UsageError)) return error;
  const typed = argv.map((word) => splitFlag(word).flag);
  const short = Object.values(options).find(
    ({ flag, shortFor }) => shortFor !== undefined && typed.includes(flag) && names(error.message, shortFor),
  );
  return short
    ? new UsageError(`${error.message} (${short.flag} is short for ${short.shortFor} ${short.flag.slice(2)})`)
    : error;
}

/** The flag names of positional arguments that were given on the command line and therefore override a setting. */
function explicitPositionalFlags({ name, options }: Command, argv: readonly string[]): string[] {
  const flags = Object.values(options).flatMap(({ flag, isSettable }) => (isSettable ? `--${flag}` : []));
  const isTyped = flags.length > 0 && parseArgv({ ...options, ...GLOBAL_OPTIONS }, argv, name).positionals.length > 0;
  return isTyped ? flags : [];
}

function names(message: string, flag: string): boolean {
  return `${message} `.split(/[^\w-]/).includes(flag);
}

function readSettings(): string | undefined {
  try {
    return decodeText(readUserBytes(SETTINGS_FILE, INPUT_LIMITS.yamlFile));
  } catch (error) {
    if (error instanceof UsageError) throw error;
    if (errorCode(error) === 'ENOENT') return undefined;
    throw new OperationError(`cannot read ${SETTINGS_FILE}: ${errorMessage(error)}`);
  }
}

function listCurrentDirectory(): string[] {
  try {
    return readdirSync('.');
  } catch {
    // A command can run in a directory that it may not list.
    return [];
  }
}

function findCommand(name: string, commands: CommandLoaders): Promise<Command> {
  if (Object.hasOwn(commands, name)) return commands[name]!();
  const names = Object.keys(commands);
  const suggestion = nearest(name, names);
  const hint = suggestion === undefined ? `use ${formatChoices(names)}` : `did you mean ${suggestion}?`;
  throw new UsageError(`unknown command '${name}': ${hint}`);
}
