/** The code for what decided a plan's verdict. */
import type { AnswerRow } from '../../../results/plan-answer.ts';
import type { AnsweredPlan, Plan } from '../../../results/plan.ts';
import type { State } from '../../../results/plan-terms.ts';
import { plannedSize } from '../../../rules/planning/chosen.ts';

const URGENT = ['corrupt', 'quota-full', 'slow-network'] as const;
const LIMITS = ['no-disk', 'beyond-limits', 'measure-first', 'shrink-database'] as const;
const DISK = ['raise-disk', 'probe-first'] as const;
type Reason = (typeof URGENT | typeof LIMITS | typeof DISK)[number] | 'raise-host';

/** The order of the codes of rows that are equally bad. A host that is short stops etcd, whatever its disk or quota. */
function precedence(state: State): Reason[] {
  return state === 'short'
    ? [...URGENT, 'raise-host', ...LIMITS, ...DISK]
    : [...URGENT, ...LIMITS, 'raise-host', ...DISK];
}

/** For a plan that does not pass. */
export function planReason(plan: Plan): Reason {
  const { answer } = plan;
  if (answer === undefined) return reasonWithoutRows(plan);
  const worst = answer.rows.filter(({ state, needsOnlySetting }) => state === answer.state && !needsOnlySetting);
  const reasons = worst.map((row) => rowReason({ ...plan, answer }, row));
  return precedence(answer.state).find((reason) => reasons.includes(reason))!;
}

function rowReason(plan: AnsweredPlan, { resource, state, basis }: AnswerRow): Reason {
  if (resource === 'quotaBytes') return quotaReason(plan, state === 'unknown');
  if (resource === 'networkMs') return 'slow-network';
  if (resource === 'nodes' || resource === 'pods') return 'beyond-limits';
  if (resource === 'memoryBytes' && basis === 'recommended' && state === 'unknown') return 'measure-first';
  if (resource === 'cpus' && state === 'unknown') return 'measure-first';
  if (resource === 'memoryBytes' || resource === 'cpus' || basis === 'instance') return 'raise-host';
  if (resource === 'listS') return 'shrink-database';
  if (resource === 'runLoad') return 'probe-first';
  if (plannedSize(plan).order.disk === null) return 'no-disk';
  return state === 'unknown' ? 'probe-first' : 'raise-disk';
}

function quotaReason(plan: Plan, isUnknown: boolean): Reason {
  if (plan.current?.alarms.value.includes('CORRUPT')) return 'corrupt';
  if (plan.isQuotaFull) return 'quota-full';
  if (isUnknown) return 'measure-first';
  if (plan.beyond !== undefined) return 'beyond-limits';
  const isInDoubt = plannedSize(plan).order.restsOnSizes ?? plan.outlook.state === 'uncertain';
  const isOnlyRaised =
    plan.outlook.assumption !== undefined && plan.outlook.steps.every(({ id }) => id === 'raise-quota');
  return isInDoubt || isOnlyRaised ? 'measure-first' : 'shrink-database';
}

/** For a plan of release 1.7.0 or earlier that stored no reason. */
function reasonWithoutRows(plan: Plan): Reason {
  const { disk, present, restsOnSizes } = plannedSize(plan).order;
  if (plan.current?.alarms.value.includes('CORRUPT') || plan.isQuotaFull) return quotaReason(plan, false);
  if (disk === null && plan.managed === undefined) return 'no-disk';
  if (plan.beyond !== undefined) return 'beyond-limits';
  if (restsOnSizes || plan.outlook.state === 'uncertain') return 'measure-first';
  if (plan.outlook.verdict !== 'pass') return 'shrink-database';
  return present?.lacks.some(({ isAssumed }) => !isAssumed) ? 'raise-disk' : 'probe-first';
}
