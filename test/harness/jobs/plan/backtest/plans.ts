/** Runs `plan` on a history, without a server. */
import { realClock } from '../../../../../src/common/platform/clock.ts';
import type { History } from '../../../../../src/harness/measure/cluster/metrics/history.ts';
import type { AnsweredPlan } from '../../../../../src/harness/results/plan.ts';
import { runCli } from '../../../../support/cli.ts';
import { NOW_MS } from './histories.ts';

export interface Planned extends AnsweredPlan {
  readonly exitCode: number;
}

export async function planAt(nowMs: number, flags: string, history?: History): Promise<Planned> {
  const source = history ? '--prometheus http://127.0.0.1:9090' : '';
  const { stdout, stderr, exitCode } = await runCli(`plan ${source} ${flags} --json`.split(/ +/), {
    clock: { ...realClock(), wallMs: () => nowMs },
    measurers: history && { history: () => history },
  });
  if (stdout === '') throw new Error(stderr);
  return { ...(JSON.parse(stdout) as AnsweredPlan), exitCode };
}

export function planFor(history: History, flags = ''): Promise<Planned> {
  return planAt(NOW_MS, flags, history);
}

export function stepIds({ answer }: Planned): string[] {
  return answer.actions.map(({ id }) => id);
}
