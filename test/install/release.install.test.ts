/** Builds the files of a release, and uses its executable as an ordinary user on a host without Node.js. */
import { copyFileSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { SUMMARIES } from '../../src/harness/cli/summaries.ts';
import { describeWithPeers, peerPath } from '../support/peers.ts';
import { HAS_SANDBOX } from '../support/sandbox.ts';
import { expectAssessment, ROOT, SHORT_ASSESSMENT, VERDICT_EXIT_CODES } from './support.ts';

const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
const ARCHIVE = `etcdmark-${version}-linux-${process.arch}.tar.gz`;
const TARBALL = `etcdmark-${version}.tgz`;
const NODE_LICENSE_TEXT = 'Stands in for the license of Node.js, which not every installation has.';
const directory = mkdtempSync(join(tmpdir(), 'etcdmark-release-'));
const release = join(directory, 'release');
const root = join(directory, 'root');
const bin = join(root, 'usr/bin');

beforeAll(async () => {
  const nodeLicense = join(directory, 'LICENSE');
  writeFileSync(nodeLicense, NODE_LICENSE_TEXT);
  await execa({ cwd: ROOT, env: { NODE_LICENSE: nodeLicense } })`npm run build:release -- ${release}`;
  mkdirSync(bin, { recursive: true });
  await execa`tar -xzf ${join(release, ARCHIVE)} -C ${bin}`;
});

afterAll(() => rmSync(directory, { recursive: true }));

describe('the files of a release', () => {
  it('are the tarball and the executable, with checksums that sha256sum accepts', async () => {
    const checksums = [`${ARCHIVE}.sha256`, `${TARBALL}.sha256`];
    expect(readdirSync(release).sort()).toEqual([ARCHIVE, TARBALL, ...checksums].sort());
    const { stdout } = await execa({ cwd: release, env: { LC_ALL: 'C' } })`sha256sum --check ${checksums}`;
    expect(stdout).toBe(`${ARCHIVE}: OK\n${TARBALL}: OK`);
  });

  it('include the licenses of what the executable contains', () => {
    const licenses = readFileSync(join(bin, 'etcdmark.LICENSES'), 'utf8');
    for (const owner of ['etcdmark', 'Node.js', 'lmdb', 'vega'])
      expect(licenses).toMatch(new RegExp(`^== .*${owner}`, 'm'));
    expect(licenses).toContain(NODE_LICENSE_TEXT);
  });

  it('include the licenses of the C libraries in LMDB’s addon', () => {
    expect(readFileSync(join(bin, 'etcdmark.LICENSES'), 'utf8')).toMatch(/The OpenLDAP Public License[^]*Yann Collet/);
  });

  it('embed every module and package that the code loads by name', async () => {
    const embedded = Object.keys(JSON.parse(readFileSync(join(ROOT, 'dist/executable/code.json'), 'utf8')));
    const find = async (pattern) => (await execa({ cwd: ROOT })`grep -rhoP ${pattern} src`).stdout.split('\n');
    const entries = await find("(compiledEntry|ownProgram|requireEmbedded)\\('\\K[^']+");
    const packages = await find("(createRequire\\(import.meta.url\\)|= load)\\('\\K[@\\w][^':]+(?='\\) as typeof)");
    const wanted = [...entries, ...packages.map((name) => `packages/${name}.js`)];
    expect(embedded).toEqual(expect.arrayContaining(wanted.map((name) => `modules/${name}`)));
  });
});

describe.skipIf(!HAS_SANDBOX)('the executable, without Node.js, root or network', () => {
  const run = (script) => execa(join(import.meta.dirname, 'without-node.sh'), [root, script], { reject: false });
  const leftovers = (path) => readdirSync(join(root, path));

  it('has every command', async () => {
    const names = Object.keys(SUMMARIES);
    const { stdout, stderr } = await run(`command -v node; for name in ${names.join(' ')}; do etcdmark $name -h; done`);
    expect(stdout.match(/(?<=^Usage: etcdmark )\w+/gm), stderr).toEqual(names);
    expect(stdout).toMatch(/^Usage/);
  });

  it('assesses a disk, and writes a report with charts', async () => {
    expectAssessment(await run(`etcdmark ${SHORT_ASSESSMENT.join(' ')} --report assess.html`));
    expect(readFileSync(join(root, 'home/assess.html'), 'utf8').match(/<figure.*?<svg/s)).not.toBeNull();
    expect(leftovers('tmp')).toEqual([]);
  });

  it('runs a gate', async () => {
    const sides = "--baseline='bundled auth=simple' --candidate='bundled auth=simple'";
    const { exitCode, stdout, stderr } = await run(`etcdmark gate ${sides} --profile=gate/one-writer --time-budget=1s`);
    expect(VERDICT_EXIT_CODES, stderr).toContain(exitCode);
    expect(stdout).toMatch(/:\s+\d+\s+pairs?\s+in/);
  });

  it('starts the threads and loads the packages that only some options need', async () => {
    const options = '--tls --link-rtt-ms=1 --disk-model=gp3 --client=grpc-js --members=2 --duration=1s';
    const { stdout, stderr } = await run(`etcdmark run mixed-read-write ${options} --json`);
    expect(stdout, stderr).not.toBe('');
    expect(JSON.parse(stdout).total).toMatchObject({ errors: 0, completed: expect.toSatisfy((count) => count > 0) });
  });

  it('serves with a configuration file', async () => {
    writeFileSync(join(root, 'home/member.yaml'), 'name: from-file\ndata-dir: /home/member\n');
    const { stdout, stderr } = await run(`
      etcdmark serve --config-file member.yaml 2>member.log &
      until grep -q 'ready to serve' member.log; do kill -0 $! || { cat member.log >&2; exit; }; sleep 0.1; done
      etcdmark diagnose --endpoints 127.0.0.1:2379 --for 2s --json`);
    expect(stdout, stderr).toContain('"kind": "diagnosis"');
    expect(readFileSync(join(root, 'home/member.log'), 'utf8')).toContain('from-file');
    expect(leftovers('tmp')).toEqual([]);
  });

  it.each(['INT', 'KILL'])('leaves no member or data behind after SIG%s', async (signal) => {
    const { stdout, stderr } = await run(`
      children() { grep -ls 'embedded-entr[y]' /proc/[0-9]*/cmdline; }
      etcdmark run event-flood --duration=10m --data-root=/tmp >/dev/null &
      until grep -qs 'load-proces[s]' /proc/[0-9]*/cmdline; do kill -0 $! || exit; sleep 0.1; done
      echo "members: $(find /tmp -name wal | grep -c .)"
      kill -s ${signal} $!
      wait $!
      echo "exit code: $?"
      while [ -n "$(children)$(find /tmp -mindepth 1 2>/dev/null)" ]; do sleep 0.1; done`);
    expect(stdout, stderr).toBe(`members: 3\nexit code: ${signal === 'INT' ? 130 : 137}`);
  });

  it.each([
    ['assess', '/noexec', 'is mounted with noexec'],
    ['serve', '/noexec', 'is mounted with noexec'],
    ['run event-flood', '/usr', 'cannot be written to (EACCES)'],
  ])('says what to set if `%s` cannot unpack the addon to %s', async (command, path, problem) => {
    const { stdout, stderr } = await run(`TMPDIR=${path} etcdmark ${command}; echo $?; find /noexec -mindepth 1`);
    expect(stdout).toBe('1');
    expect(stderr).toBe(
      `etcdmark: the bundled server must unpack a library, but ${path} ${problem}: set TMPDIR to a writable directory on a mount without noexec`,
    );
  });

  describeWithPeers(['etcd'], 'with a real etcd', () => {
    it('runs a sweep, for which it unpacks nothing', async () => {
      copyFileSync(peerPath('etcd'), join(bin, 'etcd'));
      const sweep = 'mixed-read-write --etcd=etcd --members=1 --sweep=clients=1,10 --duration=1s --json';
      const { stdout, stderr } = await run(`TMPDIR=/noexec etcdmark run ${sweep}`);
      expect(stdout, stderr).not.toBe('');
      const points = JSON.parse(stdout).points.map(({ errors, ratePerS }) => [errors, ratePerS > 0]);
      expect(points).toEqual([
        [0, true],
        [0, true],
      ]);
    });
  });
});
