/** Runs a command with the settings of etcdmark.yaml and the environment. */
import { readdirSync } from 'node:fs';
import { errorCode, errorMessage, OperationError, UsageError } from '../../common/base/errors.ts';
import { INPUT_LIMITS } from '../../common/base/input-limits.ts';
import { decodeText, readUserBytes } from '../../common/platform/user-file.ts';
import type { CliContext } from '../../common/platform/process.ts';
import type { Command } from './command.ts';
import { GLOBAL_OPTIONS } from './global-options.ts';
import { resolveSubcommand } from './group.ts';
import { loadCommands } from './load-command.ts';
import { SETTINGS_FILE, misnamedFileWarnings } from './settings-file.ts';
import { parseArgv, StrayArgumentError, UnknownFlagError } from './command-line.ts';
import { splitFlag } from './flag-word.ts';

/** Runs the command with the settings applied, and appends their arguments to `words`. */
export async function runWithSettings(
  command: Command,
  argv: readonly string[],
  context: CliContext,
  words: string[],
): Promise<number> {
  const fileText = readSettings();
  const onWarning = (text: string): void => void context.stderr.write(`etcdmark: ${text}\n`);
  misnamedFileWarnings(listCurrentDirectory(), argv, fileText !== undefined).forEach(onWarning);
  if (fileText === undefined && !Object.keys(context.env).some((name) => /^ETCDMARK[_-]/i.test(name)))
    return command.run(argv, context).catch((error: unknown) => {
      throw explainShorthand(error, command, argv);
    });
  const { describeSettingError, dropOverridden, resolveSettings } = await import('./settings.ts');
  // A setting may belong to any command.
  const commands = await loadCommands();
  // A subcommand reads its own options from the section of its group. The group alone has none.
  const own = resolveSubcommand(command, argv);
  const target = { name: command.name, options: own.subcommands ? {} : own.options };
  const input = { env: context.env, fileText, command: target, commands, globalOptions: GLOBAL_OPTIONS, onWarning };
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
    // A setting is never the cause of these, even if the advice names its flag.
    if (error instanceof UnknownFlagError || error instanceof StrayArgumentError) throw error;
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
