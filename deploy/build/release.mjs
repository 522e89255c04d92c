/**
 * `npm run build:release -- [DIRECTORY]`: builds the files that a release offers, by default in dist/release/. They are the npm
 * tarball, the compressed executable for this host's CPU architecture, and a checksum file for each.
 */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { create } from 'tar';

const at = (path) => fileURLToPath(new URL(`../../${path}`, import.meta.url));
const { name, version } = JSON.parse(fs.readFileSync(at('package.json'), 'utf8'));
const directory = resolve(process.argv[2] ?? at('dist/release'));
const run = (file, args) => execFileSync(file, args, { cwd: at(''), stdio: ['ignore', 'ignore', 'inherit'] });

/** The executable contains Node.js, so its license must go with it. Some installations of Node.js leave that file out. */
function findNodeLicense() {
  if (process.env.NODE_LICENSE) return process.env.NODE_LICENSE;
  const prefix = dirname(dirname(fs.realpathSync(process.execPath)));
  const paths = ['LICENSE', 'share/doc/nodejs/LICENSE'].map((path) => join(prefix, path));
  const found = paths.find((path) => fs.existsSync(path));
  if (found === undefined) {
    throw new Error(
      `found no license of Node.js in ${prefix}: set NODE_LICENSE to the LICENSE file of Node.js ${process.versions.node}`,
    );
  }
  return found;
}

async function packExecutable(archive) {
  const staging = fs.mkdtempSync(join(tmpdir(), 'etcdmark-release-'));
  try {
    run(process.execPath, [at('deploy/build/executable.mjs'), join(staging, name)]);
    // This loads LMDB's addon, without which the executable is still built.
    run(join(staging, name), ['serve', '--version']);
    const licenses = [
      ['etcdmark', at('LICENSE')],
      ['Node.js', findNodeLicense()],
    ].map(([owner, path]) => `== ${owner} ==\n\n${fs.readFileSync(path, 'utf8')}`);
    licenses.push(fs.readFileSync(at('dist/executable/LICENSES'), 'utf8'));
    fs.writeFileSync(join(staging, 'etcdmark.LICENSES'), licenses.join('\n'));
    await create({ file: archive, cwd: staging, gzip: { level: 9 }, portable: true }, fs.readdirSync(staging));
  } finally {
    fs.rmSync(staging, { recursive: true, force: true });
  }
}

const tarball = `${name}-${version}.tgz`;
const archive = `${name}-${version}-${process.platform}-${process.arch}.tar.gz`;
fs.mkdirSync(directory, { recursive: true });
run('npm', ['pack', '--loglevel=error', '--pack-destination', directory]);
await packExecutable(join(directory, archive));
for (const file of [tarball, archive]) {
  const bytes = fs.readFileSync(join(directory, file));
  fs.writeFileSync(join(directory, `${file}.sha256`), `${createHash('sha256').update(bytes).digest('hex')}  ${file}\n`);
  console.log(`${join(directory, file)}  ${(bytes.length / 1e6).toFixed(1)} MB`);
}
