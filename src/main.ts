#!/usr/bin/env node
/** The program: `serve` goes to the server, every other command to the harness. Each loads only its own code. */
import { existsSync, statSync } from 'node:fs';
import type * as Harness from './harness/cli/own-process.ts';

if (process.argv[2] === 'serve') await runServer();
else await (await loadHarness()).runAsProcess();

/** The one file from `src/bundle.mjs`, unless the compiled files are newer, as during `npm run dev`. */
function loadHarness(): Promise<typeof Harness> {
  const urlOf = (path: string): URL => new URL(path, import.meta.url);
  const changedMs = (path: string): number => statSync(urlOf(path), { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const bundle = 'bundle/harness/own-process.js';
  const isFresh = changedMs(bundle) > Math.max(changedMs('common.tsbuildinfo'), changedMs('harness.tsbuildinfo'));
  return isFresh ? (import(urlOf(bundle).href) as Promise<typeof Harness>) : import('./harness/cli/own-process.ts');
}

async function runServer(): Promise<void> {
  const program = new URL('../dist/bundle/server/serve-process.cjs', import.meta.url);
  if (existsSync(program)) await import(program.href);
  else process.exitCode = await (await import('./server/serve.ts')).main();
}
