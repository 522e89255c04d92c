/** A command with subcommands, such as `fleet probe`. Each has its own options and its own help. */
import { isPositional, type Option, type OptionTable } from '../tasks/options.ts';
import { splitFlag, typedTexts } from './command-line.ts';
import type { Command } from './command.ts';
import { GLOBAL_OPTIONS } from './global-options.ts';

interface Group extends Pick<Command, 'name' | 'summary' | 'examples'> {
  /** One positional argument, which chooses the subcommand. */
  readonly argument: Readonly<Record<string, Option<string | undefined>>>;
  /** Each has its whole name: `fleet probe`. */
  readonly subcommands: readonly Command[];
  /** Runs if the argument is left out, and is not required. */
  readonly bare?: Command;
}

/**
 * Releases had one table for all subcommands. So the settings are read for the group, options may stand before the subcommand, and
 * an option of another subcommand is named as unused, and not refused.
 */
export function defineGroup({ argument, bare, ...group }: Group): Command {
  const chooser = Object.values(argument)[0]!;
  const own = group.subcommands.flatMap(({ options }) => Object.entries(options));
  const options: OptionTable = { ...argument, ...Object.fromEntries(own) };
  const tolerated = { ...argument, ...Object.fromEntries(own.filter(([, one]) => !isPositional(one))) };
  const command: Command = {
    ...group,
    options,
    run: async (argv, context) => {
      const texts = typedTexts({ ...options, ...GLOBAL_OPTIONS }, argv, meantBy(command, argv).name);
      const word = chooser.read(texts.get(chooser)!);
      return (group.subcommands.find((one) => wordOf(one) === word) ?? bare!).run(argv, context, tolerated);
    },
  };
  return command;
}

/** `probe` of `fleet probe`. */
export function wordOf({ name }: Command): string {
  return name.split(' ').at(-1)!;
}

/** The subcommand that the words name, or else the command. The words may be unfinished or wrong, as for help and completion. */
export function meantBy(command: Command, words: readonly string[]): Command {
  const valued = Object.values(command.options).filter((one) => one.placeholder !== undefined && !isPositional(one));
  const isValue = (i: number): boolean => {
    const { flag, value } = splitFlag(words.slice(0, i).findLast((word) => word !== '=') ?? '');
    return value === undefined && valued.some((one) => one.flag === flag);
  };
  const named = words.flatMap((word, i) =>
    isValue(i) ? [] : (command.subcommands ?? []).filter((one) => wordOf(one) === word.toLowerCase()),
  );
  return named[0] ?? command;
}
