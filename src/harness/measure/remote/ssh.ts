/**
 * Starts the agent on a host over ssh. The host does not need Node.js: a single executable is copied, verified and
 * removed afterward.
 *
 * The system's `ssh` is used, so that host names, keys, users and jump hosts come from the user's configuration.
 */
import { execa } from 'execa';
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import type { Clock } from '../../../common/base/clock.ts';
import { errorMessage, OperationError, UsageError } from '../../../common/base/errors.ts';
import { CHANNEL_OPTIONS, connectAgent, type Agent } from './channel.ts';
import { tempDirectoryName, SHELL_FUNCTIONS } from '../host/temp-directory.ts';
import { attempt } from '../host/tree.ts';
import { NotOwnerError } from '../probe/index.ts';

/** The compressed executable that is sent to the hosts. */
export interface AgentExecutable {
  readonly zipped: Buffer;
  readonly sha256: string;
  /** The target platform, in the format of `uname -sm`. */
  readonly machine: string;
  /** A copy of libatomic for hosts without it, because Node.js needs it to start. Empty if there is none for `machine`. */
  readonly libatomic: Buffer;
}

/**
 * The bootstrap script for the host. Its arguments are the executable's compressed size, hash and platform, the ssh
 * connection, the directory name, and the size of libatomic. It must contain no single quote, exclamation mark or
 * newline, so that every login shell passes it through unchanged.
 *
 * When the connection closes, the agent reads EOF and exits, and the directory is removed.
 */
const SCRIPT = [
  'umask 077',
  'fail() { echo "etcdmark: $1" >&2; exit 1; }',
  // BusyBox's head would read ahead, into the next file and the agent's first request.
  'take() { [ "$1" = 0 ] || dd bs="$1" count=1 iflag=fullblock status=none; }',
  SHELL_FUNCTIONS,
  'trap remove_own EXIT',
  'trap "exit 1" HUP INT TERM PIPE',
  'm=$(uname -sm)',
  '[ "$m" = "$3" ] || fail "this host is $m, but the executable was built for $3: build it on a matching host and pass it with --executable"',
  // A temporary directory may be mounted noexec.
  'for t in "${TMPDIR:-/tmp}" /var/tmp "$HOME"; do make_own "$t/$5" 2>/dev/null || continue; cp /bin/sh "$own/etcdmark" && "$own/etcdmark" -c : 2>/dev/null && break; remove_own; own=; done',
  '[ -n "$own" ] || fail "cannot install the agent: no permission or space to run it from /tmp, /var/tmp or the home directory"',
  'take "$1" | gzip -dc >"$own/etcdmark" || fail "failed to copy the executable to the host"',
  '[ "$(sha256sum <"$own/etcdmark" | cut -c1-64)" = "$2" ] || fail "the copied executable has the wrong checksum"',
  'take "$6" >"$own/libatomic.so.1" || fail "failed to copy libatomic to the host"',
  // Prefer the host's own libatomic, which was built for its glibc.
  '[ "$6" = 0 ] || "$own/etcdmark" --version </dev/null >/dev/null 2>&1 || export LD_LIBRARY_PATH="$own"',
  'echo "etcdmark-agent $4"',
  'echo "etcdmark-directory $own"',
  'TMPDIR="$t" "$own/etcdmark" fleet agent',
].join('; ');

export interface SshOptions {
  readonly program: AgentExecutable;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Runs the agent as root, with sudo. */
  readonly sudo: boolean;
}

const ELF = Buffer.from('\x7fELF', 'latin1');
/** `e_machine` in the header of an ELF file. Source: elf(5). */
const ELF_PLATFORMS: Readonly<Record<number, string>> = { 62: 'Linux x86_64', 183: 'Linux aarch64' };

/** Reads and compresses the executable once for all hosts. */
export async function readExecutable(path: string): Promise<AgentExecutable> {
  let bytes: Buffer;
  try {
    bytes = await readFile(path);
  } catch (error) {
    throw new OperationError(`cannot read the executable for the hosts: ${errorMessage(error)}`);
  }
  const machine = machineOf(bytes);
  if (machine === undefined)
    throw new UsageError(`${path} is not a Linux executable: build one with npm run build:executable`);
  return {
    zipped: await promisify(gzip)(bytes, { level: 1 }),
    sha256: createHash('sha256').update(bytes).digest('hex'),
    machine,
    libatomic: readOwnLibatomic(machine) ?? Buffer.alloc(0),
  };
}

function machineOf(binary: Buffer): string | undefined {
  return binary.subarray(0, 4).equals(ELF) ? ELF_PLATFORMS[binary.readUInt16LE(18)] : undefined;
}

/** Returns the libatomic that this process has loaded, if it runs on `machine`. */
function readOwnLibatomic(machine: string): Buffer | undefined {
  const maps = attempt(() => readFileSync('/proc/self/maps', 'utf8')) ?? '';
  const path = /\/.*\/libatomic\.so[.\d]*$/m.exec(maps)?.[0];
  const library = path === undefined ? undefined : attempt(() => readFileSync(path));
  return library !== undefined && machineOf(library) === machine ? library : undefined;
}

/** Throws OperationError with the message from ssh or the host. */
export async function startOverSsh(host: string, options: SshOptions): Promise<Agent> {
  const { program, clock, signal, sudo } = options;
  const words = [
    program.zipped.length,
    program.sha256,
    `"${program.machine}"`,
    '"$SSH_CONNECTION"',
    tempDirectoryName('work'),
    program.libatomic.length,
  ];
  const command = `${sudo ? 'sudo -n ' : ''}sh -c '${SCRIPT}' sh ${words.join(' ')}`;
  // Disable prompts, which would hang because several hosts are contacted at once.
  const settings = ['BatchMode=yes', 'ConnectTimeout=15', 'ServerAliveInterval=5', 'ServerAliveCountMax=3'];
  const flags = settings.flatMap((setting) => ['-o', setting]);
  const child = execa('ssh', ['-T', ...flags, '--', host, command], CHANNEL_OPTIONS);
  const abort = (): void => void child.kill();
  signal.addEventListener('abort', abort);
  let address: string | undefined;
  let directory: string | undefined;
  const agent = connectAgent({
    host,
    child,
    clock,
    explain: (stderr, exitCode) => describeSshFailure(host, stderr, exitCode),
    onText: (line) => {
      // The address that ssh connected to, as the host sees it.
      address = /^etcdmark-agent \S+ \d+ (\S+) \d+$/.exec(line)?.[1] ?? address;
      directory = /^etcdmark-directory (.+)$/.exec(line)?.[1] ?? directory;
    },
  });
  child.stdin.write(program.zipped);
  child.stdin.write(program.libatomic);
  try {
    await agent.call('ping', {});
  } finally {
    signal.removeEventListener('abort', abort);
  }
  const call: Agent['call'] = (...args) =>
    agent.call(...args).catch((error: unknown) => {
      // The agent does not know how it was started.
      throw !sudo && error instanceof NotOwnerError ? new OperationError(`${error.problem}: add --sudo`) : error;
    });
  return { ...agent, call, address, directory };
}

/** Remedies for common ssh and sudo errors. */
const HINTS: readonly (readonly [RegExp, (host: string) => string])[] = [
  [/Permission denied/, (host) => `load your key with ssh-add, or install it with: ssh-copy-id ${host}`],
  [/Host key verification failed/, (host) => `accept the host key first: ssh ${host}`],
  [/Could not resolve hostname/, () => 'check the hostname, or add it to ~/.ssh/config'],
  [
    /sudo(-rs)?:.*(password|tty|interactive authentication)/,
    () => 'enable passwordless sudo on the host, or connect as root',
  ],
  [/libatomic\.so/, () => 'install libatomic on the host (libatomic1 on Debian and Ubuntu)'],
  [/Connection refused|timed out|No route to host/, (host) => `check that the host is up, and try: ssh ${host} true`],
];

function describeSshFailure(host: string, stderr: string, exitCode: number | null): string {
  if (exitCode !== null && exitCode < 0) return 'ssh not found: install the OpenSSH client';
  const lines = stderr.split('\n').map((line) => line.trim());
  const own = lines.findLast((line) => line.startsWith('etcdmark: '));
  if (own !== undefined) return own.slice('etcdmark: '.length);
  const [errorLine, hint] = HINTS.flatMap(([pattern, text]) => {
    const line = lines.findLast((line) => pattern.test(line));
    return line === undefined ? [] : [[line, text(host)] as const];
  })[0] ?? [lines.findLast((line) => line !== ''), `try: ssh ${host} true`];
  return `${errorLine === undefined ? 'connection closed' : errorLine.replace(/\.$/, '')}: ${hint}`;
}
