/** `--rules upgrade`: the rules for comparing two releases of etcd, which always differ in what they allocate. */
import { defaultRules, isAllocation, isCpuTime, type MetricName, type Rule } from './metrics.ts';

export const UPGRADE_PRESET = 'upgrade';

/** Assumed: users do not notice a smaller change in latency, throughput, memory or storage. */
const MIN_NOTICEABLE_EFFECT = 0.2;

/** Counters of etcd's internal work. They only affect users through the other metrics. */
const WORK_COUNTS = ['syncsPerWrite', 'commitsPerS', 'diskBytesPerWrite', 'writeCallsPerWrite', 'peerBytesPerWrite'];

export function upgradeRules(metrics?: readonly MetricName[]): Rule[] {
  return defaultRules(metrics).map((rule): Rule => {
    const { metric } = rule;
    if (isAllocation(metric) || isCpuTime(metric) || WORK_COUNTS.includes(metric)) return { ...rule, action: 'warn' };
    const smallestEffect = Math.max(rule.smallestEffect, MIN_NOTICEABLE_EFFECT);
    return { ...rule, smallestEffect, margin: Math.max(rule.margin, 2 * smallestEffect) };
  });
}

/** Whether two versions, such as 3.6.16 and 3.7.3, belong to different release lines. */
export function differInMinorVersion(a: string | undefined, b: string | undefined): boolean {
  const [first, second] = [a, b].map((version) => /^\d+\.\d+/.exec(version ?? '')?.[0]);
  return first !== undefined && second !== undefined && first !== second;
}
