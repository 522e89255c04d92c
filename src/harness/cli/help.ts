/** The text of `etcdmark --help` and `etcdmark COMMAND --help`, laid out by yargs. */
import type { Argv } from 'yargs';
import { isPositional, oneOfText, type Option, type OptionTable } from '../tasks/options.ts';
import { newYargs, usage } from './command-line.ts';
import type { Command } from './command.ts';
import { GLOBAL_OPTIONS } from './global-options.ts';
import { wordOf } from './group.ts';
import { type CommandName, SUMMARIES } from './summaries.ts';

const WIDTH = 100;
/** Longer choices stand in the description. */
const MOST_PLACEHOLDER_COLUMNS = 24;
const PURPOSE = 'Qualifies disks for etcd, finds performance regressions in CI, and plans capacity.';

/** The commands of the three jobs, with what each answers. */
const JOBS = [
  { name: 'probe', job: 'Qualify a disk', example: '/var/lib/etcd' },
  { name: 'gate', job: 'Gate changes in CI', example: '--baseline 3.6.16 --candidate ./bin/etcd' },
  { name: 'plan', job: 'Plan capacity', example: '--nodes 500 --provider aws' },
] as const;

export function programHelp(commands: readonly string[]): Promise<string> {
  const help = helpOf('<command>', PURPOSE, []).scriptName('');
  const jobs = JOBS.filter(({ name }) => commands.includes(name));
  const column = Math.max(...JOBS.map(({ job }) => job.length));
  const starts = jobs.map(({ name, job, example }) => `  ${job.padEnd(column)}  etcdmark ${name} ${example}`);
  help.usage(`\nThe three jobs:\n${starts.join('\n')}`);
  for (const name of new Set([...jobs.map((one) => one.name), ...commands]))
    help.command(name, SUMMARIES[name as CommandName]);
  return help.epilogue("'etcdmark <command> --help' shows the options of a command, with examples.").getHelp();
}

export async function commandHelp(command: Command): Promise<string> {
  const { name, summary, examples, options, common, subcommands } = command;
  const shown = commonFirst(offeredIn(options), common);
  const layout = subcommands ? groupHelp(command, subcommands) : helpOf(usage(name, options), `${summary}.`, shown);
  const help = await layout.getHelp();
  // yargs would break an example into lines, which cannot be pasted.
  return [help, '\nExamples:', ...examples.map(([line, what]) => `  etcdmark ${line}\n      ${what}`)].join('\n');
}

function groupHelp({ name, summary }: Command, subcommands: readonly Command[]): Argv {
  const help = helpOf(`${name} <command>`, `${summary}.`, []).scriptName('');
  for (const one of subcommands) help.command(wordOf(one), one.summary);
  return help.epilogue(`'etcdmark ${name} <command> --help' shows the options of one of these, with examples.`);
}

export function offeredIn(options: OptionTable): Option[] {
  return Object.values(options).filter(({ isHidden }) => isHidden !== true);
}

/** The common options in their order, then the groups, then the rest. */
function commonFirst(options: readonly Option[], common: readonly string[] | undefined): readonly Option[] {
  if (common === undefined) return options;
  const first = common.flatMap((flag) => options.filter((one) => one.flag === flag));
  const others = options.filter((one) => !first.includes(one));
  return [
    ...first.map((one) => ({ ...one, group: 'Options' })),
    ...others.filter(({ group }) => group !== undefined),
    ...others.filter(({ group }) => group === undefined).map((one) => ({ ...one, group: 'More options' })),
  ];
}

/** The flag that changes something: `--no-color` instead of `--color`. */
export function shownFlag({ flag, isOnByDefault }: Option): string {
  return isOnByDefault === true ? flag.replace('--', '--no-') : flag;
}

function helpOf(call: string, summary: string, options: readonly Option[]): Argv {
  const help = newYargs().wrap(WIDTH).usage(`Usage: etcdmark ${call} [options]\n\n${summary}`);
  help.group([], 'Positionals:').group([], 'Options:');
  for (const one of [...options, ...Object.values(GLOBAL_OPTIONS)]) {
    const { placeholder = '' } = one;
    const isLong = !isPositional(one) && placeholder.length > MOST_PLACEHOLDER_COLUMNS;
    const text = isLong ? `${one.help}: ${oneOfText(placeholder.split('|'))}` : one.help;
    const describe = one.defaultText === undefined ? text : `${text} (default: ${one.defaultText})`;
    // yargs has no place for a placeholder, so it becomes part of the name.
    const name = isPositional(one) ? one.flag : `${shownFlag(one).slice(2)} ${isLong ? 'VALUE' : placeholder}`.trim();
    help.option(name, { describe, group: isPositional(one) ? 'Positionals:' : `${one.group ?? 'Options'}:` });
  }
  return help;
}
