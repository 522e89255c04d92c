/** A new plan has version 2, and one of version 1 opens with all its fields. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { gridTable } from '../../../src/harness/jobs/benchmark/report/csv.ts';
import * as replaced from '../../../src/harness/results/plan-replaced.ts';
import { parseResult } from '../../../src/harness/store/parse-result.ts';
import { planned } from '../jobs/plan/planned.ts';

const golden = (name: string) => JSON.parse(readFileSync(join(import.meta.dirname, '../../golden', name), 'utf8'));
const reread = (document: object) => parseResult(JSON.stringify(document), 'plan.json');
const plan = await planned('--jobs=200', '--what-if=jobs=300', '--disk=nvme,gp3');

it('writes none of the fields that version 2 replaced', () => {
  const found = (holder: object, fields: object) => Object.keys(fields).filter((name) => name in holder);
  expect([plan.schemaVersion, found(plan, replaced.REPLACED_IN_PLAN)]).toEqual([2, []]);
  for (const needs of [plan, plan.target!]) {
    expect(found(needs, replaced.REPLACED_IN_NEEDS)).toEqual([]);
    expect(found(needs.order, replaced.REPLACED_IN_ORDER)).toEqual([]);
    expect(found(needs.disks[0]!, replaced.REPLACED_IN_DISK)).toEqual([]);
  }
});

it('reads version 2 unchanged, also within a disk comparison', () => {
  expect(reread(plan)).toEqual(plan);
  expect(reread({ ...golden('results/disk-comparison.json'), plan })).toMatchObject({ plan });
});

it('returns version 1 with all its fields', () => {
  const stored = golden('released/25d3ced/plan-tekton.json');
  expect(reread(stored)).toMatchObject({ ...stored, schemaVersion: 1 });
});

it('refuses a later version, and version 2 without an answer', () => {
  expect(() => reread({ ...plan, schemaVersion: 3 })).toThrow('reads only up to version 2');
  expect(() => reread({ ...plan, answer: undefined })).toThrow(/not a valid plan document: answer/);
});

it('gives the grid’s CSV the load that each disk sustains', () => {
  const [header, ...rows] = gridTable({ ...golden('results/disk-comparison.json'), plan });
  const jobs = rows.map((row) => row[header!.indexOf('Max load (jobs)')]);
  expect(jobs).toEqual([undefined, plan.diskComparison!.disks[1]!.sustains!.low]);
  expect(jobs[1]).toBeGreaterThan(300);
});
