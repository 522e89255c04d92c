/**
 * Joins the compiled files, so that commands and members start faster: a few files for each command, and one for a load generator and every thread of
 * the server. `deploy/build/setup.mjs` runs it after a change. If the result is missing or older than the compiled files, those are used.
 */
import { rmSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { rolldown } from 'rolldown';
import './vendor.mjs';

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
    handler: (code) =>
      code.replaceAll(/eval\('(require\("zlib"\)\.\w+)'\)/g, '$1').replaceAll('require("pako")', 'undefined'),
  },
};

rmSync(at('bundle'), { recursive: true, force: true });
const harness = await rolldown({
  input: [at('harness/cli/own-process.js'), at('harness/runner/worker/load-process.js')],
  platform: 'node',
  // yargs finds files relative to its own. Vega tries to load canvas, which is optional. The others are rarely or never loaded.
  external: ['yargs', 'canvas', 'undici', 'yauzl', '@grpc/proto-loader'],
  plugins: [histogramsWithNativeZlib],
  checks: { eval: false },
});
// Function names are kept, so that the stack traces of --debug can be read.
await harness.write({
  dir: at('bundle/harness'),
  comments: { jsdoc: false },
  minify: { mangle: { keepNames: true }, compress: false },
});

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
