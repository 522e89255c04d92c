/** Plans as the command makes them, and files to make them from. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect } from 'vitest';
import { defineCommand, jsonText } from '../../../src/harness/cli/command.ts';
import { COMMAND_LOADERS } from '../../../src/harness/cli/load-command.ts';
import { PLAN_USAGE } from '../../../src/harness/cli/usage/plan.ts';
import { withHeadline } from '../../../src/harness/report/index.ts';
import type { StoredPlan } from '../../../src/harness/results/plan.ts';
import { type MadePlan, makePlan } from '../../../src/harness/tasks/plan/make-plan.ts';
import { planTask } from '../../../src/harness/tasks/plan/plan.ts';
import { runCli } from '../../support/cli.ts';
import { lazyPlan } from './lazy-plan.ts';

/** The plan as it is stored, without the command line. */
export function storedPlan(options: Parameters<typeof makePlan>[0]): StoredPlan {
  const { plan, complete } = makePlan(options);
  return lazyPlan(plan, () => complete(plan));
}

/** What `plan --json` prints. */
export async function planned(...args: string[]): Promise<StoredPlan> {
  let made: MadePlan | undefined;
  const plan = defineCommand({
    ...PLAN_USAGE,
    run: async (values, context) => {
      made = await planTask(values, context);
      return 0;
    },
  });
  const writesFiles = args.some((arg) => /^--(output|report|junit|markdown)\b/.test(arg));
  const commands = writesFiles ? COMMAND_LOADERS : { ...COMMAND_LOADERS, plan: () => Promise.resolve(plan) };
  const { stdout, stderr, exitCode } = await runCli(['plan', ...args, '--json'], { commands });
  expect(exitCode, stderr).toBe(0);
  if (made === undefined) return JSON.parse(stdout) as StoredPlan;
  const { plan: answered, complete } = made;
  const printed = (result) => JSON.parse(jsonText(withHeadline(result)));
  return lazyPlan(printed(answered), () => printed(complete(answered)));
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
