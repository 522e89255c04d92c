/** A few short runs. `npm run simulate -- --seeds N` runs more. */
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import type { SimulationReport } from './simulation.ts';

const MAIN = fileURLToPath(new URL('main.mjs', import.meta.url));
const SEEDS = 4;

it('the simulator finds no consistency violation under random faults', () => {
  const args = [MAIN, '--seeds', String(SEEDS), '--operations', '1500', '--json'];
  const lines = execFileSync('node', args, { encoding: 'utf8' }).split('\n');
  const reports = lines.filter((line) => line.startsWith('{')).map((line) => JSON.parse(line) as SimulationReport);
  expect(reports).toHaveLength(SEEDS);
  // Without enough operations and faults, the runs would prove nothing.
  for (const { acknowledged, faultCount, leases, watches } of reports) {
    expect(acknowledged).toBeGreaterThan(300);
    expect(faultCount).toBeGreaterThan(10);
    expect(Math.min(leases.grants, leases.renewals, leases.expired)).toBeGreaterThan(3);
    expect(Math.min(watches.events, watches.resumes, watches.progress)).toBeGreaterThan(50);
  }
  expect(Math.max(...reports.map(({ users }) => Math.min(users.allowed, users.denied)))).toBeGreaterThan(10);
});
