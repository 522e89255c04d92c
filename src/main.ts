#!/usr/bin/env node
/** The program: `serve` goes to the server, every other command to the harness. Each loads only its own code. */
import { bundledEntry, unbundledEntry } from './common/platform/bundled.ts';
import { nodeVersionError } from './common/platform/node-version.ts';
import type * as Harness from './harness/cli/own-process.ts';

const versionError = nodeVersionError();
if (versionError !== undefined) {
  console.error(versionError);
  const { BISECT, isBisecting } = await import('./harness/cli/bisect.ts');
  process.exit(isBisecting(process.argv) ? BISECT.abort : 1);
}

// Only the compiled files have source maps, which give stack traces their source files and lines.
const isDebug = process.argv.includes('--debug');
if (isDebug) process.setSourceMapsEnabled(true);
const load = (compiled: string): Promise<unknown> => import((isDebug ? unbundledEntry : bundledEntry)(compiled).href);

if (process.argv[2] === 'serve') await load('server/serve-process.js');
else await ((await load('harness/cli/own-process.js')) as typeof Harness).runAsProcess();
