/** Splits the options of a program that starts etcd, as Go's flag packages do. */
import { UsageError } from '../../../../common/base/errors.ts';
import type { Entry } from './config.ts';

export interface OptionSyntax {
  /** The options without a value. */
  readonly switches: RegExp;
  /** A short option that can follow switches and touch its value, as in `-de NAME=VALUE` or `-p2379:2379`. */
  readonly short?: RegExp;
  readonly aliases: ReadonlyMap<string, string>;
}

const OPTION = /^--?([a-z][\w.-]*)(?:=(.*))?$/is;

/** Reads up to the first word that is no option. Throws UsageError if an undefined variable can hold more options. */
export function splitOptions(
  words: readonly string[],
  { switches, short, aliases }: OptionSyntax,
): { options: Entry[]; rest: string[] } {
  const options: Entry[] = [];
  const match = (word = ''): RegExpExecArray | null => short?.exec(word) ?? OPTION.exec(word);
  let at = 0;
  while (match(words[at])) {
    const [, written = '', attached] = match(words[at++])!;
    const name = aliases.get(written) ?? written;
    // An unlisted switch must not swallow the next option, but k3s passes whole flags on.
    const isSwitch = switches.test(name) || (match(words[at] ?? '--end') !== null && !name.endsWith('-arg'));
    options.push([name, attached ?? (isSwitch ? 'true' : (words[at++] ?? ''))]);
  }
  const rest = words.slice(words[at] === '--' ? at + 1 : at);
  const passed = options.filter(([name]) => /^(env|etcd-arg)$/.test(name)).map(([, value]) => value);
  if ([...passed, rest[0] ?? ''].some((word) => /^[^=]*[$`]/.test(word))) throw undefinedVariableError();
  return { options, rest };
}

export function undefinedVariableError(): UsageError {
  return new UsageError(
    "ExecStart takes arguments from a variable that the unit does not define, so etcd's settings are unknown: define it with Environment=, and write it as ${NAME} inside a word",
  );
}
