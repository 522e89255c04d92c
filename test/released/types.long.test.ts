/**
 * Code that was written against the types of a release still compiles.
 * With RECORD_RELEASE set to a built checkout, this file first records that release's types.
 */
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { typeErrors } from '../support/type-errors.ts';
import { filesIn, RELEASES } from './fields.ts';
import { RECORDED } from './recordings.ts';
import { consumerOf, listTypePaths } from './type-paths.ts';

const FILE = 'types.txt.gz';
const releasedPaths = (): string[] =>
  filesIn(RELEASES, FILE).flatMap((file) => String(gunzipSync(readFileSync(file))).match(/.+/g) ?? []);

const project = mkdtempSync(join(tmpdir(), 'etcdmark-types-'));
afterAll(() => rmSync(project, { recursive: true }));

beforeAll(() => {
  mkdirSync(join(project, 'node_modules'));
  symlinkSync(join(import.meta.dirname, '../..'), join(project, 'node_modules/etcdmark'));
  if (RECORDED === undefined || existsSync(join(RELEASES, RECORDED.release, FILE))) return;
  const known = new Set(releasedPaths());
  const added = listTypePaths(RECORDED.checkout).filter((path) => !known.has(path));
  mkdirSync(join(RELEASES, RECORDED.release), { recursive: true });
  writeFileSync(join(RELEASES, RECORDED.release, FILE), gzipSync(added.join('\n'), { level: 9 }));
});

function compile(paths: readonly string[]): Promise<string> {
  writeFileSync(join(project, 'consumer.mts'), consumerOf(paths));
  return typeErrors([join(project, 'consumer.mts')]);
}

it('compiles a program that reads every field of the previously released library types', async () => {
  expect(releasedPaths()).toContain('EtcdmarkResult.usualObjects[] string');
  expect(await compile(releasedPaths())).toBe('');
});

it('the type compatibility check reports a field that was removed or changed type', async () => {
  const errors = await compile(['PlanResult.nodes number', 'PlanResult.nodez number', 'PlanResult.nodes string']);
  expect(errors.match(/PlanResult[\w. ]+/g)).toEqual(['PlanResult.nodez number', 'PlanResult.nodes string']);
});

it('the type compatibility check reports a field that lost a value', async () => {
  expect(releasedPaths().filter((path) => path.endsWith('.serializable false'))).not.toEqual([]);
  const errors = await compile(['PlanResult.isQuotaFull true', 'PlanResult.isQuotaFull false']);
  expect(errors.match(/PlanResult[\w. ]+/g)).toEqual(['PlanResult.isQuotaFull false']);
});

it('keeps the types of previously released library options', async () => {
  copyFileSync(join(import.meta.dirname, 'api-options.ts'), join(project, 'options.mts'));
  expect(await typeErrors([join(project, 'options.mts')])).toBe('');
});

it.each(['--strict', '--noUncheckedIndexedAccess', '--exactOptionalPropertyTypes'])(
  'compiles code written for earlier releases with %s',
  async (flag) => {
    copyFileSync(join(import.meta.dirname, 'api-usage.ts'), join(project, 'usage.mts'));
    expect(await typeErrors([join(project, 'usage.mts')], flag)).toBe('');
  },
);
