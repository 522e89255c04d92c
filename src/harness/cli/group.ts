/** A command with subcommands, such as `fleet probe`. Each has its own options and its own help. */
import { isPositional } from '../measure/setup/options/options.ts';
import { parseRawValues } from './command-line.ts';
import { splitFlag } from './flag-word.ts';
import type { Command } from './command.ts';
import { GLOBAL_OPTIONS } from './global-options.ts';
import type { GroupUsage, Usage } from './usage.ts';

/** Defines a command with subcommands. `bare` runs if the argument is optional and omitted. */
export function defineGroup(usage: GroupUsage, subcommands: readonly Command[], bare?: Command): Command {
  const selector = Object.values(usage.argument)[0]!;
  return {
    ...usage,
    run: async (argv, context) => {
      const texts = parseRawValues({ ...usage.options, ...GLOBAL_OPTIONS }, argv, resolveSubcommand(usage, argv).name);
      const word = selector.read(texts.get(selector)!);
      const command = subcommands.find((subcommand) => subcommandName(subcommand) === word);
      return command ? command.run(argv.toSpliced(subcommandIndex(usage, argv), 1), context) : bare!.run(argv, context);
    },
  };
}

/** The last word of a command's name: `probe` for `fleet probe`. */
export function subcommandName({ name }: Usage): string {
  return name.split(' ').at(-1)!;
}

/**
 * The subcommand named in `words`, or else the command itself. Tolerates incomplete or invalid input, for help and
 * completion.
 */
export function resolveSubcommand(command: Usage, words: readonly string[]): Usage {
  return findSubcommand(command, words[subcommandIndex(command, words)]) ?? command;
}

function findSubcommand({ subcommands }: Usage, word: string | undefined): Usage | undefined {
  return subcommands?.find((subcommand) => subcommandName(subcommand) === word?.toLowerCase());
}

/** The index of the subcommand's name, or -1. Options may precede it, as the settings do. */
function subcommandIndex(command: Usage, words: readonly string[]): number {
  const valueOptions = Object.values(command.options).filter(
    (option) => option.placeholder !== undefined && !isPositional(option),
  );
  const isValue = (i: number): boolean => {
    const { flag, value } = splitFlag(words.slice(0, i).findLast((word) => word !== '=') ?? '');
    return value === undefined && valueOptions.some((option) => option.flag === flag);
  };
  return words.findIndex((word, i) => findSubcommand(command, word) !== undefined && !isValue(i));
}
