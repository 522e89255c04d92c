/** Installs the last commit as the README says, outside the checkout and not as root, and uses what was installed. */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { ResultOf } from '../../src/harness/results/result.ts';
import { startSshHosts, type SshHosts } from '../support/ssh-hosts.ts';
import { typeErrors } from '../support/type-errors.ts';
import { expectAssessment, ROOT, SHORT_ASSESSMENT, VERDICT_EXIT_CODES } from './support.ts';

const NOBODY = 65534;
const isRoot = process.getuid?.() === 0;
const home = mkdtempSync(join(tmpdir(), 'etcdmark-install-'));
let hosts: SshHosts;

function asUser(folder: string) {
  // npm passes the folders of its own user to scripts.
  const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('npm_'));
  const env = { ...Object.fromEntries(inherited), ...hosts.env, HOME: home, NODE_ENV: 'production' };
  return execa({ cwd: join(home, folder), env, extendEnv: false, ...(isRoot && { uid: NOBODY, gid: NOBODY }) });
}

beforeAll(async () => {
  hosts = await startSshHosts(['node-1']);
  await execa`git clone --quiet --bare --no-hardlinks ${ROOT} ${home}/etcdmark.git`;
  const packed = await execa({ cwd: ROOT })`npm pack --silent --pack-destination ${home}`;
  await execa({ cwd: home })`mv ${packed.stdout} etcdmark.tgz`;
  for (const folder of ['project', 'global/lib']) mkdirSync(join(home, folder), { recursive: true });
  writeFileSync(join(home, 'project/package.json'), '{}');
  if (isRoot) await execa`chown -R ${NOBODY} ${home} ${hosts.folder}`;
});

afterAll(async () => {
  await hosts.stop();
  rmSync(home, { recursive: true, force: true });
});

describe.each([
  {
    name: 'from a git URL, for all projects',
    install: ['--global', '--install-links', `--prefix=${home}/global`, `git+file://${home}/etcdmark.git`],
    folder: 'global/lib',
    program: join(home, 'global/bin/etcdmark'),
  },
  {
    name: 'from the tarball, into a project',
    install: ['--ignore-scripts', join(home, 'etcdmark.tgz')],
    folder: 'project',
    program: join(home, 'project/node_modules/.bin/etcdmark'),
  },
])('the package, installed $name', ({ install, folder, program }) => {
  const etcdmark = (...args: string[]) => asUser(folder)(program, args, { reject: false });

  beforeAll(async () => {
    await asUser(folder)`npm install --no-audit --no-fund ${install}`;
  });

  it('takes at most 200 packages', () => {
    const files = readdirSync(join(home, folder), { recursive: true, encoding: 'utf8' });
    const manifests = files.filter((file) => /node_modules\/(@[^/]+\/)?[^/]+\/package\.json$/.test(file));
    expect(manifests.length).toBeGreaterThan(1);
    expect(manifests.length).toBeLessThanOrEqual(200);
  });

  it('has types that need no development dependency', async () => {
    const file = join(home, folder, 'program.mts');
    writeFileSync(file, "import { plan } from 'etcdmark'; export const nodes: number = (await plan({})).nodes;");
    expect(await typeErrors([file], '--skipLibCheck', 'false')).toBe('');
  });

  it('assesses a disk', async () => {
    expectAssessment(await etcdmark(...SHORT_ASSESSMENT));
  });

  it.each([
    ['probe . --duration=1s', 'WAL fsync p99'],
    ['gate --baseline=bundled --candidate=bundled --profile=gate/one-writer --time-budget=1s', /: \d+ pairs? in/],
    ['plan --nodes=400 --disk=gp3 --output=plan.html', 'Report: plan.html'],
  ])('runs `etcdmark %s` and prints the expected result', async (line, expected) => {
    const { exitCode, stdout, stderr } = await etcdmark(...line.split(' '));
    expect(VERDICT_EXIT_CODES, stderr).toContain(exitCode);
    expect(stdout).toMatch(expected);
  });

  it('probes a host over ssh, and leaves nothing there', async () => {
    const { stdout, stderr } = await etcdmark('fleet', 'probe', home, '--hosts=node-1', '--duration=2s', '--json');
    expect(stdout, stderr).not.toBe('');
    const fleet = JSON.parse(stdout) as ResultOf<'fleet'>;
    expect(fleet.hosts, fleet.hosts[0]?.error).toMatchObject([
      { host: 'node-1', probe: { kind: 'probe', path: home } },
    ]);
    await expect.poll(() => readdirSync(join(hosts.folder, 'tmp'))).toEqual([]);
  });

  it('shows source files and lines with --debug', async () => {
    const { stderr } = await etcdmark('plan', '--debug');
    expect(stderr).toMatch(/at resolveInputSource .*src\/harness\/jobs\/plan\/cluster\.ts:\d+/);
  });

  it('has a declaration for every module, and the licenses of what is bundled', () => {
    const dist = join(home, folder, 'node_modules/etcdmark/dist');
    const files = new Set(readdirSync(dist, { recursive: true, encoding: 'utf8' }));
    const modules = [...files].filter((file) => /^(common|harness|server)\/.*\.js$/.test(file));
    expect(modules.filter((file) => !files.has(file.replace(/js$/, 'd.ts')))).toEqual([]);
    for (const bundle of ['bundle/harness', 'executable'])
      expect(readFileSync(join(dist, bundle, 'LICENSES'), 'utf8')).toMatch(/^== .*\bvega\b[^]*^== .*\bzod\b/m);
    expect(readFileSync(join(dist, 'harness/base/vendor/LICENSES'), 'utf8')).toContain('@stdlib/');
  });

  it('can be imported', async () => {
    const code = "import { plan } from 'etcdmark'; console.log((await plan({ nodes: 7 })).nodes)";
    expect((await asUser(folder)`node --input-type=module -e ${code}`).stdout).toBe('7');
  });

  it('has every file that its README links to', () => {
    const installed = join(home, folder, 'node_modules/etcdmark');
    const readme = readFileSync(join(installed, 'README.md'), 'utf8');
    const links = [...readme.matchAll(/\]\((?!https?:|#)([^)#]+)/g)].map(([, path]) => path!);
    expect(links).toContain('docs/reference/probe.md');
    expect(links.filter((path) => !existsSync(join(installed, path)))).toEqual([]);
  });
});
