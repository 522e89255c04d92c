/** Each value of each kind of users' file is left empty in turn. No error may have the words of the validator. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { parse } from 'yaml';
import { UsageError } from '../../../src/common/base/errors.ts';
import { parseModel } from '../../../src/common/disk-models/model-file.ts';
import { acceptRegressions, parseRules } from '../../../src/harness/jobs/gate/measure/rules-file.ts';
import { parseResult } from '../../../src/harness/store/parse-result.ts';
import { PROVIDERS } from '../../../src/common/disk-models/index.ts';
import { readPrices } from '../../../src/harness/jobs/plan/price-file.ts';
import { parseProfile } from '../../../src/harness/workload/profile.ts';

const folder = mkdtempSync(join(tmpdir(), 'etcdmark-empty-'));
afterAll(() => rmSync(folder, { recursive: true }));

const dataOf = (path: string): unknown => parse(readFileSync(join(import.meta.dirname, '../../..', path), 'utf8'));
const released = (name: string): unknown => dataOf(`test/golden/released/2722733/${name}`);

function prices(data: unknown): unknown {
  writeFileSync(join(folder, 'prices.yaml'), JSON.stringify(data));
  return readPrices(join(folder, 'prices.yaml'), PROVIDERS.metal.prices);
}
const profile = (data: unknown): unknown => parseProfile(data, 'file');
const accepted = (data: unknown): unknown => acceptRegressions([], data, 'file', '2027-01-01');
const PRICES = {
  currency: 'EUR',
  region: 'here',
  asOf: 2027,
  disks: { gp2: { perGiB: 0.08 } },
  instances: { 'm7i.large': { perHour: 0.1 } },
};

/** Of a long list, the first entries stand for all. */
function emptied(data: unknown, empty: unknown): unknown[] {
  if (typeof data !== 'object' || data === null) return [];
  return Object.entries(Array.isArray(data) ? data.slice(0, 2) : data).flatMap(([key, value]) =>
    [empty, ...emptied(value, empty)].map((one) => Object.assign(Array.isArray(data) ? [] : {}, data, { [key]: one })),
  );
}

function errorsOf(read: (data: unknown) => unknown, data: unknown): unknown[] {
  try {
    read(data);
    return [];
  } catch (error) {
    return [error];
  }
}

const RAW = /invalid (input|option|string)|too (small|big)|received|null|undefined/i;

it.each<[string, unknown, (data: unknown) => unknown]>([
  ['prices', PRICES, prices],
  ['a profile', dataOf('profiles/leader-loss.yaml'), profile],
  ['a profile with parameters', dataOf('profiles/ci-200-jobs.yaml'), profile],
  ['a profile with thresholds', dataOf('profiles/check-perf-s.yaml'), profile],
  ['accepted regressions', released('accepted.yaml'), accepted],
  ['rules', released('rules.yaml'), (data) => parseRules(data, 'file')],
  ['a disk model', released('model.json'), (data) => parseModel(JSON.stringify(data), 'file')],
  ['a plan', released('plan.json'), (data) => parseResult(JSON.stringify(data), 'file')],
])('gives a readable error instead of a raw validator message for empty values in %s', (_, data, read) => {
  const errors = [null, ''].flatMap((empty) => emptied(data, empty)).flatMap((one) => errorsOf(read, one));
  expect(errors).not.toEqual([]);
  expect(errors.filter((error) => !(error instanceof UsageError) || RAW.test(error.message)).map(String)).toEqual([]);
});

it('keeps the asOf date of a price file as written', () => {
  writeFileSync(join(folder, 'prices.yaml'), 'asOf: 2026.10\ndisks: { io2: { perGiB: .080, perIops: 5e-3 } }');
  const disks = { io2: { perGiB: 0.08, perIops: 0.005 } };
  expect(readPrices(join(folder, 'prices.yaml'), PROVIDERS.metal.prices)).toMatchObject({ asOf: '2026.10', disks });
});

it('reports a null string field as empty', () => {
  expect(() => prices({ ...PRICES, currency: null })).toThrow('currency: is empty');
  expect(() => profile({ schemaVersion: 1, name: 'a', description: null, phases: [] })).toThrow(
    'description: is empty',
  );
  const [first] = (released('accepted.yaml') as { accepted: object[] }).accepted;
  expect(() => accepted({ schemaVersion: 1, accepted: [{ ...first, reason: null }] })).toThrow('reason: is empty');
});
