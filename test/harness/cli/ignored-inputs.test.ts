/** Every input takes effect, or gets a message that names it. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { UsageError } from '../../../src/common/base/errors.ts';
import { parseYaml } from '../../../src/common/platform/user-yaml.ts';
import { GLOBAL_OPTIONS } from '../../../src/harness/cli/global-options.ts';
import { resolveSettings } from '../../../src/harness/cli/settings.ts';
import { misnamedFileWarnings } from '../../../src/harness/cli/settings-file.ts';
import { parseConfig } from '../../../src/harness/measure/host/config/parse.ts';
import { type CliOutcome, runCli } from '../../support/cli.ts';
import { COMMANDS } from '../../support/commands.ts';

const YAML_VALUES = [
  '~',
  'true',
  '7',
  '1.5',
  'text',
  '""',
  '[]',
  '[a]',
  '[[a]]',
  '[~]',
  '{}',
  '{ a: b }',
  '{ a: [b] }',
];

it.each(COMMANDS)('passes on or names a value of each YAML type for each option of $name', (command) => {
  const table = { ...command.options, ...GLOBAL_OPTIONS };
  const dropped: string[] = [];
  for (const option of Object.values(table).filter(({ flag, isSettable }) => isSettable ?? flag.startsWith('--'))) {
    const name = option.flag.replace(/^--/, '');
    const isTopLevel = !option.isUnshared && COMMANDS.every((other) => other.name !== name);
    const options = Object.entries(table).filter(([, { flag }]) => [option.flag, option.shortFor].includes(flag));
    const alone = { name: command.name, options: Object.fromEntries(options) };
    const lines = YAML_VALUES.map((value) => `${name}: ${value}`);
    for (const fileText of [...lines.map((line) => `${command.name}:\n  ${line}`), ...(isTopLevel ? lines : [])]) {
      const messages: string[] = [];
      try {
        const input = { env: {}, fileText, command: alone, commands: [alone], globalOptions: {} };
        const settings = resolveSettings({ ...input, onWarning: (text) => messages.push(text) });
        if (settings.some(({ flag }) => flag === (option.shortFor ?? `--${name}`))) continue;
      } catch (error) {
        if (!(error instanceof UsageError)) throw error;
        messages.push(error.message);
      }
      if (!messages.some((text) => text.includes(` ${name}`))) dropped.push(fileText);
    }
  }
  expect(dropped).toEqual([]);
});

async function plan(files: Record<string, string>, flags = '', env: Record<string, string> = {}): Promise<CliOutcome> {
  const [before, directory] = [process.cwd(), mkdtempSync(join(tmpdir(), 'etcdmark-inputs-'))];
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text);
  process.chdir(directory);
  try {
    return await runCli(`plan --nodes 5 ${flags}`.trim().split(' '), { env });
  } finally {
    process.chdir(before);
    rmSync(directory, { recursive: true });
  }
}

it.each([
  [
    'plan: { instance: { type: t3.small } }',
    "instance is ignored, because its value is a mapping: write 'instance: TYPE'",
  ],
  ['label: [a=1, a=2]', '--label sets a more than once'],
  ['what-if: nodes=10,nodes=20', '--what-if sets nodes more than once'],
  ['label: []', 'label has no value and is ignored'],
  ['instance: t3.small', '--instance (set in etcdmark.yaml) is not used with --provider eks'],
  ['plan: { disk: gp3 }', '--disk (set in etcdmark.yaml) is not used with --provider eks'],
  ['{ instance: t3.small, cpus: 2, memory: 8GiB }', '--instance (set in etcdmark.yaml) is not used with --cpus'],
])('warns about %s', async (text, warning) => {
  const { exitCode, stderr } = await plan({ 'etcdmark.yaml': text }, '--provider eks');
  expect([exitCode, stderr]).toEqual([0, expect.stringContaining(warning)]);
});

it.each(['report: { details: true }', 'heartbeat-interval: 200', '{ label: [a=b], plan: { label: [] } }'])(
  'does not warn about %s',
  async (text) =>
    expect(await plan({ 'etcdmark.yaml': text }, '--provider eks')).toMatchObject({ exitCode: 0, stderr: '' }),
);

it('says in a managed plan that the host is not checked', async () => {
  const { stdout } = await plan({}, '--provider eks --cpus 2 --memory 8GiB --json');
  expect(JSON.parse(stdout).warnings).toContain(
    'EKS chooses the hosts of etcd, so the plan ignores --cpus and --memory.',
  );
});

it('warns about a file that is named almost like the settings file', async () => {
  const { stderr } = await plan({ 'etcdmark.yml': 'cpus: 2' }, '--provider eks');
  expect(stderr).toBe('etcdmark: etcdmark.yml is ignored: rename it to etcdmark.yaml\n');
  const similar = ['.etcdmark.yaml', 'Etcdmark.yaml', 'etcdmark.yaml.txt', '.etcdmarkrc', 'etcdmark.config.yml'];
  const others = ['etcdmark.yaml', 'etcdmark.json', 'etcdmark', 'etcdmark-rules.yaml', 'etcdmark.yml'];
  expect(misnamedFileWarnings([...similar, ...others], ['./etcdmark.yml'], true)).toEqual(
    similar.map((name) => `${name} is ignored: move its options to etcdmark.yaml`),
  );
});

it.each([
  ['dedicated-host: yes', "write 'dedicated-host: true' or 'dedicated-host: false'"],
  ['{ cpus: 4, memory: 16 }', 'such as 16GiB'],
  ['{ cpus: 3920m, memory: 16GiB }', 'write the number of vCPUs, such as 4'],
  ['cpus: 4', "write 'cpus: 4' and 'memory: 16GiB'"],
  ['quota: 8', 'such as 8GiB'],
])('gives usable advice for %s', async (text, advice) => {
  const { exitCode, stderr } = await plan({ 'etcdmark.yaml': text });
  expect([exitCode, stderr]).toEqual([2, expect.stringContaining(advice)]);
});

it('gives usable advice for a boolean variable', async () => {
  const { stderr } = await plan({}, '', { ETCDMARK_DEDICATED_HOST: 'yes' });
  expect(stderr).toContain("ETCDMARK_DEDICATED_HOST: 'yes' is not a boolean: set it to true or false");
});

it.each(['ETCDMARK_PLAN_INSTANCE', 'etcdmark_instance'])('warns about the variable %s', async (name) => {
  const { stderr } = await plan({}, '--provider eks', { [name]: 't3.small', ETCDMARK_TEAM: 'a' });
  expect(stderr).toBe(`etcdmark: ${name} is ignored: did you mean ETCDMARK_INSTANCE?\n`);
});

it('says to quote a name with brackets', () => {
  const text = 'accepted:\n  - { difference: kube-apiserver-arg[event-ttl], reason: a }';
  expect(() => parseYaml(text, 'accepted.yaml')).toThrow('at line 2: put the value in quotes');
});

const POD = 'kind: Pod\nspec:\n  containers:\n    - name: etcd\n      ';

it.each([
  ['[Service]\nEnvironmentFile=-/etc/a\nEnvironmentFile=/etc/b\nExecStart=/usr/bin/etcd', ['=-/etc/a', '=/etc/b']],
  ['[Service]\nEnvironmentFile=/etc/a\nEnvironmentFile=\nExecStart=/usr/bin/etcd', []],
  ["[Service]\nExecStart=/bin/sh -c '. /etc/a; exec etcd'", ['/etc/a']],
  [`${POD}command: [sh, -c, "if true; then source /etc/a; fi; etcd"]`, ['/etc/a']],
  [`${POD}envFrom: [{ configMapRef: { name: a } }]`, ['envFrom']],
])('names the settings that %j takes from elsewhere', (text, names) => {
  expect(parseConfig(text).unread).toEqual(names.map((name) => expect.stringContaining(name)));
});
