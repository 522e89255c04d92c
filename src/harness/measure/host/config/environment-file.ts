/** Reads an environment file, a systemd unit or drop-in, or a list of flags. */
import { UsageError } from '../../../../common/base/errors.ts';
import { parseAssignments, readCommand, splitWords } from './command.ts';
import { assertCommandSize, type Entry, type EtcdConfig, unreadFileText } from './config.ts';
import { readLauncher } from './launcher.ts';
import { GENERATED_FILE_TEXT } from './other-formats.ts';
import { isRuntimeVariable, variableSetting } from './setting-names.ts';

/** Only Bitnami's image reads these, and it sets more variables itself. Source: its etcd-env.sh. */
const BITNAMI_VARIABLE = /^(ALLOW_NONE_AUTHENTICATION|ETCD_ROOT_PASSWORD(_FILE)?|BITNAMI_\w+)$/;
const ASSIGNMENT = /^(?:export\s+)?([A-Za-z_]\w*)\s*=\s*(.*)$/;
const FLAGS = /^--?[a-z]/;
const COMMENT = /^[#;]/;
/** Debian ships a file that has nothing else. */
const COMMENTED_VARIABLE = /^# ?ETCD_\w+=/m;
const HEADING = /^\[([\w &/-]+)\]$/;
const SHELL_COMMAND = /^(set [-+]|export [\w ]+$)/;
const DIRECTIVE = /^[A-Z]+[a-z][A-Za-z]*$/;
/** Units commonly append these variables to etcd's command line. */
const ARGUMENTS_VARIABLE = /^(DAEMON|ETCD|ETCD_EXTRA)_(ARGS|OPTS)$/;
/** A unit's resource controls. Source: systemd.resource-control(5) and systemd.exec(5). */
const RESOURCE_CONTROL =
  /^((Startup)?(CPU|Memory|(Block)?IO|Allowed)[A-Z]\w*|Limit[A-Z]+|NUMA\w+|TasksMax|Nice|OOMScoreAdjust)$/;
/** Numbers, sizes, ranges, devices and systemd's keywords cannot be secrets. */
const RESOURCE_WORD =
  /^([+-]?[\d.]{0,20}(%|[KMGTPE]|[mu]?s)?|\/dev\/[\w/.]+|infinity|idle|realtime|best-effort|other|batch|fifo|rr|yes|no|true|false)$/;

export function isEnvironmentFile(text: string): boolean {
  const lines = text.split('\n').map((line) => line.trim());
  const first = lines.find((line) => line && ![COMMENT, HEADING, SHELL_COMMAND].some((kind) => kind.test(line))) ?? '';
  return (first === '' && COMMENTED_VARIABLE.test(text)) || ASSIGNMENT.test(first) || FLAGS.test(first);
}

/** Returns undefined if the file does not concern etcd. */
export function readEnvironmentFile(text: string): EtcdConfig | undefined {
  const variables: Entry[] = [];
  const directives: Entry[] = [];
  const flags: string[] = [];
  const lines = listLines(text);
  for (const { number, line, section } of lines) {
    const [, name, value = ''] = ASSIGNMENT.exec(line) ?? [];
    if (FLAGS.test(line)) flags.push(...splitWords(line));
    else if (SHELL_COMMAND.test(line)) directives.push(['shell commands', line]);
    else if (name === undefined)
      throw new UsageError(`line ${number} is not of the form NAME=VALUE. ${GENERATED_FILE_TEXT}`);
    else if (!DIRECTIVE.test(name) && section !== 'Service') variables.push([name, unquote(value)]);
    else if (section !== undefined && section !== 'Service') directives.push([`${section}.${name}`, value]);
    else if (name !== 'Environment') directives.push([name, value]);
    else {
      const words = splitWords(value);
      variables.push(...parseAssignments(words));
      // An empty value resets the environment.
      if (value === '' || parseAssignments(words).length < words.length) directives.push([name, value]);
    }
  }
  const start = directives.findLast(([name, value]) => name === 'ExecStart' && value !== '');
  const names = [...new Set(variables.map(([name]) => name))];
  const appended = names.filter((name) => ARGUMENTS_VARIABLE.test(name)).map((name) => `$${name}`);
  const hasVariables =
    [...names, ...directives.map(([name]) => name)].some(variableSetting) || COMMENTED_VARIABLE.test(text);
  if (!start && flags.length + appended.length === 0 && !hasVariables) return undefined;
  const others = directives.filter((directive) => directive !== start);
  const command = start ? splitWords(start[1].replace(/\\$/, '')) : ['etcd', ...appended];
  const words = [...command, ...flags];
  const read: EtcdConfig =
    readLauncher(words, variables, others.join()) ?? readCommand(words, variables, others.join());
  // Either a shell or systemd reads the file. systemd takes a trailing comment as part of the value.
  const comments = lines.flatMap(({ line }) => /^((?:ETCD_|GO|ExecStart)\w*)=.*\s#[^"]*$/.exec(line)?.[1] ?? []);
  const hasExports = lines.some(({ line, section }) => section !== 'Service' && /^export\s/.test(line));
  const bare = new Set(others.map(([name]) => name).filter((name) => variableSetting(name) || isRuntimeVariable(name)));
  const files = others.filter(([name]) => name === 'EnvironmentFile').map(([, path]) => path);
  // An empty value resets the list.
  const unread = files.slice(files.lastIndexOf('') + 1).map((path) => unreadFileText(`EnvironmentFile=${path}`));
  // A drop-in keeps its unit's command, or first resets it.
  const isDropIn = start
    ? others.some(([name, value]) => name === 'ExecStart' && value === '')
    : lines.some(({ section }) => section === 'Service');
  return {
    ...read,
    isPartial: read.isPartial === true || isDropIn || names.some((name) => BITNAMI_VARIABLE.test(name)),
    unread: [...unread, ...(read.unread ?? [])],
    warnings: [
      ...(read.warnings ?? []),
      ...(hasExports ? ['lines with export are applied, but systemd would skip them in an EnvironmentFile'] : []),
      ...[...bare].map(
        (name) =>
          `${name} is not applied, because systemd ignores a bare variable under [Service]: write Environment=${name}=VALUE`,
      ),
    ],
    details: [
      ...(read.details ?? []),
      ...others.map(([name, value]) => ({ name, value: value || '""', isPublic: isResourceControl(name, value) })),
      ...comments.map((name) => ({ name: `comment after ${name}`, value: 'set' })),
    ],
  };
}

function isResourceControl(name: string, value: string): boolean {
  return RESOURCE_CONTROL.test(name) && value.split(/[\s,:]|(?<=\d)-/).every((word) => RESOURCE_WORD.test(word));
}

function unquote(value: string): string {
  return /^(["'])(.*?)\1;?\s*(#.*)?$/.exec(value)?.[2] ?? value.replace(/\s#.*/, '').trimEnd();
}

/** Joins continued lines, and leaves out comments and headings. */
function listLines(text: string): { number: number; line: string; section: string | undefined }[] {
  const all = [...text.split('\n').entries()].filter(([, line]) => !COMMENT.test(line.trim()));
  assertCommandSize(all.map(([, line]) => line));
  const joined: ReturnType<typeof listLines> = [];
  let section: string | undefined;
  for (const [i, written] of all) {
    const line = written.trim();
    const last = joined.at(-1);
    // In a unit, systemd replaces the backslash with a space.
    const gap = section === 'Service' ? ' ' : '';
    if (last?.line.endsWith('\\')) last.line = last.line.slice(0, -1) + gap + written.trimEnd();
    else if (HEADING.test(line)) section = line.slice(1, -1);
    else if (line !== '') joined.push({ number: i + 1, line, section });
  }
  return joined;
}
