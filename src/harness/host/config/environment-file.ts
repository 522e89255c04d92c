/** Reads an environment file, a systemd unit or drop-in, or a list of flags. */
import { UsageError } from '../../../common/base/errors.ts';
import { parseAssignments, readCommand, splitScript } from './command.ts';
import { type Entry, type EtcdConfig, listDetails } from './config.ts';
import { variableSetting } from './setting-names.ts';

const ASSIGNMENT = /^(?:export\s+)?([A-Za-z_]\w*)\s*=\s*(.*)$/;
const FLAGS = /^--?[a-z]/;
const IGNORED = /^($|[#;]|\[\w+\]$|set [-+]|export [\w ]+$)/;
/** Source: systemd.exec(5) and systemd.resource-control(5). */
const RELEVANT_DIRECTIVE = /^(CPU|Allowed|Memory|IO|BlockIO|NUMA|Nice|Limit|Tasks|Slice|EnvironmentFile)/;
/** Units commonly append these variables to etcd's command line. */
const ARGUMENTS_VARIABLE = /^(DAEMON|ETCD|ETCD_EXTRA)_(ARGS|OPTS)$/;

export function isEnvironmentFile(text: string): boolean {
  const first = text.split('\n').find((line) => !IGNORED.test(line.trim())) ?? '';
  return ASSIGNMENT.test(first.trim()) || FLAGS.test(first.trim());
}

/** Returns undefined if the file does not concern etcd. */
export function readEnvironmentFile(text: string): EtcdConfig | undefined {
  const variables: Entry[] = [];
  const directives: Record<string, string[]> = {};
  const flags: string[] = [];
  let command: string[] = [];
  for (const [number, line] of joinContinuedLines(text)) {
    const [, name, value = ''] = ASSIGNMENT.exec(line) ?? [];
    if (FLAGS.test(line)) flags.push(...splitScript(line).flat());
    else if (name === undefined) throw new UsageError(`line ${number} is not of the form NAME=VALUE`);
    else if (name === 'Environment') variables.push(...parseAssignments(splitScript(value).flat()));
    else if (name === 'ExecStart') command = splitScript(value).flat();
    else if (/^[A-Z]+[a-z][A-Za-z]*$/.test(name)) (directives[name] ??= []).push(value);
    else variables.push([name, /^(["'])(.*?)\1;?\s*(#.*)?$/.exec(value)?.[2] ?? value.replace(/\s+#.*/, '')]);
  }
  const names = new Set(variables.map(([name]) => name));
  const appended = [...names].filter((name) => ARGUMENTS_VARIABLE.test(name)).map((name) => `$${name}`);
  if (command.length + flags.length + appended.length === 0 && ![...names].some(variableSetting)) return undefined;
  const words = command.filter((word) => !ARGUMENTS_VARIABLE.test(word.replace(/^\$/, '')));
  const read = readCommand([...(words.length > 0 ? words : ['etcd']), ...appended, ...flags], variables);
  return {
    ...read,
    details: [...read.details, ...listDetails(directives, RELEVANT_DIRECTIVE)],
  };
}

/** Leaves out comments and section headers. */
function joinContinuedLines(text: string): [number: number, line: string][] {
  const joined: [number, string][] = [];
  for (const [i, written] of text.split('\n').entries()) {
    const [line, last] = [written.trim(), joined.at(-1)];
    if (/^[#;]/.test(line)) continue;
    if (last?.[1].endsWith('\\')) last[1] = last[1].slice(0, -1) + written.trimEnd();
    else if (!IGNORED.test(line)) joined.push([i + 1, line]);
  }
  return joined;
}
