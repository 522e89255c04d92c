/** .ci/gate in a small repository, with stand-ins for the compiler and for what it compares. */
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
  cpSync(join(import.meta.dirname, '../../../.ci'), join(cwd, '.ci'), { recursive: true });
  for (const name of ['src/main.ts', 'deploy/build/bundle.mjs', 'test/bench/hot-paths.mjs', 'dist/main.js'])
    save(name, '');
  save('package.json', JSON.stringify({ scripts: { setup: 'echo installed >&2' } }));
  lock({ a: '1.0.0' });
  await execa({ cwd })`git init`;
  first = await commit();
  save('src/main.ts', 'changed');
  save('node_modules/typescript/bin/tsc', '');
});

afterEach(() => rmSync(cwd, { recursive: true }));

it('fails without history, and for a baseline that is unknown or does not build', async () => {
  save('node_modules/typescript/bin/tsc', 'process.exit(2)');
  save(`test/golden/released/${'0'.repeat(7)}/run.json`, '');
  expect(await gate()).toMatch(/^1 this clone has no commit of a release/);
  expect(await gate('typo')).toMatch(/^2 typo is not a commit/);
  expect(await gate('HEAD')).toMatch(/^1 The baseline \w+ does not build/);
});

it.each([
  ['0 ', { a: '1.0.0', b: '1.0.0' }],
  ['0 installed', { a: '1.0.1' }],
  ['0 installed', { b: '1.0.0' }],
])('installs only if a package of the baseline is missing: "%s" with %o', async (outcome, versions) => {
  lock(versions);
  expect(await gate('HEAD')).toBe(outcome);
});

it.each([
  ['a failed timing', 'putP99', /^0 Worse/],
  ['no fault of the candidate', 'candidate', /^99 $/],
])('repeats %s', async (_, metric, outcome) => {
  const line = JSON.stringify({ results: [{ metric, verdict: 'fail' }] });
  save(
    'dist/main.js',
    `const fs = require('node:fs');
    const history = process.argv[process.argv.indexOf('--history') + 1];
    process.exitCode = fs.existsSync(history) ? 0 : 99;
    fs.appendFileSync(history, '${line}\\n');`,
  );
  expect(await gate('HEAD')).toMatch(outcome);
});

it('compares with the last release, and accepts only the regressions of later commits', async () => {
  save('.gitignore', 'node_modules');
  const slower = await commit();
  save(`test/golden/released/${first}/run.json`, '');
  const entries = [first, slower].map((commit) => ({
    metric: 'writeP50Ms',
    upTo: '50%',
    reason: 'A checksum',
    commit,
  }));
  save('.ci/accepted.yaml', JSON.stringify({ schemaVersion: 1, accepted: entries }));
  symlinkSync(join(import.meta.dirname, '../../../node_modules/yaml'), join(cwd, 'node_modules/yaml'));
  save('dist/main.js', `console.error(require('node:fs').readFileSync(process.argv.at(-1), 'utf8'))`);
  expect(JSON.parse((await gate()).slice(2))).toMatchObject({ accepted: [{ commit: slower, until: '9999-12-31' }] });
});
