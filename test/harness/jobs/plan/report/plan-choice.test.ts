import { expect, it } from 'vitest';
import { runCli } from '../../../../support/cli.ts';

it.each(['gp3:1GiB,gp3:40GiB', 'gp3:40GiB,gp3:1GiB', 'gp3:80GiB,gp3:40GiB'])(
  'recommends the cheapest sufficient volume among %s',
  async (disks) => {
    const { stdout } = await runCli(['plan', '--nodes=5', `--disk=${disks}`]);
    expect(stdout).toMatch(
      /^✓ For 5 nodes, gp3:40GiB is the cheapest disk that is sufficient|^✓ For 5 nodes, only gp3:40GiB/,
    );
    expect(stdout).toMatch(/^ +Order .* 40 GiB gp3 volumes/m);
    const json = await runCli(['plan', '--nodes=5', `--disk=${disks}`, '--json']);
    expect(JSON.parse(json.stdout)).toMatchObject({ verdict: 'pass' });
  },
);
