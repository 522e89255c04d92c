import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';
import { compiledEntry } from '../../../src/common/platform/process.ts';
import { GLOBAL_OPTIONS } from '../../../src/harness/cli/global-options.ts';
import { resolveSettings, dropOverridden } from '../../../src/harness/cli/settings.ts';
import { COMMANDS } from '../../support/commands.ts';

function words(
  name: string,
  given: { env?: Record<string, string>; fileText?: string; argv?: readonly string[] },
): readonly string[] {
  const command = COMMANDS.find((one) => one.name === name)!;
  const { env = {}, fileText, argv = [] } = given;
  const settings = resolveSettings({ env, fileText, command, commands: COMMANDS, globalOptions: GLOBAL_OPTIONS });
  return dropOverridden(settings, argv, command.options).settings.map(({ word }) => word);
}

describe('settings', () => {
  const fileText = `
duration: 30s
members: 1
label: [rack=3, zone=a]
run:
  duration: 1m
  find-knee: true
`;

  it('reads etcdmark.yaml, and prefers the command section to top-level settings', () => {
    expect(words('run', { fileText })).toEqual([
      '--find-knee=true',
      '--duration=1m',
      '--label=rack=3',
      '--label=zone=a',
      '--members=1',
    ]);
    expect(words('disks', { fileText })).toEqual([]);
  });

  it('prefers flags to environment variables, and variables to the file', () => {
    const env = { ETCDMARK_DURATION: '5s', ETCDMARK_MEMBERS: '', ETCDMARK_TEAM: 'a', HOME: '/' };
    const argv = ['storm', '--no-find-knee', '--label', 'rack=4'];
    expect(words('run', { env, fileText, argv })).toEqual(['--duration=5s', '--label=zone=a']);
  });

  it('keeps the literal text of values that YAML would convert', () => {
    const fileText = 'label: { build: 0123, version: 1.10, commit: 1e5, 010: True }\noutput: 2026.10\nprefix: 0x10';
    expect(words('run', { fileText }).toSorted()).toEqual([
      '--label=010=True',
      '--label=build=0123',
      '--label=commit=1e5',
      '--label=version=1.10',
      '--output=2026.10',
      '--prefix=0x10',
    ]);
  });

  it('accepts YAML number notations for numeric options', () => {
    const fileText = 'seed: 0x10\nmembers: 3.0\nset: { jobs: 1e3 }';
    expect(words('run', { fileText }).toSorted()).toEqual(['--members=3', '--seed=16', '--set=jobs=1000']);
  });

  it('overrides NAME=VALUE lists key by key', () => {
    const fileText = 'set: { a: 1, b: 1, c: 1, d: 1 }\nplan:\n  set: { a: 2, b: 2, c: 2 }';
    const given = { fileText, env: { ETCDMARK_SET: 'b=3' }, argv: ['--set', 'a=4'] };
    expect(words('plan', given)).toEqual(['--set=b=3', '--set=c=2', '--set=d=1']);
    const flags = { fileText: 'etcd-flag: [--a=1, --b=1]', argv: ['--etcd-flag=--a=2'] };
    expect(words('run', flags)).toEqual(['--etcd-flag=--b=1']);
    expect(words('plan', { fileText, env: { ETCDMARK_SET: '' } })).toEqual([]);
  });

  it('lets a flag override the file', () => {
    const argv = ['--generators', '1', '--rate-scale=2'];
    expect(words('run', { fileText: 'generators: 2\nrate-scale: 3', argv })).toEqual([]);
  });

  it('joins a list of endpoints with commas, and keeps the ambiguous pod count 20.000 as written', () => {
    const fileText = 'endpoints: [a:1, b:2]\npods: 20.000';
    expect(words('plan', { fileText })).toEqual(['--pods=20.000', '--endpoints=a:1,b:2']);
  });

  it.each(['three hundred', '3OO', '1.5M'])('passes nodes: %s to the option parser unchanged', (typed) => {
    expect(words('probe', { fileText: `nodes: ${typed}` })).toEqual([`--nodes=${typed}`]);
  });

  it('accepts NAME=VALUE pairs as a YAML mapping', () => {
    const fileText = 'set:\n  jobs: 500\n  job-duration: 8m';
    expect(words('plan', { fileText })).toEqual(['--set=jobs=500', '--set=job-duration=8m']);
  });

  it('distinguishes the report option from the report command section', () => {
    expect(words('probe', { fileText: 'report: disk.html' })).toEqual(['--report=disk.html']);
    expect(words('probe', { fileText: 'report: [a.html, a.csv]' })).toEqual(['--report=a.html', '--report=a.csv']);
    expect(words('probe', { fileText: 'report:\n  format: text' })).toEqual([]);
    expect(words('report', { fileText: 'report:\n  format: text' })).toEqual(['--format=text']);
  });

  it.each([
    [{ fileText: 'durtion: 30s' }, "etcdmark.yaml: unknown option 'durtion': did you mean duration?"],
    [{ fileText: 'workers: 2' }, "etcdmark.yaml: unknown option 'workers': did you mean generators?"],
    [{ env: { ETCDMARK_WORKERS: '2' } }, 'unknown variable ETCDMARK_WORKERS: did you mean ETCDMARK_GENERATORS?'],
    [{ fileText: 'run:\n  slow: 1' }, "etcdmark.yaml: run: unknown option 'slow': did you mean slo?"],
    [
      { fileText: 'diagnose: 30s' },
      "etcdmark.yaml: unknown option 'diagnose': use a flag name without the leading dashes",
    ],
    [{ fileText: 'duration: [1s, 2s]' }, 'etcdmark.yaml: duration needs a single value'],
    [{ fileText: 'a: b: c' }, 'etcdmark.yaml is not valid YAML: '],
    [{ fileText: 'just text' }, "etcdmark.yaml: write options as 'name: value', such as 'duration: 30s'"],
    [{ env: { ETCDMARK_DURATOIN: '5s' } }, 'unknown variable ETCDMARK_DURATOIN: did you mean ETCDMARK_DURATION?'],
  ])('rejects the invalid settings %j', (given, message) => {
    expect(() => words('run', given)).toThrow(message);
  });

  describe('in the CLI process', () => {
    const directory = mkdtempSync(join(tmpdir(), 'etcdmark-settings-'));
    afterAll(() => rmSync(directory, { recursive: true }));
    const main = fileURLToPath(compiledEntry('main.js'));

    it('warns about an empty option, but not about an empty command section', () => {
      writeFileSync(join(directory, 'etcdmark.yaml'), 'json:\nrun:\n  # members: 1\n');
      expect(spawnSync(process.execPath, [main, 'profiles'], { cwd: directory, encoding: 'utf8' })).toMatchObject({
        status: 0,
        stderr: 'etcdmark: etcdmark.yaml: json has no value and is ignored: set a value, or remove the line\n',
      });
    });

    it('reads etcdmark.yaml from the current directory, and names it in errors', () => {
      writeFileSync(join(directory, 'etcdmark.yaml'), 'json: true\nrun:\n  members: two\n');
      const profiles = execFileSync(process.execPath, [main, 'profiles'], { cwd: directory, encoding: 'utf8' });
      expect(JSON.parse(profiles)).toMatchObject({ kind: 'profiles' });
      const run = spawnSync(process.execPath, [main, 'run', 'event-flood'], { cwd: directory, encoding: 'utf8' });
      expect(run.status).toBe(2);
      expect(run.stderr).toBe(
        "etcdmark: --members: 'two' is not a whole number from 1 to 9 (--members is set in etcdmark.yaml)\n",
      );
    });
  });
});
