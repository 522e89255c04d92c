/** The findings of a Run: what its disk, its load and its cluster show. */
import { type Finding, fullVolumeText, SEVERITIES } from '../../results/run/index.ts';
import { WARNING_RULES } from '../disk/warnings.ts';
import { applyRules } from '../rule.ts';
import { DEFAULT_THRESHOLDS } from '../thresholds.ts';
import { CLUSTER_RULES } from './cluster.ts';
import { COUNT_RULES } from './counts.ts';
import { DISK_RULES } from './disk.ts';
import type { Explained } from './finding-rule.ts';
import { LOAD_RULES, VALIDITY_RULES } from './load.ts';

const FINDING_RULES = [...VALIDITY_RULES, ...DISK_RULES, ...LOAD_RULES, ...CLUSTER_RULES, ...COUNT_RULES];

/** The most severe first, otherwise in the order of the rules. Errors and slow answers on a full volume say nothing about the target. */
export function findings(context: Explained): Finding[] {
  const rules = fullVolumeText(context.run) === undefined ? FINDING_RULES : VALIDITY_RULES;
  const all = rules.flatMap((rule) =>
    applyRules([rule], context, DEFAULT_THRESHOLDS).map((found): Finding => {
      const { id, severity, title, text, next, because, source } = { ...rule, ...found };
      const settle = text !== undefined && next !== undefined && { settle: next };
      return { code: id, severity, title, text: text ?? next ?? '', because, ...settle, source };
    }),
  );
  return SEVERITIES.flatMap((severity) => all.filter((finding) => finding.severity === severity));
}

/** These explain a result, so they are not among the things to do. */
const EXPLANATIONS = new Set([
  ...WARNING_RULES.filter(({ role }) => role === 'explanation').map(({ id }) => `disk-${id}`),
  ...['bottleneck-disk', 'bottleneck-unknown', 'leader-changes'],
  ...COUNT_RULES.map(({ id }) => id),
]);

export function isActionable({ code, severity }: Finding): boolean {
  return severity !== 'info' && severity !== 'good' && !EXPLANATIONS.has(code);
}

const OF_ANSWER =
  /^(bottleneck-.*|busy-machine|generator-bound|quota-reached|disk-(healthy|degraded|critical|emergency|stalls|failed-check|neighbour-load|unknown))$/;

/** Advice that the limits and the cause of its run do not give already. */
export function isAside(finding: Finding): boolean {
  return isActionable(finding) && !OF_ANSWER.test(finding.code);
}
