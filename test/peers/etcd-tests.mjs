/**
 * Runs etcd's own end-to-end tests on the bundled server, each in its own process:
 *
 *     node test/peers/etcd-tests.mjs [NAME...]
 *
 * Without names it runs all of them. docs/internals/validation.md says which ones fail, and why.
 * Needs Go, and the etcds that `npm run peers` builds. The output of each test is beside the tests in dist/peers/.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, copyFileSync, existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, URL } from 'node:url';
import { ETCD_VERSION } from '../../dist/server/config/version.js';
import { etcdOf, PEERS_FOLDER } from './peers.mjs';

/** The version of etcdctl and etcdutl. */
const TOOLS = '3.6.18';
/**
 * The packages with tests that start the etcd binary, and their flags. The tests for upgrades begin with an older etcd. `common`
 * would only use it for clusters that mix both servers, which is not possible.
 */
const SUITES = { e2e: ['-bin-last-release', etcdOf('3.5.35')], common: [] };
/** Some tests have many parts. */
const TIMEOUT_S = 300;

const folder = join(PEERS_FOLDER, `tests-${ETCD_VERSION}`);
const tests = join(folder, 'tests');
if (!existsSync(folder)) build();

const bin = join(folder, 'bin');
mkdirSync(bin, { recursive: true });
const main = fileURLToPath(new URL('../../dist/main.js', import.meta.url));
writeFileSync(join(bin, 'etcd'), `#!/bin/sh\nexec '${process.execPath}' '${main}' serve "$@"\n`);
chmodSync(join(bin, 'etcd'), 0o755);
for (const tool of ['etcdctl', 'etcdutl']) copyFileSync(join(etcdOf(TOOLS), '..', tool), join(bin, tool));

const given = process.argv.slice(2);
/** The given names that were not found yet. */
const wanted = new Set(given);
const counts = { passed: 0, FAILED: 0, skipped: 0 };
for (const [suite, flags] of Object.entries(SUITES)) {
  const cwd = join(tests, suite);
  const program = `./${suite}.test`;
  const names = execFileSync(program, ['-test.list', '^Test'], { cwd, encoding: 'utf8' }).trim().split('\n');
  for (const name of names) {
    if (given.length > 0 && !given.includes(name)) continue;
    wanted.delete(name);
    // `timeout` also ends the members that the test has started.
    const args = [`${TIMEOUT_S}`, program, '-bin-dir', bin, ...flags, '-test.v', '-test.run', `^${name}$`];
    const { status, stdout, stderr } = spawnSync('timeout', args, { cwd, encoding: 'utf8', maxBuffer: 2 ** 30 });
    writeFileSync(join(folder, `${suite}-${name}.log`), stdout + stderr);
    const outcome = status !== 0 ? 'FAILED' : /^--- SKIP/m.test(stdout) ? 'skipped' : 'passed';
    counts[outcome]++;
    console.log(`${outcome}  ${suite}  ${name}`);
  }
}
console.log(JSON.stringify(counts));
for (const name of wanted) console.error(`etcd has no test '${name}'`);
process.exitCode = counts.FAILED > 0 || wanted.size > 0 ? 1 : 0;

function build() {
  const part = `${folder}.part`;
  rmSync(part, { recursive: true, force: true });
  mkdirSync(part, { recursive: true });
  const sourceOf = (module) =>
    JSON.parse(execFileSync('go', ['mod', 'download', '-json', `${module}@v${ETCD_VERSION}`], { cwd: part })).Dir;
  // The module cache is read-only.
  const copy = (from, to) => execFileSync('cp', ['-r', '--no-preserve=mode', from, join(part, to)]);
  copy(sourceOf('go.etcd.io/etcd/tests/v3'), 'tests');
  copy(join(sourceOf('go.etcd.io/etcd/v3'), 'etcd.conf.yml.sample'), '.');
  const env = { ...process.env, GOFLAGS: '-mod=mod' };
  const go = (...args) => execFileSync('go', args, { cwd: join(part, 'tests'), stdio: 'inherit', env });
  // In etcd's repository, the other modules are beside this one.
  const beside = ['api', 'client/pkg', 'client', 'etcdctl', 'etcdutl', 'pkg', 'server'];
  go('mod', 'edit', '-toolchain=none', ...beside.map((name) => `-dropreplace=go.etcd.io/etcd/${name}/v3`));
  for (const suite of Object.keys(SUITES))
    go('test', '-c', '-tags', 'e2e', '-o', `${suite}/${suite}.test`, `./${suite}`);
  renameSync(part, folder);
}
