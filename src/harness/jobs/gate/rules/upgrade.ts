/** `--rules upgrade`: the rules for comparing two releases of etcd, which always differ in what they allocate. */
import type { GateDocument, Side } from '../../../results/gate.ts';
import { defaultRules, isUserVisible, type MetricName, type Rule } from './metrics.ts';

export const UPGRADE_PRESET = 'upgrade';

/** Assumed: users do not notice a smaller change in latency, throughput, memory or storage. */
const MIN_NOTICEABLE_EFFECT = 0.2;

export function upgradeRules(metrics?: readonly MetricName[]): Rule[] {
  return defaultRules(metrics).map((rule): Rule => {
    if (!isUserVisible(rule.metric)) return { ...rule, action: 'warn' };
    const smallestEffect = Math.max(rule.smallestEffect, MIN_NOTICEABLE_EFFECT);
    return { ...rule, smallestEffect, margin: Math.max(rule.margin, 2 * smallestEffect) };
  });
}

export type UpgradeEvidence = Pick<GateDocument, 'preset' | 'hasRulesFile'> &
  Partial<Record<Side, Pick<GateDocument[Side], 'version'>>>;

/** Whether to advise the preset. It would replace the user's own rules, so it is only advised instead of the default ones. */
export function needsUpgradeRules({ preset, hasRulesFile, baseline, candidate }: UpgradeEvidence): boolean {
  return preset === undefined && !hasRulesFile && differInMinorVersion(baseline?.version, candidate?.version);
}

/** Whether two versions, such as 3.6.16 and 3.7.3, belong to different release lines. */
function differInMinorVersion(a: string | undefined, b: string | undefined): boolean {
  const [first, second] = [a, b].map((version) => /^\d+\.\d+/.exec(version ?? '')?.[0]);
  return first !== undefined && second !== undefined && first !== second;
}
