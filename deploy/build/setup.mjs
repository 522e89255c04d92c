// Installs the packages and compiles the code, if something has changed since the last time.
// Written in JavaScript without packages, because it runs before anything is installed.
import { createHash } from 'node:crypto';
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { spawnSync } from 'node:child_process';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = join(dirname(fileURLToPath(import.meta.url)), '..', '..');
const stamp = join(root, 'node_modules', '.etcdmark-setup');

const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);
if (major < 26 || (major === 26 && minor < 10)) {
  console.error(`etcdmark needs Node.js 26.10 or newer, but this is ${process.versions.node}`);
  process.exit(1);
}

function run(command, args) {
  const result = spawnSync(command, args, { cwd: root, stdio: 'inherit', shell: process.platform === 'win32' });
  if (result.error) console.error(`${command}: ${result.error.message}`);
  if (result.status !== 0) process.exit(result.status ?? 1);
}

const lockFile = join(root, 'package-lock.json');
const wanted = createHash('sha256')
  .update(readFileSync(lockFile))
  .update(process.versions.modules)
  .update(process.platform + process.arch)
  .digest('hex');
const installed = existsSync(stamp) ? readFileSync(stamp, 'utf8') : '';
// TypeScript 7. The `typescript` package is version 6, whose JavaScript API the linters need.
const compiler = join(root, 'node_modules', '@typescript', 'native', 'bin', 'tsc');

// npm runs `prepare` after it has installed the packages itself. With --global or --omit=dev it leaves out the compiler.
const isPrepare = process.env.npm_lifecycle_event === 'prepare';
if (isPrepare && !existsSync(compiler) && existsSync(join(root, 'dist', 'main.js'))) process.exit(0);

if (!existsSync(compiler) || (installed !== wanted && !isPrepare)) {
  console.error('etcdmark: installing packages, which takes about a minute the first time');
  // The calling npm passes on its own options, and NODE_ENV=production omits the compiler. Scripts would run this file again.
  const here = ['--no-global', '--no-dry-run', '--prefix=.', '--include=dev', '--ignore-scripts'];
  run('npm', ['ci', ...here, '--no-audit', '--no-fund', '--loglevel=error']);
  writeFileSync(stamp, wanted);
}
if (!existsSync(join(root, 'dist', 'main.js'))) console.error('etcdmark: compiling');
// `npm run lint` checks the types.
run(process.execPath, [compiler, '-b', 'src', '--noCheck']);

const changedMs = (path) => statSync(join(root, 'dist', path), { throwIfNoEntry: false })?.mtimeMs ?? 0;
const compiledMs = Math.max(...['common', 'server', 'harness'].map((part) => changedMs(`${part}.tsbuildinfo`)));
// This file is the last that the bundler writes.
if (changedMs('bundle/server/LICENSES') <= compiledMs) {
  run(process.execPath, [join(root, 'deploy', 'build', 'bundle.mjs')]);
}
if (isPrepare) run(process.execPath, [join(root, 'deploy', 'build', 'bundle-executable.mjs')]);
// The kernel would write the new files back half a minute later, in the middle of the probe.
if (process.env.npm_lifecycle_event === 'start') spawnSync('sync', ['-f', root], { timeout: 120_000 });
