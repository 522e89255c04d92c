/** The help of a command, which yargs lays out. */
import type { Argv } from 'yargs';
import { isPositional, formatChoices, type Option, type OptionTable } from '../measure/setup/options/options.ts';
import { newYargs, usage } from './command-line.ts';
import type { Usage } from './usage.ts';
import { GLOBAL_OPTIONS } from './global-options.ts';
import { resolveSubcommand, subcommandName } from './group.ts';
import { type HelpSize, SHORT_HELP_EXAMPLES, moreHelp, displayFlag } from './program-help.ts';

const WIDTH = 100;
/** A longer list of choices moves into the option's description. */
const MAX_PLACEHOLDER_COLUMNS = 24;

/** `words` can name a subcommand. */
export async function commandHelp(named: Usage, words: readonly string[], size: HelpSize): Promise<string> {
  const command = resolveSubcommand(named, words);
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
