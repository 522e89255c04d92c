/** The GitHub action and the GitLab component: their form, and their steps run as scripts. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { z } from 'zod';

const ROOT = join(import.meta.dirname, '..', '..', '..');
const folder = mkdtempSync(join(tmpdir(), 'etcdmark-ci-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** Source: GitHub's "Metadata syntax", for composite actions. */
const ActionSchema = z.strictObject({
  name: z.string(),
  description: z.string(),
  inputs: z.record(
    z.string(),
    z.strictObject({ description: z.string(), required: z.boolean().optional(), default: z.string().optional() }),
  ),
  outputs: z.record(z.string(), z.strictObject({ description: z.string(), value: z.string() })),
  runs: z.strictObject({
    using: z.literal('composite'),
    steps: z.array(
      z.union([
        z.strictObject({ uses: z.string().regex(/^[\w-]+\/[\w-]+@v\d+$/), with: z.record(z.string(), z.unknown()) }),
        z.strictObject({
          name: z.string(),
          id: z.string().optional(),
          shell: z.literal('bash'),
          run: z.string(),
          env: z.record(z.string(), z.string()),
        }),
      ]),
    ),
  }),
});

/** Source: GitLab's "CI/CD YAML syntax reference" and "CI/CD components". */
const ComponentSchema = z.tuple([
  z.strictObject({
    spec: z.strictObject({
      inputs: z.record(
        z.string(),
        z.strictObject({
          description: z.string().optional(),
          type: z.literal('boolean').optional(),
          default: z.string().or(z.boolean()).optional(),
        }),
      ),
    }),
  }),
  z.strictObject({
    'etcdmark-gate': z.strictObject({
      stage: z.string(),
      image: z.string(),
      variables: z.record(z.string(), z.string()),
      before_script: z.array(z.string()),
      script: z.array(z.string()),
      allow_failure: z.strictObject({ exit_codes: z.int() }),
      artifacts: z.strictObject({
        when: z.literal('always'),
        paths: z.array(z.string()),
        reports: z.strictObject({ junit: z.string() }),
      }),
    }),
  }),
]);

const read = (file: string): string => readFileSync(join(ROOT, file), 'utf8');
const action = ActionSchema.parse(parse(read('action.yml')));
const [{ spec }, { 'etcdmark-gate': job }] = ComponentSchema.parse(
  parseAllDocuments(read('templates/gate.yml')).map((document) => document.toJS() as unknown),
);

/** A stand-in for a built etcdmark, whose gate writes its summary and ends with `code`. */
function etcdmarkThatExits(code: number): string {
  const etcdmark = join(folder, `exits-${code}`);
  mkdirSync(join(etcdmark, 'dist'), { recursive: true });
  const program = `
    const { writeFileSync } = require('node:fs');
    const after = (flag) => process.argv[process.argv.indexOf(flag) + 1];
    writeFileSync(after('--markdown'), process.argv.slice(2).join(' ') + '\\n');
    process.exit(${code});`;
  writeFileSync(join(etcdmark, 'dist', 'main.js'), program);
  writeFileSync(join(etcdmark, 'package.json'), '{}');
  return etcdmark;
}

/** Runs the last step as GitHub does, with the given inputs. */
function runAction(etcdmark: string, inputs: Readonly<Record<string, string>>) {
  const step = action.runs.steps.at(-1)!;
  if (!('run' in step)) throw new Error('the last step runs the gate');
  const place = mkdtempSync(join(folder, 'job-'));
  const files = { GITHUB_STEP_SUMMARY: join(place, 'summary.md'), GITHUB_OUTPUT: join(place, 'output') };
  const values: Record<string, string> = { 'github.action_path': etcdmark };
  for (const [name, input] of Object.entries(action.inputs)) {
    values[`inputs.${name}`] = inputs[name] ?? input.default ?? '';
  }
  const env = Object.entries(step.env).map(([name, text]) => [
    name,
    text.replace(/\$\{\{ (.+?) \}\}/g, (_, expression: string) => {
      if (!(expression in values)) throw new Error(`unknown expression ${expression}`);
      return values[expression]!;
    }),
  ]);
  const { status, stdout } = spawnSync('bash', ['--noprofile', '--norc', '-eo', 'pipefail', '-c', step.run], {
    cwd: place,
    encoding: 'utf8',
    env: { PATH: process.env['PATH'], ...files, ...(Object.fromEntries(env) as Record<string, string>) },
  });
  const content = (file: string): string => (existsSync(file) ? readFileSync(file, 'utf8') : '');
  return { status, stdout, summary: content(files.GITHUB_STEP_SUMMARY), output: content(files.GITHUB_OUTPUT) };
}

const PROFILES = 'event-flood, my $(load).yaml\n*\n';
const PROFILE_FLAGS = '--profile event-flood --profile my $(load).yaml --profile *';

describe('the GitHub action', () => {
  const inputs = { baseline: 'etcd', candidate: 'etcd --snapshot-count=1000', rules: 'gate.yaml', profiles: PROFILES };

  it.each([
    [0, 0, 'verdict=pass\n', ''],
    [3, 0, 'verdict=inconclusive\n', '::warning'],
    [99, 99, 'verdict=fail\n', '::error'],
    [1, 1, '', ''],
  ])('turns exit code %i of the gate into %i', (code, expected, output, annotation) => {
    const result = runAction(etcdmarkThatExits(code), inputs);
    expect(result.status).toBe(expected);
    expect(result.output).toBe(output);
    expect(result.stdout.startsWith(annotation)).toBe(true);
    expect(result.summary).toContain('--baseline etcd --candidate etcd --snapshot-count=1000 --markdown');
    expect(result.summary).not.toContain('--time-budget');
    expect(result.summary).toContain('--rules gate.yaml');
    expect(result.summary).toContain(`${PROFILE_FLAGS}\n`);
  });

  it.each(['true', 'false'])('passes live-etcd-at-risk: %s on', (value) => {
    const { summary } = runAction(etcdmarkThatExits(0), { ...inputs, 'live-etcd-at-risk': value });
    expect(String(summary.includes('--live-etcd-at-risk'))).toBe(value);
  });

  it.each([
    ['true', 3, 3],
    ['true', 0, 0],
    ['yes', 3, 2],
  ])('with fail-on-inconclusive: %s turns exit code %i into %i', (value, code, expected) => {
    const { status, stdout } = runAction(etcdmarkThatExits(code), { ...inputs, 'fail-on-inconclusive': value });
    expect([status, stdout.startsWith('::error')]).toEqual([expected, expected !== 0]);
  });

  it('runs a gate, and shows too little data as a warning', () => {
    const result = runAction(ROOT, {
      baseline: 'bundled',
      candidate: 'bundled',
      'time-budget': '3s',
      profiles: 'gate/one-writer',
    });
    expect(result.stdout).toContain('::warning');
    expect(result.status).toBe(0);
    expect(result.summary).toContain('| ? Syncs of the log per write |');
    expect(result.summary).toContain('Too few pairs');
  });
});

describe('the GitLab component', () => {
  it.each([
    [0, 'true', 0],
    [3, 'false', 3],
    [3, 'true', 1],
    [99, 'false', 99],
  ])('turns exit code %i with fail-on-inconclusive: %s into %i, and allows 3', (code, isStrict, expected) => {
    const place = mkdtempSync(join(folder, 'job-'));
    const inputs: Record<string, string> = {
      baseline: 'etcd',
      candidate: './etcd',
      etcdmark: 'unused',
      'fail-on-inconclusive': isStrict,
      profiles: PROFILES,
      ...(code === 3 && { 'live-etcd-at-risk': 'true' }),
    };
    const env = Object.entries(job.variables).map(([name, text]) => [
      name,
      text.replace(
        /\$\[\[ inputs\.(.+?) \]\]/g,
        (_, input: string) => inputs[input] ?? String(spec.inputs[input]!.default),
      ),
    ]);
    const script = job.script.join('\n').replaceAll('/tmp/etcdmark', etcdmarkThatExits(code));
    const { status } = spawnSync('sh', ['-ec', script], {
      cwd: place,
      env: { PATH: process.env['PATH'], ...(Object.fromEntries(env) as Record<string, string>) },
    });
    expect(status).toBe(expected);
    expect(readFileSync(join(place, 'gate.md'), 'utf8')).toContain(`${PROFILE_FLAGS} --junit`);
    expect(readFileSync(join(place, 'gate.md'), 'utf8').includes('--live-etcd-at-risk')).toBe(code === 3);
    expect(job.allow_failure.exit_codes).toBe(3);
    expect(readFileSync(join(place, job.artifacts.paths[0]!), 'utf8')).toContain('--baseline etcd --candidate ./etcd');
  });
});
