/**
 * `node deploy/build/executable.mjs [FILE]`: builds the standalone executable, for hosts without Node.js. The default is dist/etcdmark.
 *
 * Source: Node.js documentation, "Single executable applications".
 */
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

const at = (path) => fileURLToPath(new URL(`../../${path}`, import.meta.url));
const filesIn = (folder, end) => fs.readdirSync(at(folder)).filter((file) => file.endsWith(end));
const executable = resolve(process.argv[2] ?? at('dist/etcdmark'));

// The mark that Node looks for, from its documentation. A Node that is linked to libnode has it in the library.
const sentinelFuse = 'NODE_SEA_FUSE_fce680ab2cc467b6e072b8b5df1996b2';
if (!fs.readFileSync(process.execPath).includes(sentinelFuse)) {
  console.error(`${process.execPath} needs its own libraries, so it cannot be copied: use a Node.js from nodejs.org`);
  process.exit(1);
}
// The npm package has the bundles, but not the program that makes them.
if (fs.existsSync(at('deploy/build/bundle-executable.mjs'))) await import('./bundle-executable.mjs');

/** Returns the path of the addon that LMDB loads on this host. */
function findLmdbAddon() {
  const require = createRequire(import.meta.url);
  try {
    require('lmdb');
  } catch {
    // `fleet` needs no server, so it also works in an installation without optional packages.
    console.error('LMDB’s addon is not installed, so this executable cannot run the bundled server');
  }
  return Object.keys(require.cache).find((path) => /\/node_modules\/@?lmdb\/.*\.node$/.test(path));
}

const PROFILE_FOLDERS = ['profiles', 'profiles/gate'];
const profiles = PROFILE_FOLDERS.flatMap((name) => filesIn(name, '.yaml').map((file) => `${name}/${file}`));
const projectFiles = ['package.json', 'reports/templates/report.css', 'reports/templates/report.js', ...profiles];
const assets = {
  ...Object.fromEntries(projectFiles.map((file) => [file, at(file)])),
  LICENSES: at('dist/executable/LICENSES'),
  'lmdb.node': findLmdbAddon(),
};
const texts = JSON.parse(fs.readFileSync(at('dist/executable/code.json'), 'utf8'));

// Renamed at the end, so that an interrupted build leaves no plain Node under the name of etcdmark.
const folder = fs.mkdtempSync(join(dirname(executable), '.etcdmark-'));
try {
  for (const [name, text] of Object.entries(texts)) {
    assets[name] = join(folder, encodeURIComponent(name));
    fs.writeFileSync(assets[name], text);
  }
  // Node.js embeds the path of the main script, so it is relative.
  const config = { main: 'main.cjs', output: 'etcdmark', assets, disableExperimentalSEAWarning: true };
  fs.writeFileSync(join(folder, 'config.json'), JSON.stringify(config));
  execFileSync(process.execPath, ['--build-sea', 'config.json'], { cwd: folder, stdio: 'pipe' });
  fs.renameSync(join(folder, 'etcdmark'), executable);
} finally {
  fs.rmSync(folder, { recursive: true, force: true });
}
