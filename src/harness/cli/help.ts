/** The help of the program and of each command. yargs lays out the latter. */
import type { Argv } from 'yargs';
import { isPositional, formatChoices, type Option, type OptionTable } from '../tasks/options/options.ts';
import { newYargs, usage } from './command-line.ts';
import type { Usage } from './usage.ts';
import { GLOBAL_OPTIONS } from './global-options.ts';
import { subcommandName } from './group.ts';
import { type CommandName, SUMMARIES } from './summaries.ts';

const WIDTH = 100;
/** A longer list of choices moves into the option's description. */
const MAX_PLACEHOLDER_COLUMNS = 24;
const PURPOSE = 'etcdmark is a benchmark and disk-qualification harness for etcd.';

/** `-h` prints the short help, which fits on one screen. `--help` prints the full one. */
type HelpSize = 'short' | 'full';

const SHORT_HELP_EXAMPLES = 2;

interface Section {
  readonly heading: string;
  readonly commands: readonly CommandName[];
}

/** The main jobs. Each `example` is for the first command of its job. */
const JOBS: readonly (Section & { readonly example: string })[] = [
  { heading: 'Qualify disks', commands: ['probe', 'assess', 'fleet'], example: '/var/lib/etcd' },
  { heading: 'Gate regressions', commands: ['gate', 'compare'], example: '--baseline 3.6.16 --candidate ./bin/etcd' },
  { heading: 'Plan capacity', commands: ['plan', 'learn', 'disks'], example: '--nodes 500 --provider aws' },
  { heading: 'Benchmark a cluster', commands: ['run'], example: 'mixed-read-write --sweep clients=1,10,100,1000' },
];

const OTHER_SECTIONS: readonly Section[] = [
  { heading: 'Operations', commands: ['diagnose', 'advise', 'backup', 'runbook', 'alerts'] },
  { heading: 'Utilities', commands: ['report', 'profiles', 'cluster', 'serve', 'completion'] },
];

/** The column at which the descriptions in the program's help start. */
const SUMMARY_COLUMN = 16;

/** Lists only the `available` commands, because the single executable lacks some. Fits in 80 columns. */
export function programHelp(available: readonly string[], size: HelpSize): string {
  const row = (label: string, description: string): string => label.padEnd(SUMMARY_COLUMN) + description;
  const section = ({ heading, commands }: Section, indent: string): string[] => {
    const names = commands.filter((name) => available.includes(name));
    const rows = names.map((name) => row(`${indent}  ${name}`, SUMMARIES[name]));
    return rows.length === 0 ? [] : [`${indent}${heading}:`, ...rows];
  };
  const examples = JOBS.filter(({ commands }) => available.includes(commands[0]!)).map(
    ({ commands, example }) => `  etcdmark ${commands[0]} ${example}`,
  );
  const nameList = ({ heading, commands }: Section): string =>
    row(`${heading}:`, commands.filter((name) => available.includes(name)).join(', '));
  const globals = Object.values(GLOBAL_OPTIONS).map((option) => row(`  ${displayFlag(option)}`, option.help));
  const paragraphs = [
    [PURPOSE],
    ['Usage: etcdmark <command> [options]'],
    ['Main jobs:', ...JOBS.flatMap((job) => section(job, '  '))],
    ...(size === 'short'
      ? [OTHER_SECTIONS.map(nameList)]
      : [...OTHER_SECTIONS.map((other) => section(other, '')), ['Global options:', ...globals]]),
    ['Examples:', ...(size === 'short' ? examples.slice(0, SHORT_HELP_EXAMPLES) : examples)],
    [moreHelp('etcdmark')],
  ];
  return paragraphs.map((lines) => lines.join('\n')).join('\n\n');
}

function moreHelp(parent: string): string {
  return `Use "${parent} <command> -h" for the usual options, or --help for all.`;
}

export async function commandHelp(command: Usage, size: HelpSize): Promise<string> {
  const { name, summary, examples, options, common, subcommands } = command;
  const isShort = size === 'short';
  const all = [...sortCommonFirst(visibleOptions(options), common), ...Object.values(GLOBAL_OPTIONS)];
  const isUsual = (option: Option): boolean => isPositional(option) || (option.group ?? 'Options') === 'Options';
  const layout = subcommands
    ? groupHelp(command, subcommands, isShort ? [] : Object.values(GLOBAL_OPTIONS))
    : buildHelp(usage(name, options), `${summary}.`, isShort ? all.filter(isUsual) : all);
  // Append the examples ourselves: yargs would wrap them, and a wrapped command cannot be pasted.
  const shownExamples = (isShort ? examples.slice(0, SHORT_HELP_EXAMPLES) : examples).map(
    ([line, what]) => `  # ${what}\n  etcdmark ${line}`,
  );
  const footer = isShort && !subcommands ? [`Use "etcdmark ${name} --help" for all options.`] : [];
  return [await layout.getHelp(), `Examples:\n${shownExamples.join('\n\n')}`, ...footer].join('\n\n');
}

function groupHelp({ name, summary }: Usage, subcommands: readonly Usage[], options: readonly Option[]): Argv {
  const help = buildHelp(`${name} <command>`, `${summary}.`, options).scriptName('');
  for (const subcommand of subcommands) help.command(subcommandName(subcommand), subcommand.summary);
  return help.epilogue(moreHelp(`etcdmark ${name}`));
}

export function visibleOptions(options: OptionTable): Option[] {
  return Object.values(options).filter(({ isHidden }) => isHidden !== true);
}

/** Orders the options: common ones first, then grouped ones, then the rest. */
function sortCommonFirst(options: readonly Option[], common: readonly string[] | undefined): readonly Option[] {
  if (common === undefined) return options;
  const first = common.flatMap((flag) => options.filter((option) => option.flag === flag));
  const others = options.filter((option) => !first.includes(option));
  return [
    ...first.map((option) => ({ ...option, group: 'Options' })),
    ...others.filter(({ group }) => group !== undefined),
    ...others.filter(({ group }) => group === undefined).map((option) => ({ ...option, group: 'Other options' })),
  ];
}

/** The form of the flag that overrides the default: `--no-color` instead of `--color`. */
export function displayFlag({ flag, isOnByDefault }: Option): string {
  return isOnByDefault === true ? flag.replace('--', '--no-') : flag;
}

function buildHelp(call: string, summary: string, options: readonly Option[]): Argv {
  const help = newYargs().wrap(WIDTH).usage(`Usage: etcdmark ${call} [options]\n\n${summary}`);
  help.updateStrings({ 'Positionals:': 'Arguments:' }).group([], 'Arguments:').group([], 'Options:');
  for (const option of options) {
    const { placeholder = '', choices } = option;
    const isLong = typeof choices === 'object' && !isPositional(option) && placeholder.length > MAX_PLACEHOLDER_COLUMNS;
    const text = isLong ? `${option.help}: ${formatChoices(choices)}` : option.help;
    const describe = option.defaultText === undefined ? text : `${text} (default: ${option.defaultText})`;
    // yargs does not support value placeholders, so append the placeholder to the name.
    const name = isPositional(option)
      ? option.flag
      : `${displayFlag(option).slice(2)} ${isLong ? 'VALUE' : placeholder}`.trim();
    help.option(name, { describe, group: isPositional(option) ? 'Arguments:' : `${option.group ?? 'Options'}:` });
  }
  return help;
}
