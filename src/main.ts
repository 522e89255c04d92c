#!/usr/bin/env node
/** The program: `serve` goes to the server, every other command to the harness. Each loads only its own code. */
import { existsSync } from 'node:fs';
import type * as Harness from './harness/cli/own-process.ts';

if (process.argv[2] === 'serve') await runServer();
else await runHarness();

async function runHarness(): Promise<void> {
  const { bundledEntry } = await import('./common/platform/bundled.ts');
  const { runAsProcess } = (await import(bundledEntry('harness/cli/own-process.js').href)) as typeof Harness;
  await runAsProcess();
}

async function runServer(): Promise<void> {
  const program = new URL('../dist/bundle/server/serve-process.cjs', import.meta.url);
  if (existsSync(program)) await import(program.href);
  else process.exitCode = await (await import('./server/serve.ts')).main();
}
