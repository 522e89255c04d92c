/**
 * Builds real etcds, for tests that compare the bundled server with them, etcd's own load tool, and the HTTP/2 conformance suite:
 *
 *     npm run peers [-- VERSION|load-tool|h2spec|REGRESSED...]
 *
 * REGRESSED is a name in regressed.mjs.
 * The result is in dist/peers/. Needs Go and access to a Go module proxy. What exists already is skipped, and what was
 * built before is copied from etcdmark-peers/ in the user's cache directory.
 */
import { execFileSync } from 'node:child_process';
import { createHash, randomUUID } from 'node:crypto';
import {
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath, URL } from 'node:url';
import { isVersion, PEERS_FOLDER, VERSIONS } from './peers.mjs';
import { REGRESSED, REGRESSED_VERSION } from './regressed.mjs';

const MAIN = fileURLToPath(new URL('main.go', import.meta.url));
const CACHE = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'etcdmark-peers');
/** The programs and the Go packages that they are built from. etcd itself is main.go. */
const PROGRAMS = { etcd: '.', etcdctl: 'go.etcd.io/etcd/etcdctl/v3', etcdutl: 'go.etcd.io/etcd/etcdutl/v3' };
const SERVER = 'go.etcd.io/etcd/server/v3';
const MODULES = ['server', 'etcdctl', 'etcdutl'].map((name) => `go.etcd.io/etcd/${name}/v3`);

/** The module and the programs of each tool. The load tool works with every version of the server. */
const TOOLS = new Map([
  ['load-tool', [['go.etcd.io/etcd/v3@v3.7.3'], { benchmark: 'go.etcd.io/etcd/v3/tools/benchmark' }]],
  [
    'h2spec',
    [
      ['github.com/summerwind/h2spec@v2.2.1+incompatible', 'golang.org/x/net@v0.65.0'],
      { h2spec: 'github.com/summerwind/h2spec/cmd/h2spec' },
    ],
  ],
]);
const NAMED = new Map([
  ...TOOLS,
  ...[...REGRESSED].map(([name, patch]) => [name, [modulesOf(REGRESSED_VERSION), { etcd: '.' }, patch]]),
]);

const asked = process.argv.slice(2);
const wanted = asked.length > 0 ? asked : [...VERSIONS, ...TOOLS.keys()];
const wrong = wanted.find((name) => !NAMED.has(name) && !isVersion(name));
if (wrong !== undefined)
  fail(`'${wrong}' is neither a version of etcd, such as ${VERSIONS[0]}, nor one of ${[...NAMED.keys()].join(', ')}`);
for (const name of wanted) {
  const parts = NAMED.get(name) ?? [modulesOf(name), PROGRAMS];
  const folder = join(PEERS_FOLDER, name);
  const title = TOOLS.has(name) ? name : `etcd ${name}`;
  if (!existsSync(folder)) {
    const recipe = JSON.stringify([...parts, readFileSync(MAIN, 'utf8'), process.platform, process.arch]);
    const cached = join(CACHE, `${name}-${createHash('sha256').update(recipe).digest('hex').slice(0, 12)}`);
    if (existsSync(cached)) copyWhole(cached, folder);
    else {
      build(title, parts, folder);
      keep(folder, cached);
    }
  }
  console.log(`${title}: ${folder}`);
}

function modulesOf(version) {
  return MODULES.map((module) => `${module}@v${version}`);
}

function build(title, [modules, programs, patch], folder) {
  const work = mkdtempSync(join(tmpdir(), 'etcdmark-peer-'));
  const go = (...args) =>
    execFileSync('go', args, {
      cwd: work,
      stdio: ['ignore', 'pipe', 'pipe'],
      encoding: 'utf8',
      // The build is faster without debug information, and with less garbage collection in the compiler.
      env: { ...process.env, GOFLAGS: '-mod=mod -ldflags=-w', GOGC: '400' },
    });
  let problem;
  try {
    copyFileSync(MAIN, join(work, 'main.go'));
    go('mod', 'init', 'peer');
    go('get', ...modules);
    if (patch !== undefined) {
      copyPatched(JSON.parse(go('mod', 'download', '-json', SERVER)).Dir, join(work, 'server'), patch);
      go('mod', 'edit', `-replace=${SERVER}=./server`);
    }
    for (const [program, from] of Object.entries(programs)) go('build', '-o', join('built', program), from);
    copyWhole(join(work, 'built'), folder);
  } catch (error) {
    problem =
      error.code === 'ENOENT' ? 'Go is not installed' : error.stderr?.trim().split('\n').at(-1) || error.message;
  }
  rmSync(work, { recursive: true, force: true });
  if (problem !== undefined) fail(`cannot build ${title}: ${problem}`);
}

function copyPatched(from, to, { file, edits }) {
  // The module cache is read-only.
  execFileSync('cp', ['-R', '--no-preserve=mode', from, to]);
  let text = readFileSync(join(to, file), 'utf8');
  for (const [before, after] of edits) {
    if (text.split(before).length !== 2) throw new Error(`${file} does not contain "${before}" exactly once`);
    text = text.replace(before, after);
  }
  writeFileSync(join(to, file), text);
}

/** The cache only saves time, so one that cannot be written is no error. */
function keep(folder, cached) {
  try {
    copyWhole(folder, cached);
  } catch (error) {
    console.error(`cannot cache ${folder}: ${error.message}`);
  }
}

/** Renames at the end, so that an interrupted copy leaves no incomplete folder. */
function copyWhole(from, to) {
  mkdirSync(dirname(to), { recursive: true });
  // Several checkouts can fill the cache at once.
  const part = `${to}.${randomUUID()}.part`;
  try {
    cpSync(from, part, { recursive: true });
    renameSync(part, to);
  } finally {
    rmSync(part, { recursive: true, force: true });
  }
}

function fail(message) {
  console.error(message);
  process.exit(1);
}
