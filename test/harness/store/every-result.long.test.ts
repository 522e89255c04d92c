/** What --json prints opens in `etcdmark report`. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { readResult, render, startCluster, type LocalCluster } from '../../../src/harness/index.ts';
import { runResult } from '../../../src/harness/rules/run/run.result.ts';
import { bundleAssessment } from '../../../src/harness/store/bundles.ts';
import { parseResult } from '../../../src/harness/store/parse-result.ts';
import { writeAssessmentDirectory } from '../../../src/harness/jobs/run-directory.ts';
import { runCli } from '../../support/cli.ts';
import { COMMANDS } from '../../support/commands.ts';
import { buildRun } from '../../support/run-builder.ts';

const folder = mkdtempSync(join(tmpdir(), 'etcdmark-results-'));
afterAll(() => rmSync(folder, { recursive: true }));

function saved(content: string | Buffer, name = 'result.json'): string {
  writeFileSync(join(folder, name), content);
  return join(folder, name);
}

async function expectToOpen(json: string): Promise<void> {
  const file = saved(json);
  for (const format of ['text', 'markdown', 'html', 'csv']) {
    const { stdout, stderr, exitCode } = await runCli(['report', file, '--format', format]);
    expect([exitCode, stderr]).toEqual([0, '']);
    expect(stdout).toMatch(format === 'html' ? /^<!doctype html>/i : /\w/);
    expect(stdout).not.toMatch(/\bundefined\b|\bNaN\b|\[object /);
  }
  expect(JSON.parse((await runCli(['report', file, '--json'])).stdout)).toMatchObject(JSON.parse(json) as object);
}

describe('etcdmark report', () => {
  const load = '--members 1 --duration 1s --rate-scale 0.05 --output FOLDER/runs';
  const lines = [
    `assess FOLDER --profile event-flood --probe-duration 1s ${load}`,
    `run event-flood --disk-model gp3,io2 ${load}`,
    `run mixed-read-write --set keys=10 --sweep rate=200 ${load}`,
    'run event-flood --dry-run',
    'probe FOLDER --duration 1s',
    'disks',
    'plan --nodes 10',
    'plan --profile event-flood',
    'plan --endpoints ETCD',
    'learn --endpoints ETCD --for 1s --output FOLDER/learned.yaml',
    'gate --baseline bundled --candidate bundled --candidate bundled --profile gate/one-writer --time-budget 1s',
    'gate --baseline bundled --self-test 1 --profile gate/one-writer --time-budget 1s',
    'diagnose --endpoints ETCD --for 2s',
    'backup check FOLDER/wrong.yaml',
    'runbook',
    'runbook defragment --endpoints ETCD',
    'runbook defragment --endpoints ETCD --run',
    'alerts',
    'profiles',
    'profiles show event-flood',
    'profiles check event-flood',
    'profiles check FOLDER/wrong.yaml',
    'compare FOLDER/a FOLDER/b',
    'report FOLDER/a FOLDER/b',
    'advise FOLDER/a',
  ];
  let cluster: LocalCluster;
  beforeAll(async () => {
    for (const id of ['a', 'b']) saved(JSON.stringify({ ...buildRun({ durationS: 3 }), id }), id);
    saved('name: 1\n', 'wrong.yaml');
    cluster = await startCluster({ members: 1 });
    const body = JSON.stringify({ key: btoa('/registry/pods/default/web'), value: btoa('pod') });
    await fetch(`${cluster.members[0]!.clientUrl}/v3/kv/put`, { method: 'POST', body });
    return cluster.stop;
  });

  it.each(lines)('opens the JSON output of %s', async (line) => {
    const argv = line.split(' ').map((word) => word.replace('ETCD', cluster.endpoints[0]!).replace('FOLDER', folder));
    const { stdout, stderr } = await runCli([...argv, '--json']);
    expect(stdout, stderr).not.toBe('');
    await expectToOpen(stdout);
  });

  it('opens the JSON output of `etcdmark cluster`', () => expectToOpen(JSON.stringify(cluster)));

  it('is tested with every command that prints a result', () => {
    const others = COMMANDS.map(({ name }) => name).filter(
      (name) => !lines.some((line) => line.split(' ')[0] === name),
    );
    // fleet needs hosts, so test/harness/jobs/disk/fleet/ssh.long.test.ts opens its result. The last two print none.
    expect(others).toEqual(['fleet', 'cluster', 'completion', 'serve']);
  });
});

const released = JSON.parse(
  gunzipSync(readFileSync(join(import.meta.dirname, 'printed-by-087bb78.json.gz'))).toString(),
) as Record<string, unknown>[];

describe.each(released.map((one) => [one['kind'] ?? 'profile', one] as const))(
  'a stored %s from release 087bb78',
  (_, document) => {
    const json = JSON.stringify(document, null, 2);

    it('opens in etcdmark report in every format', () => expectToOpen(json));

    it.each(['utf8', 'utf16le'] as const)(
      'opens with a BOM and CRLF line endings in %s, as PowerShell saves it',
      async (encoding) => {
        const file = saved(Buffer.from(`\uFEFF${json.replaceAll('\n', '\r\n')}\r\n`, encoding));
        expect(await readResult(file)).toMatchObject(document);
      },
    );

    it('is rejected if it is truncated, empty, too new or of an unknown kind', () => {
      const read = (fields: object) => () => parseResult(JSON.stringify(fields), 'x.json');
      expect(() => parseResult(json.slice(0, -9), 'x.json')).toThrow('x.json is truncated');
      expect(read({ ...document, schemaVersion: 3 })).toThrow('x.json has version 3');
      expect(read({ ...document, kind: 'constructor' })).toThrow('x.json has the unknown kind');
      expect(read({ schemaVersion: 1, kind: document['kind'], verdict: 'pass' })).toThrow('x.json is not a');
    });

    it('with any one field removed, is either rejected or rendered without "undefined" or "NaN"', async () => {
      for (const field of Object.keys(document)) {
        const file = saved(JSON.stringify({ ...document, [field]: undefined }));
        await readResult(file).then(
          async (result) => expect(await render(result, 'markdown'), field).not.toMatch(/\bundefined\b|\bNaN\b/),
          (error) => expect(String(error)).toContain(`UsageError: ${file}`),
        );
      }
    });
  },
);

it('opens one line of diagnose --watch output, but rejects a file with several', async () => {
  const { verdict, cause, text, evidence, steps, startedAt: at } = released.find(({ kind }) => kind === 'diagnosis')!;
  const line = `${JSON.stringify({ schemaVersion: 1, kind: 'diagnosis', at, verdict, cause, text, evidence, steps })}\n`;
  await expectToOpen(line);
  await expect(readResult(saved(line + line))).rejects.toThrow('one result on each line');
});

it('rejects an `etcdmark assess` result directory in which a run.json is missing', async () => {
  const runs = ['a', 'b'].map((name) => runResult(buildRun({ name, durationS: 3 })));
  const directory = dirname(await writeAssessmentDirectory(bundleAssessment(runs), folder));
  expect(await readResult(directory)).toMatchObject(bundleAssessment(runs));
  const lost = join(directory, readdirSync(directory).sort()[0]!);
  rmSync(join(lost, 'run.json'));
  await expect(readResult(directory)).rejects.toThrow(`${lost} contains no results`);
});
