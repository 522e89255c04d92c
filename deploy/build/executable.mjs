/**
 * `node deploy/build/executable.mjs [FILE]`: makes one file with Node inside, for machines without Node. The default is dist/etcdmark.
 *
 * Source: Node.js documentation, "Single executable applications".
 */
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { inject } from 'postject';

const at = (path) => fileURLToPath(new URL(`../../${path}`, import.meta.url));
const filesIn = (folder, end) => fs.readdirSync(at(folder), { recursive: true }).filter((file) => file.endsWith(end));
const executable = process.argv[2] ?? at('dist/etcdmark');

// The mark that Node looks for, from its documentation. A Node that is linked to libnode has it in the library.
const sentinelFuse = 'NODE_SEA_FUSE_fce680ab2cc467b6e072b8b5df1996b2';
const node = fs.readFileSync(process.execPath);
if (!node.includes(sentinelFuse)) {
  console.error(`${process.execPath} needs its own libraries, so it cannot be copied: use a Node.js from nodejs.org`);
  process.exit(1);
}
// The npm package has the bundles, but not the program that makes them.
if (fs.existsSync(at('deploy/build/bundle-executable.mjs'))) await import('./bundle-executable.mjs');

const PROFILE_FOLDERS = ['profiles', 'profiles/gate'];
const profiles = PROFILE_FOLDERS.flatMap((name) => filesIn(name, '.yaml').map((file) => `${name}/${file}`));
const assets = Object.fromEntries([
  ...['package.json', 'reports/templates/report.css', 'reports/templates/report.js', ...profiles].map((file) => [
    file,
    at(file),
  ]),
  ['LICENSES', at('dist/executable/LICENSES')],
  ...filesIn('dist/executable', '.js').map((thread) => [thread, at(`dist/executable/${thread}`)]),
]);

// Renamed at the end, so that an interrupted build leaves no plain Node under the name of etcdmark.
const folder = fs.mkdtempSync(join(dirname(executable), '.etcdmark-'));
try {
  const [config, blob, file] = ['config.json', 'blob', 'etcdmark'].map((name) => join(folder, name));
  // Node 20 cannot list the assets, so a folder is an asset with the names of its files.
  for (const name of PROFILE_FOLDERS) {
    assets[name] = join(folder, name.replace('/', '-'));
    fs.writeFileSync(assets[name], filesIn(name, '.yaml').join('\n'));
  }
  const main = at('dist/executable/main.cjs');
  fs.writeFileSync(config, JSON.stringify({ main, output: blob, assets, disableExperimentalSEAWarning: true }));
  execFileSync(process.execPath, ['--experimental-sea-config', config], { stdio: 'pipe' });
  fs.writeFileSync(file, node, { mode: 0o755 });
  await inject(file, 'NODE_SEA_BLOB', fs.readFileSync(blob), { sentinelFuse });
  fs.renameSync(file, executable);
} finally {
  fs.rmSync(folder, { recursive: true, force: true });
}
