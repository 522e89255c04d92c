/** A command with subcommands, such as `fleet probe`. Each has its own options and its own help. */
import { isPositional, type Option, type OptionTable } from '../tasks/options/options.ts';
import { splitFlag, parseRawValues } from './command-line.ts';
import type { Command } from './command.ts';
import { GLOBAL_OPTIONS } from './global-options.ts';

interface Group extends Pick<Command, 'name' | 'summary' | 'examples'> {
  /** The single positional argument that selects the subcommand. */
  readonly argument: Readonly<Record<string, Option<string | undefined>>>;
  /** The subcommands, under their full names, such as `fleet probe`. */
  readonly subcommands: readonly Command[];
  /** The command to run if the argument is optional and omitted. */
  readonly bare?: Command;
}

/**
 * Defines a command with subcommands. Earlier releases had one option table for all subcommands. For compatibility,
 * settings are read per group, options may precede the subcommand, and a sibling's option causes a warning rather than
 * an error.
 */
export function defineGroup({ argument, bare, ...group }: Group): Command {
  const selector = Object.values(argument)[0]!;
  const own = group.subcommands.flatMap(({ options }) => Object.entries(options));
  const options: OptionTable = { ...argument, ...Object.fromEntries(own) };
  const siblingOptions = { ...argument, ...Object.fromEntries(own.filter(([, option]) => !isPositional(option))) };
  const command: Command = {
    ...group,
    options,
    run: async (argv, context) => {
      const texts = parseRawValues({ ...options, ...GLOBAL_OPTIONS }, argv, resolveSubcommand(command, argv).name);
      const word = selector.read(texts.get(selector)!);
      return (group.subcommands.find((subcommand) => subcommandName(subcommand) === word) ?? bare!).run(
        argv,
        context,
        siblingOptions,
      );
    },
  };
  return command;
}

/** The last word of a command's name: `probe` for `fleet probe`. */
export function subcommandName({ name }: Command): string {
  return name.split(' ').at(-1)!;
}

/**
 * The subcommand named in `words`, or else the command itself. Tolerates incomplete or invalid input, for help and
 * completion.
 */
export function resolveSubcommand(command: Command, words: readonly string[]): Command {
  const valueOptions = Object.values(command.options).filter(
    (option) => option.placeholder !== undefined && !isPositional(option),
  );
  const isValue = (i: number): boolean => {
    const { flag, value } = splitFlag(words.slice(0, i).findLast((word) => word !== '=') ?? '');
    return value === undefined && valueOptions.some((option) => option.flag === flag);
  };
  const named = words.flatMap((word, i) =>
    isValue(i)
      ? []
      : (command.subcommands ?? []).filter((subcommand) => subcommandName(subcommand) === word.toLowerCase()),
  );
  return named[0] ?? command;
}
