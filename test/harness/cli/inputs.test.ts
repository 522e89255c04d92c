import { linkSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { readUserText } from '../../../src/common/platform/user-file.ts';
import { defineUsage } from '../../../src/harness/cli/usage.ts';
import { defineCommand } from '../../../src/harness/cli/command.ts';
import { writes } from '../../../src/harness/cli/output-options.ts';
import { option } from '../../../src/harness/measure/setup/options/options.ts';
import { text } from '../../../src/harness/measure/setup/options/value-kinds.ts';
import { runCli, TextStream } from '../../support/cli.ts';
import { buildRun } from '../../support/run-builder.ts';

const [start, root] = [process.cwd(), mkdtempSync(join(tmpdir(), 'inputs-'))];
const INPUT = 'runs/one/run.json';
const CONTENT = JSON.stringify(buildRun({ durationS: 2 }));

beforeAll(() => {
  process.chdir(root);
  for (const folder of ['runs/one', 'logs']) mkdirSync(folder, { recursive: true });
  writeFileSync(INPUT, CONTENT);
  writeFileSync('etcdmark.yaml', '');
  linkSync(INPUT, 'hard');
  symlinkSync('runs', 'linked');
  symlinkSync('.', 'logs/circle');
  symlinkSync(`../${INPUT}`, 'logs/soft');
});
afterAll(() => {
  process.chdir(start);
  rmSync(root, { recursive: true });
});

it.each([
  'plan --snapshot @ --output @',
  'plan --snapshot logs/soft --output linked/one/run.json',
  'plan --snapshot hard --output @',
  'plan --profile @ --output @',
  'plan --apiserver @ --output @',
  'plan --nodes 5 --disk gp3,@ --output @',
  'plan --nodes 5 --prices @ --output @',
  'plan --nodes 5 --output etcdmark.yaml',
  'report runs/one --output @',
  'compare new --history linked --output @',
  'diagnose --offline --log logs --report @',
  'diagnose --offline --key @ --report @',
  'probe --from-fio @ --save-model @',
  'probe . --history runs/one --report @',
  'gate --baseline bundled\tdisk-model=@ --junit @',
  'gate --rules @ --history @',
  'fleet probe --executable @ --report @',
])('refuses to overwrite an input in %s, even with --force', async (line) => {
  for (const force of [[], ['--force']]) {
    const { exitCode, stderr } = await runCli([...line.replaceAll('@', INPUT).split(' '), ...force]);
    expect([exitCode, stderr]).toEqual([
      2,
      expect.stringMatching(/would overwrite the input \S+: choose another file/),
    ]);
  }
  expect(readFileSync(INPUT, 'utf8')).toBe(CONTENT);
});

it('refuses to overwrite the key file in ETCDCTL_KEY', async () => {
  const { stderr } = await runCli(['diagnose', '--offline', '--report', INPUT], { env: { ETCDCTL_KEY: 'hard' } });
  expect(stderr).toContain('would overwrite the input hard');
});

it('refuses to overwrite a file that the command read, even if no input option names it', async () => {
  const command = defineCommand({
    ...defineUsage({
      name: 'shorten',
      summary: '',
      examples: [],
      options: { output: writes('file', option('--output', text('FILE'), '', INPUT)) },
    }),
    run: ({ output }, { save }) => save('--output', output, readUserText(INPUT, '').slice(1)).then(() => 0),
  });
  const [stdout, { signal }] = [new TextStream(), new AbortController()];
  const context = { stdout, stderr: stdout, argv: [], version: '', env: {}, signal };
  await expect(command.run(['--force'], context)).rejects.toThrow('would overwrite the input');
});

it('rejects two outputs that resolve to the same file through a symlink', async () => {
  expect((await runCli(['gate', '--report', 'runs/new', '--junit', 'linked/new'])).stderr).toContain('both write to');
});

it('overwrites a report in its run directory with --force, and keeps the file mode', async () => {
  const page = 'runs/one/summary.md';
  writeFileSync(page, '', { mode: 0o600 });
  expect((await runCli(['report', 'runs/one', '--format', 'markdown', '--output', page, '--force'])).exitCode).toBe(0);
  expect(statSync(page).size).toBeGreaterThan(0);
  expect(statSync(page).mode & 0o777).toBe(0o600);
});
