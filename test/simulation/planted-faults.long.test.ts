/**
 * Checks that the simulator finds planted faults, but only those that a few seeds find. `npm run simulate -- --planted all`
 * checks all of them.
 */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';

const MAIN = fileURLToPath(new URL('main.mjs', import.meta.url));

interface Found {
  readonly fault: string;
  readonly found: boolean;
}

it(
  'the simulator detects injected bugs',
  () => {
    const args = [MAIN, '--planted', 'quick', '--operations', '1000'];
    const { status, signal, stdout, stderr } = spawnSync('node', args, { encoding: 'utf8' });
    const lines = stdout.split('\n').filter((line) => line.startsWith('{') && line.endsWith('}'));
    const results = lines.map((line) => JSON.parse(line) as Found);
    expect(results.filter(({ found }) => !found)).toEqual([]);
    // If the simulator ended early, it has not tried the other faults.
    expect({ status, signal, stderr }).toEqual({ status: 0, signal: null, stderr: '' });
    expect(results.length).toBeGreaterThanOrEqual(12);
  },
  15 * 60_000,
);
