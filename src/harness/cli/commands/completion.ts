/** `etcdmark completion`: prints a bash or zsh script that completes commands, options and values. */
import { DISK_NAMES } from '../../../common/disk-models/index.ts';
import { EXIT, type CliContext } from '../../../common/platform/process.ts';
import { profileNames } from '../../measure/runner/index.ts';
import { defineCommand, type Command } from '../command.ts';
import { isPositional, type Option } from '../../measure/setup/options/options.ts';
import { newYargs } from '../command-line.ts';
import { GLOBAL_OPTIONS } from '../global-options.ts';
import { resolveSubcommand, subcommandName } from '../group.ts';
import { visibleOptions } from '../help.ts';
import { displayFlag } from '../program-help.ts';
import { COMPLETION_USAGE } from '../usage/completion.ts';

export const completionCommand = defineCommand({
  ...COMPLETION_USAGE,
  run: async ({ shell }, { stdout }) => {
    // yargs detects the shell from the environment when the instance is created.
    const { env } = process;
    process.env = { SHELL: shell };
    const program = newYargs().completion();
    process.env = env;
    await program.parseAsync(['completion'], {}, (_error, _values, script) => {
      // Patch the bash script to ignore words after the cursor, and to handle `--flag=`, where the current word is the equals sign.
      stdout.write(
        script.replace('COMP_WORDS[@]', 'COMP_WORDS[@]:0:COMP_CWORD+1').replace('"${cur_word}"', '"${cur_word#=}"'),
      );
    });
    return EXIT.done;
  },
});

/** The reply to the completion script, which runs the program on each Tab. `words` excludes the program name. */
export function completions(words: readonly string[], commands: readonly Command[], env: CliContext['env']): string {
  // Only the zsh script exports this variable. zsh expects `word:description` lines.
  const isZsh = env['COMP_CWORD'] !== undefined;
  return listCandidates(isZsh ? words.slice(0, Number(env['COMP_CWORD'])) : words, commands)
    .map(([word, ...help]) => (isZsh ? [word.replaceAll(':', '\\:'), ...help].join(':') : word))
    .join('\n');
}

/** Completion candidates for the last word. If there are none, the shell completes file names. */
function listCandidates(words: readonly string[], commands: readonly Command[]): [word: string, help?: string][] {
  const named = commands.find(({ name }) => name === words[0]);
  if (named === undefined || words.length === 1) return commands.map(({ name, summary }) => [name, summary]);
  const command = resolveSubcommand(named, words.slice(1, -1));
  const options = visibleOptions({ ...command.options, ...GLOBAL_OPTIONS });
  const flags = options.filter((declared) => !isPositional(declared));
  const current = words.at(-1)!;
  // `--flag=value` is one word in zsh and three in bash.
  const [prefix = '', flag = words.slice(0, -1).findLast((word) => word !== '=')] = /^(--.*?)=/.exec(current) ?? [];
  const valueOption = flags.find((declared) => declared.flag === flag && declared.placeholder !== undefined);
  if (valueOption === undefined && current.startsWith('-'))
    return flags.map((declared) => [displayFlag(declared), declared.help]);
  if (valueOption === undefined && command.subcommands) {
    return command.subcommands.flatMap((subcommand) =>
      subcommandName(subcommand).startsWith(current) ? [[subcommandName(subcommand), subcommand.summary]] : [],
    );
  }
  const choices =
    valueOption === undefined ? options.filter(isPositional).flatMap(listChoices) : listChoices(valueOption);
  return choices.flatMap((choice) =>
    `${prefix}${choice}`.startsWith(current.replace(/^=/, '')) ? [[prefix + choice]] : [],
  );
}

/** The known values of an option. Empty for files and free-form values. */
function listChoices({ choices = [] }: Option): readonly string[] {
  if (choices === 'profiles') return profileNames();
  return choices === 'disk-models' ? DISK_NAMES : choices;
}
