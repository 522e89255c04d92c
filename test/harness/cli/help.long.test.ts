import { describe, expect, it } from 'vitest';
import { runCli } from '../../support/cli.ts';
import { COMMANDS } from '../../support/commands.ts';

/** The headings of the program's help, each followed by the names of its commands. */
function outline(help: string): string[] {
  const lines = help.slice(help.indexOf('Main jobs:'), help.indexOf('Global options:')).split(/\n+/);
  const words = lines.map((line) => (line.endsWith(':') ? `\n${line.trim()}` : ` ${line.trim().split(' ')[0]}`));
  return words.join('').trim().split('\n');
}

describe('the help and version output', () => {
  it('names every command', async () => {
    const { stdout, exitCode } = await runCli(['--help']);
    expect(exitCode).toBe(0);
    for (const { name, summary } of COMMANDS) {
      expect(stdout).toMatch(new RegExp(`^ +${name} +${summary.slice(0, 20)}`, 'm'));
    }
    expect((await runCli(['help'])).stdout).toBe(stdout);
  });

  it('says what etcdmark is in the top-level help, which fits in 80 columns', async () => {
    const lines = (await runCli(['--help'])).stdout.split('\n');
    expect(lines[0]).toBe('etcdmark is a benchmark and disk-qualification harness for etcd.');
    expect(lines.filter((line) => line.length > 80)).toEqual([]);
  });

  it('groups the commands under "Main jobs", "Operations" and "Utilities"', async () => {
    expect(outline((await runCli(['--help'])).stdout)).toEqual([
      'Main jobs:',
      'Qualify disks: probe assess fleet',
      'Gate regressions: gate compare',
      'Plan capacity: plan learn disks',
      'Benchmark a cluster: run',
      'Operations: diagnose advise backup runbook alerts',
      'Utilities: report profiles cluster serve completion',
    ]);
  });

  const called = COMMANDS.flatMap((command) => command.subcommands ?? command).filter(({ name }) => name !== 'serve');

  it.each([{ name: '' }, ...new Set([...COMMANDS, ...called])])(
    'fits $name -h into 35 lines',
    async ({ name, common = [] }) => {
      const { stdout } = await runCli(`${name} -h`.trim().split(' '));
      expect(stdout.trimEnd().split('\n').length).toBeLessThanOrEqual(35);
      expect(stdout.match(/^ {2}etcdmark /gm).length).toBeLessThanOrEqual(2);
      for (const flag of [...common, '--help']) expect(stdout).toContain(flag);
    },
  );

  it.each(called)('shows examples, command options and global options for $name', async ({ name, options }) => {
    const { stdout, exitCode } = await runCli([...name.split(' '), '--help']);
    expect(exitCode).toBe(0);
    expect(stdout).toContain('Examples:');
    for (const flag of ['--json', '--quiet', '--verbose', '--no-color', '--debug']) expect(stdout).toContain(flag);
    for (const { flag, isHidden } of Object.values(options))
      expect(stdout.includes(`  ${flag} `), flag).toBe(!isHidden);
    expect((await runCli(['help', ...name.split(' ')])).stdout).toBe(stdout);
  });

  it('keeps the help of each command within 100 columns, up to its examples', async () => {
    for (const { name } of new Set([...COMMANDS, ...called])) {
      const { stdout } = await runCli([...name.split(' '), '--help']);
      const options = stdout.slice(0, stdout.indexOf('Examples:')).split('\n');
      expect(options.filter((line) => line.length > 100)).toEqual([]);
    }
  });

  it('shows the version', async () => {
    expect((await runCli(['--version'])).stdout).toBe('0.0.0-test\n');
    expect((await runCli(['version'])).stdout).toBe('0.0.0-test\n');
  });
});
