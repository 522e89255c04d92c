/** Reads printed command lines as a shell and etcdmark would. */
import { parseRawValues, parseValues } from '../../src/harness/cli/command-line.ts';
import { GLOBAL_OPTIONS } from '../../src/harness/cli/global-options.ts';
import type { OptionTable, Values } from '../../src/harness/measure/setup/options/options.ts';
import { existingDirectory } from '../../src/harness/measure/setup/options/value-kinds.ts';
import { COMMANDS } from './commands.ts';

/** The words up to a comment, a redirection or the next command. */
export function wordsOf(line: string): string[] {
  const words = line.match(/(?:'[^']*'|"[^"]*"|\S)+/g)!;
  const end = words.findIndex((word) => /^(?:[#>|&]|2>)/.test(word));
  return words.slice(0, end === -1 ? undefined : end).map((word) => word.replace(/^(['"])(.*)\1$/, '$2'));
}

export function parseOptions<Table extends OptionTable>(
  table: Table,
  argv: readonly string[],
  command: string,
): Values<Table> {
  return parseValues(table, parseRawValues(table, argv, command));
}

export function optionsOf(name: string): OptionTable {
  const options = Object.entries({ ...COMMANDS.find((command) => command.name === name)!.options, ...GLOBAL_OPTIONS });
  // The directories of the examples are not on this machine.
  return Object.fromEntries(
    options.map(([key, one]) => [
      key,
      one.placeholder === existingDirectory.placeholder ? { ...one, read: ([path]: readonly string[]) => path } : one,
    ]),
  );
}
