import { describe, expect, it } from 'vitest';
import { runCli } from '../../support/cli.ts';
import { COMMANDS } from '../../support/commands.ts';

describe('help', () => {
  it('names every command', async () => {
    const { stdout, exitCode } = await runCli(['--help']);
    expect(exitCode).toBe(0);
    for (const { name, summary } of COMMANDS) {
      expect(stdout).toMatch(new RegExp(`^  ${name} +${summary.slice(0, 20)}`, 'm'));
    }
    expect((await runCli(['help'])).stdout).toBe(stdout);
  });

  const called = COMMANDS.flatMap((command) => command.subcommands ?? command).filter(({ name }) => name !== 'serve');

  it.each(called)('of $name has examples, its options and those of every command', async ({ name, options }) => {
    const { stdout, exitCode } = await runCli([...name.split(' '), '--help']);
    expect(exitCode).toBe(0);
    expect(stdout).toContain('Examples:');
    for (const flag of ['--json', '--quiet', '--verbose', '--no-color', '--debug']) expect(stdout).toContain(flag);
    for (const { flag, isHidden } of Object.values(options))
      expect(stdout.includes(`  ${flag} `), flag).toBe(!isHidden);
    expect((await runCli(['help', ...name.split(' ')])).stdout).toBe(stdout);
  });

  it('stays within 100 columns', async () => {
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
