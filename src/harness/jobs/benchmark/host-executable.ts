/** Finds or builds the executable that is copied to remote hosts. */
import { statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isSea } from 'node:sea';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { OperationError, UsageError } from '../../../common/base/errors.ts';
import { compiledEntry } from '../../../common/platform/process.ts';
import { readExecutable, type AgentExecutable } from '../../measure/remote/ssh.ts';
import type { TaskContext } from '../../measure/setup/context.ts';
import { makeTempDirectory } from '../../measure/host/temp-directory.ts';

/** The TypeScript projects whose code the executable contains. */
const PROJECTS = ['common', 'harness', 'server', 'main'];

export async function hostExecutable(named: string | undefined, context: TaskContext): Promise<AgentExecutable> {
  if (named !== undefined) return readExecutable(named);
  if (isSea()) return readExecutable(process.execPath);
  if (process.platform !== 'linux') {
    throw new UsageError(
      'the executable for the hosts can only be built on Linux: run npm run build:executable on a Linux host, and pass the result with --executable FILE',
    );
  }
  // A source checkout caches the executable until the code changes.
  if (modifiedMs('harness.tsbuildinfo') > 0) {
    const isCurrent =
      modifiedMs('etcdmark') > Math.max(...PROJECTS.map((project) => modifiedMs(`${project}.tsbuildinfo`)));
    if (!isCurrent) await build(compiledPath('etcdmark'), context);
    return readExecutable(compiledPath('etcdmark'));
  }
  // The directory of an installed package may belong to another user.
  using temp = makeTempDirectory(tmpdir());
  const file = join(temp.directory, 'etcdmark');
  await build(file, context);
  return await readExecutable(file);
}

async function build(file: string, { progress, signal }: TaskContext): Promise<void> {
  progress.update({ phase: 'building the executable for the hosts', elapsedS: 0 });
  const options = { reject: false, cleanup: false, cancelSignal: signal };
  const { failed, stderr } = await execa(
    process.execPath,
    [compiledPath('../deploy/build/executable.mjs'), file],
    options,
  );
  signal.throwIfAborted();
  if (!failed) return;
  const reason = /^\w*Error: (.*)/m.exec(stderr)?.[1] ?? stderr.trim().split('\n').at(-1);
  throw new OperationError(`cannot build the executable for the hosts: ${reason}`);
}

function compiledPath(compiled: string): string {
  return fileURLToPath(compiledEntry(compiled));
}

function modifiedMs(compiled: string): number {
  return statSync(compiledPath(compiled), { throwIfNoEntry: false })?.mtimeMs ?? 0;
}
