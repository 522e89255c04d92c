/** Reads the file of --plan. */
import { errorMessage, UsageError } from '../../../common/base/errors.ts';
import { readUserText } from '../../../common/platform/user-file.ts';
import { profileText } from '../../workload/profiles/load.ts';
import type { Result } from '../../results/result.ts';
import type { StoredPlan } from '../../results/plan.ts';
import { parseResult } from '../../store/parse-result.ts';
import type { TaskContext } from '../../measure/setup/context.ts';

export function readStoredPlan(name: string, { results }: TaskContext): StoredPlan {
  const result = results?.get(name) ?? readPlanFile(name);
  if (result.kind !== 'plan') {
    throw new UsageError(
      `--plan ${name} contains a result of kind ${result.kind}, not a plan: use the output of etcdmark plan --json`,
    );
  }
  if (!Object.hasOwn(result, 'order')) {
    throw new UsageError(
      `--plan ${name} is from an earlier release that did not size for bursts: regenerate it with etcdmark plan --json`,
    );
  }
  return result;
}

/** A plan that has a volume to verify. */
export function readPlan(name: string, context: TaskContext): StoredPlan {
  const result = readStoredPlan(name, context);
  if (result.managed !== undefined) {
    throw new UsageError(
      `--plan ${name} is for a managed cluster, which has no volume to check: plan again without --provider ${result.managed}`,
    );
  }
  return result;
}

function readPlanFile(name: string): Result {
  const json = readUserText(name, '--plan');
  if (/^\s*\{/.test(json) && /"kind"\s*:/.test(json)) return parseResult(json, name);
  const what = json.trim() === '' ? 'is empty' : 'is not a JSON plan';
  throw new UsageError(`--plan ${name} ${what}: use the output of etcdmark plan --json`);
}

/** The plan's profiles as --profile values. A plan stores only their paths, which may not exist in this directory or on this host. */
export function profilesFromPlan(plan: StoredPlan): readonly string[] {
  const profiles = plan.profiles ?? (plan.profile === undefined ? [] : [plan.profile]);
  for (const profile of profiles) {
    try {
      profileText(profile);
    } catch (error) {
      throw new UsageError(
        `--plan refers to the profile ${profile}, which cannot be read: copy it to that path, or override it with --profile FILE (${errorMessage(error)})`,
      );
    }
  }
  return profiles;
}
