/** Findings that only restate a figure of the run or its cause. Programs look for their codes. */
import { formatCount } from '../../results/run/index.ts';
import { overloadsSharedDisk, sharedDiskText } from '../disk/members.ts';
import { type Explained, type FindingRule, MEASUREMENT_RULES } from './finding-rule.ts';

function counted(id: string, title: string, metric: string, of: (context: Explained) => number): FindingRule {
  const check: FindingRule['check'] = (context) => {
    const value = of(context);
    return value > 0 && { text: `${title}: ${formatCount(value)}.`, because: [{ text: title, metric, value }] };
  };
  return { id, title, source: MEASUREMENT_RULES, severity: 'warning', check };
}

export const COUNT_RULES: readonly FindingRule[] = [
  counted(
    'proposals-failed',
    'Failed Raft proposals',
    'server.proposalsFailed',
    ({ run }) => run.server.proposalsFailed ?? 0,
  ),
  counted('skipped-arrivals', 'Requests that were never sent', 'total.skipped', ({ run }) => run.total.skipped),
  counted('request-errors', 'Failed requests', 'total.errors', ({ run }) => run.total.errors),
  {
    id: 'slow-network',
    source: MEASUREMENT_RULES,
    severity: 'warning',
    title: 'The network between the members is slow',
    check: ({ cause }) => cause?.cause === 'network' && { text: `${cause.evidence[0]}`, because: [] },
  },
  {
    id: 'shared-disk',
    source: MEASUREMENT_RULES,
    severity: 'unknown',
    title: 'One member alone may be fast enough on this disk',
    check: ({ run }) => overloadsSharedDisk(run) && { text: `${sharedDiskText(run)}.`, because: [] },
  },
];
