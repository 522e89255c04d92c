/** .ci/gate and .ci/previous-release in a small repository, with stand-ins for the compiler and for what it compares. */
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { afterEach, beforeEach, expect, it } from 'vitest';

let cwd: string;
let first: string;

async function commit(): Promise<string> {
  const run = execa({ cwd });
  await run`git add .`;
  await run`git -c user.name=test -c user.email=test@example.com commit -m next`;
  return (await run`git rev-parse --short HEAD`).stdout;
}

function save(name: string, text: string): void {
  mkdirSync(dirname(join(cwd, name)), { recursive: true });
  writeFileSync(join(cwd, name), text);
}

/** Sets the version in package.json and the headings of the changelog. */
function setVersion(version: string, headings: readonly string[]): void {
  save('package.json', JSON.stringify({ version, scripts: { setup: 'echo installed >&2' } }));
  save('CHANGELOG.md', `# Changelog\n${headings.map((heading) => `\n## ${heading}\n\n### Fixes\n`).join('')}`);
}

function addFixtures(release: string): void {
  save(`test/golden/released/${release}/run.json`, '');
}

function lock(versions: Record<string, string>): void {
  const packages = Object.entries(versions).map(([name, version]) => [`node_modules/${name}`, { version }] as const);
  save('package-lock.json', JSON.stringify({ packages: Object.fromEntries(packages) }));
}

async function gate(...args: string[]): Promise<string> {
  const { exitCode, stderr } = await execa({ cwd, reject: false })`bash .ci/gate ${args}`;
  return `${exitCode} ${stderr}`;
}

beforeEach(async () => {
  cwd = mkdtempSync(join(tmpdir(), 'etcdmark-own-gate-'));
  cpSync(join(import.meta.dirname, '../../../../.ci'), join(cwd, '.ci'), { recursive: true });
  for (const name of ['src/main.ts', 'deploy/build/bundle.mjs', 'test/bench/hot-paths.mjs', 'dist/main.js'])
    save(name, '');
  setVersion('1.1.0', ['Unreleased', '1.1.0']);
  lock({ a: '1.0.0' });
  await execa({ cwd })`git init`;
  first = await commit();
  save('src/main.ts', 'changed');
  save('node_modules/@typescript/native/bin/tsc', '');
});

afterEach(() => rmSync(cwd, { recursive: true }));

it('fails .ci/gate if the previous release is not in git, or the baseline is unknown or does not build', async () => {
  save('node_modules/@typescript/native/bin/tsc', 'process.exit(2)');
  addFixtures('0000000');
  expect(await gate()).toMatch(/^1 No commit of version 1\.1\.0/);
  expect(await gate('typo')).toMatch(/^2 typo is not a commit/);
  expect(await gate('HEAD')).toMatch(/^1 The baseline \w+ does not build/);
});

it.each([
  ['0 ', { a: '1.0.0', b: '1.0.0' }],
  ['0 installed', { a: '1.0.1' }],
  ['0 installed', { b: '1.0.0' }],
])(
  'installs dependencies only if the baseline needs a missing package version (exit code and stderr "%s" for %o)',
  async (outcome, versions) => {
    lock(versions);
    expect(await gate('HEAD')).toBe(outcome);
  },
);

it.each(['test/bench/hot-paths.mjs', 'dist/main.js'])(
  'fails .ci/gate if %s reports a regression, even if a retry would be inconclusive',
  async (program) => {
    save(
      program,
      `const fs = process.getBuiltinModule('node:fs');
    process.exitCode = fs.existsSync('ran') ? 3 : 99;
    fs.writeFileSync('ran', '');`,
    );
    expect(await gate('HEAD')).toBe('99 ');
  },
);

it('reports an inconclusive comparison without failing', async () => {
  save('dist/main.js', 'process.exitCode = 3');
  expect(await gate('HEAD')).toMatch(/^0 INCONCLUSIVE/);
});

it('takes the baseline from the previous version throughout a release cycle', async () => {
  const baseline = async (): Promise<string> => {
    const { stdout } = await execa({ cwd })`bash .ci/previous-release`;
    return stdout.slice(0, first.length);
  };
  addFixtures(first);
  setVersion('1.2.0', ['1.2.0', '1.1.0']);
  addFixtures(await commit());
  const released = await commit();
  expect(await baseline(), 'at the release, with fixtures of its own version').toBe(first);

  addFixtures(released);
  setVersion('1.2.0', ['Unreleased', '1.2.0', '1.1.0']);
  await commit();
  expect(await baseline(), 'with unreleased changes').toBe(released);

  setVersion('1.3.0', ['Unreleased', '1.2.0', '1.1.0']);
  await commit();
  expect(await baseline(), 'after the version bump').toBe(released);

  setVersion('1.3.0', ['1.3.0', '1.2.0', '1.1.0']);
  addFixtures(await commit());
  await commit();
  expect(await baseline(), 'with fixtures of the new version').toBe(released);
});

it('compares with the previous release, and applies only accepted-regression entries for commits after it', async () => {
  save('.gitignore', 'node_modules');
  const slower = await commit();
  addFixtures(first);
  const entries = [first, slower].map((commit) => ({
    metric: 'writeP50Ms',
    upTo: '50%',
    reason: 'A checksum',
    commit,
  }));
  save('.ci/accepted.yaml', JSON.stringify({ schemaVersion: 1, accepted: entries }));
  symlinkSync(join(import.meta.dirname, '../../../../node_modules/yaml'), join(cwd, 'node_modules/yaml'));
  save('dist/main.js', `console.error(require('node:fs').readFileSync(process.argv.at(-1), 'utf8'))`);
  expect(JSON.parse((await gate()).slice(2))).toMatchObject({ accepted: [{ commit: slower, until: '9999-12-31' }] });
});
