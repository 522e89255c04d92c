import { mkdtempSync, readFileSync, rmSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { profileText } from '../../../src/harness/workload/profiles/load.ts';
import { renderJUnit } from '../../../src/harness/jobs/junit.ts';
import { renderPrometheusText } from '../../../src/harness/jobs/prometheus-text.ts';
import { runCli } from '../../support/cli.ts';
import { buildRun } from '../../support/run-builder.ts';

const directory = mkdtempSync(join(tmpdir(), 'outputs-'));
afterAll(() => rmSync(directory, { recursive: true }));

function file(name: string, text: string): string {
  writeFileSync(join(directory, name), text);
  return join(directory, name);
}

async function refusal(argv: string[], exitCode = 2): Promise<string> {
  const outcome = await runCli(argv);
  expect(outcome).toMatchObject({ exitCode, stdout: '' });
  return outcome.stderr;
}

describe('outputs', () => {
  const run = buildRun({ durationS: 2 });
  const report = ['report', file('run.json', JSON.stringify(run)), '--format', 'text', '--output'];

  it('are overwritten only with --force, and never through a link', async () => {
    const [old, link] = [file('old.txt', 'old'), join(directory, 'link')];
    symlinkSync(old, link);
    expect(await refusal([...report, old])).toContain('add --force');
    expect(await refusal([...report, link, '--force'])).toContain('not a regular file');
    expect(readFileSync(old, 'utf8')).toBe('old');
    expect((await runCli([...report, old, '--force'])).exitCode).toBe(0);
    expect(readFileSync(old, 'utf8')).toContain(run.profile.name);
  });

  it('cannot share a file', async () => {
    const both = join(directory, 'both');
    expect(await refusal(['probe', directory, '--report', both, '--save-model', both])).toContain('both write to');
  });

  // Not even root can create a file in /proc.
  it
    .runIf(process.platform === 'linux')
    .each([
      'probe --report /proc/x',
      'probe --history /proc',
      'gate --baseline a --candidate b --markdown /proc/x',
      'gate --baseline a --candidate b --history /proc/x',
    ])('are rejected before measuring if their directory is not writable: %s', async (line) => {
    expect(await refusal(line.split(' '), 1)).toContain('cannot write to the directory /proc');
  });

  it('contain no terminal escape characters from labels', () => {
    const labelled = { ...run, environment: { ...run.environment, labels: { 'a\x1b': '\x1b[2J' } } };
    expect(renderPrometheusText(labelled)).toContain('{name="a ",value=" [2J"}');
  });

  it('include labels in the JUnit and Prometheus formats', () => {
    const labelled = { ...run, environment: { ...run.environment, labels: { 'rack no.': '"3"' } } };
    expect(renderJUnit(labelled)).toContain('<property name="rack no." value="&#34;3&#34;"/>');
    expect(renderPrometheusText(labelled)).toContain('etcdmark_run_label_info{name="rack no.",value="\\"3\\""} 1');
  });
});

describe('input limits', () => {
  const flood = profileText('event-flood');
  const lines = (length: number, line: (i: number) => string): string =>
    Array.from({ length }, (_, i) => line(i)).join('\n');

  it.each([
    ['1 MiB', '#'.repeat(2 ** 20 + 1)],
    ['64 levels', `a: ${'['.repeat(50_000)}${']'.repeat(50_000)}`],
    ['64 levels', `${'- '.repeat(50_000)}a`],
    ['10,000 keys', lines(20_000, (i) => `k${i}: 1`)],
    ['100 uses', `a0: &a0 [1]\n${lines(11, (i) => `a${i + 1}: &a${i + 1} [${`*a${i}, `.repeat(9)}]`)}`],
    ['500,000 watches', flood.replace('count: 3', 'count: 1000000000')],
    ['100,000 at once', flood.replace('burst: 4', 'burst: 1000000000')],
    ['7 days', flood.replace('duration: 20s', 'duration: 1000h')],
  ])('rejects a workload profile whose YAML or load exceeds the limit of %s', async (limit, text) => {
    expect(await refusal(['profiles', 'check', file('p.yaml', text)])).toMatch(
      new RegExp(`p.yaml.* limit of ${limit}`),
    );
  });

  it('rejects an oversized file without reading all of it', async () => {
    const path = file('large', '');
    truncateSync(path, 600 * 2 ** 20);
    expect(await refusal(['report', path])).toContain('large is over the limit of 512 MiB');
    expect(await refusal(['probe', '--from-fio', path])).toContain('large is over the limit');
    expect(await refusal(['probe', '--from-fio', '/dev/zero'])).toContain('/dev/zero is over the limit');
  });

  it('rejects deeply nested JSON', async () => {
    expect(await refusal(['report', file('deep.json', '{"a":'.repeat(50_000))])).toContain(
      'deep.json is over the limit',
    );
  });

  it.each(['run event-flood', 'probe'])('rejects a --duration over 7 days for %s', async (line) => {
    expect(await refusal([...line.split(' '), '--duration', '169h'])).toContain(
      '--duration 169h is over the limit of 7 days',
    );
  });
});

it('rejects a --namespace with a line break, which would corrupt the Kubernetes manifest', async () => {
  expect(await refusal(['fleet', 'probe', '--kubernetes', '--print-yaml', '--namespace', 'a\nb'])).toContain(
    'is not a valid namespace',
  );
});

it('does not echo a password passed as a separate argument after --user', async () => {
  const text = await refusal(['run', 'event-flood', '--dry-run', '--user', 'root', 'SECRET']);
  expect(text).toContain('--user NAME:PASSWORD');
  expect(text).not.toContain('SECRET');
});
