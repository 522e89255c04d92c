/** Runs the command line as a process, and handles a closed terminal, a closed pipe and write errors on stdout. */
// Not execa: every command loads this file, and should not pay for loading a package.
import { spawn } from 'node:child_process';
import { closeSync, constants, fstatSync, openSync, writeFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { Writable } from 'node:stream';
import { isatty } from 'node:tty';
import { asError, errorCode } from '../../common/base/errors.ts';
import { EXIT, processContext, projectVersion } from '../../common/platform/process.ts';
import { describeFileError } from '../store/new-file.ts';
import { runProgram } from './program.ts';
import { hostTree, attempt } from '../measure/host/tree.ts';

/** Runs the program and sets the exit code. Call it only once, because it installs signal handlers. */
export async function runAsProcess(): Promise<void> {
  const version = projectVersion();
  const context = processContext(version);
  const hangUp = new AbortController();
  // SIGHUP never counts as a second Ctrl-C, because both the kernel and the shell send it when a terminal closes.
  process.on('SIGHUP', () => {
    if (!isUnderNohup()) hangUp.abort('SIGHUP');
  });
  const terminals = [0, 1, 2].filter(isatty);
  if (hasTerminal()) killAfterSecondCtrlC();
  // On exit, Node.js restores the terminal settings, and aborts if the terminal is gone.
  process.once('exit', () =>
    terminals.filter((descriptor) => !isatty(descriptor)).forEach((descriptor) => closeSync(descriptor)),
  );
  const signal = AbortSignal.any([context.signal, hangUp.signal]);
  const stdout = fstatSync(1).isFile() ? fullWriteStream(1) : process.stdout;
  stdout.once('error', (error) => {
    // The reader has gone away. Stop printing, but let the command finish.
    if (errorCode(error) === 'EPIPE' || process.stdout.isTTY) return;
    process.stderr.write(`etcdmark: cannot write to stdout: ${describeFileError(error)}\n`);
    process.once('exit', (code) => {
      if (code !== EXIT.interrupted) process.exitCode = EXIT.operationError;
    });
  });
  process.exitCode = await runProgram(context.argv, { ...context, stdout, signal });
}

/** A stream that fails on short writes to a file, which `process.stdout` silently ignores. */
function fullWriteStream(descriptor: number): Writable {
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
 * Detects nohup indirectly, because Node.js resets the SIGHUP disposition at startup. bash and zsh put the command's
 * path in `_`, and GNU nohup replaces a terminal on stdin with a write-only file.
 */
function isUnderNohup(): boolean {
  if (/(^|\/)nohup$/.test(process.env['_'] ?? '')) return true;
  const flags = /^flags:\s*(\d+)/m.exec(hostTree().text('/proc/self/fdinfo/0') ?? '')?.[1] ?? '0';
  return (parseInt(flags, 8) & constants.O_WRONLY) !== 0;
}

/** True if the process has a controlling terminal. Ctrl-C reaches it even if all standard streams are redirected. */
function hasTerminal(): boolean {
  const descriptor = attempt(() => openSync('/dev/tty', 'r'));
  if (descriptor !== undefined) closeSync(descriptor);
  return descriptor !== undefined;
}

/**
 * A shell script that kills its parent 2 s after a second SIGINT. Each signal interrupts one `wait`. When the parent
 * exits, the pipe closes, which ends the reader and the shell.
 */
const WATCHDOG = `
trap : INT
exec 3<&0
read -r _ <&3 &
wait $!; wait $!
trap '' INT
kill -0 $! && sleep 2 && kill -0 $! && kill -s KILL "$PPID"`;

/**
 * Starts the watchdog shell, which also receives Ctrl-C. Our own signal handlers cannot run while the main thread is
 * busy or blocked.
 */
function killAfterSecondCtrlC(): void {
  const shell = spawn('/bin/sh', ['-c', WATCHDOG], { stdio: ['pipe', 'ignore', 'ignore'] });
  // Without a shell, rely on the signal handlers alone.
  shell.on('error', () => undefined).unref();
  (shell.stdin as Socket).unref();
}
