/** The gate skips with a pass only for the lines that a sample marks as unchecked or outside its scope, or as editable if the line stays. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { parseAllDocuments, stringify } from 'yaml';
import { UsageError } from '../../../../src/common/base/errors.ts';
import { describeSkipped } from '../../../../src/harness/jobs/gate/rules/decide.result.ts';
import { applyConfigFile, loadConfigFile } from '../../../../src/harness/measure/cluster/config-file.ts';
import { listDifferences } from '../../../../src/harness/jobs/gate/measure/differences.ts';
import { acceptDifferences } from '../../../../src/harness/jobs/gate/measure/rules-file.ts';
import { acceptedFile } from '../../../../src/harness/jobs/gate/report/cause.ts';

const SAMPLES = join(import.meta.dirname, 'samples');
const IN_OTHER_PROGRAM = /event-ttl=|oidc-|etcd-compaction|kube-scheduler|KubeletConfiguration|cpuManager|maxPods/;
/** The lines whose unknown sibling is in no field that can matter. */
const IN_POD_SCHEMA =
  /^(apiVersion|kind: [PS]| {2}name)|namespace|tier:|app:|kubernetes.io|hostNetwork|priority|replicas|image:|Seconds:|: \/(etc\/)?pki|Directory|^ {8}name: data/;
const folder = mkdtempSync(join(tmpdir(), 'etcdmark-any-edit-'));
afterAll(() => rmSync(folder, { recursive: true }));

function apply(text: string) {
  writeFileSync(join(folder, 'file'), text);
  return applyConfigFile(
    loadConfigFile({ kind: 'etcd', binary: 'etcd', members: 1, flags: [`--config-file=${folder}/file`] }),
  );
}

function passesUnmeasured(before: string, after: string): boolean {
  try {
    const differences = listDifferences(apply(before), apply(after));
    expect(JSON.stringify(differences)).not.toMatch(/s\dcret/);
    return !differences.some(({ isTested }) => isTested) && describeSkipped(differences, {}).verdict === 'pass';
  } catch (error) {
    if (error instanceof UsageError) return false;
    throw error;
  }
}

describe.each(readdirSync(SAMPLES))('%s', (name) => {
  const marked = readFileSync(join(SAMPLES, name), 'utf8').trimEnd().split('\n');
  const lines = marked.map((line) => line.replace(/ # \w+$/, ''));
  const text = `${lines.join('\n')}\n`;
  const values = [...lines.keys()].filter((i) => !/(:|---|\]|\|)$/.test(lines[i]));
  const replaced = (i: number, ...others: string[]) => `${lines.toSpliced(i, 1, ...others).join('\n')}\n`;
  const linesWhere = (holds: (i: number) => boolean) => values.filter(holds).map((i) => marked[i]);

  it('passes an edited value only if it cannot affect performance', () => {
    const edited = (i: number) => replaced(i, lines[i].replace(/'?$/, '1$&'));
    expect(linesWhere((i) => passesUnmeasured(text, edited(i)))).toEqual(linesWhere((i) => marked[i] !== lines[i]));
  });

  it('passes a removed or restored value only if it cannot affect performance', () => {
    const unchecked = linesWhere((i) => /# (unchecked|outside)$/.test(marked[i]));
    expect(linesWhere((i) => passesUnmeasured(text, replaced(i)))).toEqual(unchecked);
    expect(linesWhere((i) => passesUnmeasured(replaced(i), text))).toEqual(unchecked);
  });

  it('passes an unknown value only in the closed schema of a pod, among names and in the settings of other programs', () => {
    const isInSchema = (i: number) => /^(pod|statefulset)/.test(name) && IN_POD_SCHEMA.test(lines[i]);
    const sibling = (line: string) => line.replace(/^([ -]*).*?(: |=|$).*/, '$1Unknown$21');
    expect(linesWhere((i) => passesUnmeasured(text, replaced(i, lines[i], sibling(lines[i]))))).toEqual(
      linesWhere((i) => isInSchema(i) || /- a.example|WantedBy/.test(lines[i]) || IN_OTHER_PROGRAM.test(lines[i])),
    );
  });

  it('finds no difference after the file is resaved', () => {
    const sorted = () =>
      parseAllDocuments(text)
        .reverse()
        .map((document) => stringify(document.toJS(), { sortMapEntries: true, indent: 4 }));
    const resaved = name.endsWith('.yaml') ? sorted().join('---\n') : lines.join('\n\n');
    expect(listDifferences(apply(text), apply(`\ufeff# Managed\n${resaved}`.replaceAll('\n', '\r\n')))).toEqual([]);
  });
});

describe('the suggested file of accepted differences', () => {
  const text = readFileSync(join(SAMPLES, 'statefulset.yaml'), 'utf8');
  const moved = (to: string) =>
    listDifferences(apply(text), apply(text.replace('nvme', to).replace('sleep 5', 'sleep 1')));
  const gate = { results: [], startedAt: '2027-01-01T00:00:00Z', candidate: { target: 'etcd' } };

  it.each([
    ['ssd', '2027-01-15', 'pass'],
    ['ssd', '2027-01-16', 'inconclusive'],
    ['nfs', '2027-01-15', 'inconclusive'],
  ])('makes a move to %s on %s %s', (to, today, verdict) => {
    const accepted = parseAllDocuments(acceptedFile({ ...gate, differences: moved('ssd') }))[0].toJS();
    expect(describeSkipped(acceptDifferences(moved(to), accepted, 'file', today).differences, {}).verdict).toBe(
      verdict,
    );
  });
});
