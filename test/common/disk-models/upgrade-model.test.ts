import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parseModel, serializeModel } from '../../../src/common/disk-models/model-file.ts';

const TESTS = join(import.meta.dirname, '../..');
const read = (path: string): string => readFileSync(join(TESTS, path), 'utf8');
/** A probe of 60 s. */
const FULL = JSON.parse(read('harness/jobs/plan/cases/model-verified.json')) as object;
const source = (recipe: string, samples: number): object => ({
  sources: [`etcdmark probe /data --recipe ${recipe}: ${samples} samples`],
});
const EBS = { title: 'aws-ebs at /data, measured' };

it.each<[object, boolean, boolean]>([
  [{}, false, false],
  [{ title: 'My disk', sources: [] }, false, false],
  [source('member', 1400), true, false],
  [source('ladder', 1400), false, false],
  [{ note: 'The probe was short, so this model is provisional.' }, true, false],
  [EBS, false, true],
  [{ title: 'azure-disk under /data, measured' }, false, true],
  [{ ...EBS, ...source('sustained', 6_000_000) }, false, true],
  [{ ...EBS, ...source('sustained', 6_084_000) }, false, false],
  [{ ...EBS, limits: [{ unit: 'writes', baselinePerS: 100, burstPerS: 3000, credits: 5e6 }] }, false, false],
])('reads the facts of version 1 from its texts: %j', (fields, isProvisional, mayHaveCredits) => {
  expect(parseModel(JSON.stringify({ ...FULL, ...fields }), 'f').probe).toEqual({ isProvisional, mayHaveCredits });
});

it('gives a model that was not measured no probe', () => {
  expect(parseModel(JSON.stringify({ ...FULL, ...EBS, confidence: 'high' }), 'f')).not.toHaveProperty('probe');
});

it.each(globSync(['golden/released/*/model.json', 'harness/jobs/plan/cases/*model*.json'], { cwd: TESTS }))(
  'migrates %s to a valid model of version 2',
  (path) => {
    const model = parseModel(read(path), path);
    expect(parseModel(serializeModel(model), path)).toEqual(model);
  },
);
