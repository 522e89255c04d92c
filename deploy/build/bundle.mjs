/**
 * Joins the compiled files, so that commands and members start faster. `deploy/build/setup.mjs` runs it after a change. If the result is
 * missing or older than the compiled files, those are used.
 */
import { rmSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { rolldown } from 'rolldown';
import { COMMONJS_OPTIONS, COMMONJS_OUTPUT, HARNESS_TREESHAKE } from './commonjs.mjs';
import { ENTRIES } from './entries.mjs';
import { readLicenses } from './licenses.mjs';

const at = (path) => fileURLToPath(new URL(`../../${path}`, import.meta.url));

/** Each directory is as deep as the compiled files, because they find others relative to themselves. */
async function bundle(program, entries, { type, ...options }) {
  const directory = at(`dist/bundle/${program}`);
  const input = entries.filter((entry) => entry.startsWith(`${program}/`)).map((entry) => at(`dist/${entry}.js`));
  const build = await rolldown({ input, platform: 'node', ...options });
  const format = type === 'commonjs' ? COMMONJS_OUTPUT : {};
  const { output } = await build.write({ dir: directory, ...format, comments: { jsdoc: false } });
  writeFileSync(`${directory}/package.json`, JSON.stringify({ type }));
  writeFileSync(`${directory}/LICENSES`, readLicenses(output));
}

// stdlib is only a development dependency, so its bundle replaces the compiled file.
const stdlib = await rolldown({ input: at('src/harness/base/vendor/stdlib.ts'), platform: 'node', tsconfig: false });
const { output } = await stdlib.write({ file: at('dist/harness/base/vendor/stdlib.js'), comments: false });
writeFileSync(at('dist/harness/base/vendor/LICENSES'), readLicenses(output));

rmSync(at('dist/bundle'), { recursive: true, force: true });
// The harness's threads start from the compiled files.
const processes = ENTRIES.filter((entry) => entry.endsWith('-process'));
await bundle('harness', processes, {
  // Node.js opens all parts of an ES module at once, which can exceed a low open file limit. CommonJS also loads faster.
  type: 'commonjs',
  ...COMMONJS_OPTIONS,
  // These are rarely or never loaded.
  external: ['undici', 'yauzl', '@grpc/proto-loader'],
  treeshake: HARNESS_TREESHAKE,
});
// LMDB finds its binary relative to its own files.
await bundle('server', ENTRIES, { type: 'module', external: ['lmdb'], transform: { define: { IS_BUNDLE: 'true' } } });
