/** Formats alerts as Prometheus rules. */
import { stringify } from 'yaml';
import type { Alert } from '../../results/documents.ts';

function ruleGroups(all: readonly Alert[]): object {
  const rules = all.map(({ name, severity, value, comparison, limit, and, forMinutes, text, nextStep, source }) => ({
    alert: name,
    expr: `${value} ${comparison} ${limit}${and === undefined ? '' : ` and ${and}`}`,
    for: `${forMinutes}m`,
    labels: { severity },
    annotations: { summary: text, description: `Next step: ${nextStep}. Threshold source: ${source}.` },
  }));
  return { groups: [{ name: 'etcdmark', rules }] };
}

export function rulesText(all: readonly Alert[]): string {
  return stringify(ruleGroups(all), { lineWidth: 0 });
}

/** Wraps the rules in a PrometheusRule, which the Prometheus Operator selects by `labels`. */
export function prometheusRuleText(all: readonly Alert[], labels: readonly (readonly [string, string])[]): string {
  const metadata = { name: 'etcdmark', ...(labels.length > 0 && { labels: Object.fromEntries(labels) }) };
  const head = { apiVersion: 'monitoring.coreos.com/v1', kind: 'PrometheusRule', metadata };
  return stringify({ ...head, spec: ruleGroups(all) }, { lineWidth: 0, compat: 'yaml-1.1' });
}
