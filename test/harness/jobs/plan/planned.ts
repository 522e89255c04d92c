/** Plans as the command makes them, and files to make them from. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect } from 'vitest';
import type { Version2Plan } from '../../../../src/harness/results/plan.ts';
import { makePlan } from '../../../../src/harness/jobs/plan/make-plan.ts';
import { runCli } from '../../../support/cli.ts';

/** The plan as it is stored, without the command line. */
export function storedPlan(options: Parameters<typeof makePlan>[0]): Version2Plan {
  return makePlan(options).plan;
}

/** What `plan --json` prints. */
export async function planned(...args: string[]): Promise<Version2Plan> {
  const { stdout, stderr, exitCode } = await runCli(['plan', ...args, '--json']);
  expect(exitCode, stderr).toBe(0);
  return JSON.parse(stdout) as Version2Plan;
}

/** Gives a function that saves a file until the tests end, and returns its path. */
export function fileSaver(): (name: string, content: string | Uint8Array) => string {
  const folder = mkdtempSync(join(tmpdir(), 'etcdmark-plan-'));
  afterAll(() => rmSync(folder, { recursive: true }));
  return (name, content) => {
    writeFileSync(join(folder, name), content, { mode: 0o700 });
    return join(folder, name);
  };
}
