/**
 * Bundles the code of the standalone executable into dist/executable/. The npm package has the result, so that it needs no bundler.
 * src/standalone/modules.ts loads these modules.
 */
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { rolldown } from 'rolldown';
import { COMMONJS_OPTIONS, COMMONJS_OUTPUT, HARNESS_TREESHAKE } from './commonjs.mjs';
import { ENTRIES } from './entries.mjs';
import { readLicenses } from './licenses.mjs';

const at = (path) => fileURLToPath(new URL(`../../${path}`, import.meta.url));

/** The packages that the code loads through `createRequire`, which a bundler does not follow. */
const REQUIRED_PACKAGES = ['yaml', '@peculiar/asn1-schema', '@peculiar/asn1-x509'];

/** The C libraries that are compiled into LMDB's addon. */
const ADDON_LICENSES = {
  liblmdb: ['lmdb/libraries/liblmdb/COPYRIGHT', 'lmdb/libraries/liblmdb/LICENSE'],
  LZ4: ['lz4/lib/LICENSE'],
};

const modules = await bundle(
  {
    ...COMMONJS_OPTIONS,
    input: Object.fromEntries([
      ...ENTRIES.map((entry) => [entry, at(`dist/${entry}.js`)]),
      ...REQUIRED_PACKAGES.map((name) => [`packages/${name}`, name]),
    ]),
    resolve: {
      alias: {
        ...COMMONJS_OPTIONS.resolve.alias,
        'node-gyp-build-optional-packages': at('dist/standalone/lmdb-addon.js'),
      },
    },
    // Never loaded: gRPC's channelz, and the optional addon of msgpackr, which LMDB imports but the server does not use.
    external: ['@grpc/proto-loader', 'msgpackr-extract'],
    treeshake: HARNESS_TREESHAKE,
  },
  COMMONJS_OUTPUT,
);
const [main] = await bundle({ input: at('dist/standalone/main.js') }, { format: 'cjs' });
const [thread] = await bundle({ input: at('dist/standalone/thread.js') }, { format: 'es' });

const code = {
  'main.cjs': main.code,
  'thread.mjs': thread.code,
  ...Object.fromEntries(modules.map((chunk) => [`modules/${chunk.fileName}`, chunk.code])),
};
write('code.json', JSON.stringify(code));
const licenses = [
  readLicenses(modules),
  readFileSync(at('dist/harness/base/vendor/LICENSES'), 'utf8'),
  ...Object.entries(ADDON_LICENSES).map(([name, files]) => {
    const texts = files.map((file) => readFileSync(at(`node_modules/lmdb/dependencies/${file}`), 'utf8'));
    return `== ${name} ==\n\n${texts.join('\n').trim()}\n`;
  }),
];
write('LICENSES', licenses.join('\n'));

async function bundle(input, output) {
  const build = await rolldown({ platform: 'node', cwd: at(''), ...input });
  return (await build.generate({ ...output, comments: { jsdoc: false } })).output;
}

/** Replaces the file atomically, because several commands can build an executable at once. */
function write(name, content) {
  const unfinished = at(`dist/executable.${process.pid}`);
  mkdirSync(at('dist/executable'), { recursive: true });
  writeFileSync(unfinished, content);
  renameSync(unfinished, at(`dist/executable/${name}`));
}
