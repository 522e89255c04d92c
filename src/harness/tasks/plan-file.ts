/** --plan and --require-mount, for every job that accepts a volume. */
import { UsageError } from '../../common/base/errors.ts';
import { readUserText } from '../../common/platform/user-file.ts';
import type { Plan } from '../capacity/index.ts';
import { parseResult } from '../store/parse-result.ts';
import type { TaskContext } from './context.ts';
import { option, text, toggle } from './options.ts';

export const ACCEPTANCE_OPTIONS = {
  plan: option('--plan', text('FILE'), 'Check size, IOPS, throughput and latency against the output of plan --json'),
  requireMount: toggle('--require-mount', 'Refuse a path that is not on a mount of its own'),
};

export function readPlan(name: string, { results }: TaskContext): Plan {
  const result = results?.get(name) ?? parseResult(readUserText(name, '--plan'), name);
  if (result.kind !== 'plan') {
    throw new UsageError(
      `--plan ${name} holds a result of the kind ${result.kind}: use the output of etcdmark plan --json`,
    );
  }
  if (!Object.hasOwn(result, 'order')) {
    throw new UsageError(
      `--plan ${name} is from a release that planned no burst: make it again with etcdmark plan --json`,
    );
  }
  return result;
}
