/** Runs an etcdmark command in this process and returns its output. */
import { Writable } from 'node:stream';
import type { CommandLoaders } from '../../src/harness/cli/load-command.ts';
import { runProgram } from '../../src/harness/cli/program.ts';
import type { Substitutes } from '../../src/harness/measure/setup/context.ts';

export interface CliOutcome {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

export async function runCli(
  argv: readonly string[],
  options: Substitutes & {
    env?: Record<string, string>;
    signal?: AbortSignal;
    isTerminal?: boolean;
    stdout?: TextStream;
    stderr?: TextStream;
    commands?: CommandLoaders;
  } = {},
): Promise<CliOutcome> {
  const stdout = Object.assign(options.stdout ?? new TextStream(), { isTTY: options.isTerminal === true });
  const { stderr = new TextStream() } = options;
  const exitCode = await runProgram(
    argv,
    {
      stdout,
      stderr,
      argv,
      version: '0.0.0-test',
      env: options.env ?? {},
      timeCpu: options.timeCpu ?? (() => ({ meanMs: 0.51, p50Ms: 0.5, stdDevMs: 0.05 })),
      warmUpS: 0.2,
      clock: options.clock,
      preloadRetryMs: options.preloadRetryMs,
      measurers: options.measurers,
      signal: options.signal ?? new AbortController().signal,
    },
    options.commands,
  );
  return { exitCode, stdout: stdout.text, stderr: stderr.text };
}

/** Holds what was written so far, for a test that waits for a message. */
export class TextStream extends Writable {
  text = '';

  override _write(chunk: Buffer | string, _encoding: string, done: () => void): void {
    this.text += chunk.toString();
    done();
  }
}
