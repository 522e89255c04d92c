import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, it } from 'vitest';
import { compiledEntry } from '../../../src/common/platform/process.ts';

/** Runs `body` in a process and returns its exit code and signal. */
async function endOf(body: string): Promise<unknown[]> {
  const source = `import { hardExit } from '${compiledEntry('common/platform/process.js').href}';\n${body}`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', source], {
    stdio: ['pipe', 'ignore', 'inherit'],
  });
  const end: unknown[] = await once(child, 'exit');
  child.stdin.end();
  return end;
}

it('hardExit exits with the given code despite open handles', async () => {
  expect(await endOf('setInterval(() => undefined, 1000); hardExit(7);')).toEqual([7, null]);
});

it('hardExit kills the process if a thread is stuck in a system call', async () => {
  // The thread waits for a program that waits for input, until this test ends it.
  const stuck = `
    import { Worker } from 'node:worker_threads';
    const code = \`
      import { execSync } from 'node:child_process';
      import { parentPort } from 'node:worker_threads';
      parentPort.postMessage(0);
      execSync('cat', { stdio: 'inherit' });\`;
    new Worker(code, { eval: true }).once('message', () => setTimeout(() => hardExit(7), 100));`;
  expect(await endOf(stuck)).toEqual([null, 'SIGKILL']);
});
