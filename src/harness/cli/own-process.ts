/** Runs the command line as a process: what a closed terminal, a closed pipe and a full disk under stdout do to it. */
import { spawn } from 'node:child_process';
import { closeSync, constants, fstatSync, openSync, writeFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { Writable } from 'node:stream';
import { isatty } from 'node:tty';
import { asError, errorCode } from '../../common/base/errors.ts';
import { EXIT, processContext, projectText } from '../../common/platform/process.ts';
import { reason } from '../store/new-file.ts';
import type { CommandLoaders } from './load-command.ts';
import { runProgram } from './program.ts';
import { hostTree, attempt } from '../host/tree.ts';

/** Sets the exit code. Call it once, because it handles the signals. */
export async function runAsProcess(commands?: CommandLoaders): Promise<void> {
  const { version } = JSON.parse(projectText('package.json')) as { version: string };
  const context = processContext(version);
  const hangUp = new AbortController();
  // It never counts as a second Ctrl-C: both the kernel and the shell send it when a terminal closes.
  process.on('SIGHUP', () => {
    if (!isUnderNohup()) hangUp.abort('SIGHUP');
  });
  const terminals = [0, 1, 2].filter(isatty);
  if (hasTerminal()) killAfterSecondCtrlC();
  // At its end Node restores the settings of a terminal, and aborts if that is gone.
  process.once('exit', () => terminals.filter((one) => !isatty(one)).forEach((one) => closeSync(one)));
  const signal = AbortSignal.any([context.signal, hangUp.signal]);
  const stdout = fstatSync(1).isFile() ? wholeWrites(1) : process.stdout;
  stdout.once('error', (error) => {
    // Nobody reads any more. That ends only the printing.
    if (errorCode(error) === 'EPIPE' || process.stdout.isTTY) return;
    process.stderr.write(`etcdmark: cannot write to stdout: ${reason(error)}\n`);
    process.once('exit', () => (process.exitCode = EXIT.couldNot));
  });
  process.exitCode = await runProgram(context.argv, { ...context, stdout, signal }, commands);
}

/** Node's own stdout reports no error if a disk takes only the first part of a write. */
function wholeWrites(descriptor: number): Writable {
  return new Writable({
    write(chunk: Buffer, _encoding, done): void {
      try {
        writeFileSync(descriptor, chunk);
      } catch (error) {
        return done(asError(error));
      }
      done();
    },
  });
}

/**
 * Node undoes nohup's ignoring of SIGHUP when it starts. Two traces remain: bash and zsh put the command's path into `_`, and GNU
 * nohup replaces a terminal on stdin with a file that cannot be read.
 */
function isUnderNohup(): boolean {
  if (/(^|\/)nohup$/.test(process.env['_'] ?? '')) return true;
  const flags = /^flags:\s*(\d+)/m.exec(hostTree().text('/proc/self/fdinfo/0') ?? '')?.[1] ?? '0';
  return (parseInt(flags, 8) & constants.O_WRONLY) !== 0;
}

/** Ctrl-C also reaches a program whose input and output are all redirected. */
function hasTerminal(): boolean {
  const descriptor = attempt(() => openSync('/dev/tty', 'r'));
  if (descriptor !== undefined) closeSync(descriptor);
  return descriptor !== undefined;
}

/** Each signal ends one `wait`. The reader, and with it the shell, ends when this process has ended and closed the pipe. */
const WATCHDOG = `
trap : INT
exec 3<&0
read -r _ <&3 &
wait $!; wait $!
trap '' INT
kill -0 $! && sleep 2 && kill -0 $! && kill -s KILL "$PPID"`;

/** Signal handlers do not run while the main thread is busy or blocked. A terminal sends Ctrl-C to this shell too. */
function killAfterSecondCtrlC(): void {
  const shell = spawn('/bin/sh', ['-c', WATCHDOG], { stdio: ['pipe', 'ignore', 'ignore'] });
  // Without a shell, the handlers must do.
  shell.on('error', () => undefined).unref();
  (shell.stdin as Socket).unref();
}
