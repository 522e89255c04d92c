import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import manifest from '../../../package.json' with { type: 'json' };
import { nodeVersionError, OLDEST_NODE } from '../../../src/common/platform/node-version.ts';

const ROOT = join(import.meta.dirname, '../../..');

it('accepts the versions that package.json requires', () => {
  expect(manifest.engines.node).toBe(`>=${OLDEST_NODE}`);
  for (const version of [OLDEST_NODE, '26.15.1', '27.0.0', '100.0.0-pre'])
    expect(nodeVersionError(version)).toBeUndefined();
});

it.each([
  ['dist/main.js', '26.0.0'],
  ['dist/main.js', '24.16.0'],
  ['dist/harness/index.js', '24.16.0'],
  ['deploy/build/setup.mjs', '26.0.0'],
  ['deploy/build/setup.mjs', '24.16.0'],
])('%s refuses Node.js %s', (file, version) => {
  const pretend = `data:text/javascript,Object.defineProperty(process.versions, 'node', { value: '${version}' })`;
  const { status, stderr } = spawnSync(process.execPath, ['--import', pretend, file], { cwd: ROOT, encoding: 'utf8' });
  expect(stderr).toContain(`etcdmark needs Node.js 26.1 or newer, but this is ${version}`);
  expect(status).toBe(1);
});
