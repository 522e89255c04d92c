/** Joins the code of the executable file in dist/executable/. The npm package has the result, so that it needs no bundler. */
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { rolldown } from 'rolldown';
import { COMMONJS_OPTIONS } from './commonjs.mjs';
import { readLicenses } from './licenses.mjs';

const at = (path) => fileURLToPath(new URL(`../../${path}`, import.meta.url));
/** Threads start from these files. */
const THREADS = [
  'harness/cluster/link-worker.js',
  'harness/host/control-worker.js',
  'harness/probe/load/load-worker.js',
  'harness/runner/worker/pacer-worker.js',
];

const chunks = [];
for (const thread of THREADS) write(thread, await bundle(thread, 'es'));
write('main.cjs', await bundle('harness/cli/executable-main.js', 'cjs'));
write('LICENSES', `${readLicenses(chunks)}\n${readFileSync(at('dist/harness/vendor/LICENSES'), 'utf8')}`);

/** Replaces the file atomically, because several commands can build an executable at once. */
function write(name, content) {
  const file = at(`dist/executable/${name}`);
  const unfinished = at(`dist/executable.${process.pid}`);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(unfinished, content);
  renameSync(unfinished, file);
}

async function bundle(entry, format) {
  const input = at(`dist/${entry}`);
  const options = format === 'cjs' && COMMONJS_OPTIONS;
  const build = await rolldown({ input, platform: 'node', ...options, checks: { eval: false } });
  const { output } = await build.generate({ format, codeSplitting: false, comments: { jsdoc: false } });
  chunks.push(...output);
  return output[0].code;
}
