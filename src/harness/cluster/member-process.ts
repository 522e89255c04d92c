/** Starts, watches and stops the process of one member. */
import { execa } from 'execa';
import { OperationError, errorCode, errorMessage } from '../../common/base/errors.ts';
import { hostTree } from '../host/index.ts';
import { withoutData } from './safe-log.ts';
import type { Member } from './target.ts';
import { attempt } from '../host/tree.ts';

const KEPT_LOG_CHUNKS = 40;
const LOG_LINES_IN_ERROR = 3;
/** Log lines that probably explain a failure. After a wrong flag, etcd prints its whole usage text, so the last lines do not help. */
const ERROR_LINE = /error|fatal|panic|assert|not defined|invalid|in use|denied|no space/i;
/** How long a member may take to end after SIGTERM before it gets SIGKILL. */
const DEFAULT_TERMINATE_MS = 5_000;

/** After its end a member's output closes at once, unless a process that has left its process group still holds it. */
const OUTPUT_CLOSES_MS = 1_000;

/** How long `--version` may take. A slower program counts as usable. */
const VERSION_TIMEOUT_MS = 2_000;

/** Why the system cannot start a program, and what to do. */
const START_ERRORS: Readonly<Record<string, string>> = {
  ENOENT: 'file not found; pass a path or the name of a binary in PATH',
  EACCES: 'file is not executable; pass the path to the binary',
  ENOEXEC: 'binary was not built for this platform',
};

interface MemberCommand {
  readonly name: string;
  readonly file: string;
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>> | undefined;
  readonly clientUrl: string;
  readonly dataDir: string;
  /** How long the member may take to end after SIGTERM before it gets SIGKILL. */
  readonly terminateMs?: number;
  /** Errors then quote only fixed words of its log. */
  readonly holdsSecrets?: boolean | undefined;
  /** Called when the process has started or ended. */
  readonly onProcess?: () => void;
}

export class MemberProcess implements Member {
  readonly name: string;
  readonly clientUrl: string;
  readonly metricsUrl: string;
  readonly dataDir: string;
  /** For its next start. */
  readonly moreArgs: string[] = [];
  /** Why the process ended unexpectedly. */
  failure: string | undefined;
  private readonly command: MemberCommand;
  private child: ReturnType<typeof spawn> | undefined;
  private ended: Promise<void> = Promise.resolve();
  private log: string[] = [];
  private expected = true;

  constructor(command: MemberCommand) {
    this.command = command;
    this.name = command.name;
    this.clientUrl = command.clientUrl;
    this.metricsUrl = command.clientUrl;
    this.dataDir = command.dataDir;
  }

  get pid(): number | undefined {
    return this.child?.pid;
  }

  /** `launcher`: a command that becomes the member, such as `taskset -c 1`. */
  start(launcher: readonly string[] = []): void {
    const { file, args, env, terminateMs = DEFAULT_TERMINATE_MS } = this.command;
    this.expected = false;
    this.failure = undefined;
    this.log = [];
    const [program, ...words] = [...launcher, file, ...args, ...this.moreArgs];
    const child = spawn(program!, words, terminateMs, env);
    this.child = child;
    this.command.onProcess?.();
    // A script that stands for the binary can leave the real member behind, which would go on writing.
    child.once('exit', () => {
      killGroup(child.pid);
      const timer = setTimeout(() => {
        killUsersOf(this.dataDir);
        child.stdout.destroy();
        child.stderr.destroy();
      }, OUTPUT_CLOSES_MS);
      child.once('close', () => clearTimeout(timer));
    });
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding('utf8');
      stream.on('data', (text: string) => this.keep(text));
    }
    this.ended = child.then((result) => {
      this.child = undefined;
      this.command.onProcess?.();
      const { signal, exitCode } = result;
      const exit = exitCode === undefined ? errorMessage(result) : `exit code ${exitCode}`;
      const how = signal === undefined ? exit : `signal ${signal}`;
      const startError = START_ERRORS[errorCode(result) ?? ''];
      if (startError !== undefined) this.failure = `${this.name}: cannot start ${file}: ${startError}`;
      else if (!this.expected) this.failure = `${this.name} (${file}) exited unexpectedly: ${how}; ${this.logText()}`;
    });
  }

  signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.child?.kill(signal);
  }

  async kill(): Promise<void> {
    this.expected = true;
    this.child?.kill('SIGKILL');
    await this.ended;
  }

  async terminate(): Promise<void> {
    this.expected = true;
    // A process stopped by SIGSTOP does not react to SIGTERM.
    this.child?.kill('SIGCONT');
    this.child?.kill('SIGTERM');
    await this.ended;
  }

  /** Like `kill`, but without waiting, for the exit handler of this process. */
  killNow(): void {
    this.expected = true;
    if (this.child === undefined) return;
    killGroup(this.child.pid);
    killUsersOf(this.dataDir);
  }

  /** The log lines that probably explain a failure, otherwise the last ones. */
  logText(): string {
    const lines = this.log
      .join('')
      .split('\n')
      .filter((line) => line.trim() !== '');
    const errors = lines.filter((line) => ERROR_LINE.test(line));
    if (lines.length === 0) return 'no log output';
    const shown = (errors.length > 0 ? errors : lines)
      .map(this.command.holdsSecrets ? withoutData : readableLine)
      .filter((line) => line !== '')
      .slice(-LOG_LINES_IN_ERROR);
    if (shown.length === 0) return 'log omitted because it may contain keys from the backup';
    return `log: ${[...new Set(shown)].join(' | ')}`;
  }

  private keep(text: string): void {
    this.log.push(text);
    if (this.log.length > KEPT_LOG_CHUNKS) this.log.splice(0, this.log.length - KEPT_LOG_CHUNKS);
  }
}

/** etcd logs JSON. What explains a failure is in its message and in fields such as `error`. */
function readableLine(line: string): string {
  try {
    const { msg, ...fields } = JSON.parse(line) as Record<string, unknown>;
    const details = Object.entries(fields)
      .filter(([name]) => !['level', 'ts', 'caller', 'stacktrace'].includes(name))
      .map(([name, value]) => (name === 'error' ? String(value) : `${name} ${JSON.stringify(value)}`));
    return [String(msg), details.join(', ')].filter((part) => part !== '').join(': ');
  } catch {
    return line.trim();
  }
}

/** Throws OperationError if `file` cannot be started. */
export async function assertProgram(file: string): Promise<void> {
  const result = await execa(file, ['--version'], {
    ...options(),
    stdout: 'ignore',
    stderr: 'ignore',
    timeout: VERSION_TIMEOUT_MS,
    // Execa's cleanup would handle the signals of a program that uses the API.
    cleanup: false,
  });
  const startError = START_ERRORS[errorCode(result) ?? ''];
  if (startError !== undefined) throw new OperationError(`cannot start ${file}: ${startError}`);
}

/** Every member leads a process group. */
function killGroup(leaderPid: number | undefined): void {
  // It fails if every process of the group has ended.
  if (leaderPid !== undefined) attempt(() => process.kill(-leaderPid, 'SIGKILL'));
}

/** Kills every member with this data directory. A script can start one outside its process group, for example with `sudo`. */
function killUsersOf(dataDir: string): void {
  const tree = hostTree();
  for (const pid of tree.names('/proc').map(Number).filter(Number.isInteger)) {
    const args = tree.text(`/proc/${pid}/cmdline`)?.split('\0') ?? [];
    // It fails if the process has ended, or belongs to another user.
    if (args.includes(`--data-dir=${dataDir}`)) attempt(() => process.kill(pid, 'SIGKILL'));
  }
}

function spawn(file: string, args: readonly string[], terminateMs: number, env: MemberCommand['env']) {
  return execa(file, args, {
    ...options(env),
    stdout: 'pipe',
    stderr: 'pipe',
    // Ctrl-C in a terminal goes to the whole process group, but members must run until they are stopped in order. Execa does not
    // end detached processes together with this one, so `killNow` does.
    detached: true,
    forceKillAfterDelay: terminateMs,
  });
}

function options(ownEnv: MemberCommand['env'] = {}) {
  // etcd also reads its flags from ETCD_ variables, so members must not inherit those of this process.
  // Only ETCD_UNSUPPORTED_ARCH is no flag: without it, etcd 3.4 does not start on arm64.
  const isInherited = (name: string): boolean => !name.startsWith('ETCD') || name === 'ETCD_UNSUPPORTED_ARCH';
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => isInherited(name)));
  return { reject: false, stdin: 'ignore', buffer: false, env: { ...env, ...ownEnv }, extendEnv: false } as const;
}
