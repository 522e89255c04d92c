import { describe, expect, it } from 'vitest';
import { runCli } from '../../support/cli.ts';
import { COMMANDS } from '../../support/commands.ts';

/** An example is never broken, so that it can be pasted. */
function tooWide(help: string): string[] {
  const lines = help.slice(0, help.indexOf('Examples:')).split('\n');
  return lines.filter((line) => line.length > 100);
}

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
    expect(tooWide(stdout)).toEqual([]);
  });

  it.each([['plan'], ['fleet', 'probe']])('is the same for help %s', async (...words) => {
    expect(await runCli(['help', ...words])).toEqual(await runCli([...words, '--help']));
  });

  it.each(COMMANDS.filter((command) => !called.includes(command)))(
    'of $name stays within 100 columns',
    async ({ name }) => {
      expect(tooWide((await runCli([name, '--help'])).stdout)).toEqual([]);
    },
  );

  it('shows the version', async () => {
    expect((await runCli(['--version'])).stdout).toBe('0.0.0-test\n');
    expect((await runCli(['version'])).stdout).toBe('0.0.0-test\n');
  });
});
