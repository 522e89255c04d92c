import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import manifest from '../../../package.json' with { type: 'json' };
import { nodeVersionError, OLDEST_NODE } from '../../../src/common/platform/node-version.ts';

const ROOT = join(import.meta.dirname, '../../..');

function runAs(version: string, ...args: string[]) {
  const pretend = `data:text/javascript,Object.defineProperty(process.versions, 'node', { value: '${version}' })`;
  return spawnSync(process.execPath, ['--import', pretend, ...args], { cwd: ROOT, encoding: 'utf8' });
}

it('accepts the versions that package.json requires', () => {
  expect(manifest.engines.node).toBe(`>=${OLDEST_NODE}`);
  for (const version of [OLDEST_NODE, '26.15.1', '27.0.0', '100.0.0-pre'])
    expect(nodeVersionError(version)).toBeUndefined();
});

it.each([
  ['dist/main.js', '26.9.0'],
  ['dist/main.js', '24.16.0'],
  ['dist/harness/index.js', '24.16.0'],
  ['deploy/build/setup.mjs', '26.9.0'],
  ['deploy/build/setup.mjs', '24.16.0'],
])('%s refuses Node.js %s', (file, version) => {
  const { status, stderr } = runAs(version, file);
  expect(stderr).toContain(`etcdmark needs Node.js 26.10 or newer, but this is ${version}`);
  expect(status).toBe(1);
});

it('aborts git bisect on an old Node.js, instead of blaming the commit', () => {
  expect(runAs('24.16.0', 'dist/main.js', 'gate', '--bisect').status).toBe(128);
});
