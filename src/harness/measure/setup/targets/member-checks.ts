/** Checks that the members that etcdmark starts can run on this host. */
import { OperationError } from '../../../../common/base/errors.ts';
import { unlessInterrupted } from '../../../../common/platform/interrupt.ts';
import { softLimit } from '../../../../common/platform/limits.ts';
import { startTarget, type StartedSpec } from '../../cluster/index.ts';
import { CONNECT_DEFAULTS } from '../../runner/index.ts';
import type { TaskContext } from '../context.ts';

/** Assumed: a member that rejects its flags has exited by then. */
const TRIAL_START_MS = 10_000;

/** Starts and stops the members, because only etcd knows which flags it accepts. A slow start is left to the measurement. */
export async function assertFlagsAccepted(spec: StartedSpec, { clock, signal }: TaskContext): Promise<void> {
  const timeout = AbortSignal.timeout(TRIAL_START_MS);
  const target = await unlessInterrupted(
    startTarget(spec, { clock, signal: AbortSignal.any([signal, timeout]) }),
    timeout,
  );
  await target?.stop();
}

/** File descriptors that this process or a member needs without any clients. Source: assumed. */
const BASE_OPEN_FILES = 100;

/**
 * Checks the open file limit. Members inherit it, and a member that runs out of descriptors accepts connections but
 * never responds.
 */
export function assertOpenFileLimit(generators: number): void {
  const limit = softLimit('open files');
  // One extra process holds the watches.
  const needed = BASE_OPEN_FILES + (generators + 1) * CONNECT_DEFAULTS.connections;
  if (limit >= needed) return;
  const fewer = generators > 1 ? ', or use fewer --generators' : '';
  throw new OperationError(
    `the open file limit is ${limit}, but the workload needs about ${needed}: raise it with ulimit -n ${needed}${fewer}`,
  );
}
