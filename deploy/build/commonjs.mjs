/** The bundler options that let the harness's dependencies run as CommonJS. */
import { fileURLToPath } from 'node:url';

const withoutCanvas = new URL('../../node_modules/vega-canvas/build/vega-canvas.browser.js', import.meta.url);

export const COMMONJS_OPTIONS = {
  // Vega's version for Node waits for an optional package, which a CommonJS file cannot do. Charts are drawn without a canvas.
  resolve: { alias: { 'vega-canvas': fileURLToPath(withoutCanvas) } },
  // yargs names import.meta.resolve, which CommonJS lacks, for a kind of configuration file that etcdmark does not use.
  transform: { define: { 'import.meta.resolve': 'require.resolve' } },
  // hdr-histogram-js finds zlib by evaluating a `require`, which a CommonJS file has.
  checks: { eval: false },
};

export const COMMONJS_OUTPUT = { format: 'cjs', dynamicImportInCjs: false, strict: true };

/** An import from an index file then loads only the module that has the name. */
export const HARNESS_TREESHAKE = { moduleSideEffects: [{ test: /\/dist\/(common|harness)\//, sideEffects: false }] };
