/** Reads etcd's flags from a command line or a shell script, without running anything. */
import { UsageError } from '../../../common/base/errors.ts';
import type { Entry, EtcdConfig } from './config.ts';
import { isSetting, variableSetting } from './setting-names.ts';

const FLAG = /^--?([a-z][^=\s]*)(?:=(.*))?$/is;
const ASSIGNMENT = /^([A-Za-z_]\w*)=(.*)$/s;
const ETCD = /^([^=]*\/)?etcd(-v?[\d.]+)?$/;
const SHELL = /(^|\/)(ba|da|a)?sh$/;
const LAUNCHER = /(^|\/)(exec|env|nice|ionice|taskset|chrt|numactl|tini|dumb-init|gosu|go-runner|then|else)$/;
/** A comment, a redirection, a command separator or a word. */
const TOKEN =
  /#.*|[\d&]?>+&? *[^\s;]+|([\n;&|])|((?:'[^']*'|"(?:\\.|[^"\\])*"|\$\([^()]*\)|\{\{.*?\}\}|\\.|[^\s;&|])+)/g;

/** Rewrites `-name value` and Go's other notations as `--name=value`. Other words stay as they are. */
export function joinFlags(words: readonly string[]): string[] {
  const joined: string[] = [];
  for (const word of words) {
    if (FLAG.test(word)) joined.push(word.replace(/^--?/, '--'));
    else if (/^--[^=]+$/.test(joined.at(-1) ?? '') && !word.startsWith('--')) joined.push(`${joined.pop()}=${word}`);
    else joined.push(word);
  }
  return joined;
}

export function parseFlags(words: readonly string[]): Entry[] {
  return joinFlags(words).flatMap((word): Entry[] => {
    const [, name, value = 'true'] = FLAG.exec(word) ?? [];
    return name === undefined ? [] : [[name, value]];
  });
}

export function parseAssignments(words: readonly string[]): Entry[] {
  return words.flatMap((word): Entry[] => {
    const [, name, value] = ASSIGNMENT.exec(word) ?? [];
    return name === undefined ? [] : [[name, value!]];
  });
}

/** Returns the unquoted words of each command. */
export function splitScript(script: string): string[][] {
  const commands: string[][] = [[]];
  for (const [, separator, word] of script.replaceAll('\\\n', '').matchAll(TOKEN)) {
    if (separator !== undefined) commands.push([]);
    if (word !== undefined) commands.at(-1)!.push(word.replace(/'([^']*)'|"((?:\\.|[^"\\])*)"|\\(.)/g, '$1$2$3'));
  }
  return commands.filter((words) => words.length > 0);
}

/** Expands `$NAME`, `${NAME}`, `${NAME:-default}` and Kubernetes' `$(NAME)`. An unknown variable stays as it is. */
function expand(text: string, variables: ReadonlyMap<string, string>): string {
  return text.replace(
    /\$(?:(\w+)|\((\w+)\)|\{(\w+)(?::?-([^}]*))?\})/g,
    (whole, plain?: string, inPod?: string, braced?: string, fallback?: string) =>
      variables.get((plain ?? inPod ?? braced)!) ?? fallback ?? whole,
  );
}

/** Lists the commands of `sh -c SCRIPT`, or else the command itself. */
function listCommands(words: readonly string[]): (readonly string[])[] {
  const at = words.findIndex((word) => /^-[a-z]*c[a-z]*$/.test(word));
  if (at === -1 || !words.slice(0, at).some((word) => SHELL.test(word))) return [words];
  const [script = '', , ...args] = words.slice(at + 1);
  return splitScript(script).map((command) => command.flatMap((word) => (word === '$@' ? args : word)));
}

function isEtcdCommand(words: readonly string[]): boolean {
  const program = words.find((word) => !ASSIGNMENT.test(word)) ?? '';
  return ETCD.test(program) || (LAUNCHER.test(program) && words.some((word) => ETCD.test(word)));
}

export function startsEtcd(words: readonly string[]): boolean {
  return listCommands(words).some(isEtcdCommand);
}

/** If a script starts etcd in several places, the last one counts. Throws UsageError if the command does not start etcd. */
export function readCommand(
  words: readonly string[],
  environment: readonly Entry[],
): Required<Pick<EtcdConfig, 'flags' | 'variables' | 'details'>> {
  const commands = listCommands(words);
  const command = commands.findLast(isEtcdCommand);
  if (command === undefined) throw new UsageError('the command does not start etcd directly, so its flags are unknown');
  const start = command.findIndex((word) => ETCD.test(word));
  const before = [...commands.slice(0, commands.indexOf(command)), command.slice(0, start)].flat();
  const variables = new Map<string, string>();
  for (const [name, value] of [...environment, ...parseAssignments(before)])
    variables.set(name, expand(value, variables));
  const args = joinFlags(
    command
      .slice(start + 1)
      .flatMap((word) =>
        word.startsWith('$') ? splitScript(expand(word, variables)).flat() : expand(word, variables),
      ),
  );
  const stray = args.findIndex((word) => !FLAG.test(word));
  // The argument can hold a secret.
  if (stray !== -1) throw new UsageError(`etcd's argument ${stray + 1} is not a flag: write it as --NAME=VALUE`);
  const launcher = before.filter((word) => !ASSIGNMENT.test(word) && !['exec', 'export', 'env'].includes(word));
  // The flags already show the values of these variables.
  const inlined: string[] =
    command
      .slice(start + 1)
      .join(' ')
      .match(/(?<=\$[({]?)\w+/g) ?? [];
  // Another path can hold another version.
  const program = command[start]!.replace(/^(\/usr(\/local)?\/bin\/)?etcd$/, '');
  return {
    flags: parseFlags(args),
    variables: [...variables].filter(
      ([name]) => !inlined.includes(name) || name.startsWith('GO') || isSetting(variableSetting(name)),
    ),
    details: [{ name: 'startup command', value: [...launcher, program].join(' '), affectsPerformance: true }],
  };
}
