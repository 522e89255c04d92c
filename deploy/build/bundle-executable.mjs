/** Joins the code of the executable file in dist/executable/. The npm package has the result, so that it needs no bundler. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { brotliCompressSync, constants } from 'node:zlib';
import { rolldown } from 'rolldown';

const at = (path) => fileURLToPath(new URL(`../../${path}`, import.meta.url));
/** Threads start from these files. */
const THREADS = [
  'harness/cluster/link-worker.js',
  'harness/host/control-worker.js',
  'harness/probe/load/load-worker.js',
  'harness/runner/worker/pacer-worker.js',
];

rmSync(at('dist/executable'), { recursive: true, force: true });
await bundle('harness/cli/executable-main.js', 'main.cjs', 'cjs');
for (const thread of THREADS) await bundle(thread, thread, 'es');
// These two are needed only to build an executable, and would take a tenth of an install.
writeCompressed('dist/executable/main.cjs', 'main.cjs');
rmSync(at('dist/executable/main.cjs'));
writeCompressed('node_modules/postject/dist/api.js', 'postject.cjs');
writeFileSync(at('dist/executable/postject.LICENSE'), readFileSync(at('node_modules/postject/LICENSE')));

function writeCompressed(path, name) {
  // The default quality takes half a minute.
  const params = { [constants.BROTLI_PARAM_QUALITY]: 6 };
  writeFileSync(at(`dist/executable/${name}.br`), brotliCompressSync(readFileSync(at(path)), { params }));
}

async function bundle(entry, file, format) {
  // Vega's version for Node waits for an optional package, which a CommonJS file cannot do. Charts are drawn without a canvas.
  const resolve = { alias: { 'vega-canvas': at('node_modules/vega-canvas/build/vega-canvas.browser.js') } };
  // yargs names import.meta.resolve, which CommonJS lacks, for a kind of configuration file that etcdmark does not use.
  const transform = { define: format === 'cjs' ? { 'import.meta.resolve': 'require.resolve' } : {} };
  const input = at(`dist/${entry}`);
  const build = await rolldown({ input, platform: 'node', resolve, transform, checks: { eval: false } });
  await build.write({ file: at(`dist/executable/${file}`), format, codeSplitting: false, minify: true });
}
