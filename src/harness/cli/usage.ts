/** What the help, the completion and the settings know about a command. It loads none of the code that the command runs. */
import { type Option, type OptionTable, toggle } from '../measure/setup/options/options.ts';

export interface Usage<Table extends OptionTable = OptionTable> {
  readonly name: string;
  /** The one-line description in `etcdmark --help`. */
  readonly summary: string;
  /** Example command lines without the program name (`run event-flood --members 1`), each with a description. */
  readonly examples: readonly (readonly [line: string, what: string])[];
  readonly options: Table;
  /** The flags that `-h` shows, and `--help` lists first. Defaults to those without a group. */
  readonly common?: readonly string[];
  /** Under their full names, such as `fleet probe`. */
  readonly subcommands?: readonly Usage[];
}

/** Adds --force to a command that writes files. */
export function defineUsage<Table extends OptionTable>(usage: Usage<Table>): Usage<Table> {
  const { options } = usage;
  const writesFile = Object.values(options).some((declared) => declared.writes === 'file');
  return writesFile
    ? { ...usage, options: { ...options, force: toggle('--force', 'Overwrite existing output files') } }
    : usage;
}

export interface GroupUsage extends Usage {
  /** The single positional argument that selects the subcommand. */
  readonly argument: Readonly<Record<string, Option<string | undefined>>>;
  readonly subcommands: readonly Usage[];
}

/** A group has the options of all its subcommands, because they share its section of `etcdmark.yaml`. */
export function defineGroupUsage(group: Omit<GroupUsage, 'options'>): GroupUsage {
  const own = group.subcommands.flatMap(({ options }) => Object.entries(options));
  return { ...group, options: { ...group.argument, ...Object.fromEntries(own) } };
}
