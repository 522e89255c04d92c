/**
 * Builds real etcds, for tests that compare the bundled server with them, etcd's own load tool, and the HTTP/2 conformance suite:
 *
 *     npm run peers [-- VERSION|load-tool|h2spec...]
 *
 * The result is in dist/peers/. Needs Go and access to a Go module proxy. What exists already is skipped.
 */
import { execFileSync } from 'node:child_process';
import { copyFileSync, cpSync, existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, URL } from 'node:url';
import { isVersion, PEERS_FOLDER, VERSIONS } from './peers.mjs';

const MAIN = fileURLToPath(new URL('main.go', import.meta.url));
/** The programs and the Go packages that they are built from. etcd itself is main.go. */
const PROGRAMS = { etcd: '.', etcdctl: 'go.etcd.io/etcd/etcdctl/v3', etcdutl: 'go.etcd.io/etcd/etcdutl/v3' };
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

const asked = process.argv.slice(2);
const wanted = asked.length > 0 ? asked : [...VERSIONS, ...TOOLS.keys()];
const wrong = wanted.find((name) => !TOOLS.has(name) && !isVersion(name));
if (wrong !== undefined)
  fail(`'${wrong}' is neither a version of etcd, such as ${VERSIONS[0]}, nor ${[...TOOLS.keys()].join(' or ')}`);
try {
  execFileSync('go', ['version'], { stdio: 'ignore' });
} catch {
  fail('Go is not installed');
}
for (const name of wanted) {
  if (TOOLS.has(name)) build(name, ...TOOLS.get(name));
  else
    build(
      name,
      MODULES.map((module) => `${module}@v${name}`),
      PROGRAMS,
    );
}

function build(name, modules, programs) {
  const folder = join(PEERS_FOLDER, name);
  const title = TOOLS.has(name) ? name : `etcd ${name}`;
  if (existsSync(folder)) {
    console.log(`${title}: ${folder}`);
    return;
  }
  const work = mkdtempSync(join(tmpdir(), 'etcdmark-peer-'));
  const go = (...args) =>
    execFileSync('go', args, {
      cwd: work,
      stdio: ['ignore', 'ignore', 'pipe'],
      encoding: 'utf8',
      // The build is faster without debug information, and with less garbage collection in the compiler.
      env: { ...process.env, GOFLAGS: '-mod=mod -ldflags=-w', GOGC: '400' },
    });
  try {
    copyFileSync(MAIN, join(work, 'main.go'));
    go('mod', 'init', 'peer');
    go('get', ...modules);
    for (const [program, from] of Object.entries(programs)) go('build', '-o', join('built', program), from);
    mkdirSync(PEERS_FOLDER, { recursive: true });
    // Copied, because the temporary directory can be on another file system. Renamed at the end, so that an interrupted build
    // leaves no incomplete folder.
    cpSync(join(work, 'built'), `${folder}.part`, { recursive: true });
    renameSync(`${folder}.part`, folder);
    console.log(`${title}: ${folder}`);
  } catch (error) {
    fail(`cannot build ${title}: ${error.stderr?.trim().split('\n').at(-1) || error.message}`);
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

function fail(message) {
  console.error(message);
  process.exit(1);
}
