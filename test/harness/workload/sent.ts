/** The requests of a profile on a server that answers at once. */
import { buildKeyspace, planOperations, type Profile } from '../../../src/harness/workload/index.ts';
import type { Call } from '../../../src/harness/workload/index.ts';
import { createSimulator } from '../../../src/harness/workload/simulate.ts';

export interface Sent {
  /** When it is due, counted from the end of the warm-up. */
  readonly atMs: number;
  readonly call: Call;
}

/** In the order of their operations. A closed loop is left out. */
export function sentBy(profile: Profile, mostOperations = Infinity): Sent[] {
  const stepsOf = createSimulator(profile, buildKeyspace(profile, '/registry', 1));
  const plan = planOperations(profile, 1);
  const sent: Sent[] = [];
  for (let n = 0, operation = plan.next(); operation && n < mostOperations; n++, operation = plan.next()) {
    let afterMs = 0;
    for (const step of stepsOf(operation)) {
      if (step.kind === 'wait') afterMs = Math.max(afterMs, step.afterMs);
      if (step.kind === 'send') sent.push({ atMs: operation.atMs + afterMs - profile.warmup, call: step.call });
    }
  }
  return sent;
}

/** The measured requests of each class. */
export function countsOf(profile: Profile): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const { atMs, call } of sentBy(profile)) if (atMs >= 0) counts[call.class] = (counts[call.class] ?? 0) + 1;
  return counts;
}
