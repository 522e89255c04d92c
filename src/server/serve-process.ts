/**
 * The entry point that the harness starts for each member. It runs the server bundle from `deploy/build/bundle.mjs`,
 * with V8 bytecode cached by an earlier run. That script also converts this file to CommonJS, which Node.js loads
 * faster than ES modules. Together, these cut a member's startup time by 20%.
 */
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { Script } from 'node:vm';
import type * as Server from './serve.ts';

/** These paths are relative to dist/bundle/server, where this file runs. */
const SERVER = new URL('serve.cjs', import.meta.url);
const COMPILED = new URL('../../', import.meta.url);
const CHECKSUM_BYTES = 20;

void loadServer()
  .then(({ main }) => main())
  .then((code) => (process.exitCode = code));

/** Loads the server bundle, or the tsc output if that is newer, for example during `npm run dev`. */
async function loadServer(): Promise<typeof Server> {
  const compiledMs = ['common', 'server'].map((part) => changedMs(new URL(`${part}.tsbuildinfo`, COMPILED)));
  if (changedMs(SERVER) > Math.max(...compiledMs)) return runScript(SERVER) as typeof Server;
  return (await import(new URL('server/serve.js', COMPILED).href)) as typeof Server;
}

/** When a file was changed. 0 if it does not exist: the published package has no build information. */
function changedMs(file: URL): number {
  return statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0;
}

/** Returns the exports of a CommonJS file that uses `importMeta` in place of `import.meta`. */
function runScript(url: URL): unknown {
  const filename = fileURLToPath(url);
  const bytecodeFile = `${filename}.bytecode`;
  const code = `(function (require, exports, importMeta) {${readFileSync(filename, 'utf8')}\n})`;
  const cachedData = readBytecode(bytecodeFile, code);
  const script = new Script(code, { filename, cachedData });
  const run = script.runInThisContext() as (require: NodeJS.Require, exports: object, importMeta: object) => void;
  const require = createRequire(url);
  const exports = {};
  run(require, exports, { url: url.href, resolve: (name: string) => pathToFileURL(require.resolve(name)).href });
  // V8 rejects the bytecode of another version or with other flags.
  if (cachedData === undefined || script.cachedDataRejected === true) storeBytecode(bytecodeFile, code, script);
  return exports;
}

/**
 * Returns the cached bytecode, or undefined if it is missing, corrupt or stale. V8 would run bad bytecode, and crash or
 * misbehave.
 */
function readBytecode(file: string, code: string): Buffer | undefined {
  if (!existsSync(file)) return undefined;
  const stored = readFileSync(file);
  const bytecode = stored.subarray(0, -CHECKSUM_BYTES);
  return checksum(code, bytecode).equals(stored.subarray(-CHECKSUM_BYTES)) ? bytecode : undefined;
}

function storeBytecode(file: string, code: string, script: Script): void {
  const bytecode = script.createCachedData();
  const unfinished = `${file}.${process.pid}`;
  try {
    writeFileSync(unfinished, Buffer.concat([bytecode, checksum(code, bytecode)]));
    renameSync(unfinished, file);
  } catch {
    // The program may be installed where this user cannot write. It then always starts without bytecode.
  }
}

function checksum(code: string, bytecode: Buffer): Buffer {
  return createHash('sha1').update(code).update(bytecode).digest();
}
