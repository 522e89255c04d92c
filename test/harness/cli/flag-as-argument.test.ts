import { expect, it } from 'vitest';
import { runCli } from '../../support/cli.ts';

it.each([
  ['probe', '--path'],
  ['report', '--run'],
  ['profiles', '--action'],
])('says that %s takes the value of %s as an argument', async (command, flag) => {
  const { exitCode, stderr } = await runCli([command, flag, 'x']);
  expect([exitCode, stderr]).toEqual([2, expect.stringContaining(`${flag}: pass its value as an argument`)]);
});
