/** Quotes, splits and edits POSIX shell command lines. */

/** Quotes an argument if it contains characters that are special to the shell. */
export function shellWord(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}

const QUOTED_WORD = /(?:'[^']*'|\\'|[^\s'])+/g;

/** Returns the original words of a command that `shellWord` has quoted. */
export function splitShellWords(command: string): string[] {
  return (command.match(QUOTED_WORD) ?? []).map((word) => word.replace(/'([^']*)'|\\(')/g, '$1$2'));
}

/** Maps each flag to its new value. `true` adds the flag without a value, and `false` removes the flag. */
export type OptionChanges = Readonly<Record<`--${string}`, string | boolean>>;

/** Flags without a value. */
const TOGGLES = ['details', 'force', 'json', 'quiet'];

/** Returns `command` with options added, replaced or removed. Its arguments must have been quoted by `shellWord`. */
export function withOptions(command: string, changes: OptionChanges): string {
  const words: string[] = command.match(QUOTED_WORD) ?? [];
  const end = words.includes('--') ? words.indexOf('--') : words.length;
  const changed = Object.keys(changes).map(nameOf);
  const isChanged = (word = ''): boolean => changed.includes(nameOf(word));
  const isBeforeValue = (flag: string): boolean => !flag.includes('=') && !TOGGLES.includes(nameOf(flag)!);
  const kept = words
    .slice(0, end)
    .filter((word, i) => !isChanged(word) && !(isChanged(words[i - 1]) && isBeforeValue(words[i - 1]!)));
  const added = Object.entries(changes).flatMap(([flag, value]) =>
    value === false ? [] : value === true ? [flag] : [flag, shellWord(value)],
  );
  return [...kept, ...added, ...words.slice(end)].join(' ');
}

/** The name of a flag, which is the same for `--data-root`, `--data-root=x` and `--no-data-root`. Undefined for other arguments. */
function nameOf(word: string): string | undefined {
  return /^'?--(?:no-)?([\w-]+)/.exec(word)?.[1];
}
