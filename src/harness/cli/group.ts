/** A command with subcommands, such as `fleet probe`. Each has its own options and its own help. */
import { isPositional } from '../tasks/options/options.ts';
import { parseRawValues } from './command-line.ts';
import { splitFlag } from './flag-word.ts';
import type { Command } from './command.ts';
import { GLOBAL_OPTIONS } from './global-options.ts';
import type { GroupUsage, Usage } from './usage.ts';

/**
 * Defines a command with subcommands. For compatibility, options may precede the subcommand, and a sibling's option causes a warning
 * rather than an error. `bare` runs if the argument is optional and omitted.
 */
export function defineGroup(usage: GroupUsage, subcommands: readonly Command[], bare?: Command): Command {
  const { argument, options } = usage;
  const selector = Object.values(argument)[0]!;
  const flags = Object.entries(options).filter(([, option]) => !isPositional(option));
  const siblingOptions = { ...argument, ...Object.fromEntries(flags) };
  return {
    ...usage,
    run: async (argv, context) => {
      const texts = parseRawValues({ ...options, ...GLOBAL_OPTIONS }, argv, resolveSubcommand(usage, argv).name);
      const word = selector.read(texts.get(selector)!);
      const command = subcommands.find((subcommand) => subcommandName(subcommand) === word) ?? bare!;
      return command.run(argv, context, siblingOptions);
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
