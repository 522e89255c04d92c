/** Limits for the p99 of synced writes, each with its source. */
import { UsageError } from '../../../../common/base/errors.ts';
import { DURATION_MS, parseQuantity } from '../../../../common/base/units.ts';
import { DEFAULT_THRESHOLDS, type Limit } from '../../../rules/thresholds.ts';
import type { Probe } from '../../../results/run/index.ts';

export type Budget = Readonly<NonNullable<Probe['budget']>>;

function limitToBudget(name: string, { value, source }: Limit): Budget {
  return { name, p99Ms: value, source };
}

/** The names for --budget. `degraded` and `critical` are the upper limits of these bands. */
export const WAL_BUDGETS = {
  etcd: limitToBudget('etcd', DEFAULT_THRESHOLDS.walFsyncHealthyP99),
  degraded: limitToBudget('degraded', DEFAULT_THRESHOLDS.walFsyncDegradedP99),
  critical: limitToBudget('critical', DEFAULT_THRESHOLDS.walFsyncCriticalP99),
  openshift: {
    name: 'openshift',
    p99Ms: 10,
    source: 'OpenShift 4.20 documentation, "etcd practices": 50 IOPS of 8 KB with fdatasync under 10 ms',
  },
  'openshift-heavy': {
    name: 'openshift-heavy',
    p99Ms: 2,
    source:
      'OpenShift 4.20 documentation, "etcd practices": 500 IOPS of 8,000 B under 2 ms for heavily loaded clusters',
  },
  'openshift-scale': {
    name: 'openshift-scale',
    p99Ms: 20,
    source: 'openshift-scale/images, etcd-perf/run.sh: fails at a p99 of 20 ms or more',
  },
} as const satisfies Record<string, Budget>;

export const BACKEND_BUDGET: Budget = limitToBudget('etcd-backend', DEFAULT_THRESHOLDS.backendCommitP99);

/** Parses the name of a budget or a time such as `8ms`. Throws UsageError. */
export function parseBudget(text: string): Budget {
  const named = Object.values<Budget>(WAL_BUDGETS).find((budget) => budget.name === text.trim().toLowerCase());
  if (named !== undefined) return named;
  const p99Ms = parseQuantity(text, DURATION_MS, '--budget');
  if (p99Ms === undefined || p99Ms === 0) {
    const names = Object.keys(WAL_BUDGETS).join(', ');
    throw new UsageError(`unknown budget '${text}': use ${names}, or a time such as 8ms`);
  }
  return { name: 'custom', p99Ms, source: 'chosen by the user' };
}
