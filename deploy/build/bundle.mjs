/**
 * Joins the compiled files, so that commands and members start faster: a few files for each command, and one for a load generator and every thread of
 * the server. `deploy/build/setup.mjs` runs it after a change. If the result is missing or older than the compiled files, those are used.
 */
import { rmSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { rolldown } from 'rolldown';

const at = (path) => fileURLToPath(new URL(`../../dist/${path}`, import.meta.url));
/** The program is last, because its file says that the bundle is complete. */
const THREADS = [
  'server/auth/password-worker',
  'server/disk/backend/backup-worker',
  'server/disk/backend/lmdb-writer',
  'server/disk/wal/log-worker',
  'server/serve',
  'server/serve-process',
];
/** Made into CommonJS files, which start faster than modules (src/server/serve-process.ts). */
const SCRIPTS = new Set(['server/serve', 'server/serve-process']);

/** LMDB finds its binary relative to its own files. */
const lmdbFromItsPackage = {
  name: 'lmdb-from-its-package',
  transform: {
    filter: { id: /node_modules\/lmdb\// },
    handler: (code) => code.replaceAll('import.meta.url', "import.meta.resolve('lmdb')"),
  },
};

/** hdr-histogram-js hides its `require` of zlib in an `eval`. That fails in a module, and it falls back to a slower zlib in JavaScript. */
const histogramsWithNativeZlib = {
  name: 'histograms-with-native-zlib',
  transform: {
    filter: { id: /node_modules\/hdr-histogram-js\// },
    handler: (code) => code.replaceAll(/eval\('(require\("zlib"\)\.\w+)'\)/g, '$1'),
  },
};

// stdlib is only a development dependency, so its code replaces the compiled file that imports it.
const SPECIAL_FUNCTIONS = 'harness/results/stats/special-functions';
const stdlib = await rolldown({ input: at(`../src/${SPECIAL_FUNCTIONS}.ts`), platform: 'node', tsconfig: false });
await stdlib.write({ file: at(`${SPECIAL_FUNCTIONS}.js`), comments: false });

rmSync(at('bundle'), { recursive: true, force: true });
for (const program of ['harness/cli/own-process.js', 'harness/runner/worker/load-process.js']) {
  const build = await rolldown({
    input: at(program),
    platform: 'node',
    // yargs finds files relative to its own. Vega tries to load canvas, which is optional. The others are rarely needed.
    external: ['yargs', 'canvas', 'undici', 'yauzl', 'tar'],
    plugins: [histogramsWithNativeZlib],
    checks: { eval: false },
  });
  // Not minified, so that the stack traces of --debug can be read.
  await build.write({ dir: at('bundle/harness'), codeSplitting: program.includes('cli'), comments: { jsdoc: false } });
}

for (const thread of THREADS) {
  const isScript = SCRIPTS.has(thread);
  const build = await rolldown({
    input: at(`${thread}.js`),
    platform: 'node',
    plugins: [lmdbFromItsPackage],
    checks: { eval: false },
    transform: { define: { IS_BUNDLE: 'true', ...(thread === 'server/serve' && { 'import.meta': 'importMeta' }) } },
  });
  // As deep as the compiled files, because they find others relative to themselves.
  const output = { dir: at('bundle/server'), minify: true };
  await build.write(
    isScript
      ? { ...output, format: 'cjs', entryFileNames: '[name].cjs', chunkFileNames: '[name].cjs' }
      : { ...output, format: 'esm', entryFileNames: '[name].js' },
  );
}
